// Typed arrays that grow, and the parts in which they are saved.

import assert from 'node:assert/strict';

type Numbers =
  Uint8Array | Int16Array | Uint16Array | Uint32Array | Int32Array | Float32Array | Float64Array;

interface NumbersClass<Array extends Numbers> {
  new (length: number): Array;
  new (memory: ArrayBufferLike, byteOffset: number, length: number): Array;
  readonly BYTES_PER_ELEMENT: number;
}

/** A copy with space for `length` elements. The original stays valid for those who read it. */
export function grown<Array extends Numbers>(array: Array, length: number): Array {
  const Class = array.constructor as NumbersClass<Array>;
  const larger = new Class(Math.max(length, 2 * array.length, 8));
  larger.set(array);
  return larger;
}

const pieceBytes = 96 * 1024;
let piece = new ArrayBuffer(0);
let pieceEnd = 0;

/**
 * Zeros for one query. They are cut from a larger piece, because an array of its own takes
 * microseconds to allocate and to collect.
 */
export function shortLived<Array extends Numbers>(
  Class: NumbersClass<Array>,
  length: number,
): Array {
  const byteLength = 8 * Math.ceil((length * Class.BYTES_PER_ELEMENT) / 8);
  if (pieceEnd + byteLength > piece.byteLength) {
    piece = new ArrayBuffer(Math.max(pieceBytes, byteLength));
    pieceEnd = 0;
  }
  pieceEnd += byteLength;
  return new Class(piece, pieceEnd - byteLength, length);
}

export function partOf({ buffer, byteOffset, byteLength }: Numbers): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

/** Takes saved parts in order, without copying them. Each is aligned to 8 bytes. */
export class PartReader {
  readonly #parts: readonly Uint8Array[];
  #at = 0;

  constructor(parts: readonly Uint8Array[]) {
    this.#parts = parts;
  }

  take<Array extends Numbers>(Class: NumbersClass<Array>): Array {
    const { buffer, byteOffset, byteLength } = this.takeMany(1)[0]!;
    assert(byteLength % Class.BYTES_PER_ELEMENT === 0, 'A saved part is read as another type');
    return new Class(buffer, byteOffset, byteLength / Class.BYTES_PER_ELEMENT);
  }

  takeMany(count: number): readonly Uint8Array[] {
    this.#at += count;
    assert(this.#at <= this.#parts.length, 'More parts are read than were saved');
    return this.#parts.slice(this.#at - count, this.#at);
  }
}
