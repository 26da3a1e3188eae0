// The elements of collections in live.db: a row for each element (../element-schema.ts).
//
//   keys         … type, value: the number of the collection
//   hash_fields  hash: that number, number, field, value …
//
// A file gets these tables with the first write-back that has the feature `collections`. Before,
// no entry can have made a collection, and a server of release 0.1.0 may go on with the file.
//
// Changes of all collections arrive in their order. They are gathered and written by collection and
// number, and only the last change of each element is written. A copy of a collection is made here,
// from the rows written by then.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { viewOf } from '../../../resp/internal.js';
import { featuresAt } from '../../base/versions.js';
import type { Database } from '../database.js';
import {
  type ElementTable,
  elementTableOf,
  elementTablesAt,
  lacksDetail,
} from '../element-schema.js';
import { unpackRange } from './cold-range-rows.js';
import { ColdRangeTable } from './cold-range-table.js';
import { byteLengthAt, type Change, changesOf, withoutDropped } from './element-changes.js';
import { addDetail, addTails } from './element-tails.js';
import { ElementWriter, needsTail } from './element-writer.js';
import {
  coldRangeKind,
  copyElementsKind,
  dropElementsKind,
  putElementKind,
  removeRangeKind,
} from './row-codec.js';
import { unpackElements } from './row-unpacker.js';

/** Bytes that are gathered before they are written. */
const runBytesMax = 32 * 1024 * 1024;
/**
 * The same for changes that follow each other in one list, which are neighbours in the file anyway.
 * They count with the objects that writing makes of them: those of 32 MiB of pops take 135 MB.
 */
const listBytesMax = 8 * 1024 * 1024;
const changeObjectBytes = 200;
/**
 * Elements of a deleted collection that are removed at once, with the write-back or in one slice of
 * reclaiming.
 */
const removedAtOnceMax = 1000;

/** Deleted collections whose elements are still in the file. Not state. */
const deadCollectionsTable = `CREATE TABLE IF NOT EXISTS dead_collections ( -- deleted bit by bit
  collection INTEGER PRIMARY KEY, -- its number, in the table of its kind
  type INTEGER NOT NULL -- as in keys, % 8
)`;

export class ElementTables {
  readonly #database: Database;
  /** The tables that the file has. */
  tables: readonly ElementTable[] = [];
  readonly #writers = new Map<ElementTable | undefined, ElementWriter>();
  #mayAddTails = false;
  #hasAddedDetails = false;
  #slices: Buffer[] = [];
  #byteLength = 0;
  #listBytes = 0;
  /** The rows of `dead_collections`. */
  #dead: DeadCollection[] = [];
  #coldRanges: ColdRangeTable | undefined;

  constructor(database: Database, applyVersion: number) {
    this.#database = database;
    this.useVersion(applyVersion);
  }

  get hasDead(): boolean {
    return this.#dead.length > 0;
  }

  get mayHaveColdRanges(): boolean {
    return this.#coldRanges?.mayHaveRows === true;
  }

  /** Creates the tables that a file of this version has. */
  useVersion(applyVersion: number): void {
    this.#mayAddTails = featuresAt(applyVersion).elementTails;
    if (featuresAt(applyVersion).coldStorage)
      this.#coldRanges ??= new ColdRangeTable(this.#database);
    const tables = elementTablesAt(applyVersion);
    const addsDetails = featuresAt(applyVersion).memberExpiry && !this.#hasAddedDetails;
    if (tables.length <= this.tables.length && !addsDetails) return;
    this.#hasAddedDetails ||= addsDetails;
    const database = this.#database;
    database.execute(deadCollectionsTable);
    for (const table of tables) {
      database.execute(table.definition);
      if (addsDetails && lacksDetail(database, table)) addDetail(database, table);
      this.#writers.set(table, new ElementWriter(database, table));
    }
    this.tables = tables;
    this.#dead = database
      .prepareRow<DeadCollection>('SELECT collection, type FROM dead_collections')
      .all();
  }

  /**
   * Takes rows for which `isOfElements` is true. They may be written later, but before `flush`
   * returns.
   */
  write(rows: Buffer): void {
    this.#slices.push(rows);
    this.#byteLength += rows.length;
    this.#listBytes += bytesOfListChanges(rows);
    if (this.#byteLength >= runBytesMax || this.#listBytes >= listBytesMax) this.flush();
  }

  flush(): void {
    const changes = this.#updateColdRanges(withoutDropped(changesOf(this.#slices)));
    this.#slices = [];
    this.#byteLength = 0;
    this.#listBytes = 0;
    let start = 0;
    for (let at = 0; at < changes.length; at++) {
      const change = changes[at] as Change;
      const { kind } = change;
      if (kind !== copyElementsKind && kind !== removeRangeKind) continue;
      this.#writeAll(changes.slice(start, at));
      if (kind === copyElementsKind) this.#copy(change);
      else this.#removeRange(change);
      start = at + 1;
    }
    this.#writeAll(changes.slice(start));
  }

  /** Adds ranges and deletes outdated ones, in the order of the changes. Returns the rest. */
  #updateColdRanges(changes: Change[]): Change[] {
    const ranges = this.#coldRanges;
    if (ranges === undefined) return changes;
    let hasAdded = false;
    for (const { kind, slice, offset, collection, number } of changes) {
      const { fields } = slice;
      if (kind === coldRangeKind) {
        const row = viewOf(slice.memory, slice.byteOffset + offset, byteLengthAt(fields, offset));
        unpackElements(row, (range) => ranges.add(unpackRange(range)));
        hasAdded = true;
      } else if (kind === copyElementsKind) ranges.copy(collection, number);
      else {
        const end = kind === removeRangeKind ? fields.getFloat64(offset + 40, true) : number + 1;
        ranges.removeOverlapping(collection, number, end);
      }
    }
    return hasAdded ? changes.filter(({ kind }) => kind !== coldRangeKind) : changes;
  }

