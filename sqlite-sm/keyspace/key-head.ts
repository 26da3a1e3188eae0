// The facts that a command gets about a key that it has looked up: tuples, and the numbers of their
// columns.

import type { Buffer } from 'node:buffer';

/**
 * The facts about a key, without its value. The expiry is rounded beyond 2^53: see
 * `Keyspace.expiryOf`. The last column is for the keyspace, and valid until the key is removed.
 */
export type KeyHead<Detail = unknown> = readonly [
  id: number,
  slot: number,
  type: number,
  expiresMs: number | null,
  detail: Detail,
  entry: number,
];

/** A head and the value. */
export type KeyRow = KeyHead<Buffer | null>;

/** A head and the length of the value in bytes. */
export type KeyLength = KeyHead<number | null>;

export const typeColumn = 2;
export const expiryColumn = 3;
export const valueColumn = 4;
export const lengthColumn = 4;
export const entryColumn = 5;
