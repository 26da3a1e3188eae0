// The option `aclfile` at the start of a server: a cluster that has no users yet gets those of the
// file. That needs a majority of the metadata group, so they hold at this server meanwhile. Later
// the file is read by ACL LOAD only. Without the option, the file that `holt restore` has left in
// the server's directory takes its place.

import fs from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Timers } from '../../raft/internal.js';
import type { ClusterMap } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { type ClusterAccess, commandRights, readUserFile } from '../frontend/index.js';
import { replacingUsers, type UsersStep } from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';
import {
  changeUser,
  defaultUser,
  isOfRequirepass,
  type ListedUser,
  newUser,
  restoredUsersName,
  type User,
} from '../users/index.js';

/** The other servers may still be starting, or be upgraded. */
const retryMs = 2000;

export interface FirstUsers {
  /** What the step will make, for the ports of this server. */
  readonly users: readonly User[];
  readonly step: UsersStep;
}

interface ClusterOfUsers {
  readonly cluster: Pick<ClusterAccess, 'ask'>;
  readonly hasUsers: () => boolean;
}

/**
 * Undefined when there is nothing to do. Throws `DirectoryError` if the file is wrong, as Redis
 * ends.
 */
export function readFirstUsers(
  options: Pick<ServerOptions, 'aclfile' | 'bind' | 'requirepass'> & { readonly dir?: string },
  map: Pick<ClusterMap, 'users'>,
  warn?: (text: string) => void,
): FirstUsers | undefined {
  const { aclfile, bind, requirepass, dir } = options;
  const path = aclfile === '' ? restoredUsersIn(dir) : aclfile;
  if (path === undefined || map.users !== undefined) return undefined;
  const read = readUserFile(path, bind, commandRights);
  if ('problem' in read) throw new DirectoryError(`Cannot take users: ${read.problem}`);
  for (const warning of read.warnings) warn?.(warning);
  const first = defaultUser(requirepass);
  // A password that is given now replaces the `requirepass` of the cluster that was backed up.
  const isReplaced = (user: ListedUser): boolean =>
    aclfile === '' && requirepass !== '' && isOfRequirepass(userOf(user));
  const listed = read.users.filter((user) => !isReplaced(user));
  const users = listed.map(userOf);
  if (!users.some(({ name }) => name === first.name)) users.push(first);
  // The cluster would see no change, and go on without users.
  if (isDeepStrictEqual(users, [first])) return undefined;
  return { users, step: { ...replacingUsers(first, listed), areFirst: true } };
}

function userOf({ name, rules }: ListedUser): User {
  return changeUser(newUser(name), rules);
}

function restoredUsersIn(directory: string | undefined): string | undefined {
  const path = directory === undefined ? undefined : join(directory, restoredUsersName);
  return path !== undefined && fs.existsSync(path) ? path : undefined;
}

/** Asks until the cluster has users: these, or those that somebody else has made. */
export function bringFirstUsers(
  { step }: FirstUsers,
  {
    cluster,
    hasUsers,
    timers,
    log,
  }: ClusterOfUsers & { readonly timers: Timers; readonly log: { warn(text: string): void } },
): void {
  let told = '';
  const ask = (): void => {
    if (hasUsers()) return;
    cluster.ask(step, (answer) => {
      if (answer.kind === 'done') return;
      const isPassing = answer.code === 'noLeader' || answer.code === 'uncertain';
      if (!isPassing && answer.text !== told) {
        log.warn(`the users of aclfile apply only at this server so far: ${answer.text}`);
        told = answer.text;
      }
      timers.after(retryMs, ask);
    });
  };
  ask();
}

/**
 * Asks for a change as a client wants it. A change of users that came before those of the file
 * would give the cluster users, and the file would never be taken.
 */
export function askAfterFirstUsers(
  first: FirstUsers | undefined,
  { cluster, hasUsers }: ClusterOfUsers,
  ...[request, done]: Parameters<ClusterAccess['ask']>
): void {
  // ACL LOAD replaces them anyway, and is the way out if the cluster refuses them.
  const buildsOnThem = request.kind === 'changeUsers' && request.removesOthers !== true;
  if (first === undefined || !buildsOnThem || hasUsers()) return cluster.ask(request, done);
  cluster.ask(first.step, (answer) => {
    if (answer.kind === 'done') cluster.ask(request, done);
    else done(answer);
  });
}
