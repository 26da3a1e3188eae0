// Compares and copies bytes. For short ones, a loop is faster than a native call.

import { Buffer } from 'node:buffer';

export function isSameName(name: Uint8Array, bytes: Buffer, offset: number): boolean {
  const { length } = name;
  if (length > 64) return bytes.compare(name, 0, length, offset, offset + length) === 0;
  let i = 0;
  // V8 checks both arrays again in each iteration, which costs more than comparing a byte.
  for (; i + 4 <= length; i += 4) {
    const at = offset + i;
    if (name[i] !== bytes[at] || name[i + 1] !== bytes[at + 1]) return false;
    if (name[i + 2] !== bytes[at + 2] || name[i + 3] !== bytes[at + 3]) return false;
  }
  for (; i < length; i++) if (name[i] !== bytes[offset + i]) return false;
  return true;
}

/** As `Buffer.compare` of the bytes from `start` to `end` with the name, without making a view. */
export function compareName(
  bytes: Uint8Array,
  start: number,
  end: number,
  name: Uint8Array,
): number {
  const length = Math.min(end - start, name.length);
  if (length > 64) return Buffer.compare(bytes.subarray(start, end), name);
  for (let i = 0; i < length; i++) {
    const difference = (bytes[start + i] as number) - (name[i] as number);
    if (difference !== 0) return difference;
  }
  return end - start - name.length;
}

/** As `bytes.set(source, offset)`, which costs as much as a loop over some ten bytes. */
export function putBytes(bytes: Buffer, offset: number, source: Uint8Array): void {
  const { length } = source;
  if (length > 10) bytes.set(source, offset);
  else for (let i = 0; i < length; i++) bytes[offset + i] = source[i] as number;
}

/** A view of the same memory. */
export function toBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
