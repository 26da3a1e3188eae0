// Reads bytes that are not trusted, from front to back. Each format adds its own methods.

import type { Buffer } from 'node:buffer';

export class ByteCursor {
  protected readonly bytes: Buffer;
  /** The offset of the next byte. */
  at: number;
  readonly #endError: () => Error;

  /** `endError` makes the error for a read beyond the end. */
  constructor(bytes: Buffer, at: number, endError: () => Error) {
    this.bytes = bytes;
    this.at = at;
    this.#endError = endError;
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  /** A view. */
  take(byteLength: number): Buffer {
    const start = this.at;
    if (byteLength > this.bytes.length - start) throw this.#endError();
    this.at = start + byteLength;
    return this.bytes.subarray(start, this.at);
  }

  byte(): number {
    const byte = this.bytes[this.at];
    if (byte === undefined) throw this.#endError();
    this.at++;
    return byte;
  }
}
