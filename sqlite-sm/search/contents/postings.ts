// For each term of a segment, the documents that have it, in ascending order.
//
// All lists share the arrays. A list whose length is a power of two is full, and moves to their end
// to grow. Its old place is not reused, so a paused query can go on reading it.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';

/** A frequency counts the weights of fields, in eighths. */
export const frequencyUnit = 8;
/** The highest that fits into `details`. */
const frequencyMax = 0xffff;
const frequencyShift = 16;
export const allFields = 0xffff;

/** The sum for the largest document still fits into a float of 32 bits. */
const weightMax = 1e30;

/** What one occurrence in a field of this weight adds. */
export function frequencyOf(weight: number, isLegacy = false): number {
  if (isLegacy) return Math.min(Math.ceil(weight * frequencyUnit), frequencyMax);
  return Math.fround(Math.min(weight, weightMax) * frequencyUnit);
}

/** Several fields may share a bit. */
export function fieldBit(field: number): number {
  return 1 << (field % 16);
}

export class Postings {
  documents: Uint16Array = new Uint16Array(0);
  /** For each of `documents`: the frequency of the term, above the bits of its fields. */
  details: Uint32Array = new Uint32Array(0);
  /** By term. */
  starts: Uint32Array = new Uint32Array(0);
  lengths: Uint32Array = new Uint32Array(0);
  /** By term: its documents that have not been removed, for scores. */
  liveCounts: Uint32Array = new Uint32Array(0);
  /** Of all lists together. */
  count = 0;
  #end = 0;
  /**
   * For each of `documents`: the frequency if it is a fraction or too high for `details`, which
   * then has 0. It stays empty until there is such a frequency, so usual weights cost no memory.
   */
  #floats: Float32Array = new Float32Array(0);
  /** Frequencies stop at `frequencyMax`, and the saved parts have no floats. */
  readonly #isLegacy: boolean;

  constructor(isLegacy = false) {
    this.#isLegacy = isLegacy;
  }

  static from(parts: PartReader, isLegacy = false): Postings {
    const postings = new Postings(isLegacy);
    postings.documents = parts.take(Uint16Array);
    postings.details = parts.take(Uint32Array);
    postings.starts = parts.take(Uint32Array);
    postings.lengths = parts.take(Uint32Array);
    if (!isLegacy) postings.#floats = parts.take(Float32Array);
    postings.liveCounts = postings.lengths.slice();
    postings.count = postings.documents.length;
    return postings;
  }

  get byteLength(): number {
    const listBytes = this.documents.byteLength + this.details.byteLength + this.#floats.byteLength;
    return listBytes + 3 * this.starts.byteLength;
  }

  /** Adds an occurrence in the newest document. Returns whether it is the first one there. */
  add(term: number, document: number, fields: number, frequency: number, isSummed = true): boolean {
    if (term >= this.starts.length) this.#growTerms(term + 1);
    const length = this.lengths[term]!;
    const last = this.starts[term]! + length - 1;
    if (length > 0 && this.documents[last] === document) {
      const sum = this.frequencyAt(last) + (isSummed ? frequency : 0);
      this.#set(last, (this.details[last]! & allFields) | fields, sum);
      return false;
    }
    assert(length === 0 || this.documents[last]! < document, 'Documents are added in order');
    if ((length & (length - 1)) === 0) this.#move(term, length);
    const at = this.starts[term]! + length;
    this.documents[at] = document;
    this.#set(at, fields, frequency);
    this.lengths[term] = length + 1;
    this.liveCounts[term]!++;
    this.count++;
    return true;
  }

  /** In the newest document that has the term. */
  lastFrequency(term: number): number {
    return this.frequencyAt(this.starts[term]! + this.lengths[term]! - 1);
  }

  /** `at` is a position in `documents`. */
  frequencyAt(at: number): number {
    const frequency = this.details[at]! >>> frequencyShift;
    return frequency === 0 && this.#floats.length > 0 ? this.#floats[at]! : frequency;
  }

  #set(at: number, fields: number, frequency: number): void {
    if ((frequency & frequencyMax) === frequency || this.#isLegacy) {
      this.details[at] = (Math.min(frequency, frequencyMax) << frequencyShift) | fields;
      return;
    }
    if (this.#floats.length === 0) this.#floats = new Float32Array(this.details.length);
    this.details[at] = fields;
    this.#floats[at] = frequency;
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
      this.details = grown(this.details, this.#end);
      if (this.#floats.length > 0) this.#floats = grown(this.#floats, this.#end);
    }
    if (this.#floats.length > 0) this.#floats.copyWithin(to, from, from + length);
    const { documents, details } = this;
    for (let at = 0; at < length; at++) {
      documents[to + at] = documents[from + at]!;
      details[to + at] = details[from + at]!;
    }
    this.starts[term] = to;
  }

  /** Closes the gaps between the lists. Nothing is added afterwards. */
  *trim(termCount: number): Work {
    if (termCount > this.starts.length) this.#growTerms(termCount);
    const lengths = this.lengths.slice(0, termCount);
    const [documents, details] = [new Uint16Array(this.count), new Uint32Array(this.count)];
    const floats = new Float32Array(this.#floats.length > 0 ? this.count : 0);
    const starts = new Uint32Array(termCount);
    for (let term = 0, to = 0; term < termCount; yield) {
      for (const yieldAt = to + 50_000; term < termCount && to < yieldAt; term++) {
        starts[term] = to;
        for (let from = this.starts[term]!, left = lengths[term]!; left > 0; left--) {
          documents[to] = this.documents[from]!;
          if (floats.length > 0) floats[to] = this.#floats[from]!;
          details[to++] = this.details[from++]!;
        }
      }
    }
    Object.assign(this, { documents, details, starts, lengths });
    this.#floats = floats;
    this.liveCounts = this.liveCounts.slice(0, termCount);
  }

  parts(): Uint8Array[] {
    const floats = this.#isLegacy ? [] : [this.#floats];
    return [this.documents, this.details, this.starts, this.lengths, ...floats].map(partOf);
  }
}
