// What a segment knows about each of its documents besides their fields.

import assert from 'node:assert/strict';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { borrowedBytes, Strings } from '../base/strings.js';

/** One version of a key. */
export interface KeyFacts {
  readonly key: Bytes;
  readonly id: number;
  /** NaN equals no version: the value may have been incomplete. */
  readonly version: number;
  readonly slot: number;
  /** Infinite: never. */
  readonly expiresMs: number;
}

/** A key that no query finds is kept too, so that it is not read again and again. */
export const outcomes = { indexed: 0, filteredOut: 1, failed: 2 } as const;

/** The numbers of a document. `length` and `frequencyMax` are in the unit of frequencies. */
export const columns = {
  id: 0,
  version: 1,
  slot: 2,
  expiresMs: 3,
  outcome: 4,
  score: 5,
  length: 6,
  frequencyMax: 7,
  tokenEnd: 8,
} as const;
const columnCount = 9;

type Numbers = { readonly [Column in keyof typeof columns]: number };

export class DocumentTable {
  keys = new Strings();
  /**
   * The index's count of removals after that of the document; infinite before it. So a query that
   * has begun earlier still sees it. It is not saved.
   */
  removedAt: Float64Array = new Float64Array(0);
  /** No document expires before this. */
  firstExpiryMs = Number.POSITIVE_INFINITY;
  /** Documents that are not removed. */
  currentCount = 0;
  /** No document has had another outcome. */
  hasOnlyIndexed = true;
  #numbers: Float64Array = new Float64Array(0);

  static from(parts: PartReader): DocumentTable {
    const table = new DocumentTable();
    table.keys = Strings.from(parts);
    table.#numbers = parts.take(Float64Array);
    table.removedAt = new Float64Array(table.count);
    for (let document = 0; document < table.count; document++) table.#countIn(document);
    return table;
  }

  get count(): number {
    return this.keys.count;
  }

  get byteLength(): number {
    return this.keys.byteLength + this.removedAt.byteLength + this.#numbers.byteLength;
  }

  get(document: number, column: number): number {
    return this.#numbers[document * columnCount + column]!;
  }

  isCurrent(document: number): boolean {
    return this.removedAt[document] === Number.POSITIVE_INFINITY;
  }

  add(facts: KeyFacts, rest: Omit<Numbers, keyof KeyFacts>): void {
    const document = this.keys.add(borrowedBytes(facts.key), facts.key.length);
    if (document === this.removedAt.length) {
      this.removedAt = grown(this.removedAt, 0);
      this.#numbers = grown(this.#numbers, this.removedAt.length * columnCount);
    }
    const [numbers, at] = [this.#numbers, document * columnCount];
    numbers[at + columns.id] = facts.id;
    numbers[at + columns.version] = facts.version;
    numbers[at + columns.slot] = facts.slot;
    numbers[at + columns.expiresMs] = facts.expiresMs;
    numbers[at + columns.outcome] = rest.outcome;
    numbers[at + columns.score] = rest.score;
    numbers[at + columns.length] = rest.length;
    numbers[at + columns.frequencyMax] = rest.frequencyMax;
    numbers[at + columns.tokenEnd] = rest.tokenEnd;
    this.#countIn(document);
  }

  #countIn(document: number): void {
    this.removedAt[document] = Number.POSITIVE_INFINITY;
    this.firstExpiryMs = Math.min(this.firstExpiryMs, this.get(document, columns.expiresMs));
    this.currentCount++;
    if (this.get(document, columns.outcome) !== outcomes.indexed) this.hasOnlyIndexed = false;
  }

  remove(document: number, removalCount: number): void {
    assert(this.isCurrent(document), 'A document is removed only once');
    this.removedAt[document] = removalCount;
    this.currentCount--;
  }

  trim(): void {
    this.keys.trim();
    this.#numbers = this.#numbers.slice(0, this.count * columnCount);
  }

  parts(): Uint8Array[] {
    return [...this.keys.parts(), partOf(this.#numbers)];
  }
}
