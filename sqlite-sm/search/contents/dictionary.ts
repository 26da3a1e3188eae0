// Numbers the terms of a segment. A term is a byte string in a space, such as that of the words or
// that of the tags of one field. A hash table finds single terms. Words and tags are also sorted,
// for patterns.

import assert from 'node:assert/strict';
import { finish, type Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { borrowedBytes, hashOf, Strings } from '../base/strings.js';
import type { Pattern } from '../query/syntax.js';
import { hasWholeCharacters } from '../text/utf8.js';
import { SortedTerms } from './sorted-terms.js';

export const spaces = {
  word: 0,
  /** Also the other terms that have the position of a word: phonetic codes and bigrams. */
  stem: 1,
  /** The values by which SORTABLE fields are sorted. */
  sortKey: 2,
  tag: (field: number) => 3 + 2 * field,
  /** Its one term is empty. */
  missing: (field: number) => 4 + 2 * field,
} as const;

function isSorted(space: number): boolean {
  return space === spaces.word || (space > spaces.sortKey && space % 2 === 1);
}

/** New terms are sorted once they have so many bytes. */
const unsortedBytesMax = 8192;
/** So many bytes of terms are hashed between two yields while the table grows. */
const rehashedBytes = 32 * 1024;
/** The bits of a table's entry that have a term plus one. The others are those of its hash. */
const termMask = 0x7f_ffff;
/** More than a writer adds between two of its pauses. */
const spareTermCount = 1024;

export class Dictionary {
  terms = new Strings();
  #spaces: Uint16Array = new Uint16Array(0);
  /** With linear probing. 0 marks a free place. */
  #table: Int32Array = new Int32Array(8);
  /** By space. Terms with invalid UTF-8, which patterns cannot skip, are under `~space`. */
  readonly #sorted = new Map<number, SortedTerms>();
  #sortedBytes = 0;
  #unsortedBytes = 0;
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed;
  }

  static from(seed: number, parts: PartReader): Dictionary {
    const dictionary = new Dictionary(seed);
    dictionary.terms = Strings.from(parts);
    dictionary.#spaces = parts.take(Uint16Array);
    dictionary.#table = parts.take(Int32Array);
    for (const key of parts.take(Int32Array)) {
      dictionary.#sorted.set(key, SortedTerms.from(dictionary.terms, parts));
    }
    dictionary.#sort();
    return dictionary;
  }

  get byteLength(): number {
    const tableBytes = this.#spaces.byteLength + this.#table.byteLength;
    return this.terms.byteLength + tableBytes + this.#sortedBytes;
  }

  /** -1 if there is no such term. */
  find(space: number, text: Bytes): number {
    const source = borrowedBytes(text);
    const hash = hashOf(this.#seed + space, source, text.length);
    const place = this.#placeOf(hash, space, source, text.length);
    return (this.#table[place]! & termMask) - 1;
  }

  /** Returns the number of the term, which is added if it is new. */
  add(space: number, source: Uint8Array, length: number): number {
    const hash = hashOf(this.#seed + space, source, length);
    const place = this.#placeOf(hash, space, source, length);
    const table = this.#table;
    if (table[place] !== 0) return (table[place]! & termMask) - 1;
    const term = this.terms.add(source, length);
    if (term === this.#spaces.length) this.#spaces = grown(this.#spaces, 0);
    this.#spaces[term] = space;
    assert(term < termMask, 'A segment has too many terms');
    table[place] = (hash & ~termMask) | (term + 1);
    if (3 * term > 2 * table.length) finish(this.grow());
    if (isSorted(space)) this.#addSorted(hasWholeCharacters(source, length) ? space : ~space, term);
    return term;
  }

  #addSorted(key: number, term: number): void {
    const { offsets } = this.terms;
    if (!this.#sorted.has(key)) this.#sorted.set(key, new SortedTerms(this.terms));
    this.#sorted.get(key)!.add(term);
    this.#unsortedBytes += 1 + offsets[term + 1]! - offsets[term]!;
    if (this.#unsortedBytes >= unsortedBytesMax) this.#sort();
  }

  #sort(): void {
    this.#unsortedBytes = 0;
    this.#sortedBytes = 0;
    for (const sorted of this.#sorted.values()) {
      sorted.sort();
      this.#sortedBytes += sorted.byteLength;
    }
  }

  /** `add` will soon have to double a large table, without a pause, unless `grow` runs first. */
  get shouldGrow(): boolean {
    const { offsets, count } = this.terms;
    return offsets[count]! > rehashedBytes && 3 * (count + spareTermCount) > 2 * this.#table.length;
  }

  /** Terms may be looked up meanwhile, but not added. */
  *grow(): Work {
    const { count } = this.terms;
    const larger = new Int32Array(2 * this.#table.length);
    for (let term = 0; term < count; yield) term = this.#rehash(term, larger);
    assert(count === this.terms.count, 'A term is added while the dictionary grows');
    this.#table = larger;
  }

  /** Puts some terms into the table, and returns the next one. */
  #rehash(from: number, table: Int32Array): number {
    const { bytes, offsets, count } = this.terms;
    const mask = table.length - 1;
    let term = from;
    for (; term < count && offsets[term]! - offsets[from]! < rehashedBytes; term++) {
      const start = offsets[term]!;
      const length = offsets[term + 1]! - start;
      const hash = hashOf(this.#seed + this.#spaces[term]!, bytes, length, start);
      let place = hash & mask;
      while (table[place] !== 0) place = (place + 1) & mask;
      table[place] = (hash & ~termMask) | (term + 1);
    }
    return term;
  }

  addText(space: number, text: Bytes): number {
    return this.add(space, borrowedBytes(text), text.length);
  }

  #placeOf(hash: number, space: number, source: Uint8Array, length: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    for (let place = hash & mask; ; place = (place + 1) & mask) {
      if (table[place] === 0) return place;
      if (((table[place]! ^ hash) & ~termMask) !== 0) continue;
      const term = (table[place]! & termMask) - 1;
      if (this.#spaces[term] === space && this.terms.equals(term, source, length)) return place;
    }
  }

  /** The words, or the tags of a field, that the pattern matches. */
  *select(space: number, pattern: Pattern): Work<number[]> {
    assert(isSorted(space), 'Only words and tags have patterns');
    const selected: number[] = [];
    for (const key of [space, ~space]) {
      const sorted = this.#sorted.get(key);
      if (sorted === undefined) continue;
      yield* sorted.select(pattern, key === space, selected);
      yield;
    }
    return selected;
  }

  trim(): void {
    this.terms.trim();
    this.#spaces = this.#spaces.slice(0, this.terms.count);
    for (const sorted of this.#sorted.values()) sorted.trim();
    this.#sort();
  }

  parts(): Uint8Array[] {
    return [
      ...this.terms.parts(),
      ...[this.#spaces, this.#table, Int32Array.from(this.#sorted.keys())].map(partOf),
      ...[...this.#sorted.values()].flatMap((sorted) => sorted.parts()),
    ];
  }
}
