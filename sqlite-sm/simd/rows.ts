/** Growing copies at most half of this, and leaves at most this unused. */
const chunkBytesMax = 1 << 20;

export function bytesOf(array: ArrayBufferView): Uint8Array {
  return new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
}

/** The same memory. It must be aligned. */
export function wordsOf(array: ArrayBufferView): Float64Array {
  return new Float64Array(array.buffer, array.byteOffset, array.byteLength / 8);
}

/**
 * An append-only list of rows of one size, which is counted in words of 8 bytes. A row is the
 * elements of a vector, followed by some float64 that describe it.
 */
export class Rows {
  readonly elementWords: number;
  readonly rowWords: number;
  readonly #rowsPerChunk: number;
  #chunks: Float64Array[] = [];
  #count = 0;

  constructor(elementBytes: number, trailingWords: number) {
    this.elementWords = elementBytes / 8;
    this.rowWords = this.elementWords + trailingWords;
    this.#rowsPerChunk = Math.floor(chunkBytesMax / 8 / this.rowWords);
  }

  get count(): number {
    return this.#count;
  }

  get byteLength(): number {
    const last = this.#chunks.at(-1);
    if (last === undefined) return 0;
    return (this.#chunks.length - 1) * this.#chunks[0]!.byteLength + last.byteLength;
  }

  /** Returns the new row, filled with zeros. It is valid until the next one is appended. */
  append(): Float64Array {
    const index = Math.floor(this.#count / this.#rowsPerChunk);
    const used = this.#count % this.#rowsPerChunk;
    const chunk = this.#chunks[index];
    if (chunk === undefined || chunk.length === used * this.rowWords) {
      const rows = Math.min(Math.max(1, 2 * this.#count), this.#rowsPerChunk);
      const larger = new Float64Array(rows * this.rowWords);
      if (chunk !== undefined) larger.set(chunk);
      this.#chunks[index] = larger;
    }
    return this.at(this.#count++);
  }

  at(row: number): Float64Array {
    return this.#run(row, 1);
  }

  /** Copies the first `count` rows that `selected` names, which ascend. */
  copy(selected: Uint32Array, count: number, target: Float64Array): void {
    for (let at = 0; at < count;) {
      const first = selected[at]!;
      const most = Math.min(count - at, this.#rowsPerChunk - (first % this.#rowsPerChunk));
      let length = 1;
      while (length < most && selected[at + length] === first + length) length++;
      target.set(this.#run(first, length), at * this.rowWords);
      at += length;
    }
  }

  parts(): Uint8Array[] {
    return this.#chunks.map((_, index) => {
      const first = index * this.#rowsPerChunk;
      return bytesOf(this.#run(first, Math.min(this.#rowsPerChunk, this.#count - first)));
    });
  }

  /** Removes the parts of `count` rows from the front of `parts`, and uses their memory. */
  restore(count: number, parts: Uint8Array[]): void {
    this.#chunks = parts.splice(0, Math.ceil(count / this.#rowsPerChunk)).map(wordsOf);
    this.#count = count;
  }

  /** The rows lie in one chunk. */
  #run(first: number, length: number): Float64Array {
    const start = (first % this.#rowsPerChunk) * this.rowWords;
    const chunk = this.#chunks[Math.floor(first / this.#rowsPerChunk)]!;
    return chunk.subarray(start, start + length * this.rowWords);
  }
}
