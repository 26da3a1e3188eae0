// A HyperLogLog: 16384 registers, from which the number of different elements can be estimated.
//
// An element chooses a register by 14 bits of its hash, and raises it to the number of zeros behind
// these bits, plus 1. The bytes are those of Redis, so that values can be exchanged:
//
//   HYLL  encoding  0 0 0  estimate  registers
//
// The estimate has 8 bytes. Its highest bit is set when it is out of date.
//
// Dense (0): each register has 6 bits. Sparse (1): runs of equal registers.
//
//   00nnnnnn           n + 1 registers are 0
//   01nnnnnn nnnnnnnn  the same
//   1vvvvvnn           n + 1 registers are v + 1

import { Buffer } from 'node:buffer';
import { MurmurHash } from '../../../base/murmur-hash.js';
import { estimate } from './estimate.js';

const hashSeed = 0xadc83b19;

export const registerCount = 2 ** 14;
const headBytes = 16;
const encodingAt = 4;
const estimateAt = 8;
const outdatedAt = 15;
const outdatedBit = 0x80;
const denseBytes = headBytes + (registerCount * 6) / 8;
/**
 * Redis' default of `hll-sparse-max-bytes`. It decides about the stored bytes, and so is no option.
 */
const sparseBytesMax = 3000;
const sparseValueMax = 32;
const valueRunMax = 4;
const shortRunMax = 64;

/** The runs do not have as many registers as there are. */
export class DamagedSketchError extends Error {
  override readonly name = 'DamagedSketchError';
}

/** Whether the string begins like a HyperLogLog. Its runs may still be damaged. */
export function isSketch(value: Buffer): boolean {
  if (value.length < headBytes || value.toString('latin1', 0, 4) !== 'HYLL') return false;
  const encoding = value[encodingAt] as number;
  return encoding === 1 || (encoding === 0 && value.length === denseBytes);
}

export class Sketch {
  /** A view of a value, or of our own. */
  #bytes: Buffer;
  #isOwn = false;
  readonly #refusesExtraRuns: boolean;
  readonly #onPass: (byteLength: number) => void;

  /**
   * Without bytes, the sketch has no elements yet. The given bytes do not change. Older apply
   * versions ignore runs beyond the last register. `onPass` is told how much work follows.
   */
  constructor(
    bytes: Buffer | undefined,
    refusesExtraRuns: boolean,
    onPass: (byteLength: number) => void,
  ) {
    this.#onPass = onPass;
    this.#refusesExtraRuns = refusesExtraRuns;
    this.#bytes = bytes ?? Buffer.from('HYLL\x01\0\0\0\0\0\0\0\0\0\0\0\x7f\xff', 'latin1');
  }

  get isDense(): boolean {
    return this.#bytes[encodingAt] === 0;
  }

  /** Returns whether a register has changed. */
  add(element: Uint8Array): boolean {
    const { high, low } = new MurmurHash(element, 0, hashSeed);
    const register = low & (registerCount - 1);
    // 50 bits are left. They count as followed by a one.
    const lower = (low >>> 14) | (high << 18);
    const zeros =
      lower !== 0 ? trailingZeros(lower) : 32 + trailingZeros((high >>> 14) | (1 << 18));
    return this.raise(register, zeros + 1);
  }

  /** Returns whether the register was lower. */
  raise(register: number, value: number): boolean {
    return this.isDense ? this.#raiseDense(register, value) : this.#raiseSparse(register, value);
  }

