// A queue of records in shared memory, for one writing and one reading thread.
//
//   memory   bytes written │ bytes read │ records …        each counter on its own cache line
//   record   stream (4) │ kind (1), length (3) │ payload │ padding to 8 bytes
//
// A record is contiguous, so that it can be used in place. If it does not fit before the end of the
// memory, a filler takes that space. The counters wrap around at 2^32.

import assert from 'node:assert/strict';
import { viewOf } from '../../resp/internal.js';

const writtenAt = 0;
const readAt = 32;
const countersBytes = 256;
const headerBytes = 8;
const filler = -1;

export interface RecordReader {
  /** The payload is valid during the call. */
  onRecord(stream: number, kind: number, bytes: Buffer, start: number, end: number): void;
}

export class Ring {
  /** An empty ring has space for this at every position. */
  readonly payloadMax: number;
  readonly #counters: Int32Array;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  /** This thread's copies of the counters. */
  #written: number;
  #read: number;

  static allocate(capacity: number): SharedArrayBuffer {
    assert(capacity >= 128 && Number.isInteger(Math.log2(capacity)));
    return new SharedArrayBuffer(countersBytes + capacity);
  }

  constructor(memory: SharedArrayBuffer) {
    this.#counters = new Int32Array(memory, 0, countersBytes / 4);
    this.#words = new Int32Array(memory, countersBytes);
    this.#bytes = Buffer.from(memory, countersBytes);
    this.payloadMax = this.#bytes.length / 16;
    this.#written = Atomics.load(this.#counters, writtenAt);
    this.#read = Atomics.load(this.#counters, readAt);
  }

  /** False when the ring is full. The reader sees the record after `publish`. */
  write(stream: number, kind: number, bytes: Buffer, start: number, end: number): boolean {
    const capacity = this.#bytes.length;
    const length = end - start;
    assert(length <= this.payloadMax, 'Long payloads are divided before they are written');
    let at = this.#written & (capacity - 1);
    const skipped = at + sizeOf(length) > capacity ? capacity - at : 0;
    const written = (this.#written + skipped + sizeOf(length)) | 0;
    if (((written - this.#read) | 0) > capacity) {
      this.#read = Atomics.load(this.#counters, readAt);
      if (((written - this.#read) | 0) > capacity) return false;
    }
    if (skipped > 0) {
      this.#words[at >> 2] = filler;
      at = 0;
    }
    this.#words[at >> 2] = stream;
    this.#words[(at >> 2) + 1] = (length << 8) | kind;
    copyShared(this.#bytes, at + headerBytes, bytes, start, end);
    this.#written = written;
    return true;
  }

  /** Returns whether there were new records. */
  publish(): boolean {
    return Atomics.exchange(this.#counters, writtenAt, this.#written) !== this.#written;
  }

  /** For the reader. */
  get isEmpty(): boolean {
    return Atomics.load(this.#counters, writtenAt) === this.#read;
  }

  /** Reads only what was published before the call, so a fast writer cannot starve other work. */
  read(reader: RecordReader): void {
    const capacity = this.#bytes.length;
    const written = Atomics.load(this.#counters, writtenAt);
    let position = this.#read;
    while (position !== written) {
      const at = position & (capacity - 1);
      const stream = this.#words[at >> 2]!;
      const word = this.#words[(at >> 2) + 1]!;
      position = (position + (stream === filler ? capacity - at : sizeOf(word >> 8))) | 0;
      if (stream === filler) continue;
      const start = at + headerBytes;
      reader.onRecord(stream, word & 0xff, this.#bytes, start, start + (word >> 8));
    }
    this.#read = position;
    Atomics.store(this.#counters, readAt, position);
  }
}

function sizeOf(length: number): number {
  return headerBytes + ((length + 7) & ~7);
}

const loopedBytesMax = 128;

/** Copies from or to shared memory, where `set` goes byte by byte and `fill` calls `memcpy`. */
function copyShared(to: Buffer, at: number, from: Buffer, start: number, end: number): void {
  const length = end - start;
  if (length <= loopedBytesMax) for (let i = 0; i < length; i++) to[at + i] = from[start + i]!;
  else to.fill(viewOf(from.buffer, from.byteOffset + start, length), at, at + length);
}

export function copyOf(from: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  copyShared(copy, 0, from, start, end);
  return copy;
}
