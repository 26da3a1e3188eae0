// The server that a command means when it is given no directory.

import fs from 'node:fs';
import { join } from 'node:path';
import { serverIn } from '../datadir/index.js';
import { addressText } from '../options/index.js';

/** Where `holt start` keeps its data. */
export const defaultDirectory = 'holt-data';

/** The password that `holt start` generated, or took from a join token. */
export function passwordPath(directory: string): string {
  return join(directory, 'password');
}

/** How to reach the server in `defaultDirectory`. Empty when there is none. */
export function defaultConnection(): { connect?: string; passwordFile?: string } {
  const server = serverIn(defaultDirectory);
  if (server === undefined) return {};
  const passwordFile = passwordPath(defaultDirectory);
  const { HOLT_REQUIREPASS, HOLT_REQUIREPASS_FILE } = process.env;
  const isGenerated = !HOLT_REQUIREPASS && !HOLT_REQUIREPASS_FILE && fs.existsSync(passwordFile);
  return {
    connect: addressText({ host: server.host, port: server.basePort }),
    ...(isGenerated && { passwordFile }),
  };
}
