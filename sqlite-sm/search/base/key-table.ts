// Finds the location of a key: a number of 32 bits that the owner gives a meaning, such as a
// document in a segment. The owner stores the keys.
//
// It has many small hash tables, so that none takes long to grow.

import assert from 'node:assert/strict';
import type { Bytes } from './bytes.js';
import { borrowedBytes, hashOf } from './strings.js';

const tableBits = 7;

export class KeyTable {
  byteLength = 0;
  /** Pairs of a hash and a location, with linear probing. A hash of 0 marks a free place. */
  readonly #tables: (Int32Array | undefined)[] = [];
  readonly #counts = new Uint32Array(2 ** tableBits);
  readonly #seed: number;
  readonly #hasKey: (location: number, bytes: Uint8Array, length: number) => boolean;
  /** Set by `#seek`. */
  #hash = 0;
  #place = 0;

  constructor(
    seed: number,
    hasKey: (location: number, bytes: Uint8Array, length: number) => boolean,
  ) {
    this.#seed = seed;
    this.#hasKey = hasKey;
  }

  get(key: Bytes): number | undefined {
    const table = this.#seek(key);
    return table[this.#place] === 0 ? undefined : table[this.#place + 1];
  }

  /** Returns the location that it had. */
  set(key: Bytes, location: number): number | undefined {
    assert(location === (location | 0), 'A location has more than 32 bits');
    const table = this.#seek(key);
    const before = table[this.#place] === 0 ? undefined : table[this.#place + 1];
    table[this.#place] = this.#hash;
    table[this.#place + 1] = location;
    const number = this.#hash >>> (32 - tableBits);
    if (before === undefined && 3 * ++this.#counts[number]! > table.length) {
      this.#tables[number] = doubledTable(table);
      this.byteLength += table.byteLength;
    }
    return before;
  }

  /** Returns the location that it had. */
  delete(key: Bytes): number | undefined {
    const table = this.#seek(key);
    let gap = this.#place;
    if (table[gap] === 0) return undefined;
    const before = table[gap + 1];
    const mask = table.length - 1;
    // Later pairs move into the gap, unless that is before their own place.
    for (let at = (gap + 2) & mask; table[at] !== 0; at = (at + 2) & mask) {
      if (((at - (table[at]! << 1)) & mask) < ((at - gap) & mask)) continue;
      table[gap] = table[at]!;
      table[gap + 1] = table[at + 1]!;
      gap = at;
    }
    table[gap] = 0;
    this.#counts[this.#hash >>> (32 - tableBits)]!--;
    return before;
  }

  /** Finds the place of the key, or the free one that it would get. */
  #seek(key: Bytes): Int32Array {
    const bytes = borrowedBytes(key);
    const hash = hashOf(this.#seed, bytes, key.length);
    const number = hash >>> (32 - tableBits);
    this.#tables[number] ??= new Int32Array(8);
    const table = this.#tables[number];
    const mask = table.length - 1;
    let place = (hash << 1) & mask;
    for (; table[place] !== 0; place = (place + 2) & mask) {
      if (table[place] === hash && this.#hasKey(table[place + 1]!, bytes, key.length)) break;
    }
    this.#hash = hash;
    this.#place = place;
    return table;
  }
}

/** Of a table with pairs of a hash and a value. */
function doubledTable(table: Int32Array): Int32Array {
  const larger = new Int32Array(2 * table.length);
  const mask = larger.length - 1;
  for (let from = 0; from < table.length; from += 2) {
    const hash = table[from]!;
    if (hash === 0) continue;
    let place = (hash << 1) & mask;
    while (larger[place] !== 0) place = (place + 2) & mask;
    larger[place] = hash;
    larger[place + 1] = table[from + 1]!;
  }
  return larger;
}