  #copy({ typeCode, collection, number }: Change): void {
    this.#of(typeCode).copy(collection, number);
  }

  #removeRange({ typeCode, slice, offset, collection, number }: Change): void {
    const end = slice.fields.getFloat64(offset + 40, true);
    this.#of(typeCode).remove(collection, number, end);
  }

  #writeAll(changes: Change[]): void {
    // The sort is stable, so the changes of one element stay in their order.
    changes.sort((a, b) => a.collection - b.collection || a.number - b.number);
    const dropped = new Set<number>();
    for (const { collection, kind } of changes) {
      if (kind === dropElementsKind) dropped.add(collection);
    }
    const last = changes.filter(({ collection, number, kind }, i) => {
      const next = changes[i + 1];
      const isLast = next?.collection !== collection || next.number !== number;
      return kind === dropElementsKind || (isLast && !dropped.has(collection));
    });
    if (this.#mayAddTails) this.#addTailsFor(last);
    for (let start = 0; start < last.length;) {
      const end = endOfSeries(last, start);
      this.#writeSeries(last, start, end);
      start = end;
    }
  }

  #addTailsFor(changes: readonly Change[]): void {
    for (const change of changes) {
      const { kind, typeCode } = change;
      if (kind !== putElementKind || !needsTail(change) || this.#of(typeCode).hasTails) continue;
      const table = elementTableOf(typeCode)!;
      addTails(this.#database, table);
      this.#writers.set(table, new ElementWriter(this.#database, table));
    }
  }

  /** Pushes and pops, and all new elements, come in series, which take few statements. */
  #writeSeries(changes: readonly Change[], start: number, end: number): void {
    const { kind, typeCode, collection, number } = changes[start] as Change;
    if (kind === dropElementsKind) {
      if (!this.removeSome(typeCode, collection)) this.#leave(collection, typeCode);
    } else if (kind === putElementKind) {
      this.#of(typeCode).put(changes, start, end);
    } else {
      this.#of(typeCode).remove(collection, number, number + (end - start));
    }
  }

  /**
   * Deletes elements of a collection, whose type may be as in `keys`. Returns whether none is left.
   */
  removeSome(type: number, collection: number): boolean {
    this.#coldRanges?.removeOverlapping(collection, -Infinity, Infinity);
    return this.#of(type).removeFirst(collection, removedAtOnceMax);
  }

  #leave(collection: number, typeCode: number): void {
    this.#database
      .prepareWrite('INSERT INTO dead_collections VALUES (?, ?)')
      .run(collection, typeCode);
    this.#dead.push([collection, typeCode]);
  }

  /** Deletes some dead elements. */
  reclaim(): void {
    assert(this.#database.inTransaction, 'Dead elements are deleted in a transaction');
    const [first] = this.#dead;
    if (first === undefined) return;
    const [collection, typeCode] = first;
    if (!this.removeSome(typeCode, collection)) return;
    this.#database
      .prepareWrite('DELETE FROM dead_collections WHERE collection = ?')
      .run(collection);
    this.#dead.shift();
  }

  #of(typeCode: number): ElementWriter {
    const writer = this.#writers.get(elementTableOf(typeCode));
    if (writer === undefined) throw new Error(`live.db has no table for type ${typeCode}`);
    return writer;
  }
}

type DeadCollection = readonly [collection: number, typeCode: number];

function bytesOfListChanges({ buffer, byteOffset, length }: Buffer): number {
  const fields = new DataView(buffer, byteOffset, length);
  let bytes = 0;
  let previous = Number.NaN;
  for (let offset = 0; offset < length; offset += byteLengthAt(fields, offset)) {
    const collection = fields.getFloat64(offset + 24, true);
    const isOfList = elementTableOf(fields.getUint8(offset + 1))?.table === 'list_items';
    if (isOfList && collection === previous) {
      bytes += byteLengthAt(fields, offset) + changeObjectBytes;
    }
    previous = collection;
  }
  return bytes;
}

/** A series is the same change of elements of one collection whose numbers follow each other. */
function endOfSeries(changes: readonly Change[], start: number): number {
  const { kind, collection, number } = changes[start] as Change;
  let end = start + 1;
  for (; end < changes.length; end++) {
    const next = changes[end] as Change;
    const isNext = next.collection === collection && next.number === number + (end - start);
    if (!isNext || next.kind !== kind) break;
  }
  return end;
}
