// Some terms of a dictionary in the order of their bytes, so that a pattern can skip most of them.
//
// A term keeps its number, and its bytes stay where they are. Its first four bytes are stored
// beside the number, so most steps of a binary search read nothing else.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import type { Strings } from '../base/strings.js';
import type { Pattern } from '../query/syntax.js';

/** So many bytes of terms are compared with a pattern between two yields. */
const yieldBytes = 8192;
/** Longer than any match of a fuzzy word. */
const target = new Uint8Array(1024);

export class SortedTerms {
  readonly #strings: Strings;
  /** Pairs of the first bytes and the number of a term. */
  #entries: Int32Array = new Int32Array(0);
  #count = 0;
  /** They are merged into the order in batches, because a merge moves all entries. */
  #added: number[] = [];

  constructor(strings: Strings) {
    this.#strings = strings;
  }

  static from(strings: Strings, parts: PartReader): SortedTerms {
    const sorted = new SortedTerms(strings);
    sorted.#entries = parts.take(Int32Array);
    sorted.#count = sorted.#entries.length / 2;
    return sorted;
  }

  get byteLength(): number {
    return this.#entries.byteLength;
  }

  add(term: number): void {
    this.#added.push(term);
  }

  /** Merges the added terms into the order, from its end. */
  sort(): void {
    if (this.#added.length === 0) return;
    const { bytes, offsets } = this.#strings;
    const added = this.#added.sort((a, b) => this.#compare(a, bytes, offsets[b]!, offsets[b + 1]!));
    this.#added = [];
    let end = this.#count;
    this.#count += added.length;
    if (2 * this.#count > this.#entries.length) {
      this.#entries = grown(this.#entries, 2 * this.#count);
    }
    const entries = this.#entries;
    for (let left = added.length; left > 0; left--) {
      const term = added[left - 1]!;
      const head = headOf(bytes, offsets[term]!, offsets[term + 1]!);
      // The entries just before `end` have to be moved anyway, so reading them is cheap.
      let step = 64;
      while (step < end && entries[2 * (end - step)]! >= head) step *= 2;
      const low = Math.max(0, end - step);
      const rank = this.#rankOf(bytes, offsets[term]!, offsets[term + 1]!, low, end);
      if (rank < end) entries.copyWithin(2 * (rank + left), 2 * rank, 2 * end);
      entries[2 * (rank + left) - 2] = head;
      entries[2 * (rank + left) - 1] = term;
      end = rank;
    }
  }

  /** Appends the terms that match. Those that are added meanwhile may be missed. */
  *select(pattern: Pattern, maySkip: boolean, selected: number[]): Work {
    this.sort();
    for (let at = 0; ;) {
      at = this.#selectSome(at, pattern, maySkip, selected);
      if (at === this.#count) return;
      const term = this.#entries[2 * at + 1]!;
      yield;
      const { bytes, offsets } = this.#strings;
      at = this.#rankOf(bytes, offsets[term]!, offsets[term + 1]!, at, this.#count);
    }
  }

  /** Returns the position at which it goes on. */
  #selectSome(from: number, pattern: Pattern, maySkip: boolean, selected: number[]): number {
    const { bytes, offsets } = this.#strings;
    const count = this.#count;
    let at = from;
    for (let left = yieldBytes; at < count && left > 0;) {
      const term = this.#entries[2 * at++ + 1]!;
      const start = offsets[term]!;
      const end = offsets[term + 1]!;
      left -= 1 + end - start;
      if (pattern.matches(bytes, start, end)) selected.push(term);
      else if (maySkip) {
        const length = pattern.skip(bytes, start, end, target);
        if (length < 0) return count;
        if (length > 0) at = this.#seek(at, length);
        left -= length;
      }
    }
    return at;
  }

  /** The first position from `from` on whose term is at least `target`. It is usually near. */
  #seek(from: number, length: number): number {
    const head = headOf(target, 0, length);
    let step = 1;
    while (from + step < this.#count && this.#entries[2 * (from + step)]! <= head) step *= 8;
    return this.#rankOf(target, 0, length, from, Math.min(from + step, this.#count));
  }

  /** The first position from `low` up to `high` whose term is at least the given bytes. */
  #rankOf(bytes: Uint8Array, start: number, end: number, low: number, high: number): number {
    const entries = this.#entries;
    const head = headOf(bytes, start, end);
    while (low < high) {
      const middle = (low + high) >>> 1;
      const found = entries[2 * middle]!;
      const isLess =
        found === head
          ? this.#compare(entries[2 * middle + 1]!, bytes, start, end) < 0
          : found < head;
      if (isLess) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #compare(term: number, other: Uint8Array, start: number, end: number): number {
    const { bytes, offsets } = this.#strings;
    const ownStart = offsets[term]!;
    const ownLength = offsets[term + 1]! - ownStart;
    for (let at = 0, length = Math.min(ownLength, end - start); at < length; at++) {
      const difference = bytes[ownStart + at]! - other[start + at]!;
      if (difference !== 0) return difference;
    }
    return ownLength - (end - start);
  }

  trim(): void {
    this.sort();
    this.#entries = this.#entries.slice(0, 2 * this.#count);
  }

  parts(): Uint8Array[] {
    assert(this.#added.length === 0, 'Terms are saved before they are sorted');
    return [partOf(this.#entries)];
  }
}

/** The first four bytes as a signed integer with their order. */
function headOf(bytes: Uint8Array, start: number, end: number): number {
  let head = 0;
  for (let at = start; at < start + 4; at++) head = (head << 8) | (at < end ? bytes[at]! : 0);
  return head ^ (1 << 31);
}
