// A list of byte strings outside V8's heap, to which strings are only appended.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { toBuffer } from '../../base/bytes.js';
import { grown, type PartReader, partOf } from './arrays.js';
import { type Bytes, bufferOf } from './bytes.js';

export class Strings {
  bytes: Buffer = Buffer.alloc(0);
  /** String n is from `offsets[n]` up to `offsets[n + 1]`. */
  offsets: Uint32Array = new Uint32Array(1);
  count = 0;

  static from(parts: PartReader): Strings {
    const strings = new Strings();
    strings.bytes = toBuffer(parts.take(Uint8Array));
    strings.offsets = parts.take(Uint32Array);
    strings.count = strings.offsets.length - 1;
    return strings;
  }

  get byteLength(): number {
    return this.bytes.length + this.offsets.byteLength;
  }

  /** Returns its number. */
  add(source: Uint8Array, length: number): number {
    const start = this.offsets[this.count]!;
    if (start + length > this.bytes.length) {
      this.bytes = toBuffer(grown(partOf(this.bytes), start + length));
    }
    if (this.count + 2 > this.offsets.length) this.offsets = grown(this.offsets, 0);
    const { bytes } = this;
    for (let at = 0; at < length; at++) bytes[start + at] = source[at]!;
    this.offsets[this.count + 1] = start + length;
    return this.count++;
  }

  equals(number: number, source: Uint8Array, length: number): boolean {
    const { bytes, offsets } = this;
    const start = offsets[number]!;
    if (offsets[number + 1]! - start !== length) return false;
    for (let at = 0; at < length; at++) if (bytes[start + at] !== source[at]) return false;
    return true;
  }

  /** Whether it sorts before `other`. */
  isBefore(number: number, other: Bytes): boolean {
    const { bytes, offsets } = this;
    const start = offsets[number]!;
    const length = offsets[number + 1]! - start;
    const common = Math.min(length, other.length);
    for (let at = 0; at < common; at++) {
      const difference = bytes[start + at]! - other.charCodeAt(at);
      if (difference !== 0) return difference < 0;
    }
    return length < other.length;
  }

  at(number: number): Bytes {
    return this.bytes.toString('latin1', this.offsets[number], this.offsets[number + 1]);
  }

  /** Frees the space for more. */
  trim(): void {
    this.bytes = toBuffer(partOf(this.bytes).slice(0, this.offsets[this.count]));
    this.offsets = this.offsets.slice(0, this.count + 1);
  }

  /** After `trim`. */
  parts(): Uint8Array[] {
    assert(this.offsets.length === this.count + 1, 'Strings are saved before they are trimmed');
    return [this.bytes, partOf(this.offsets)];
  }
}

const scratch = new Uint8Array(256);

/** An array that begins with these bytes. It is valid until the next call. */
export function borrowedBytes(text: Bytes): Uint8Array {
  if (text.length > scratch.length) return partOf(bufferOf(text));
  for (let at = 0; at < text.length; at++) scratch[at] = text.charCodeAt(at);
  return scratch;
}

/** Never 0. `seed` is random, so that clients cannot choose strings that collide. */
export function hashOf(seed: number, source: Uint8Array, length: number, start = 0): number {
  let hash = seed;
  for (let at = 0; at < length; at++) {
    hash = Math.imul(hash ^ source[start + at]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash ^ length, 0x85ebca6b);
  return hash ^ (hash >>> 13) || 1;
}
