// Who gets what from the HTTP port.
//
//                        port on loopback           beyond it
//   /livez, /readyz      everybody                  everybody
//   /metrics             everybody                  a user who may run INFO
//   the dashboard        a user who may run INFO    the same
//   the console          a password, or the token   the same
//
// As at every port, who gives no name is `default`, if that needs no password. The dashboard has
// names of keys, so other accounts of the machine do not get it for nothing.

import net from 'node:net';
import { isLoopback } from '../options/index.js';
import { type KnownUser, mayRun, type Users } from '../users/index.js';
import { type HttpAnswer, textAnswer } from './http-answer.js';

/** What is known of the sender of a request. */
export interface Sender {
  readonly authorization: string | undefined;
  readonly isLocal: boolean;
  readonly isEncrypted: boolean;
  /** The common name of a valid certificate ('' if it has none); undefined without one. */
  readonly certificateName: string | undefined;
}

export interface AccessRules {
  readonly users: Pick<Users, 'default' | 'find'>;
  /** The server has a certificate, and `tls` is not `off`. */
  readonly hasTls: boolean;
  readonly isTlsRequired: boolean;
  readonly needsCertificate: boolean;
  readonly namesUserByCertificate: boolean;
  readonly onWrongPassword: (userName: string) => void;
}

const logIn = textAnswer(401, 'log in as a user of the cluster who may run INFO', {
  'www-authenticate': 'Basic realm="Holt", charset="UTF-8"',
});

/** The answer to a sender that lacks the required encryption or certificate. */
export function tlsRefusal(sender: Sender, rules: AccessRules): HttpAnswer | undefined {
  const { isEncrypted, isLocal, certificateName } = sender;
  // Before a browser is asked for a password, which it would send as it is.
  if (rules.hasTls && !isEncrypted && (!isLocal || rules.isTlsRequired)) {
    return textAnswer(403, 'this server has a certificate: use https:// at the same port');
  }
  if (isEncrypted && rules.needsCertificate && certificateName === undefined) {
    return textAnswer(403, 'this server requires a client certificate from its CA');
  }
  return undefined;
}

/** The user of a request, or the answer that refuses it. */
export function userOf(sender: Sender, rules: AccessRules): KnownUser | HttpAnswer {
  const refusal = tlsRefusal(sender, rules);
  if (refusal !== undefined) return refusal;
  const user = identify(sender, rules);
  if (user === undefined) return logIn;
  if (mayRun(user, 'info')) return user;
  // A browser asks for another name only after 401.
  return sender.authorization === undefined
    ? logIn
    : textAnswer(403, 'this user may not run INFO, which metrics and the dashboard need');
}

function identify({ authorization, certificateName }: Sender, rules: AccessRules) {
  const { users } = rules;
  if (authorization !== undefined) {
    const credentials = Buffer.from(/^basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64');
    const colon = credentials.indexOf(':');
    if (colon < 0) return undefined;
    const name = colon === 0 ? 'default' : credentials.toString('latin1', 0, colon);
    const user = users.find(name);
    if (user?.accepts(credentials.subarray(colon + 1)) === true) return user;
    rules.onWrongPassword(name);
    return undefined;
  }
  if (rules.namesUserByCertificate && certificateName !== undefined) {
    const user = users.find(Buffer.from(certificateName).toString('latin1'));
    if (user?.user.isOn === true) return user;
  }
  return users.default.needsNoPassword ? users.default : undefined;
}

/**
 * Whether a page of another site has made a browser send the request. Following a link to the
 * dashboard is harmless, because the other site sees nothing of it.
 */
export function isFromOtherSite(headers: Readonly<Record<string, unknown>>): boolean {
  const site = headers['sec-fetch-site'];
  const isOwn = site === undefined || site === 'same-origin' || site === 'none';
  return !isOwn && headers['sec-fetch-dest'] !== 'document';
}

/**
 * Another site can let its own name stand for this server's address (DNS rebinding), and then reads
 * the answers as its own. So what needs no password is only served under names that cannot be
 * theirs: addresses, `localhost`, and `ownNames`.
 */
export function isOwnHost(header: string | undefined, ownNames: readonly string[]): boolean {
  if (header === undefined) return true;
  const name = header
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase();
  return net.isIP(name) !== 0 || name === 'localhost' || ownNames.includes(name);
}

/** Of the other end of a socket. */
export function isLocalAddress(address: string | undefined): boolean {
  return address !== undefined && isLoopback(address.replace(/^::ffff:/, ''));
}
