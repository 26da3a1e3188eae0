// HalfSipHash-1-3: 32 bits of a name, which cannot be predicted without knowing the key.
//
// The key is drawn for each process, so clients that choose names cannot cause collisions. No
// result may depend on the hash, because replicas have different keys.
// https://github.com/veorq/SipHash

import { Buffer } from 'node:buffer';

export type NameHash = (name: Uint8Array) => number;

/** `random`, in [0, 1), determines the key. */
export function makeNameHash(random: () => number): NameHash {
  const draw = (): number => Math.floor(random() * 2 ** 32) | 0;
  return halfSipHash(draw(), draw());
}

/** The two halves of the key. */
export function halfSipHash(key0: number, key1: number): NameHash {
  const start2 = key0 ^ 0x6c796765;
  const start3 = key1 ^ 0x74656462;
  return (name) => {
    let v0 = key0;
    let v1 = key1;
    let v2 = start2;
    let v3 = start3;
    const { length } = name;
    const wholeEnd = length & ~3;
    // One round for each word and three at the end, without function calls: this runs for each key
    // of each command.
    for (let i = 0; i <= wholeEnd; i += 4) {
      let word: number;
      if (i < wholeEnd) {
        word =
          (name[i] as number) |
          ((name[i + 1] as number) << 8) |
          ((name[i + 2] as number) << 16) |
          ((name[i + 3] as number) << 24);
      } else {
        word = length << 24;
        if (length & 2) word |= (name[i] as number) | ((name[i + 1] as number) << 8);
        if (length & 1) word |= (name[length - 1] as number) << (length & 2 ? 16 : 0);
      }
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
    v2 ^= 0xff;
    for (let round = 0; round < 3; round++) {
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
    }
    return (v1 ^ v3) >>> 0;
  };
}

/** Compares bytes. For names of normal length a loop is faster than a native call. */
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

/** Node.js 20 looks up a method of a typed array at each call, even in optimized code. */
const setBytes = Uint8Array.prototype.set;

/** As `bytes.set(source, offset)`, which costs as much as a loop over some ten bytes. */
export function putBytes(bytes: Buffer, offset: number, source: Uint8Array): void {
  const { length } = source;
  if (length > 10) setBytes.call(bytes, source, offset);
  else for (let i = 0; i < length; i++) bytes[offset + i] = source[i] as number;
}
