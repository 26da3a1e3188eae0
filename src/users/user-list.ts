// Lists of users, sorted by name. There may be thousands, and every server goes through the list at
// each change: so this compares and copies, and makes no maps.

import type { User } from './user.js';

/** Users that are new or different, and the names of those that are gone. Both are sorted. */
export interface ListChange {
  readonly changed: readonly User[];
  readonly gone: readonly string[];
}

/** Users that did not change have to be the same objects in both lists. */
export function changeBetween(before: readonly User[], after: readonly User[]): ListChange {
  const changed: User[] = [];
  const gone: string[] = [];
  let at = 0;
  for (const user of after) {
    while (at < before.length && before[at]!.name < user.name) gone.push(before[at++]!.name);
    if (before[at] === user) at += 1;
    else {
      changed.push(user);
      if (before[at]?.name === user.name) at += 1;
    }
  }
  for (; at < before.length; at += 1) gone.push(before[at]!.name);
  return { changed, gone };
}

export function withChange(users: readonly User[], { changed, gone }: ListChange): User[] {
  const made: User[] = [];
  let next = 0;
  let nextGone = 0;
  for (const user of users) {
    const { name } = user;
    while (next < changed.length && changed[next]!.name < name) made.push(changed[next++]!);
    if (changed[next]?.name === name) continue;
    while (nextGone < gone.length && gone[nextGone]! < name) nextGone += 1;
    if (gone[nextGone] !== name) made.push(user);
  }
  return [...made, ...changed.slice(next)];
}

export function findUser(users: readonly User[], name: string): User | undefined {
  let from = 0;
  let to = users.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    if (users[middle]!.name < name) from = middle + 1;
    else to = middle;
  }
  return users[from]?.name === name ? users[from] : undefined;
}

export function byName(one: User, other: User): number {
  return one.name < other.name ? -1 : 1;
}

export interface ListedUser {
  readonly name: string;
  /** From nothing on, with passwords as hashes. */
  readonly rules: readonly string[];
}
