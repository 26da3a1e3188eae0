// The reachable rows of `keys` by rising id, for a start.

import { Buffer } from 'node:buffer';
import type { MachineFile } from '../../base/effects.js';
import { valueInFileBytesMin } from '../../memory/entries.js';
import { type Database, pageBytes } from '../database.js';
import { hasTable } from '../schema.js';
import { hasStringTails, keyTableOf } from '../string-schema.js';
import { damaged, PageFile } from './page-file.js';
import { Payload, tableLocalBytesMax } from './payload.js';
import { RecordHead } from './record-head.js';
import { insertKind, numberBytes, rowByteLength } from './row-codec.js';
import type { RowPacker } from './row-packer.js';
import type { PageRows } from './row-reader.js';
import { TableLeaves } from './table-leaves.js';
import { verifyValue } from './value-checksum.js';
import { ValueReader } from './value-reader.js';

/** In the order of the table. The id is stored before the record, and has an empty column in it. */
const spaceColumn = 1;
const slotColumn = 2;
const nameColumn = 3;
const typeColumn = 4;
const expiryColumn = 5;
const versionColumn = 6;
const valueColumn = 7;
const checksumColumn = 8;
const tailBytesColumn = 9;
const columnCount = 10;

/**
 * While strings of 4 KiB are in the rows, every ninth page is a leaf. Reading those one by one took
 * 25 times as long as reading all pages, when they were not in the page cache and the disk was
 * busy. At larger distances, a disk with 125 MB/s and 3,000 requests a second is faster with single
 * pages.
 */
const wholeRowsGapMax = 10;
/** Once strings have tails, only pages of the index are worth reading along. */
const splitRowsGapMax = 3;

export class KeyRows implements PageRows {
  readonly #leaves: TableLeaves;
  readonly #deadSpaces: ReadonlySet<number>;
  readonly #values: ValueReader;
  #valueBytesLeft: number;
  readonly #leaf = Buffer.allocUnsafeSlow(pageBytes);
  #cellCount = 0;
  #nextCell = 0;
  /** The present row. */
  readonly #record = new RecordHead(columnCount, checksumColumn);
  readonly #payload: Payload;
  #id = 0;

  /**
   * `file` is the main file of the database. Long values are read up to a total of `valueBytesMax`;
   * the others stay in the file, and only their length is read.
   */
  constructor(database: Database, file: MachineFile, valueBytesMax: number) {
    const deadSpaces = database.prepareColumn<number>('SELECT space FROM dead_spaces').all();
    // Each has its own window, because the overflow pages of a row may lie before its leaf.
    this.#payload = new Payload(new PageFile(file, database.pageCount), tableLocalBytesMax);
    const isSplit = hasStringTails(database) && !hasTable(database, 'migration');
    this.#leaves = new TableLeaves(
      new PageFile(file, database.pageCount),
      database.rootPage(keyTableOf(database)),
      isSplit ? splitRowsGapMax : wholeRowsGapMax,
    );
    this.#values = new ValueReader(database);
    this.#deadSpaces = new Set(deadSpaces);
    this.#valueBytesLeft = valueBytesMax;
  }

  next(): boolean {
    while (this.#nextCell === this.#cellCount) {
      if (!this.#leaves.next(this.#leaf)) return false;
      this.#cellCount = this.#leaf.readUInt16BE(3);
      this.#nextCell = 0;
    }
    const leaf = this.#leaf;
    const record = this.#record;
    const byteLength = record.readVarint(leaf, leaf.readUInt16BE(8 + 2 * this.#nextCell));
    const id = record.readVarint(leaf, record.end);
    if (id < this.#id) throw damaged(`row ${id} is behind row ${this.#id}`);
    this.#id = id;
    this.#nextCell++;
    this.#payload.locate(leaf, record.end, byteLength);
    record.locate(leaf, record.end);
    if (record.byteLength !== byteLength) throw damaged(`row ${id} has another length`);
    return true;
  }

  pack(slice: RowPacker): number {
    const record = this.#record;
    const payload = this.#payload;
    const valueStart = record.startOf(valueColumn);
    let bytes = this.#leaf;
    let { start } = payload;
    if (valueStart > payload.localLength) {
      // A long name.
      bytes = payload.read(valueStart);
      start = 0;
    }
    const space = record.readInteger(bytes, start, spaceColumn);
    if (this.#deadSpaces.has(space)) return 0;
    const nameLength = record.lengthOf(nameColumn);
    // The value of a collection is its number, and its elements have rows of their own.
    const isNumber = record.isInteger(valueColumn);
    const tailBytes = record.isNull(tailBytesColumn) ? 0 : this.#readInteger(tailBytesColumn);
    const valueLength = isNumber ? numberBytes : record.lengthOf(valueColumn) + tailBytes;
    const isLong = valueLength >= valueInFileBytesMin;
    const isValueApart =
      record.isNull(valueColumn) || (isLong && valueLength > this.#valueBytesLeft);
    const byteLength = rowByteLength(nameLength, isValueApart ? 0 : valueLength);
    if (!slice.hasRoom(byteLength)) return byteLength;
    slice.add({
      kind: insertKind,
      type: record.readInteger(bytes, start, typeColumn),
      slot: record.readInteger(bytes, start, slotColumn),
      id: this.#id,
      version: record.readInteger(bytes, start, versionColumn),
      expiry: record.isNull(expiryColumn) ? 0 : record.readExactInteger(bytes, start, expiryColumn),
      space,
      nameLength,
      valueLength,
      isValueApart,
      isNumber,
    });
    slice.addData(bytes, start + record.startOf(nameColumn), nameLength);
    if (isNumber) {
      slice.addNumber(this.#readInteger(valueColumn));
    } else if (!isValueApart) {
      if (record.isNull(checksumColumn) && tailBytes === 0) {
        payload.forEachPiece(valueStart, valueLength, (piece, at, pieceLength) => {
          slice.addData(piece, at, pieceLength);
        });
      } else slice.addData(this.#verifiedValue(valueLength), 0, valueLength);
      if (isLong) this.#valueBytesLeft -= valueLength;
    }
    return 0;
  }

  #verifiedValue(byteLength: number): Buffer {
    const record = this.#record;
    if (record.isNull(tailBytesColumn) && record.byteLength === this.#payload.localLength) {
      const start = this.#payload.start + record.startOf(valueColumn);
      const value = this.#leaf.subarray(start, start + byteLength);
      verifyValue(this.#id, value, this.#readInteger(checksumColumn));
      return value;
    }
    const value = this.#values.read(this.#id);
    if (value?.length !== byteLength) throw damaged(`row ${this.#id} has another length`);
    return value;
  }

  /** Reads a column that may be outside the part of the record that is in the leaf. */
  #readInteger(column: number): number {
    const record = this.#record;
    const payload = this.#payload;
    const end = record.startOf(column + 1);
    if (end <= payload.localLength) return record.readInteger(this.#leaf, payload.start, column);
    return record.readInteger(payload.read(end), 0, column);
  }
}
