// For each term of a segment, the documents that have it, in ascending order.
//
// All lists share two arrays. A list whose length is a power of two is full, and moves to their end
// to grow. Its old place is not reused, so a paused query can go on reading it.

import type { Work } from '../../base/work.js';
import { grown, type PartReader, partOf } from '../base/arrays.js';

/** A frequency counts the weights of fields, in eighths. */
export const frequencyUnit = 8;
export const frequencyMax = 0xffff;
export const frequencyShift = 16;
export const allFields = 0xffff;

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

  static from(parts: PartReader): Postings {
    const postings = new Postings();
    postings.documents = parts.take(Uint16Array);
    postings.details = parts.take(Uint32Array);
    postings.starts = parts.take(Uint32Array);
    postings.lengths = parts.take(Uint32Array);
    postings.liveCounts = postings.lengths.slice();
    postings.count = postings.documents.length;
    return postings;
  }

  get byteLength(): number {
    return this.documents.byteLength + this.details.byteLength + 3 * this.starts.byteLength;
  }

  /** Adds an occurrence in the newest document. Returns whether it is the first one there. */
  add(term: number, document: number, fields: number, frequency: number, isSummed = true): boolean {
    if (term >= this.starts.length) this.#growTerms(term + 1);
    const length = this.lengths[term]!;
    const last = this.starts[term]! + length - 1;
    if (length > 0 && this.documents[last] === document) {
      const before = this.details[last]!;
      const sum = Math.min((before >>> frequencyShift) + (isSummed ? frequency : 0), frequencyMax);
      this.details[last] = (sum << frequencyShift) | (before & allFields) | fields;
      return false;
    }
    if ((length & (length - 1)) === 0) this.#move(term, length);
    const at = this.starts[term]! + length;
    this.documents[at] = document;
    this.details[at] = (frequency << frequencyShift) | fields;
    this.lengths[term] = length + 1;
    this.liveCounts[term]!++;
    this.count++;
    return true;
  }

  /** In the newest document that has the term. */
  lastFrequency(term: number): number {
    return this.details[this.starts[term]! + this.lengths[term]! - 1]! >>> frequencyShift;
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
    }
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
    const starts = new Uint32Array(termCount);
    for (let term = 0, to = 0; term < termCount; yield) {
      for (const yieldAt = to + 50_000; term < termCount && to < yieldAt; term++) {
        starts[term] = to;
        for (let from = this.starts[term]!, left = lengths[term]!; left > 0; left--) {
          documents[to] = this.documents[from]!;
          details[to++] = this.details[from++]!;
        }
      }
    }
    Object.assign(this, { documents, details, starts, lengths });
    this.liveCounts = this.liveCounts.slice(0, termCount);
  }

  parts(): Uint8Array[] {
    return [this.documents, this.details, this.starts, this.lengths].map(partOf);
  }
}
