// A growing array of numbers, in the narrowest typed array that holds all of them exactly.

import { grown, type PartReader, partOf } from './arrays.js';

type Values = Uint8Array | Uint16Array | Uint32Array | Float64Array;

/** By the binary logarithm of their bytes per element. */
const classes = [Uint8Array, Uint16Array, Uint32Array, Float64Array] as const;

function widthOf(value: number): number {
  if (!Object.is(value >>> 0, value)) return 3;
  return value <= 0xff ? 0 : value <= 0xffff ? 1 : 2;
}

export class NarrowArray {
  /** It is replaced when it grows or widens. */
  values: Values = new Uint8Array(0);
  /** The indexer asks after each document, and the getter of `values` is slow. */
  byteLength = 0;
  #width = 0;

  static from(parts: PartReader): NarrowArray {
    const array = new NarrowArray();
    array.#width = parts.take(Uint8Array)[0]!;
    array.replace(parts.take<Values>(classes[array.#width]!));
    return array;
  }

  set(at: number, value: number): void {
    const width = widthOf(value);
    if (width > this.#width) {
      const wider = new classes[width]!(this.values.length);
      wider.set(this.values);
      this.replace(wider);
      this.#width = width;
    }
    this.reserve(at + 1);
    this.values[at] = value;
  }

  reserve(length: number): void {
    if (length > this.byteLength >>> this.#width) this.replace(grown(this.values, length));
  }

  trim(length: number): void {
    this.replace(this.values.slice(0, length));
  }

  replace(values: Values): void {
    this.values = values;
    this.byteLength = values.byteLength;
  }

  parts(): Uint8Array[] {
    return [Uint8Array.of(this.#width), partOf(this.values)];
  }
}
