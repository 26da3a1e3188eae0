// Divides whole requests into their arguments.
//
//   *3␍␊ $3␍␊SET␍␊ $5␍␊hello␍␊ $5␍␊world␍␊   ─▶   SET, hello, world
//
// The scanner (`request-scanner.ts`) has checked every byte that is read here, so nothing can be
// missing or malformed. Both must skip equally many bytes, or one request could be hidden inside
// another.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { commandName } from './command-name.js';
import type { Fifo } from './fifo.js';
import { defaultRequestLimits, plainRequestEnd } from './request-scanner.js';
import { viewOf } from './views.js';

const carriageReturn = 0x0d;
const digitZero = 0x30;

/** The end of the header that `lengthAt` read last, after its line feed. */
let headerEnd = 0;

/** Appends the `count` requests in `bytes` to `ready`, and returns where they end. */
export function takeRequests(bytes: Buffer, count: number, ready: Fifo<Buffer[]>): number {
  const { buffer, byteOffset } = bytes;
  let at = 0;
  for (let left = count; left > 0; left--) {
    ready.push(argumentsAt(bytes, at, buffer, byteOffset));
    at = headerEnd;
  }
  return at;
}

/**
 * The number of requests in `bytes`, if it consists of complete, ordinary requests with the same
 * command name and the same number of arguments. Otherwise 0.
 */
function countRepeats(bytes: Buffer, length: number): number {
  let at = plainRequestEnd(bytes, 0, length, defaultRequestLimits);
  if (at < 0) return 0;
  if (at === length) return 1;
  const others = lengthAt(bytes, 0) - 1;
  const nameEnd = lengthAt(bytes, headerEnd) + headerEnd;
  const words = new DataView(bytes.buffer, bytes.byteOffset, length);
  let count = 1;
  for (; at < length; count++) {
    const end = plainRequestEnd(bytes, at, length, defaultRequestLimits, at + nameEnd + 2, others);
    if (end < 0) return 0;
    for (let i = 0; i < nameEnd; i += 4) {
      const word = Math.min(i, nameEnd - 4);
      if (words.getInt32(at + word, true) !== words.getInt32(word, true)) return 0;
    }
    at = end;
  }
  return count;
}

/** Copies share memory, which is written once. */
const slabBytes = 64 * 1024;
let slab = Buffer.alloc(0);
let slabMemory = slab.buffer;
let slabUsed = 0;
/** Up to this length, a loop is faster than a call into C++. */
const loopBytesMax = 64;

/** A pipeline that repeats one command. Its requests are split one at a time. */
export class RepeatedRequests {
  readonly count: number;
  /** Of each request, including its name. */
  readonly argumentCount: number;
  readonly #name: Buffer;
  /** From the start of a request to the argument after its name. */
  readonly #nameBytes: number;
  /** Starts at the beginning of `#memory`. */
  readonly #bytes: Buffer;
  readonly #memory: ArrayBufferLike;
  readonly #start: number;
  readonly #end: number;
  #at: number;

  /** Undefined if the bytes are anything else, or a single request. They must not change. */
  static of(bytes: Buffer): RepeatedRequests | undefined {
    const { buffer, byteOffset, length } = bytes;
    const count = countRepeats(bytes, length);
    if (count < 2) return undefined;
    return new RepeatedRequests(Buffer.from(buffer), buffer, byteOffset, length, count);
  }

  /** As `of`, for the first `length` bytes of memory that is reused. */
  static copyOf(bytes: Buffer, length: number, countMin: number): RepeatedRequests | undefined {
    const count = countRepeats(bytes, length);
    if (count === 0 || count < countMin) return undefined;
    if (slabUsed + length > slab.length) {
      slab = Buffer.allocUnsafeSlow(Math.max(slabBytes, length));
      slabMemory = slab.buffer;
      slabUsed = 0;
    }
    const target = slab;
    const start = slabUsed;
    slabUsed += length;
    if (length > loopBytesMax) bytes.copy(target, start, 0, length);
    else for (let at = 0; at < length; at++) target[start + at] = bytes[at]!;
    return new RepeatedRequests(target, slabMemory, start, length, count);
  }

