// The rows for a start whose data may not fit into memory: each slice of keys is followed by the
// elements of its collections, so that small ones can leave memory again, with their names.
//
// The tables of elements are read forwards, and nearly all collections have the id of their key as
// their number. The others were renamed, and get their elements in a second pass.

import type { Buffer } from 'node:buffer';
import { stringType } from '../../base/type-codes.js';
import { noValueFlag, numberBytes, rowByteLength, rowHeadBytes } from './row-codec.js';
import { RowReader } from './row-reader.js';
import type { SummarizedRows } from './summarized-rows.js';

export function* interleavedRows(
  keys: RowReader,
  makePass: () => SummarizedRows,
): Generator<Buffer, undefined> {
  const inOrder = makePass();
  const renamed = makePass();
  for (let rows = keys.next(); rows !== undefined; rows = keys.next()) {
    for (let at = 0; at < rows.length;) {
      const type = rows[at + 1]!;
      const nameLength = rows.readUInt32LE(at + 4);
      const valueLength = rows[at + 12]! & noValueFlag ? 0 : rows.readUInt32LE(at + 8);
      if (type !== stringType && valueLength >= numberBytes) {
        const collection = rows.readDoubleLE(at + rowHeadBytes + nameLength);
        const id = rows.readDoubleLE(at + 16);
        (collection === id ? inOrder : renamed).add(type, collection);
      }
      at += rowByteLength(nameLength, valueLength);
    }
    yield rows;
    yield* slicesOf(inOrder);
  }
  yield* slicesOf(renamed);
}

function* slicesOf(elements: SummarizedRows): Generator<Buffer, undefined> {
  const reader = new RowReader(elements);
  for (let rows = reader.next(); rows !== undefined; rows = reader.next()) yield rows;
}
