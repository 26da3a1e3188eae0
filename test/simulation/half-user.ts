// A user of simulated clients who may only use every other key: those whose names end in 1. Some
// scripts are his (`scripts.ts`).

import { commandRights } from '../../src/frontend/acl/command-rights.js';
import { changeUser, defaultUser, newUser, Users } from '../../src/users/index.js';

const name = 'half';

/** The users that all servers of a simulation know. */
export function simulatedUsers(): Users {
  const users = new Users(commandRights);
  const half = changeUser(newUser(name), ['on', 'nopass', '+@all', '~*1']);
  users.replace([defaultUser(''), half]);
  return users;
}

export function isOfHalf(key: string): boolean {
  return key.endsWith('1');
}

/** What a client sends before and behind what is to be his. */
export const logInAsHalf = ['AUTH', name, 'x'];
export const logInAsDefault = ['AUTH', 'default', 'x'];
