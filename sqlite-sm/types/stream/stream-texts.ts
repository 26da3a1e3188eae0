// The short ASCII texts in the names and values of a stream's own elements. A command on a stream
// reads and writes several, and `Buffer.from` or `split` would take longer than the change itself.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { putDigits } from '../../../resp/internal.js';
import { type Integer, parseInteger } from '../../base/integers.js';

const reusedLengthMax = 256;
const space = 0x20;
const zero = 0x30;
const minus = 0x2d;
const exactDigits = 15;

/** Memory for one name or value at a time. Containers copy what they are given. */
export class ReusedBuffer {
  readonly #byLength: Buffer[] = [];

  /** Valid until the next call. */
  take(length: number): Buffer {
    if (length > reusedLengthMax) return Buffer.allocUnsafe(length);
    this.#byLength[length] ??= Buffer.alloc(length);
    return this.#byLength[length];
  }

  /** Valid until the next call. */
  ofText(text: string): Buffer {
    const bytes = this.take(text.length);
    putAscii(bytes, 0, text);
    return bytes;
  }
}

/** Returns the offset after the text. */
export function putAscii(target: Buffer, start: number, text: string): number {
  for (let at = 0; at < text.length; at++) target[start + at] = text.charCodeAt(at);
  return start + text.length;
}

/** Writes short words, separated by single spaces, into memory that it uses again. */
export class WordWriter {
  readonly #bytes = Buffer.alloc(reusedLengthMax);
  readonly #viewsByLength: Buffer[] = [];
  /** Behind the space that follows the last word. */
  #end = 0;

  text(word: string): void {
    this.#endWord(putAscii(this.#bytes, this.#end, word));
  }

  integer(value: Integer): void {
    const isSmall = typeof value === 'number' && value >= 0 && value < 2 ** 31;
    if (isSmall) this.#endWord(putDigits(this.#bytes, this.#end, value));
    else this.text(String(value));
  }

  /** The words since the last call. Valid until the next word is written. */
  take(): Buffer {
    const length = this.#end - 1;
    this.#end = 0;
    assert(length >= 0 && length < reusedLengthMax, 'There are words, and they fit');
    this.#viewsByLength[length] ??= this.#bytes.subarray(0, length);
    return this.#viewsByLength[length];
  }

  #endWord(end: number): void {
    this.#bytes[end] = space;
    this.#end = end + 1;
  }
}

/** Reads words that are separated by single spaces. */
export class WordReader {
  readonly #bytes: Buffer;
  #start = 0;
  #end = -1;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Comparing the word with a `likely` one is faster than making a new string. */
  text(likely = ''): string {
    this.#advance();
    return this.#is(likely) ? likely : this.#bytes.toString('latin1', this.#start, this.#end);
  }

  #is(word: string): boolean {
    if (this.#end - this.#start !== word.length) return false;
    for (let at = word.length - 1; at >= 0; at--) {
      if (this.#bytes[this.#start + at] !== word.charCodeAt(at)) return false;
    }
    return true;
  }

  /** 0 after the last word. */
  number(): number {
    this.#advance();
    const bytes = this.#bytes;
    if (this.#end - this.#start > exactDigits || bytes[this.#start] === minus) {
      return Number(bytes.toString('latin1', this.#start, this.#end));
    }
    let value = 0;
    for (let at = this.#start; at < this.#end; at++) value = 10 * value + bytes[at]! - zero;
    return value;
  }

  integer(): Integer {
    const value = this.number();
    if (Number.isSafeInteger(value)) return value;
    return parseInteger(this.#bytes.subarray(this.#start, this.#end))!;
  }

  #advance(): void {
    const bytes = this.#bytes;
    this.#start = this.#end + 1;
    let end = this.#start;
    while (end < bytes.length && bytes[end] !== space) end++;
    this.#end = end;
  }
}
