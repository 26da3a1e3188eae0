// The table of cold ranges (base/cold-range.ts). It is not state: each replica has its own rows.
//
// A row is deleted by the transaction that changes any element of its range, so it never describes
// an earlier state. The ranges of a collection do not overlap.

import { Buffer } from 'node:buffer';
import { checksumOfAll, checksumOfElement } from '../../base/cold-range.js';
import { makeElement, type NumberRange } from '../../base/element.js';
import type { Database, RowStatement, WriteStatement } from '../database.js';
import { hasTable } from '../schema.js';
import type { StoredRange } from './cold-range-rows.js';
import { unpackElements } from './element-pack.js';
import { ElementReader } from './element-reader.js';
import { damaged } from './page-file.js';

const definition = `CREATE TABLE IF NOT EXISTS cold_ranges ( -- elements that a start does not read
  collection INTEGER NOT NULL,
  from_number INTEGER NOT NULL,
  to_number INTEGER NOT NULL, -- excluded
  type INTEGER NOT NULL,
  checksum INTEGER NOT NULL, -- of the elements
  summary BLOB NOT NULL,
  row_checksum INTEGER NOT NULL, -- of the five columns before it
  PRIMARY KEY (collection, from_number)
) WITHOUT ROWID`;

type Row = readonly [number, number, number, number, number, summary: unknown, number];

const rowsAtOnce = 1000;
const cachedBoundsMax = 10_000;

export class ColdRangeTable {
  readonly #insert: WriteStatement;
  readonly #copy: WriteStatement;
  readonly #remove: WriteStatement;
  readonly #begin: RowStatement<number>;
  readonly #end: RowStatement<number>;
  /** False saves all statements for data that has always fitted into memory. */
  mayHaveRows: boolean;
  /**
   * A cache, by collection: all its ranges lie within these numbers. A queue changes only outside
   * them, and would otherwise cost a statement for each push and pop.
   */
  readonly #bounds = new Map<number, NumberRange>();

  /** Creates the table if the file lacks it. */
  constructor(database: Database) {
    database.execute(definition);
    this.mayHaveRows = database.prepareColumn('SELECT 1 FROM cold_ranges LIMIT 1').get() === 1;
    this.#insert = database.prepareWrite('INSERT INTO cold_ranges VALUES (?, ?, ?, ?, ?, ?, ?)');
    this.#copy = database.prepareWrite(
      `INSERT INTO cold_ranges SELECT ?, from_number, to_number, type, checksum, summary,
       row_checksum FROM cold_ranges WHERE collection = ?`,
    );
    this.#begin = database.prepareColumn(
      'SELECT from_number FROM cold_ranges WHERE collection = ? ORDER BY from_number LIMIT 1',
    );
    this.#end = database.prepareColumn(
      'SELECT to_number FROM cold_ranges WHERE collection = ? ORDER BY from_number DESC LIMIT 1',
    );
    // Without the subquery, each change in a long stream would visit all of its ranges.
    this.#remove = database.prepareWrite(
      `DELETE FROM cold_ranges WHERE collection = ? AND to_number > ? AND from_number < ?
       AND from_number >= coalesce(
         (SELECT max(from_number) FROM cold_ranges WHERE collection = ? AND from_number <= ?), ?)`,
    );
  }

  add(range: StoredRange): void {
    const { collection, from, to, typeCode, checksum, summary } = range;
    this.removeOverlapping(collection, from, to);
    this.#insert.run(collection, from, to, typeCode, checksum, summary, rowChecksumOf(range));
    this.mayHaveRows = true;
    this.#bounds.delete(collection);
  }

  copy(collection: number, source: number): void {
    if (this.mayHaveRows) this.#copy.run(collection, source);
    this.#bounds.delete(collection);
  }

  removeOverlapping(collection: number, from: number, to: number): void {
    if (!this.mayHaveRows) return;
    const [begin, end] = this.#boundsOf(collection);
    if (from >= end || to <= begin) return;
    const { changes } = this.#remove.run(collection, from, to, collection, from, from);
    if (changes > 0) this.#bounds.delete(collection);
  }

  #boundsOf(collection: number): NumberRange {
    let bounds = this.#bounds.get(collection);
    if (bounds !== undefined) return bounds;
    if (this.#bounds.size === cachedBoundsMax) this.#bounds.clear();
    const end = this.#end.get(collection);
    bounds = end === undefined ? [Infinity, -Infinity] : [this.#begin.get(collection) ?? end, end];
    this.#bounds.set(collection, bounds);
    return bounds;
  }
}

/** By collection and number. No statement stays open between two of them. */
export function* readColdRanges(database: Database): Generator<StoredRange, undefined> {
  const following = database.prepareRow<Row>(
    `SELECT * FROM cold_ranges WHERE (collection, from_number) > (?, ?)
     ORDER BY collection, from_number LIMIT ${rowsAtOnce}`,
  );
  let last = { collection: 0, from: 0 };
  for (;;) {
    const rows = following.all(last.collection, last.from);
    if (rows.length === 0) return;
    for (const [collection, from, to, typeCode, checksum, summary, rowChecksum] of rows) {
      const range = { collection, from, to, typeCode, checksum, summary: summary as Buffer };
      const isNext =
        collection > last.collection || (collection === last.collection && from > last.from);
      if (!isNext || !Buffer.isBuffer(summary) || rowChecksumOf(range) !== rowChecksum) {
        throw damaged(`a summary of collection ${collection} does not match its checksum`);
      }
      last = range;
      yield range;
    }
  }
}

/** Reads all cold elements, and throws if they are damaged. */
export function verifyColdRanges(database: Database): void {
  if (!hasTable(database, 'cold_ranges')) return;
  // Each page is read once.
  database.execute('PRAGMA cache_size = -1024');
  const reader = new ElementReader(database);
  for (const range of readColdRanges(database)) {
    const isWhole = range.from === -Infinity && range.to === Infinity;
    // Only a segment is known to be small.
    const isSegment = !isWhole && range.summary.length > 0;
    const elements = isSegment
      ? unpackElements(reader.readRange(range))
      : reader.iterate(range.typeCode, range.collection, range.from, range.to);
    if (checksumOfAll(elements) === range.checksum) continue;
    throw damaged(`the elements of collection ${range.collection} do not match their checksum`);
  }
}

/**
 * For the last copy of the data: drops all ranges, so that a damaged one does not make the other
 * keys unusable. Returns the names of the keys with such a range.
 */
export function acceptDamagedRanges(database: Database): string[] {
  if (!hasTable(database, 'cold_ranges')) return [];
  const reader = new ElementReader(database);
  const rows = database.prepareRow<Row>('SELECT * FROM cold_ranges');
  const collections = new Set<number>();
  for (const [collection, from, to, typeCode, checksum, summary, rowChecksum] of rows.iterate()) {
    const range = { collection, from, to, typeCode, checksum, summary: summary as Buffer };
    // A damaged summary says nothing about the elements.
    if (!Buffer.isBuffer(summary) || rowChecksumOf(range) !== rowChecksum) continue;
    const elements = unpackElements(reader.readRange(range));
    if (checksumOfAll(elements) !== checksum) collections.add(collection);
  }
  database.execute('DELETE FROM cold_ranges');
  const names = `SELECT CAST(name AS TEXT) FROM key_rows WHERE value IN (${[...collections]})`;
  return database.prepareColumn<string>(names).all();
}

/** Without the collection, so that SQLite can copy the row. */
function rowChecksumOf({ from, to, typeCode, checksum, summary }: StoredRange): number {
  return (checksumOfElement(makeElement(from, summary, undefined, to)) ^ checksum) + typeCode;
}
