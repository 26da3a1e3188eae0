// Reads the changes of elements from their packed rows, and leaves out many that later ones make
// needless. `ElementTables` sorts what is left, and writes only the last change of each element.

import type { Buffer } from 'node:buffer';
import type { PackedElement } from './element-writer.js';
import {
  copyElementsKind,
  dropElementsKind,
  putElementKind,
  removeElementKind,
  rowByteLength,
} from './row-codec.js';

export interface Change extends PackedElement {
  /** As in row-codec.ts. */
  kind: number;
  readonly typeCode: number;
  slice: PackedElement['slice'];
  offset: number;
}

/**
 * By a hash of the element, where its last change is in the list. A place is only a hint: another
 * element may have the same hash, or it may be left from an earlier list.
 */
const places = new Uint32Array(64 * 1024);

/**
 * In the order of the rows, except that a change of an element may replace an earlier one in its
 * place. Otherwise a stream with a limited length would have three objects here for each entry that
 * came and went, and all of them would have to be sorted.
 */
export function changesOf(slices: readonly Buffer[]): Change[] {
  const changes: Change[] = [];
  // No change may pass a copy or a range, whose effect depends on the elements at that point.
  let replaceableFrom = 0;
  for (const { buffer: memory, byteOffset, length } of slices) {
    const fields = new DataView(memory, byteOffset, length);
    const slice = { memory, byteOffset, fields };
    for (let offset = 0; offset < length; offset += byteLengthAt(fields, offset)) {
      const kind = fields.getUint8(offset);
      const collection = fields.getFloat64(offset + 24, true);
      const number = fields.getFloat64(offset + 16, true);
      if (isOfOneElement(kind)) {
        const hash = (Math.imul(collection, 0x9e3779b1) + number) & (places.length - 1);
        const place = places[hash]!;
        const earlier = place >= replaceableFrom ? changes[place] : undefined;
        const isSame = earlier?.collection === collection && earlier.number === number;
        if (isSame && isOfOneElement(earlier.kind)) {
          earlier.kind = kind;
          earlier.slice = slice;
          earlier.offset = offset;
          continue;
        }
        places[hash] = changes.length;
      } else if (kind !== dropElementsKind) replaceableFrom = changes.length + 1;
      const typeCode = fields.getUint8(offset + 1);
      changes.push({ kind, typeCode, slice, offset, collection, number });
    }
  }
  return changes;
}

function isOfOneElement(kind: number): boolean {
  return kind === putElementKind || kind === removeElementKind;
}

export function byteLengthAt(fields: DataView, offset: number): number {
  return rowByteLength(fields.getUint32(offset + 4, true), fields.getUint32(offset + 8, true));
}

/**
 * Leaves out the changes of collections that are dropped in the end. So rows that were written
 * earlier are deleted in small steps, and not all at once by a `removeRangeKind`.
 */
export function withoutDropped(changes: readonly Change[]): Change[] {
  const dropped = new Set<number>();
  for (const { kind, collection } of changes) {
    if (kind === dropElementsKind) dropped.add(collection);
  }
  // A copy needs what its source had.
  for (const { kind, number } of changes) if (kind === copyElementsKind) dropped.delete(number);
  return changes.filter(({ kind, collection }) => {
    return kind === dropElementsKind || !dropped.has(collection);
  });
}
