// The users as a backup stores them.

import { isDeepStrictEqual } from 'node:util';
import { defaultUser, type User } from './user.js';

/**
 * In a restored server's directory: users that the old servers had from `aclfile` or `requirepass`,
 * in the format of `aclfile`. It is read while the option names no other file.
 */
export const restoredUsersName = 'restored-users.acl';

/**
 * JSON; undefined when there is nothing to restore, because everybody may do everything.
 * `areLocal`: the users come from a server's options, and are not stored in the cluster.
 */
export function usersForBackup(users: readonly User[], areLocal: boolean): string | undefined {
  if (!areLocal) return JSON.stringify({ format: 1, users });
  if (isDeepStrictEqual(users, [defaultUser('')])) return undefined;
  return JSON.stringify({ format: 1, users, areLocal });
}

/** Whether this is `default` as `requirepass` makes it, with any password or none. */
export function isOfRequirepass(user: User): boolean {
  const rightsOf = ({ name, isOn, grants }: User): object => ({ name, isOn, grants });
  return user.passwords.length <= 1 && isDeepStrictEqual(rightsOf(user), rightsOf(defaultUser('')));
}
