// Bitmaps of the documents that have the most common terms of a sealed segment. With one, finding a
// document in a posting list takes constant time.
//
// They are not saved. The first query that needs one builds it, but its memory counts from the
// start, because the size of a sealed segment must not change.

import { bitCount } from '../../base/bit-count.js';
import type { Postings } from './postings.js';

/** Shorter lists are read quickly. A bitmap takes at most four times the memory of its list. */
const postingsMin = 1024;
/** Long documents have thousands of common terms. */
const termsMax = 64;
/** For 32 documents: their bits, and a rank. */
const wordBytes = 6;

export class TermBitmap {
  readonly bits: Int32Array;
  /** For each word of bits that has a document: the number of documents before it. */
  readonly #ranks: Uint16Array;

  constructor(list: Uint16Array, wordCount: number) {
    this.bits = new Int32Array(wordCount);
    this.#ranks = new Uint16Array(wordCount);
    for (let at = list.length - 1; at >= 0; at--) {
      this.bits[list[at]! >>> 5]! |= 1 << list[at]!;
      this.#ranks[list[at]! >>> 5] = at;
    }
  }

  /** Writes the positions of those of `documents` that have the term. Returns their number. */
  find(documents: Uint16Array, found: Int32Array): number {
    const { bits } = this;
    let count = 0;
    // Without a branch, which would often be mispredicted.
    for (let at = 0, { length } = documents; at < length; at++) {
      const document = documents[at]!;
      found[count] = at;
      count = (count + ((bits[document >>> 5]! >> document) & 1)) | 0;
    }
    return count;
  }

  /** The position in the posting list of a document that has the term. */
  rankOf(document: number): number {
    const word = document >>> 5;
    return this.#ranks[word]! + bitCount(this.bits[word]! & ~(-1 << document));
  }
}

export class TermBitmaps {
  readonly #postings: Postings;
  readonly #wordCount: number;
  readonly #byTerm: Map<number, TermBitmap | undefined>;

  constructor(postings: Postings, documentCount: number) {
    const { lengths } = postings;
    const terms: number[] = [];
    for (let term = 0; term < lengths.length; term++) {
      if (lengths[term]! >= postingsMin) terms.push(term);
    }
    terms.sort((a, b) => lengths[b]! - lengths[a]!);
    this.#postings = postings;
    this.#wordCount = Math.ceil(documentCount / 32);
    this.#byTerm = new Map(terms.slice(0, termsMax).map((term) => [term, undefined]));
  }

  get byteLength(): number {
    return this.#byTerm.size * this.#wordCount * wordBytes;
  }

  /** Undefined if the term has none, or if reading its list is faster than so many lookups. */
  of(term: number, lookupCount: number): TermBitmap | undefined {
    const { documents, starts, lengths } = this.#postings;
    if (lookupCount > 2 * lengths[term]!) return undefined;
    let bitmap = this.#byTerm.get(term);
    if (bitmap !== undefined || !this.#byTerm.has(term)) return bitmap;
    const list = documents.subarray(starts[term], starts[term]! + lengths[term]!);
    bitmap = new TermBitmap(list, this.#wordCount);
    this.#byTerm.set(term, bitmap);
    return bitmap;
  }
}
