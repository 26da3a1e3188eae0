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
import { certificateTrouble, shakeHands } from './handshakes.js';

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
  const refuse = (reason: string): true => {
    rules.onRefused(connection, reason);
    connection.refuse(`ERR ${reason}`);
    return true;
  };
  if (first[0] !== handshakeByte) {
    if (settings.tls !== 'required' || certificates === undefined) return false;
    return refuse(onlyTls);
  }
  // OpenSSL calls this answer a "wrong version number", which is known to mean: there is no TLS.
  if (certificates === undefined || settings.tls === 'off') return refuse('there is no TLS here');
  const asksForCertificate = settings.tlsAuthClients !== 'no';
  const { context } = certificates.present;
  shakeHands(socket, first, { context, asksForCertificate }, (secured) => {
    if (secured instanceof Error) {
      // OpenSSL puts the places in its own source around the reason.
      const { reason = secured.message } = secured as { readonly reason?: string };
      return rules.onRefused(connection, `the TLS handshake failed: ${reason}`);
    }
    connection.continueOver(secured);
    if (!asksForCertificate) return;
    const trouble = certificateTrouble(secured);
    if (trouble === 'missing') {
      if (settings.tlsAuthClients === 'yes') refuse('this server wants a client certificate');
    } else if (trouble !== undefined) {
      refuse(`the client's certificate is not accepted: ${trouble}`);
    } else if (settings.tlsAuthClientsUser === 'CN') {
      nameUser(rules.users, connection, secured);
    }
  });
  return true;
}

/** A client whose certificate names no user may still log in. */
function nameUser(users: Users, { session, parser }: Connection, secured: TLSSocket): void {
  // Several common names are a list, which is nobody's name.
  const name: unknown = secured.getPeerCertificate().subject.CN;
  if (typeof name !== 'string') return;
  const user = users.find(Buffer.from(name).toString('latin1'));
  if (user === undefined || !user.user.isOn) return;
  session.user = user;
  session.isAuthenticated = true;
  parser.authenticated = true;
}
