// Bounds of what a term can add to the BM25 scores in each block of consecutive documents.
//
// Its score in a document grows with its frequency, and falls with the document's length divided by
// that frequency. A block has one byte for the extreme of each, rounded so that the bound holds.
// The bounds do not depend on the statistics of the index, so they never change.

import type { Work } from '../../base/work.js';
import { type PartReader, partOf } from '../base/arrays.js';
import { columns, type DocumentTable } from './document-table.js';
import type { Postings } from './postings.js';

/** A block has 256 documents. */
export const blockShift = 8;
/** The bounds of a term are stored if it has so many postings per block. */
const storedDensityMin = 4;
/** Fewer documents are scored quickly anyway. */
export const boundedDocumentsMin = 64;

const byteMax = 255;
const stepsPerOctave = 16;

/** By the first byte of a block: the highest frequency. 0: no document has the term. */
export const frequencyBounds = Float64Array.from({ length: 256 }, (_, byte) =>
  byte === byteMax ? Number.POSITIVE_INFINITY : byte,
);
/** By its second byte: the least length per frequency. */
export const lengthBounds = Float64Array.from({ length: 256 }, (_, byte) =>
  byte === 0 ? 0 : 2 ** ((byte - 1) / stepsPerOctave),
);

function blockCountOf({ count }: DocumentTable): number {
  return Math.ceil(count / (1 << blockShift));
}

/** Writes the two bytes of each block to `target`, which has zeros. */
export function computeBounds(
  postings: Postings,
  table: DocumentTable,
  term: number,
  target: Uint8Array,
): void {
  const start = postings.starts[term] ?? 0;
  for (let at = start, end = start + (postings.lengths[term] ?? 0); at < end; at++) {
    const document = postings.documents[at]!;
    const frequency = postings.frequencyAt(at);
    if (frequency === 0 || document >= table.count) continue;
    const place = 2 * (document >>> blockShift);
    const length = table.get(document, columns.length) / frequency;
    if (target[place] === 0 || length < lengthBounds[target[place + 1]!]!) {
      const byte = 1 + Math.floor(stepsPerOctave * Math.log2(length));
      target[place + 1] = Math.max(0, Math.min(byte, byteMax));
    }
    target[place] = Math.max(target[place]!, Math.min(Math.ceil(frequency), byteMax));
  }
}

/** The bounds of the common terms of a sealed segment. */
export class BlockBounds {
  /** Ascending. */
  #terms: Uint32Array = new Uint32Array(0);
  #bytes: Uint8Array = new Uint8Array(0);

  static from(parts: PartReader): BlockBounds {
    const bounds = new BlockBounds();
    bounds.#terms = parts.take(Uint32Array);
    bounds.#bytes = parts.take(Uint8Array);
    return bounds;
  }

  get byteLength(): number {
    return this.#terms.byteLength + this.#bytes.length;
  }

  *compute(postings: Postings, table: DocumentTable): Work {
    const { lengths } = postings;
    const size = 2 * blockCountOf(table);
    const lengthMin = Math.max(boundedDocumentsMin, storedDensityMin * blockCountOf(table));
    const terms: number[] = [];
    for (let term = 0; term < lengths.length; term++) {
      if (lengths[term]! >= lengthMin) terms.push(term);
      if (term % 32_768 === 0) yield;
    }
    const bytes = new Uint8Array(terms.length * size);
    for (const [at, term] of terms.entries()) {
      computeBounds(postings, table, term, bytes.subarray(at * size));
      yield;
    }
    this.#terms = Uint32Array.from(terms);
    this.#bytes = bytes;
  }

  /** Undefined if they are not stored. */
  of(term: number): Uint8Array | undefined {
    const at = this.#terms.indexOf(term);
    const size = this.#bytes.length / this.#terms.length;
    return at < 0 ? undefined : this.#bytes.subarray(at * size, (at + 1) * size);
  }

  parts(): Uint8Array[] {
    return [partOf(this.#terms), this.#bytes];
  }
}
