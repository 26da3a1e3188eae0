// What the first bytes of a client say: commands follow, or a TLS handshake.
//
//   0x16 …  ─▶ handshake ─▶ the client's certificate, if one is asked for ─▶ commands
//   others  ─▶ commands, unless all clients must use TLS

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { onlyTls } from '../../cluster/index.js';
import type { ServerOptions } from '../../options/index.js';
import type { Users } from '../../users/index.js';
import type { Connection } from '../connection/connection.js';
import type { Certificates } from './certificates.js';
import { handshakeByte } from './client-hello.js';
import { certificateProblem, shakeHands } from './handshakes.js';

export type TlsSettings = Pick<ServerOptions, 'tls' | 'tlsAuthClients' | 'tlsAuthClientsUser'>;

export interface PresentCertificates {
  /** Read it for each use: files change. */
  readonly present: Certificates;
}

export interface TlsRules {
  readonly settings: Readonly<TlsSettings>;
  readonly certificates: PresentCertificates | undefined;
  readonly users: Users;
  readonly onRefused: (connection: Connection, reason: string) => void;
}

/** See `ConnectionOwner.takeFirst`. */
export function takeFirstBytes(
  rules: TlsRules,
  connection: Connection,
  socket: Socket,
  first: Buffer,
): boolean {
  const { settings, certificates } = rules;
  if (first[0] === handshakeByte) {
    // OpenSSL calls this answer a "wrong version number", which is known to mean: there is no TLS.
    if (certificates === undefined || settings.tls === 'off') {
      refuse(rules, connection, 'there is no TLS here');
    } else startTls(rules, connection, socket, first);
  } else if (settings.tls === 'required' && certificates !== undefined) {
    refuse(rules, connection, onlyTls);
  } else return false;
  return true;
}

function startTls(rules: TlsRules, connection: Connection, socket: Socket, first: Buffer): void {
  const { settings, certificates } = rules;
  const asksForCertificate = settings.tlsAuthClients !== 'no';
  const { context } = certificates!.present;
  shakeHands(socket, first, { context, asksForCertificate }, (secured) => {
    if (secured instanceof Error) {
      // OpenSSL's message puts the places in its own source around the reason.
      const { reason = secured.message } = secured as { reason?: string };
      return rules.onRefused(connection, `the TLS handshake failed: ${reason}`);
    }
    connection.continueOver(secured);
    if (asksForCertificate) checkCertificate(rules, connection, secured);
  });
}

function checkCertificate(rules: TlsRules, connection: Connection, secured: TLSSocket): void {
  const { tlsAuthClients, tlsAuthClientsUser } = rules.settings;
  const problem = certificateProblem(secured);
  if (problem === 'missing') {
    if (tlsAuthClients === 'yes')
      refuse(rules, connection, 'this server wants a client certificate');
  } else if (problem !== undefined) {
    refuse(rules, connection, `the client's certificate is not accepted: ${problem}`);
  } else if (tlsAuthClientsUser === 'CN') {
    const name: unknown = secured.getPeerCertificate().subject?.CN;
    // Several common names are a list, which is nobody's name.
    if (typeof name === 'string') nameUser(rules.users, connection, name);
  }
}

function refuse(rules: TlsRules, connection: Connection, reason: string): void {
  rules.onRefused(connection, reason);
  connection.refuse(`ERR ${reason}`);
}

/** A client whose certificate names no user may still log in. */
function nameUser(users: Users, { session, parser }: Connection, name: string): void {
  const user = users.find(Buffer.from(name).toString('latin1'));
  if (user === undefined || !user.user.isOn) return;
  session.user = user;
  session.isAuthenticated = true;
  parser.authenticated = true;
}
