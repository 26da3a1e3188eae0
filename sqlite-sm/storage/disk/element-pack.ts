// Elements in one buffer, as they travel from the threads that read live.db.
//
//   │ f64 number │ f64 detail or NaN │ u32 name length │ i32 value length or -1 │ name │ value │ …

import { Buffer } from 'node:buffer';
import { viewOf } from '../../../resp/internal.js';
import { type Element, makeElement } from '../../base/element.js';

export const headBytes = 24;

export function writeHead(
  fields: DataView,
  at: number,
  number: number,
  detail: number,
  nameLength: number,
  valueLength: number,
): void {
  fields.setFloat64(at, number, true);
  fields.setFloat64(at + 8, detail, true);
  fields.setUint32(at + 16, nameLength, true);
  fields.setInt32(at + 20, valueLength, true);
}

export function packElements(elements: readonly Element[]): Buffer {
  let byteLength = 0;
  for (const { name, value } of elements) {
    byteLength += headBytes + name.length + (value?.length ?? 0);
  }
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  const fields = new DataView(bytes.buffer);
  let at = 0;
  for (const { number, name, value, detail } of elements) {
    writeHead(fields, at, number, detail ?? Number.NaN, name.length, value?.length ?? -1);
    bytes.set(name, at + headBytes);
    at += headBytes + name.length;
    if (value === undefined) continue;
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

/** Names and values are views of `bytes`. */
export function unpackElements(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const element = unpackElementAt(bytes, at);
    elements.push(element);
    at += headBytes + element.name.length + (element.value?.length ?? 0);
  }
  return elements;
}

/** As `unpackElements`, for the one at this offset. */
export function unpackElementAt(bytes: Buffer, at: number): Element {
  const detail = bytes.readDoubleLE(at + 8);
  const nameLength = bytes.readUInt32LE(at + 16);
  const valueLength = bytes.readInt32LE(at + 20);
  const nameStart = bytes.byteOffset + at + headBytes;
  return makeElement(
    bytes.readDoubleLE(at),
    viewOf(bytes.buffer, nameStart, nameLength),
    valueLength < 0 ? undefined : viewOf(bytes.buffer, nameStart + nameLength, valueLength),
    Number.isNaN(detail) ? undefined : detail,
  );
}

/** The offset of the first element from `start` on that has at least this number, or the end. */
export function seekNumber(bytes: Buffer, start: number, number: number): number {
  let at = start;
  while (at < bytes.length && bytes.readDoubleLE(at) < number)
    at += headBytes + bytes.readUInt32LE(at + 16) + Math.max(0, bytes.readInt32LE(at + 20));
  return at;
}
