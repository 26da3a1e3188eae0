// Finds the directories of servers and of their replicas.

import fs from 'node:fs';
import { join } from 'node:path';
import type { ServerRecord } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { identityPath, readIdentity, serverOf } from './identity.js';

export function groupDirectory(directory: string, group: number): string {
  return join(directory, `group-${group}`);
}

export function hasServer(directory: string): boolean {
  return fs.existsSync(identityPath(directory));
}

/** Throws `DirectoryError` when the identity is damaged. */
export function serverIn(directory: string): ServerRecord | undefined {
  return hasServer(directory) ? serverOf(readIdentity(directory)) : undefined;
}

/** The directory itself if it has a server, or else its `server-N` directories. */
export function serversIn(given: string): string[] {
  if (hasServer(given)) return [given];
  if (!fs.existsSync(`${given}/.`)) return [];
  return fs
    .readdirSync(given)
    .filter((name) => /^server-\d+$/.test(name))
    .map((name) => join(given, name))
    .filter(hasServer);
}

/** Accepts the `--dir` of `holt init` in place of its only server. Throws `DirectoryError`. */
export function serverDirectory(given: string): string {
  const servers = serversIn(given);
  if (servers.length <= 1) return servers[0] ?? given;
  throw new DirectoryError(
    `"${given}" holds ${servers.length} servers: choose one, as in --dir ${servers[0]}`,
  );
}
