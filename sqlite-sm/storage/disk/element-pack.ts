// Elements in one buffer, as they travel from the threads that read live.db.
//
//   │ f64 number │ f64 detail or NaN │ u32 name length │ i32 value length or -1 │ name │ value │ …

import { Buffer } from 'node:buffer';
import { type Element, makeElement } from '../../base/element.js';

const headBytes = 24;

export function packElements(elements: readonly Element[]): Buffer {
  let byteLength = 0;
  for (const { name, value } of elements) {
    byteLength += headBytes + name.length + (value?.length ?? 0);
  }
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  let at = 0;
  for (const { number, name, value, detail } of elements) {
    bytes.writeDoubleLE(number, at);
    bytes.writeDoubleLE(detail ?? Number.NaN, at + 8);
    bytes.writeUInt32LE(name.length, at + 16);
    bytes.writeInt32LE(value?.length ?? -1, at + 20);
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
  for (let at = 0; at < bytes.length; ) {
    const detail = bytes.readDoubleLE(at + 8);
    const nameEnd = at + headBytes + bytes.readUInt32LE(at + 16);
    const valueLength = bytes.readInt32LE(at + 20);
    const end = nameEnd + Math.max(0, valueLength);
    elements.push(
      makeElement(
        bytes.readDoubleLE(at),
        bytes.subarray(at + headBytes, nameEnd),
        valueLength < 0 ? undefined : bytes.subarray(nameEnd, end),
        Number.isNaN(detail) ? undefined : detail,
      ),
    );
    at = end;
  }
  return elements;
}
