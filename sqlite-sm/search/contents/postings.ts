// For each term of a segment, the documents that have it, in ascending order.
//
// A posting has 16 bits for its document, and a code for the frequency and the fields of the term
// there. A segment has few distinct pairs of these, so a code usually takes one byte.
//
// All lists share the arrays. A list whose length is a power of two is full, and moves to their end
// to grow. Its old place is not reused, so a paused query can go on reading it.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import { NarrowArray } from '../base/narrow-array.js';

/** A frequency counts the weights of fields, in eighths. */
export const frequencyUnit = 8;
/** For `isLegacy` of `IndexDefinition`. */
export const legacyFrequencyMax = 0xffff;
export const allFields = 0xffff;

/** The sum for the largest document still fits into a float of 32 bits. */
const weightMax = 1e30;

/** What one occurrence in a field of this weight adds. */
export function frequencyOf(weight: number, isLegacy = false): number {
  if (isLegacy) return Math.min(Math.ceil(weight * frequencyUnit), legacyFrequencyMax);
  return Math.fround(Math.min(weight, weightMax) * frequencyUnit);
}

/** Several fields may share a bit. */
export function fieldBit(field: number): number {
  return 1 << (field % 16);
}

/** The memory of a code while the segment is written, with its entry in a `Map`. */
const codeBytes = 96;

export class Postings {
  documents: Uint16Array = new Uint16Array(0);
  /** By term. */
  starts: Uint32Array = new Uint32Array(0);
  lengths: Uint32Array = new Uint32Array(0);
  /** By term: its documents that have not been removed, for scores. */
  liveCounts: Uint32Array = new Uint32Array(0);
  /** Of all lists together. */
  count = 0;
  #end = 0;
  /** For each of `documents`. */
  #codes = new NarrowArray();
  /** By code: a frequency, and the bits of the fields. */
  #pairs: Float32Array = new Float32Array(0);
  readonly #codesOfPairs = new Map<number | string, number>();
  #lastCode = 0;

  static from(parts: PartReader): Postings {
    const postings = new Postings();
    postings.documents = parts.take(Uint16Array);
    postings.starts = parts.take(Uint32Array);
    postings.lengths = parts.take(Uint32Array);
    postings.#pairs = parts.take(Float32Array);
    postings.#codes = NarrowArray.from(parts);
    postings.liveCounts = postings.lengths.slice();
    postings.count = postings.documents.length;
    return postings;
  }

  get byteLength(): number {
    const listBytes = this.documents.byteLength + this.#codes.byteLength;
    const pairBytes = this.#pairs.byteLength + codeBytes * this.#codesOfPairs.size;
    return listBytes + pairBytes + 3 * this.starts.byteLength;
  }

  add(term: number, document: number, fields: number, frequency: number): void {
    if (term >= this.starts.length) this.#growTerms(term + 1);
    const length = this.lengths[term]!;
    if ((length & (length - 1)) === 0) this.#move(term, length);
    const at = this.starts[term]! + length;
    assert(length === 0 || this.documents[at - 1]! < document, 'Documents are added in order');
    this.documents[at] = document;
    const last = 2 * this.#lastCode;
    if (this.#pairs[last] !== frequency || this.#pairs[last + 1] !== fields) {
      this.#lastCode = this.#codeOf(fields, frequency);
    }
    this.#codes.set(at, this.#lastCode);
    this.lengths[term] = length + 1;
    this.liveCounts[term]!++;
    this.count++;
  }

  /** `at` is a position in `documents`. */
  frequencyAt(at: number): number {
    return this.#pairs[2 * this.#codes.values[at]!]!;
  }

  /** In occurrences. The loop is short, so the processor overlaps its cache misses. */
  readFrequencies(positions: Int32Array, count: number, target: Float64Array): void {
    const [codes, pairs] = [this.#codes.values, this.#pairs];
    for (let at = 0; at < count; at++)
      target[at] = pairs[2 * codes[positions[at]!]!]! / frequencyUnit;
  }

  fieldsAt(at: number): number {
    return this.#pairs[2 * this.#codes.values[at]! + 1]!;
  }

  #codeOf(fields: number, frequency: number): number {
    const isSmall = (frequency & 0x3fff) === frequency;
    const key = isSmall ? (frequency << 16) | fields : `${frequency} ${fields}`;
    const known = this.#codesOfPairs.get(key);
    if (known !== undefined) return known;
    const code = this.#codesOfPairs.size;
    this.#codesOfPairs.set(key, code);
    if (2 * code === this.#pairs.length) this.#pairs = grown(this.#pairs, 0);
    this.#pairs.set([frequency, fields], 2 * code);
    return code;
  }

  #growTerms(count: number): void {
    this.starts = grown(this.starts, count);
    this.lengths = grown(this.lengths, count);
    this.liveCounts = grown(this.liveCounts, count);
  }

  #move(term: number, length: number): void {
    const [from, to] = [this.starts[term]!, this.#end];
    this.#end += Math.max(1, 2 * length);
    if (this.#end > this.documents.length) {
      this.documents = grown(this.documents, this.#end);
      this.#codes.reserve(this.#end);
    }
    const { documents } = this;
    const codes = this.#codes.values;
    for (let at = 0; at < length; at++) {
      documents[to + at] = documents[from + at]!;
      codes[to + at] = codes[from + at]!;
    }
    this.starts[term] = to;
  }

  /** Closes the gaps between the lists. Nothing is added afterwards. */
  *trim(termCount: number): Work {
    if (termCount > this.starts.length) this.#growTerms(termCount);
    const lengths = this.lengths.slice(0, termCount);
    const documents = new Uint16Array(this.count);
    const codes = this.#codes.values.slice(0, this.count);
    const starts = new Uint32Array(termCount);
    for (let term = 0, to = 0; term < termCount; yield) {
      for (const yieldAt = to + 50_000; term < termCount && to < yieldAt; term++) {
        starts[term] = to;
        for (let from = this.starts[term]!, left = lengths[term]!; left > 0; left--) {
          documents[to] = this.documents[from]!;
          codes[to++] = this.#codes.values[from++]!;
        }
      }
    }
    Object.assign(this, { documents, starts, lengths });
    this.#codes.replace(codes);
    this.#codesOfPairs.clear();
    this.liveCounts = this.liveCounts.slice(0, termCount);
  }

  parts(): Uint8Array[] {
    const arrays = [this.documents, this.starts, this.lengths, this.#pairs];
    return [...arrays.map(partOf), ...this.#codes.parts()];
  }
}
