// The terms of a segment's documents in the order of their text.
//
// A token is stored in seven bits a byte. Common terms arrive early and so get small numbers.

import { grown, type PartReader } from '../base/arrays.js';

/** A token is a term, or the number of a field, with these bits below it. */
export const tokenBits = {
  /** It is the first occurrence of the term in its document. */
  first: 1,
  /** A word, which has the next position. A stem follows its word, without this bit. */
  word: 2,
  /** No term: a value of this text field begins. */
  field: 4,
} as const;
export const tokenShift = 3;
const tokenBytesMax = 4;

export class Tokens {
  bytes: Uint8Array = new Uint8Array(0);
  /** Of the bytes that this process has written. */
  end = 0;

  static from(parts: PartReader): Tokens {
    return Object.assign(new Tokens(), { bytes: parts.take(Uint8Array) });
  }

  get byteLength(): number {
    return this.bytes.length;
  }

  add(number: number, bits: number): void {
    if (this.end + tokenBytesMax > this.bytes.length) this.bytes = grown(this.bytes, 0);
    let token = (number << tokenShift) | bits;
    for (; token >= 0x80; token >>>= 7) this.bytes[this.end++] = token | 0x80;
    this.bytes[this.end++] = token;
  }

  trim(): void {
    this.bytes = this.bytes.slice(0, this.end);
  }

  parts(): Uint8Array[] {
    return [this.bytes];
  }
}

/** Reads the tokens of one document. */
export class TokenReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  constructor({ bytes }: Tokens, start: number, end: number) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end;
  }

  /** Whether the next token has the position of the last one. */
  get isAtStem(): boolean {
    return !this.isAtEnd && (this.#bytes[this.#at]! & (tokenBits.word | tokenBits.field)) === 0;
  }

  next(): number {
    for (let token = 0, shift = 0; ; shift += 7) {
      const byte = this.#bytes[this.#at++]!;
      token |= (byte & 0x7f) << shift;
      if (byte < 0x80) return token;
    }
  }
}
