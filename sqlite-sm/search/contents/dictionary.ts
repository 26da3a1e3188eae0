// Numbers the terms of a segment. A term is a byte string in a space, such as that of the words or
// that of the tags of one field.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { copyPairs, doubledTable } from '../base/key-table.js';
import { borrowedBytes, hashOf, Strings } from '../base/strings.js';

export const spaces = {
  word: 0,
  stem: 1,
  /** The values by which SORTABLE fields are sorted. */
  sortKey: 2,
  tag: (field: number) => 3 + 2 * field,
  /** Its one term is empty. */
  missing: (field: number) => 4 + 2 * field,
} as const;

/** So many bytes of terms are compared with a pattern between two yields. */
const yieldBytes = 8192;
/** A table of more than this length is doubled in parts of this length. */
const copiedLength = 16_384;
/** More than a writer adds between two of its pauses. */
const spareTermCount = 1024;

export class Dictionary {
  terms = new Strings();
  #spaces: Uint16Array = new Uint16Array(0);
  /** Pairs of a hash and a term, with linear probing. A hash of 0 marks a free place. */
  #table: Int32Array = new Int32Array(16);
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed;
  }

  static from(seed: number, parts: PartReader): Dictionary {
    const dictionary = new Dictionary(seed);
    dictionary.terms = Strings.from(parts);
    dictionary.#spaces = parts.take(Uint16Array);
    dictionary.#table = parts.take(Int32Array);
    return dictionary;
  }

  get byteLength(): number {
    return this.terms.byteLength + this.#spaces.byteLength + this.#table.byteLength;
  }

  /** -1 if there is no such term. */
  find(space: number, text: Bytes): number {
    const source = borrowedBytes(text);
    const hash = hashOf(this.#seed + space, source, text.length);
    const place = this.#placeOf(hash, space, source, text.length);
    return this.#table[place] === 0 ? -1 : this.#table[place + 1]!;
  }

  /** Returns the number of the term, which is added if it is new. */
  add(space: number, source: Uint8Array, length: number): number {
    const hash = hashOf(this.#seed + space, source, length);
    const place = this.#placeOf(hash, space, source, length);
    const table = this.#table;
    if (table[place] !== 0) return table[place + 1]!;
    const term = this.terms.add(source, length);
    if (term === this.#spaces.length) this.#spaces = grown(this.#spaces, 0);
    this.#spaces[term] = space;
    table[place] = hash;
    table[place + 1] = term;
    if (3 * term > table.length) this.#table = doubledTable(table);
    return term;
  }

  /** `add` will soon have to double a large table, without a pause, unless `grow` runs first. */
  get shouldGrow(): boolean {
    const { length } = this.#table;
    return length > copiedLength && 3 * (this.terms.count + spareTermCount) > length;
  }

  /** Terms may be looked up meanwhile, but not added. */
  *grow(): Work {
    const [table, { count }] = [this.#table, this.terms];
    const larger = new Int32Array(2 * table.length);
    for (let from = 0; from < table.length; from += copiedLength) {
      copyPairs(table, from, from + copiedLength, larger);
      yield;
    }
    assert(count === this.terms.count, 'A term is added while the dictionary grows');
    this.#table = larger;
  }

  addText(space: number, text: Bytes): number {
    return this.add(space, borrowedBytes(text), text.length);
  }

  #placeOf(hash: number, space: number, source: Uint8Array, length: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    for (let place = (hash << 1) & mask; ; place = (place + 2) & mask) {
      if (table[place] === 0) return place;
      if (table[place] !== hash) continue;
      const term = table[place + 1]!;
      if (this.#spaces[term] === space && this.terms.equals(term, source, length)) return place;
    }
  }

  /** The terms of a space that `matches` accepts. */
  *select(
    space: number,
    matches: (bytes: Uint8Array, start: number, end: number) => boolean,
  ): Work<number[]> {
    const { bytes, offsets, count } = this.terms;
    const ofTerms = this.#spaces;
    const selected: number[] = [];
    for (let term = 0; term < count; ) {
      const endOffset = offsets[term]! + yieldBytes;
      for (; term < count && offsets[term]! < endOffset; term++) {
        if (ofTerms[term] !== space) continue;
        if (matches(bytes, offsets[term]!, offsets[term + 1]!)) selected.push(term);
      }
      yield;
    }
    return selected;
  }

  trim(): void {
    this.terms.trim();
    this.#spaces = this.#spaces.slice(0, this.terms.count);
  }

  parts(): Uint8Array[] {
    return [...this.terms.parts(), partOf(this.#spaces), partOf(this.#table)];
  }
}
