// Checksums of elements that leave memory, because SQLite has none.

import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { putBytes } from './bytes.js';
import type { ColdRange, Element } from './element.js';

export type { ColdRange };

const headBytes = 24;
/** A short element is copied here, because each call of `crc32` is expensive. */
const scratch = Buffer.allocUnsafeSlow(4200);
const fields = new DataView(scratch.buffer);
const head = scratch.subarray(0, headBytes);
/** Views of `scratch` by their length, made at the first use. */
const prefixes = new Array<Buffer | undefined>(scratch.length);
const noBytes = Buffer.alloc(0);

/**
 * A CRC-32. Files store it, so it must never change. As in live.db, -0 is the same as 0, and a
 * missing value the same as an empty one.
 */
export function checksumOfElement({ number, name, value = noBytes, detail }: Element): number {
  fields.setFloat64(0, number || 0, true);
  fields.setFloat64(8, detail || 0, true);
  fields.setUint32(16, 2 * name.length + (detail === undefined ? 0 : 1), true);
  fields.setUint32(20, value.length, true);
  const end = headBytes + name.length + value.length;
  if (end < scratch.length) {
    putBytes(scratch, headBytes, name);
    putBytes(scratch, headBytes + name.length, value);
    prefixes[end] ??= scratch.subarray(0, end);
    return crc32(prefixes[end]);
  }
  let sum = crc32(head);
  // zlib starts again from 0 when it is given no memory.
  if (name.length > 0) sum = crc32(name, sum);
  return value.length > 0 ? crc32(value, sum) : sum;
}

/** The sum of the elements' checksums modulo 2^32, so that one of them can be subtracted. */
export function checksumOf(walk: (add: (element: Element) => true) => void): number {
  let sum = 0;
  walk((element) => {
    sum = (sum + checksumOfElement(element)) >>> 0;
    return true;
  });
  return sum;
}

export function checksumOfAll(elements: Iterable<Element>): number {
  return checksumOf((add) => {
    for (const element of elements) add(element);
  });
}
