// Long replies of nothing but bulk strings: the elements of a list, the fields of a hash.
//
// They are written at once as a client gets them, since both protocols have bulk strings in the
// same form. An object for each would cost more than everything else that happens to it.
//
//   pieces   [$5..hello..$5..world..]  [$3..abc..$100..…]     no bulk string is in two pieces

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { doubleText } from './double-text.js';
import {
  type BulksReply,
  type DoubleReply,
  double,
  type MapReply,
  mapReply,
  type PairsReply,
  pairsReply,
  type Reply,
  type SetReply,
  setReply,
} from './reply.js';

/** Most replies fit the first piece, which is used again. */
const firstPieceBytes = 16 * 1024;
const pieceGrowth = 4;
const pieceBytesMax = 1024 * 1024;
/** The budget is told in advance of so many bytes. */
const tellBytes = 64 * 1024;
/** The most bytes that a bulk string takes besides its contents. */
const frameBytesMax = 1 + 10 + 2 + 2;
/** Longer strings are copied by a native call. */
const loopedLengthMax = 64;

const dollar = 0x24;
const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** Longer than the text of any double. */
const digits = Buffer.alloc(64);

/** The first piece of the next writer. */
let spare: Buffer | undefined;

export class BulkWriter {
  readonly #pieces: Buffer[] = [];
  #piece: Buffer;
  #end = 0;
  #count = 0;
  #textBytes = 0;

  /** Bytes of which the budget has been told. It need not hear of short replies. */
  #toldBytes = tellBytes;
  readonly #budget: { write(byteLength: number): void } | undefined;

  /** `budget` is told of memory before that is used, and may throw. */
  constructor(budget?: { write(byteLength: number): void }) {
    this.#budget = budget;
    this.#piece = spare ?? Buffer.allocUnsafeSlow(firstPieceBytes);
    spare = undefined;
  }

  /** Adds a copy of the bytes from `start` up to `end`. */
  add(source: Uint8Array, start = 0, end = source.length): void {
    this.#textBytes += end - start;
    if (this.#textBytes > this.#toldBytes) this.#tell();
    this.#put(source, start, end);
  }

  /** For pairs: the value of the string that was added last. */
  addDouble(value: number): void {
    const text = doubleText(value);
    const length = text.length;
    for (let i = 0; i < length; i++) digits[i] = text.charCodeAt(i);
    this.#put(digits, 0, length);
  }

  #put(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (this.#piece.length - this.#end < length + frameBytesMax) this.#begin(length);
    const piece = this.#piece;
    let at = this.#end;
    piece[at++] = dollar;
    at = putDigits(piece, at, length);
    piece[at++] = carriageReturn;
    piece[at++] = lineFeed;
    at = copyText(piece, at, source, start, end);
    piece[at++] = carriageReturn;
    piece[at++] = lineFeed;
    this.#end = at;
    this.#count++;
  }

  #tell(): void {
    const bytes = this.#textBytes + tellBytes - this.#toldBytes;
    this.#toldBytes += bytes;
    this.#budget?.write(bytes);
  }

  /** Returns everything that was added. Nothing may be added afterwards. */
  reply(as: BulksReply['as']): BulksReply {
    const written = this.#piece.subarray(0, this.#end);
    if (this.#pieces.length > 0) this.#pieces.push(written);
    else {
      this.#pieces.push(Buffer.from(written));
      spare = this.#piece;
    }
    const [pieces, count, textBytes] = [this.#pieces, this.#count, this.#textBytes];
    return { kind: 'bulks', as, count, textBytes, pieces };
  }

  /** A new piece, with room for a string of this length. */
  #begin(length: number): void {
    if (this.#end > 0) this.#pieces.push(this.#piece.subarray(0, this.#end));
    const usual = Math.min(pieceGrowth * this.#piece.length, pieceBytesMax);
    this.#piece = Buffer.allocUnsafeSlow(Math.max(usual, length + frameBytesMax));
    this.#end = 0;
  }
}

/** Calls back with the place of each bulk string. */
export function eachBulk(
  { pieces }: BulksReply,
  onBulk: (bytes: Buffer, start: number, end: number) => void,
): void {
  for (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      // Search puts other elements into such a reply, which only the encoder may read.
      assert(piece[at] === dollar, 'The element is a bulk string');
      let length = 0;
      for (at++; piece[at] !== carriageReturn; at++) length = 10 * length + piece[at]! - zero;
      const start = at + 2;
      at = start + length + 2;
      onBulk(piece, start, start + length);
    }
  }
}

export function isBulks(reply: Reply | undefined): reply is BulksReply {
  return (
    typeof reply === 'object' && reply !== null && (reply as Partial<BulksReply>).kind === 'bulks'
  );
}

/** With a value for each bulk string, a view of its bytes. Other replies are as they were. */
export function withoutBulks<Given extends Reply | undefined>(
  reply: Given,
): Exclude<Given, BulksReply> | readonly Buffer[] | SetReply | MapReply | PairsReply {
  if (!isBulks(reply)) return reply as Exclude<Given, BulksReply>;
  const texts: Buffer[] = [];
  eachBulk(reply, (bytes, start, end) => texts.push(bytes.subarray(start, end)));
  if (reply.as === 'array') return texts;
  if (reply.as === 'set') return setReply(texts);
  if (reply.as === 'pairs') return pairsOf(texts);
  const entries: [Buffer, Buffer][] = [];
  for (let i = 0; i < texts.length; i += 2) entries.push([texts[i]!, texts[i + 1]!]);
  return mapReply(entries);
}

function pairsOf(texts: readonly Buffer[]): PairsReply {
  const pairs: [Buffer, DoubleReply][] = [];
  for (let i = 0; i < texts.length; i += 2) {
    pairs.push([texts[i]!, double(doubleOf(texts[i + 1]!))]);
  }
  return pairsReply(pairs);
}

/** The number of which this is the `doubleText`. */
export function doubleOf(text: Buffer): number {
  const digits = text.toString('latin1');
  if (digits === 'inf') return Number.POSITIVE_INFINITY;
  return digits === '-inf' ? Number.NEGATIVE_INFINITY : Number(digits);
}

/** Returns where the copy ends. */
export function copyText(
  target: Buffer,
  at: number,
  source: Uint8Array,
  start: number,
  end: number,
): number {
  const length = end - start;
  if (length > loopedLengthMax) target.set(source.subarray(start, end), at);
  else for (let i = 0; i < length; i++) target[at + i] = source[start + i] as number;
  return at + length;
}

/** Writes a whole number from 0 to 2 ** 31, such as a length. Returns where it ends. */
export function putDigits(target: Buffer, start: number, length: number): number {
  if (length < 10) {
    target[start] = zero + length;
    return start + 1;
  }
  // Whole numbers below 2 ** 31 are divided without doubles.
  const tenth = (length / 10) | 0;
  const end = putDigits(target, start, tenth);
  target[end] = zero + length - 10 * tenth;
  return end + 1;
}
