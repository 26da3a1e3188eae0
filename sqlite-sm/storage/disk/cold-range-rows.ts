// Cold ranges as packed rows. They have the layout of elements (row-codec.ts):
//
//   number: from      detail: to      name: summary      value: u32 checksum

import { Buffer } from 'node:buffer';
import type { ColdRange } from '../../base/cold-range.js';
import { coldRangeKind, rowByteLength } from './row-codec.js';
import type { RowPacker } from './row-packer.js';
import type { LoadedElement } from './row-unpacker.js';

export interface StoredRange extends ColdRange {
  readonly typeCode: number;
  readonly collection: number;
}

const checksumBytes = Buffer.alloc(4);

export function rangeByteLength({ summary }: ColdRange): number {
  return rowByteLength(summary.length, checksumBytes.length);
}

export function packRange(slice: RowPacker, range: StoredRange): void {
  slice.addElement({
    kind: coldRangeKind,
    kindCode: range.typeCode,
    collection: range.collection,
    number: range.from,
    detail: range.to,
    nameLength: range.summary.length,
    valueLength: checksumBytes.length,
  });
  checksumBytes.writeUInt32LE(range.checksum);
  slice.addBytes(range.summary);
  slice.addBytes(checksumBytes);
}

export function unpackRange(row: LoadedElement): StoredRange {
  const { typeCode, collection, number, detail, name, value } = row;
  const checksum = value.readUInt32LE();
  return { typeCode, collection, from: number, to: detail!, checksum, summary: name };
}
