// The users of a cluster, next to the data of its groups.
//
//   backup              users.json           unless the cluster has neither users nor a password
//   server's directory  map.json             with the rest of the cluster's map
//                       restored-users.acl   local users: see `restoredUsersName`

import fs from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { crc32 } from 'node:zlib';
import {
  DirectoryError,
  isObject,
  readFileIfExists,
  writeFileDurably,
} from '../../../disk/index.js';
import {
  defaultUser,
  isHash,
  parseKeyRule,
  restoredUsersName,
  type User,
  userText,
} from '../../../users/index.js';

const usersName = 'users.json';

/** `users`: the reply to HOLT BACKUP USERS. */
export function keepUsers(backup: string, users: string): void {
  writeFileDurably(join(backup, usersName), fileOf(users));
}

/**
 * Whether the backup has exactly what `keepUsers` writes. It compares bytes, so it also works for
 * ACL rules that this release cannot parse.
 */
export function hasUsers(backup: string, users: string | undefined): boolean {
  const stored = readFileIfExists(join(backup, usersName));
  return users === undefined ? stored === undefined : stored?.equals(fileOf(users)) === true;
}

function fileOf(users: string): Buffer {
  const content = JSON.parse(users) as Readonly<Record<string, unknown>>;
  return Buffer.from(JSON.stringify({ ...content, crc32: checksumOf(content) }));
}

function checksumOf({ crc32: _, ...content }: Readonly<Record<string, unknown>>): number {
  return crc32(JSON.stringify(content));
}

/**
 * The cluster's users in backups and in the directories of stopped servers; undefined when it has
 * none. If they differ, those of the newest map are returned. Throws `DirectoryError`.
 */
export function usersIn(directories: readonly string[]): readonly User[] | undefined {
  let newest: KnownUsers | undefined;
  for (const found of directories.map(readUsers)) {
    if (found.areLocal === true) continue;
    if (newest === undefined || found.revision > newest.revision) newest = found;
  }
  return newest?.users;
}

/**
 * The users that the servers had from `aclfile` or `requirepass`, as an `aclfile`; undefined when
 * the sources have none. Throws `DirectoryError`.
 */
export function localUsersIn(directories: readonly string[]): Buffer | undefined {
  for (const directory of directories) {
    const { users, areLocal } = readUsers(directory);
    if (users !== undefined && areLocal === true) {
      // An unmodified `default` user is left out, so that the new server's `requirepass` applies.
      const listed = users.filter((user) => !isDeepStrictEqual(user, defaultUser('')));
      return Buffer.from(listed.map((user) => `${userText(user)}\n`).join(''), 'latin1');
    }
    const path = join(directory, restoredUsersName);
    if (fs.existsSync(path)) return fs.readFileSync(path);
  }
  return undefined;
}

/** The users of either kind in one backup. Throws `DirectoryError`. */
export function storedUsers(backup: string): readonly User[] | undefined {
  return readUsers(backup).users;
}

interface KnownUsers {
  readonly revision: number;
  readonly users?: readonly User[];
  readonly areLocal?: boolean;
}

function readUsers(directory: string): KnownUsers {
  const path = [usersName, 'map.json']
    .map((name) => join(directory, name))
    .find((each) => fs.existsSync(each));
  if (path === undefined) return { revision: 0 };
  const content = parse(path);
  if (!isObject(content)) throw damaged(path);
  const { users } = content;
  const isOfBackup = path.endsWith(usersName);
  // Backups before 0.6.0 have no checksum.
  const hasChecksum = isOfBackup && 'crc32' in content;
  if (hasChecksum && content.crc32 !== checksumOf(content)) throw damaged(path);
  const revision = Number(content.revision ?? 1);
  if (users === undefined && !isOfBackup) return { revision };
  if (!Array.isArray(users) || !users.every(isUser)) throw damaged(path);
  return { revision, users, areLocal: content.areLocal === true };
}

function parse(path: string): unknown {
  try {
    return JSON.parse(fs.readFileSync(path, 'utf8'));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw damaged(path);
  }
}

function damaged(path: string): DirectoryError {
  return new DirectoryError(
    `Cannot read the users in "${path}": it is damaged. ` +
      'Without this file, the new cluster has no users',
  );
}

function isUser(value: unknown): value is User {
  if (!isObject(value)) return false;
  const { name, isOn, hasNoPassword, passwords, grants } = value;
  return (
    typeof name === 'string' &&
    typeof isOn === 'boolean' &&
    typeof hasNoPassword === 'boolean' &&
    isTexts(passwords) &&
    passwords.every(isHash) &&
    Array.isArray(grants) &&
    grants.length > 0 &&
    grants.every(isGrant)
  );
}

function isGrant(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { keys, channels, commands, databases = [] } = value;
  const hasDatabases = Array.isArray(databases) && databases.every(Number.isInteger);
  const areKeys = isTexts(keys) && keys.every((rule) => parseKeyRule(rule) !== undefined);
  return areKeys && isTexts(channels) && isTexts(commands) && hasDatabases;
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}
