// Opening and closing the sessions of proxies (sqlite-sm/keyspace/group-state/proxy-sessions.ts).
// Only the leader proposes these commands; no client can send them.

import { Buffer } from 'node:buffer';
import { errors, type Reply } from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

const idBytes = 16;

/** Returns the session: the same again for the same start of a server. */
function openSession(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const incarnation = args[1] as Buffer;
  const server = args[2] as Buffer;
  if (incarnation.length !== idBytes || server.length !== idBytes) return errors.syntax;
  return keyspace.openSession(incarnation, server);
}

/** Returns how many sessions it closed: 1 or 0. */
function closeSession(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const session = parseInteger(args[1] as Buffer);
  if (session === undefined) return errors.notInteger;
  return keyspace.sessions.close(Number(session)) ? 1 : 0;
}

/** The arguments of `openSessionCommand`. Both ids have 16 bytes. */
export function openSessionArgs(incarnation: Buffer, server: Buffer): Buffer[] {
  return [Buffer.from(openSessionCommand.name), incarnation, server];
}

/** The arguments of `closeSessionCommand`. */
export function closeSessionArgs(session: number): Buffer[] {
  return [Buffer.from(closeSessionCommand.name), Buffer.from(String(session))];
}

export const openSessionCommand = internalCommand({
  name: 'holt|open-door',
  arity: 3,
  since: '7.2.0',
  summary: 'Open the session of a proxy.',
  complexity: 'O(N) for N sessions',
  run: openSession,
});

export const closeSessionCommand = internalCommand({
  name: 'holt|close-door',
  arity: 2,
  since: '7.2.0',
  summary: 'Close the session of a proxy.',
  complexity: 'O(1)',
  run: closeSession,
});
