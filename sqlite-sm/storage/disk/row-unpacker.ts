// Reads the rows that `Disk.load` returns.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { StoredKey } from '../../base/cold-data.js';
import type { Element } from '../../base/element.js';
import { expiresFlag, noValueFlag, rowByteLength, rowHeadBytes } from './row-codec.js';

export interface LoadedRow extends StoredKey {
  readonly space: number;
}

export interface LoadedElement extends Element {
  /** As in row-codec.ts. */
  readonly kind: number;
  readonly typeCode: number;
  readonly collection: number;
  readonly value: Buffer;
}

/** Like `unpackRows`, for rows for which `isOfElements` is true. */
export function unpackElements(rows: Buffer, onElement: (element: LoadedElement) => void): void {
  assert(rows.byteOffset % 8 === 0, 'Rows are aligned');
  const words = new Uint32Array(rows.buffer, rows.byteOffset, rows.length >>> 2);
  const numbers = new Float64Array(rows.buffer, rows.byteOffset, rows.length >>> 3);
  for (let offset = 0; offset < rows.length;) {
    const word = offset >>> 2;
    const number = offset >>> 3;
    const nameLength = words[word + 1] as number;
    const valueLength = words[word + 2] as number;
    const detail = numbers[number + 5] as number;
    const nameEnd = offset + rowHeadBytes + nameLength;
    onElement({
      kind: rows[offset] as number,
      typeCode: rows[offset + 1] as number,
      collection: numbers[number + 3] as number,
      number: numbers[number + 2] as number,
      name: rows.subarray(offset + rowHeadBytes, nameEnd),
      value: rows.subarray(nameEnd, nameEnd + valueLength),
      detail: Number.isNaN(detail) ? undefined : detail,
    });
    offset += rowByteLength(nameLength, valueLength);
  }
}

/** Names and values are views. The buffer must begin at a multiple of 8 in its memory. */
export function unpackRows(rows: Buffer, onRow: (row: LoadedRow) => void): void {
  assert(rows.byteOffset % 8 === 0, 'Rows are aligned');
  const words = new Uint32Array(rows.buffer, rows.byteOffset, rows.length >>> 2);
  const numbers = new Float64Array(rows.buffer, rows.byteOffset, rows.length >>> 3);
  for (let offset = 0; offset < rows.length;) {
    const word = offset >>> 2;
    const number = offset >>> 3;
    const nameLength = words[word + 1] as number;
    const valueLength = words[word + 2] as number;
    const flags = words[word + 3] as number;
    const isWhole = (flags & noValueFlag) === 0;
    const nameEnd = offset + rowHeadBytes + nameLength;
    onRow({
      id: numbers[number + 2] as number,
      space: numbers[number + 5] as number,
      type: ((words[word] as number) >>> 8) & 0xff,
      version: numbers[number + 3] as number,
      expiry: flags & expiresFlag ? readExpiry(rows, offset + 32) : null,
      name: rows.subarray(offset + rowHeadBytes, nameEnd),
      value: isWhole ? rows.subarray(nameEnd, nameEnd + valueLength) : undefined,
      valueLength,
    });
    offset += rowByteLength(nameLength, isWhole ? valueLength : 0);
  }
}

/** A bigint only beyond 2^53. */
export function readExpiry(rows: Buffer, offset: number): number | bigint {
  const high = rows.readInt32LE(offset + 4);
  if (high < 0 || high >= 2 ** 21) return rows.readBigInt64LE(offset);
  return high * 2 ** 32 + rows.readUInt32LE(offset);
}