  /** Raises `registers` to those of this one, where they are lower. */
  mergeInto(registers: Uint8Array): void {
    this.#walk((register, count, value) => {
      if (value === 0) return;
      for (let at = register; at < register + count; at++) {
        if ((registers[at] as number) < value) registers[at] = value;
      }
    });
  }

  /** The number of different elements. */
  estimate(): number | bigint {
    const isCurrent = ((this.#bytes[outdatedAt] as number) & outdatedBit) === 0;
    if (isCurrent) return this.#bytes.readBigInt64LE(estimateAt);
    const counts = new Uint32Array(64);
    this.#walk((_register, count, value) => {
      counts[value]! += count;
    });
    return estimate(counts);
  }

  /** The value to be stored after a change. */
  changedBytes(): Buffer {
    const bytes = this.#own();
    bytes[outdatedAt]! |= outdatedBit;
    return bytes;
  }

  makeDense(): void {
    if (this.isDense) return;
    const dense = Buffer.alloc(denseBytes);
    this.#bytes.copy(dense, 0, 0, headBytes);
    dense[encodingAt] = 0;
    this.#walk((register, count, value) => {
      if (value === 0) return;
      for (let at = register; at < register + count; at++) writeRegister(dense, at, value);
    });
    this.#bytes = dense;
    this.#isOwn = true;
  }

  #own(): Buffer {
    if (!this.#isOwn) this.#bytes = Buffer.from(this.#bytes);
    this.#isOwn = true;
    return this.#bytes;
  }

  /** Calls for each run of equal registers. */
  #walk(onRun: (register: number, count: number, value: number) => void): void {
    const bytes = this.#bytes;
    this.#onPass(registerCount + bytes.length);
    if (this.isDense) {
      for (let register = 0; register < registerCount; register++) {
        onRun(register, 1, readRegister(bytes, register));
      }
      return;
    }
    let register = 0;
    for (let at = headBytes; at < bytes.length; at += runBytes(bytes, at)) {
      const count = runLength(bytes, at);
      if (register + count > registerCount) {
        if (this.#refusesExtraRuns) throw new DamagedSketchError('It has too many registers');
        break;
      }
      onRun(register, count, runValue(bytes, at));
      register += count;
    }
    if (register !== registerCount) throw new DamagedSketchError('It has too few registers');
  }

  #raiseDense(register: number, value: number): boolean {
    if (readRegister(this.#bytes, register) >= value) return false;
    writeRegister(this.#own(), register, value);
    return true;
  }

  #raiseSparse(register: number, value: number): boolean {
    const bytes = this.#bytes;
    this.#onPass(bytes.length);
    let first = 0;
    let length = 0;
    let at = headBytes;
    let previous = headBytes;
    for (; at < bytes.length; at += runBytes(bytes, at)) {
      length = runLength(bytes, at);
      if (register < first + length) break;
      first += length;
      previous = at;
    }
    if (at >= bytes.length) throw new DamagedSketchError('It has too few registers');
    const old = runValue(bytes, at);
    if (old >= value) return false;

    const runs = [
      ...encodeRun(old, register - first),
      ...encodeRun(value, 1),
      ...encodeRun(old, first + length - 1 - register),
    ];
    const oldBytes = runBytes(bytes, at);
    const isLonger = runs.length > oldBytes;
    const isTooLong = isLonger && bytes.length + runs.length - oldBytes > sparseBytesMax;
    if (value > sparseValueMax || isTooLong) {
      this.makeDense();
      return this.#raiseDense(register, value);
    }
    const parts = [bytes.subarray(0, at), Buffer.from(runs), bytes.subarray(at + oldBytes)];
    this.#bytes = joinRuns(Buffer.concat(parts), previous);
    this.#isOwn = true;
    return true;
  }
}

function trailingZeros(word: number): number {
  return 31 - Math.clz32(word & -word);
}

/** The byte in which the register begins; the last register ends in its own. */
function readRegister(bytes: Buffer, register: number): number {
  const bit = 6 * register;
  const at = headBytes + (bit >>> 3);
  return (((bytes[at] as number) | ((bytes[at + 1] ?? 0) << 8)) >>> (bit & 7)) & 63;
}

function writeRegister(bytes: Buffer, register: number, value: number): void {
  const bit = 6 * register;
  const at = headBytes + (bit >>> 3);
  const old = (bytes[at] as number) | ((bytes[at + 1] ?? 0) << 8);
  const both = (old & ~(63 << (bit & 7))) | (value << (bit & 7));
  bytes[at] = both;
  if (at + 1 < bytes.length) bytes[at + 1] = both >>> 8;
}

function runBytes(bytes: Buffer, at: number): number {
  return ((bytes[at] as number) & 0xc0) === 0x40 ? 2 : 1;
}

function runValue(bytes: Buffer, at: number): number {
  const byte = bytes[at] as number;
  return byte & 0x80 ? ((byte >>> 2) & 31) + 1 : 0;
}

function runLength(bytes: Buffer, at: number): number {
  const byte = bytes[at] as number;
  if (byte & 0x80) return (byte & 3) + 1;
  return (byte & 0x40 ? ((byte & 63) << 8) | (bytes[at + 1] ?? 0) : byte) + 1;
}

/** Nothing for a run of no length. */
function encodeRun(value: number, length: number): readonly number[] {
  if (length === 0) return [];
  if (value > 0) return [0x80 | ((value - 1) << 2) | (length - 1)];
  const rest = length - 1;
  return length > shortRunMax ? [0x40 | (rest >>> 8), rest & 0xff] : [rest];
}

/**
 * Makes one run of neighbours with the same value, as far as a run goes. Redis looks at five runs
 * from the one before the change on, and the bytes should be the same.
 */
function joinRuns(bytes: Buffer, start: number): Buffer {
  let end = bytes.length;
  let at = start;
  for (let left = 5; left > 0 && at < end; left--) {
    const value = runValue(bytes, at);
    if (value === 0) {
      at += runBytes(bytes, at);
      continue;
    }
    const isSame = at + 1 < end && runValue(bytes, at + 1) === value;
    const length = isSame ? runLength(bytes, at) + runLength(bytes, at + 1) : 0;
    if (!isSame || length > valueRunMax) {
      at++;
      continue;
    }
    const [joined] = encodeRun(value, length) as [number];
    bytes[at + 1] = joined;
    bytes.copyWithin(at, at + 1, end);
    end--;
  }
  return bytes.subarray(0, end);
}
