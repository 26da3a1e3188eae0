// Views and integers of buffers, at less than the cost of the methods of `Buffer`.

import { Buffer } from 'node:buffer';

type ViewConstructor = new (memory: ArrayBufferLike, byteOffset: number, length: number) => Buffer;

/** The class of which Node makes its own buffers, without the checks of `Buffer.from`. */
const View = Reflect.get(Buffer, Symbol.species) as ViewConstructor;

/**
 * `subarray` asks for the `buffer` of its bytes each time, and that is a call into C++. Code that
 * cuts many views from the same bytes asks once, and calls this. The caller checks the bounds: the
 * memory may be longer than its bytes.
 */
export function viewOf(memory: ArrayBufferLike, byteOffset: number, length: number): Buffer {
  return new View(memory, byteOffset, length);
}

/** As `readUInt32LE`, which V8 does not inline. The caller checks the bounds. */
export function uint32At(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}

/** As `writeUInt32LE`, but only the low 32 bits of the value count. Returns the next offset. */
export function putUint32(bytes: Uint8Array, at: number, value: number): number {
  if (at < 0 || at + 4 > bytes.length) throw new RangeError('The offset is outside the buffer');
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
  return at + 4;
}
