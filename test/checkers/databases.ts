// Keys of several databases in one history. One of database 0 has its name, `k`; that of database 1
// is `1:k`.

import { slotOf } from '../../sqlite-sm/index.js';

export function keyIn(database: string, name: string): string {
  return database === '0' ? name : `${database}:${name}`;
}

export function databaseOf(key: string): string {
  return /^(\d+):/.exec(key)?.[1] ?? '0';
}

export function nameOf(key: string): string {
  return key.replace(/^\d+:/, '');
}

export function slotOfKey(key: string): number {
  return slotOf(Number(databaseOf(key)), Buffer.from(nameOf(key)));
}

/** FLUSHALL, or FLUSHDB with the number of its database behind it. */
export function isFlush([name]: readonly string[]): boolean {
  return /^flush(all|db)$/i.test(name!);
}

/** Whether this flush deletes the key. */
export function isFlushed(key: string, [name, database = '0']: readonly string[]): boolean {
  return /^flushall$/i.test(name!) || databaseOf(key) === database;
}
