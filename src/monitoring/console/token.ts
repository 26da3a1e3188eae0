// The console's secret on a server without passwords. It is stored in the data directory.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';

export function consoleTokenPath(directory: string): string {
  return join(directory, 'console-token');
}

export function newSecret(): string {
  return randomBytes(24).toString('hex');
}

/** Each start has a new token, because browsers keep addresses in their history. */
export function createToken(directory: string, onError: (error: unknown) => void): string {
  const token = newSecret();
  const path = consoleTokenPath(directory);
  try {
    // An existing file would keep its permissions.
    fs.rmSync(path, { force: true });
    fs.writeFileSync(path, `${token}\n`, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    // A server with a full disk must still start.
    onError(error);
  }
  return token;
}
