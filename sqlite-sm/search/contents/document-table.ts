// What a segment knows about each of its documents besides their fields.

import assert from 'node:assert/strict';
import { grown, type PartReader } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import { NarrowArray } from '../base/narrow-array.js';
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
  /** 0: never, which takes one byte. */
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
  #columns = Array.from({ length: columnCount }, () => new NarrowArray());

  static from(parts: PartReader): DocumentTable {
    const table = new DocumentTable();
    table.keys = Strings.from(parts);
    table.#columns = table.#columns.map(() => NarrowArray.from(parts));
    table.removedAt = new Float64Array(table.count);
    for (let document = 0; document < table.count; document++) table.#countIn(document);
    return table;
  }

  get count(): number {
    return this.keys.count;
  }

  get byteLength(): number {
    let bytes = this.keys.byteLength + this.removedAt.byteLength;
    for (const column of this.#columns) bytes += column.byteLength;
    return bytes;
  }

  get(document: number, column: number): number {
    return this.#columns[column]!.values[document]!;
  }

  /** For loops, until the next yield. `get` sees arrays of all types, which makes it slower. */
  column(column: number): ArrayLike<number> {
    return this.#columns[column]!.values;
  }

  /** Infinite: never. */
  expiresMs(document: number): number {
    return this.get(document, columns.expiresMs) || Number.POSITIVE_INFINITY;
  }

  isCurrent(document: number): boolean {
    return this.removedAt[document] === Number.POSITIVE_INFINITY;
  }

  add(facts: KeyFacts, rest: Omit<Numbers, keyof KeyFacts>): void {
    const document = this.keys.add(borrowedBytes(facts.key), facts.key.length);
    if (document === this.removedAt.length) this.removedAt = grown(this.removedAt, 0);
    const set = (column: number, value: number) => this.#columns[column]!.set(document, value);
    set(columns.id, facts.id);
    set(columns.version, facts.version);
    set(columns.slot, facts.slot);
    set(columns.expiresMs, Number.isFinite(facts.expiresMs) ? facts.expiresMs || -1 : 0);
    set(columns.outcome, rest.outcome);
    set(columns.score, rest.score);
    set(columns.length, rest.length);
    set(columns.frequencyMax, rest.frequencyMax);
    set(columns.tokenEnd, rest.tokenEnd);
    this.#countIn(document);
  }

  #countIn(document: number): void {
    this.removedAt[document] = Number.POSITIVE_INFINITY;
    this.firstExpiryMs = Math.min(this.firstExpiryMs, this.expiresMs(document));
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
    for (const column of this.#columns) column.trim(this.count);
  }

  parts(): Uint8Array[] {
    return [this.keys, ...this.#columns].flatMap((each) => each.parts());
  }
}
