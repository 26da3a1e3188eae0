// The bytes of a replication stream that its Redis replica has not acknowledged. Offsets count all
// bytes since the snapshot.

import assert from 'node:assert/strict';

export class Backlog {
  start = 0;
  end = 0;
  readonly #chunks: Buffer[] = [];

  get byteLength(): number {
    return this.end - this.start;
  }

  append(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.end += chunk.length;
  }

  /** Forgets the chunks that end at or before the offset. */
  trim(offset: number): void {
    let count = 0;
    while (count < this.#chunks.length && this.start + this.#chunks[count]!.length <= offset) {
      this.start += this.#chunks[count++]!.length;
    }
    this.#chunks.splice(0, count);
  }

  has(offset: number): boolean {
    return offset >= this.start && offset <= this.end;
  }

  /** All bytes from an offset that it has. */
  from(offset: number): Buffer[] {
    assert(this.has(offset), 'A stream continues only from an offset in its backlog');
    this.trim(offset);
    return this.#chunks.map((chunk, at) => (at > 0 ? chunk : chunk.subarray(offset - this.start)));
  }
}
