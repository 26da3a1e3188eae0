// The password and the bus secret of `holt start`, and the join token that carries both.
//
// A token has only secrets that are stored in the data directory. Those that an operator supplies
// by an option are never copied there, and have to be supplied to each server.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { ask, newBusSecret } from '../../cluster/index.js';
import { readIdentity, serverDirectory, serverIn } from '../../datadir/index.js';
import { DirectoryError, firstLine, readFileIfExists } from '../../disk/index.js';
import type { Address } from '../../options/index.js';
import { passwordPath } from '../../tooling/data-directory.js';

/** Each is empty when there is none. */
export interface Secrets {
  readonly busSecret: string;
  readonly requirepass: string;
}

export const noSecrets: Secrets = { busSecret: '', requirepass: '' };

function pathsIn(directory: string): Secrets {
  return { busSecret: join(directory, 'bus-secret'), requirepass: passwordPath(directory) };
}

export function storedSecrets(directory: string): Secrets {
  const read = (path: string): string => firstLine(readFileIfExists(path) ?? Buffer.alloc(0));
  const { busSecret, requirepass } = pathsIn(directory);
  return { busSecret: read(busSecret), requirepass: read(requirepass) };
}

/** Skips empty ones. The identity, which is written later, makes the directory entries durable. */
export function storeSecrets(directory: string, secrets: Secrets): void {
  nodeFiles.makeDirectory(directory);
  for (const name of ['busSecret', 'requirepass'] as const) {
    if (secrets[name] === '') continue;
    const path = pathsIn(directory)[name];
    // An existing file would keep its permissions.
    fs.rmSync(path, { force: true });
    fs.writeFileSync(path, `${secrets[name]}\n`, { mode: 0o600, flush: true });
  }
}

/** New ones in place of those that are missing. A password is needed only beyond loopback. */
export function generateMissing({ busSecret, requirepass }: Secrets, isExposed: boolean): Secrets {
  return {
    busSecret: busSecret === '' ? newBusSecret() : '',
    requirepass: requirepass === '' && isExposed ? randomBytes(16).toString('hex') : '',
  };
}

export function tokenOf({ busSecret, requirepass }: Secrets): string {
  return `holt-${Buffer.from(JSON.stringify([busSecret, requirepass])).toString('base64url')}`;
}

/** Throws `DirectoryError`. */
export function readToken(token: string): Secrets {
  const text = Buffer.from(token.trim().replace(/^holt-/, ''), 'base64url').toString();
  try {
    const [busSecret, requirepass] = JSON.parse(text);
    if (typeof busSecret === 'string' && typeof requirepass === 'string') {
      return { busSecret, requirepass };
    }
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
  }
  throw new DirectoryError(
    'HOLT_TOKEN is incomplete or no token: copy all that `holt token` prints',
  );
}

/** `holt token`. */
export function runToken(args: { readonly dir: string }): void {
  const directory = serverDirectory(args.dir);
  readIdentity(directory);
  process.stdout.write(`${tokenOf(storedSecrets(directory))}\n`);
}

/** A user who can read the directory of a server on this machine needs no token to join it. */
export async function secretsOfNeighbour(address: Address, password: string): Promise<Secrets> {
  try {
    const reply = await ask(address, { password }, ['CONFIG', 'GET', 'dir']);
    const directory = Array.isArray(reply) ? String(reply[1]) : '';
    // The reply is untrusted, so check that the directory belongs to the server on this port.
    const isItsOwn = isAbsolute(directory) && serverIn(directory)?.basePort === address.port;
    return isItsOwn ? storedSecrets(directory) : noSecrets;
  } catch (cause) {
    throw new DirectoryError(
      `Cannot join: ${(cause as Error).message}. If that server is running, set HOLT_TOKEN to ` +
        'what `holt token` prints for it',
      { cause },
    );
  }
}
