// How `holt backup` learns the users of a cluster.

import { type AdminClient, AdminReplyError } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { type AccessArguments, accessOf } from '../../tooling/access.js';
import { changeUser, defaultUser, newUser, usersForBackup } from '../../users/index.js';

/** As `usersForBackup`. Throws `DirectoryError` if there are users that cannot be read. */
export async function readUsers(
  client: AdminClient,
  args: AccessArguments,
): Promise<string | undefined> {
  const users = await unless(/^ERR syntax error$/, client.command('HOLT', 'BACKUP', 'USERS'));
  if (typeof users === 'string') return users;
  const { user, password = '' } = accessOf(args);
  if (user === undefined && password === '') return undefined;
  // Servers before 0.6.0 do not report the users of their own `aclfile` and `requirepass`.
  try {
    const lines = await unless(/^ERR unknown (sub)?command/, client.command('ACL', 'LIST'));
    if (lines === undefined) return usersForBackup([defaultUser(password)], true);
    const listed = (lines as readonly string[]).map((line) => {
      const [, name, ...rules] = line.split(' ');
      return changeUser(newUser(name!), rules);
    });
    return usersForBackup(listed, true);
  } catch (cause) {
    if (!(cause instanceof AdminReplyError)) throw cause;
    throw new DirectoryError(
      `Cannot back up the users: a server before 0.6.0 gives them by ACL LIST only ` +
        `(${cause.message}). Allow this user +acl|list, or upgrade the server`,
      { cause },
    );
  }
}

/** Undefined when the server is of a release that lacks the command. */
async function unless<Result>(
  unknown: RegExp,
  reply: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await reply;
  } catch (error) {
    if (error instanceof AdminReplyError && unknown.test(error.message)) return undefined;
    throw error;
  }
}
