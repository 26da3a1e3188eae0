// Finds the server that a command means when it is given no directory, or the parent of one.

import fs from 'node:fs';
import { join } from 'node:path';
import type { ServerRecord } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { addressText } from '../options/index.js';
import { identityPath, readIdentity, serverOf } from '../server/index.js';

/** Where `holt start` keeps its data. */
export const defaultDirectory = 'holt-data';

/** The password that `holt start` generated, or took from a join token. */
export function passwordPath(directory: string): string {
  return join(directory, 'password');
}

export function hasServer(directory: string): boolean {
  return fs.existsSync(identityPath(directory));
}

/** Throws `DirectoryError` when the identity is damaged. */
export function serverIn(directory: string): ServerRecord | undefined {
  return hasServer(directory) ? serverOf(readIdentity(directory)) : undefined;
}

/** Accepts the `--dir` of `holt init` in place of its only server. Throws `DirectoryError`. */
export function serverDirectory(given: string): string {
  if (hasServer(given) || !fs.existsSync(`${given}/.`)) return given;
  const servers = fs
    .readdirSync(given)
    .filter((name) => /^server-\d+$/.test(name))
    .map((name) => join(given, name))
    .filter(hasServer);
  if (servers.length <= 1) return servers[0] ?? given;
  throw new DirectoryError(
    `"${given}" holds ${servers.length} servers: choose one, as in --dir ${servers[0]}`,
  );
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
