// A user of simulated clients who may only use every other key: those whose names end in 1. Some
// scripts are his (`scripts.ts`). Another user may use all keys, but not all commands.

import { commandRights } from '../../src/frontend/acl/command-rights.js';
import { changeUser, defaultUser, newUser, Users } from '../../src/users/index.js';

const name = 'half';
const picky = { name: 'picky', forbidden: ['GET', 'INCR', 'HSET'] };
export const userNames = [name, name, picky.name];

/** The users that all servers of a simulation know. */
export function simulatedUsers(): Users {
  const users = new Users(commandRights);
  const half = changeUser(newUser(name), ['on', 'nopass', '+@all', '~*1']);
  const denials = picky.forbidden.map((command) => `-${command}`);
  const other = changeUser(newUser(picky.name), ['on', 'nopass', '+@all', '~*', ...denials]);
  users.replace([defaultUser(''), half, other]);
  return users;
}

export function isOfHalf(key: string): boolean {
  return key.endsWith('1');
}

export function isPermitted(user: string, command: string, key: string): boolean {
  if (user === name) return isOfHalf(key);
  return user !== picky.name || !picky.forbidden.includes(command);
}

/** What a client sends before and behind what is to be his. */
export const logInAsHalf = ['AUTH', name, 'x'];
export const logInAsDefault = ['AUTH', 'default', 'x'];
