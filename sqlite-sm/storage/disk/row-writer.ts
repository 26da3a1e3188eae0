// Writes packed rows into the table `keys`, in the open transaction.
//
// Rows are gathered and written by rising id, so that neighbours change the same pages while these
// are in the cache. In any other order, changed rows cost two to three times as much.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Database } from '../database.js';
import { inlineLength } from '../string-schema.js';
import { type KeyTable, openKeyTable } from './key-table.js';
import {
  expiresFlag,
  insertKind,
  noValueFlag,
  numberFlag,
  rowByteLength,
  rowHeadBytes,
  updateHeadKind,
  updateKind,
} from './row-codec.js';
import { readExpiry } from './row-unpacker.js';

/**
 * Size of the rows that are gathered before they are written. Most come in order; more would only
 * help where keys were deleted and made anew in between.
 */
const runBytesMax = 8 * 1024 * 1024;
/** So steep that a large write-back copies few rows twice. */
const runGrowth = 8;
/** Long rows share few pages with their neighbours, so gathering updates is not worth the copy. */
const longRowBytesMin = 2048;
const noBytes = Buffer.alloc(0);

export class RowWriter {
  readonly #table: KeyTable;
  /** The rows that are gathered, up to #end. */
  #run = noBytes;
  #end = 0;

  constructor(database: Database) {
    this.#table = openKeyTable(database);
  }

  /** The rows must exist. */
  remove(chunks: readonly Float64Array[]): void {
    const ids = new Float64Array(chunks.reduce((sum, { length }) => sum + length, 0));
    let end = 0;
    for (const chunk of chunks) {
      ids.set(chunk, end);
      end += chunk.length;
    }
    for (const id of ids.sort()) this.#table.remove(id);
  }

  /** They may be copied and written later, but before `flush` returns. */
  write(rows: Buffer): void {
    if (rows[0] !== insertKind && areLong(rows)) return this.#writeRows(rows);
    if (this.#end + rows.length > runBytesMax) this.#writeRun();
    if (rows.length > runBytesMax) return this.#writeRows(rows);
    if (this.#end + rows.length > this.#run.length) this.#grow(this.#end + rows.length);
    rows.copy(this.#run, this.#end);
    this.#end += rows.length;
  }

  writeLong(row: Buffer, value: Uint8Array): void {
    if (row[0] !== updateHeadKind) this.#table.putTail?.(row.readDoubleLE(16), value);
    this.#writeRow(row, 0, value);
  }

  flush(): void {
    this.#writeRun();
    this.#run = noBytes;
  }

  /** V8 counts the whole buffer towards its next full collection, however little is used. */
  #grow(byteLength: number): void {
    const run = Buffer.allocUnsafeSlow(Math.min(runBytesMax, runGrowth * byteLength));
    this.#run.copy(run, 0, 0, this.#end);
    this.#run = run;
  }

  #writeRun(): void {
    if (this.#end > 0) this.#writeRows(this.#run.subarray(0, this.#end));
    this.#end = 0;
  }

  #writeRows(rows: Buffer): void {
    const ids: number[] = [];
    const offsets: number[] = [];
    for (let offset = 0; offset < rows.length; offset = rowEnd(rows, offset)) {
      ids.push(rows.readDoubleLE(offset + 16));
      offsets.push(offset);
    }
    const order = Uint32Array.from(ids.keys());
    order.sort((a, b) => (ids[a] as number) - (ids[b] as number));
    // The tails come first, so that a start finds the new pages of the keys next to each other.
    for (const at of order) this.#writeTail(rows, offsets[at] as number);
    for (const at of order) this.#writeRow(rows, offsets[at] as number, undefined);
  }

  #writeTail(rows: Buffer, offset: number): void {
    const length = rows.readUInt32LE(offset + 8);
    if (inlineLength(length) === length || rows[offset] === updateHeadKind) return;
    if ((rows.readUInt32LE(offset + 12) & noValueFlag) !== 0) return;
    const start = offset + rowHeadBytes + rows.readUInt32LE(offset + 4);
    this.#table.putTail?.(rows.readDoubleLE(offset + 16), rows.subarray(start, start + length));
  }

  /** `longValue` is not packed with the row. */
  #writeRow(rows: Buffer, offset: number, longValue: Uint8Array | undefined): void {
    const nameLength = rows.readUInt32LE(offset + 4);
    const flags = rows.readUInt32LE(offset + 12);
    const nameEnd = offset + rowHeadBytes + nameLength;
    const isWhole = (flags & noValueFlag) === 0;
    const value = isWhole ? readValue(rows, offset, nameEnd, flags) : (longValue ?? null);
    const kind = rows.readUInt8(offset);
    const type = rows.readUInt8(offset + 1);
    const id = rows.readDoubleLE(offset + 16);
    const version = rows.readDoubleLE(offset + 24);
    const expiresMs = (flags & expiresFlag) === 0 ? null : readExpiry(rows, offset + 32);
    const row = { id, type, expiresMs, version, value };
    if (kind === insertKind) {
      const slot = rows.readUInt16LE(offset + 2);
      const space = rows.readDoubleLE(offset + 40);
      this.#table.insert(row, space, slot, rows.subarray(offset + rowHeadBytes, nameEnd));
    } else if (kind === updateKind) {
      this.#table.update(row);
    } else {
      assert(kind === updateHeadKind, 'A row is of no known kind');
      this.#table.updateHead(row);
    }
  }
}

function readValue(
  rows: Buffer,
  offset: number,
  nameEnd: number,
  flags: number,
): Uint8Array | bigint {
  // The column takes a number as what it is bound as, and a double is no integer there.
  if ((flags & numberFlag) !== 0) return BigInt(rows.readDoubleLE(nameEnd));
  return rows.subarray(nameEnd, nameEnd + rows.readUInt32LE(offset + 8));
}

/** On average. */
function areLong(rows: Buffer): boolean {
  let count = 0;
  for (let offset = 0; offset < rows.length; offset = rowEnd(rows, offset)) {
    count += 1;
    if (count * longRowBytesMin > rows.length) return false;
  }
  return true;
}

function rowEnd(rows: Buffer, offset: number): number {
  const isWhole = (rows.readUInt32LE(offset + 12) & noValueFlag) === 0;
  const valueLength = isWhole ? rows.readUInt32LE(offset + 8) : 0;
  return offset + rowByteLength(rows.readUInt32LE(offset + 4), valueLength);
}