  /** Undefined unless a complete, ordinary request ends by `length`. */
  static firstName(bytes: Buffer, length: number): Buffer | undefined {
    const end = plainRequestEnd(bytes, 0, length, defaultRequestLimits);
    return end < 0 ? undefined : nameAt(bytes, 0);
  }

  private constructor(
    bytes: Buffer,
    memory: ArrayBufferLike,
    start: number,
    length: number,
    count: number,
  ) {
    this.count = count;
    this.argumentCount = lengthAt(bytes, start);
    this.#name = nextName(bytes);
    this.#nameBytes = headerEnd - start;
    this.#bytes = bytes;
    this.#memory = memory;
    this.#start = start;
    this.#end = start + length;
    this.#at = start;
  }

  next(): Buffer[] | undefined {
    if (this.#at === this.#end) return undefined;
    headerEnd = this.#at + this.#nameBytes;
    const args = argumentsAfter(this.#name, this.argumentCount, this.#bytes, this.#memory, 0);
    this.#at = headerEnd;
    return args;
  }

  /** The requests after the first `count`, whether `next` has returned them or not. */
  bytesAfter(count: number): Buffer {
    let at = this.#start;
    for (let left = count; left > 0 && at < this.#end; left--) {
      at = plainRequestEnd(this.#bytes, at, this.#end, defaultRequestLimits);
    }
    return this.#bytes.subarray(at, this.#end);
  }
}

/**
 * Parses requests where they were received, for a caller that reuses that memory. It keeps no
 * state of a connection, so it takes only complete, ordinary requests of authenticated clients.
 * Everything else is for `RequestParser`.
 */
export class InPlaceParser {
  readonly #bytes: Buffer;
  readonly #memory: ArrayBufferLike;
  readonly #byteOffset: number;
  #start = 0;
  #end = -1;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#memory = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
  }

  /** The name of the command at `start`; undefined if no such request ends by `limit`. */
  find(start: number, limit: number): Buffer | undefined {
    this.#start = start;
    this.#end = plainRequestEnd(this.#bytes, start, limit, defaultRequestLimits);
    return this.#end < 0 ? undefined : nameAt(this.#bytes, start);
  }

  /** The end of the request that was found. */
  get end(): number {
    return this.#end;
  }

  /** Its name and arguments. They are views, which change when the memory is reused. */
  split(): Buffer[] {
    assert(this.#end >= 0, 'Only a request that was found is split');
    return argumentsAt(this.#bytes, this.#start, this.#memory, this.#byteOffset);
  }
}

function nameAt(bytes: Buffer, start: number): Buffer {
  lengthAt(bytes, start);
  return nextName(bytes);
}

/** Reads the name whose header is at `headerEnd`, and moves that behind it. */
function nextName(bytes: Buffer): Buffer {
  const length = lengthAt(bytes, headerEnd);
  const name = commandName(bytes, headerEnd, headerEnd + length);
  headerEnd += length + 2;
  return name;
}

/** Leaves the end of the request in `headerEnd`. */
function argumentsAt(
  bytes: Buffer,
  at: number,
  memory: ArrayBufferLike,
  byteOffset: number,
): Buffer[] {
  const count = lengthAt(bytes, at);
  return argumentsAfter(nextName(bytes), count, bytes, memory, byteOffset);
}

/** Reads from `headerEnd` to the end of the request. */
function argumentsAfter(
  name: Buffer,
  count: number,
  bytes: Buffer,
  memory: ArrayBufferLike,
  byteOffset: number,
): Buffer[] {
  const args = new Array<Buffer>(count);
  args[0] = name;
  for (let i = 1; i < count; i++) {
    const length = lengthAt(bytes, headerEnd);
    args[i] = viewOf(memory, byteOffset + headerEnd, length);
    headerEnd += length + 2;
  }
  return args;
}

/** The number after the type byte at `at`. */
function lengthAt(bytes: Buffer, at: number): number {
  let length = 0;
  let position = at + 1;
  for (let byte = bytes[position]!; byte !== carriageReturn; byte = bytes[position]!) {
    length = length * 10 + byte - digitZero;
    position++;
  }
  headerEnd = position + 2;
  return length;
}
