// The value of an element, and the distance between two of them:
//
//   │ f32 norm │ f32 range │ vector │ attributes │
//
// The vector has been divided by its norm. It has a float32, an int8 or a bit for each dimension.
// An int8 of 127 stands for the range. Bits are set for positive values, and fill whole u64.
//
// Vectors are stored with the same bits as in Redis, whose scores depend on its processor.

import { Buffer } from 'node:buffer';
import { bitCount } from '../../base/bit-count.js';
import { putBytes } from '../../base/bytes.js';
import { paddedLength } from '../../simd/kernels.js';
import { blockAt, operandAt, resultsAt, theScratch } from '../../simd/scratch.js';
import type { Shape } from './shape.js';

export type VectorFormat = Pick<Shape, 'dimensions' | 'quantization'>;

export const vectorStart = 8;
export const noAttributes = Buffer.alloc(0);
const int8Max = 127;
const { fround } = Math;

export function vectorEnd({ dimensions, quantization }: VectorFormat): number {
  if (quantization === 'bin') return vectorStart + 8 * Math.ceil(dimensions / 64);
  return vectorStart + (quantization === 'f32' ? 4 * dimensions : dimensions);
}

export const normOf = (value: Uint8Array): number => (value as Buffer).readFloatLE(0);
export const rangeOf = (value: Uint8Array): number => (value as Buffer).readFloatLE(4);

/** A view of the same memory if that is aligned, and otherwise a copy. */
export function floatsOf(bytes: Uint8Array): Float32Array {
  const aligned = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Float32Array(aligned.buffer, aligned.byteOffset, aligned.length / 4);
}

/** `input` has a float32 for each dimension. Undefined if its norm is not a finite float32. */
export function encode(
  format: VectorFormat,
  input: Uint8Array,
  attributes: Uint8Array = noAttributes,
): Buffer | undefined {
  const { bytes, floats, unitKernels } = theScratch();
  const { dimensions, quantization } = format;
  const inputEnd = operandAt + 4 * paddedLength(dimensions);
  const result = resultsAt / 4;
  bytes.set(input, operandAt);
  clear(bytes, operandAt + input.length, inputEnd);
  const squares = sumSquares(dimensions);
  if (!Number.isFinite(squares)) return undefined;
  const norm = fround(Math.sqrt(squares)) || 1;
  floats[result] = norm;
  unitKernels.divide(operandAt, inputEnd, 0, resultsAt);

  const end = vectorEnd(format);
  const value = Buffer.allocUnsafe(end + attributes.length);
  let range = 0;
  if (quantization === 'int8') {
    range = Math.max(
      floats[result]!,
      floats[result + 1]!,
      floats[result + 2]!,
      floats[result + 3]!,
    );
    floats[result] = range === 0 ? 0 : int8Max / range;
    unitKernels.quantize(operandAt, inputEnd, operandAt, resultsAt);
  }
  if (quantization === 'bin') putSigns(floats, dimensions, value.fill(0));
  else value.set(bytes.subarray(operandAt, operandAt + end - vectorStart), vectorStart);
  value.writeFloatLE(norm, 0);
  value.writeFloatLE(range, 4);
  putBytes(value, end, attributes);
  return value;
}

/** Of the operand: four at a time, and the last ones singly. */
function sumSquares(dimensions: number): number {
  const { floats, unitKernels } = theScratch();
  const grouped = dimensions & ~3;
  if (grouped > 0) unitKernels.sumSquares(operandAt, operandAt + 4 * grouped, 0, resultsAt);
  let sum = grouped > 0 ? floats[resultsAt / 4]! : 0;
  for (let at = operandAt / 4 + grouped; at < operandAt / 4 + dimensions; at++)
    sum = fround(sum + fround(floats[at]! * floats[at]!));
  return sum;
}

function clear(bytes: Uint8Array, start: number, end: number): void {
  if (start < end) bytes.fill(0, start, end);
}

function putSigns(floats: Float32Array, dimensions: number, value: Buffer): void {
  for (let at = 0; at < dimensions; at++)
    value[vectorStart + (at >>> 3)]! |= Number(floats[operandAt / 4 + at]! > 0) << (at & 7);
}

/** Writes the stored vector to the front of `target`: of about unit length, or with 1 and -1. */
export function decode(format: VectorFormat, value: Uint8Array, target: Float32Array): void {
  const { dimensions, quantization } = format;
  if (quantization === 'f32') {
    const bytes = new Uint8Array(target.buffer, target.byteOffset, 4 * dimensions);
    bytes.set(value.subarray(vectorStart, vectorStart + bytes.length));
  } else if (quantization === 'int8') {
    const range = rangeOf(value);
    for (let at = 0; at < dimensions; at++)
      target[at] = fround(((value[vectorStart + at]! << 24) >> 24) * range) / int8Max;
  } else {
    for (let at = 0; at < dimensions; at++)
      target[at] = 2 * ((value[vectorStart + (at >>> 3)]! >>> (at & 7)) & 1) - 1;
  }
}

/** As VEMB answers it: as near to the added vector as the quantization allows. */
export function restoredVector(format: VectorFormat, value: Uint8Array): Float32Array {
  const vector = new Float32Array(format.dimensions);
  decode(format, value, vector);
  if (format.quantization === 'bin') return vector;
  const norm = normOf(value);
  for (let at = 0; at < vector.length; at++) vector[at]! *= norm;
  return vector;
}

/** Whether a value from outside has only finite numbers, of sizes that `encode` can give. */
export function isSound(format: VectorFormat, value: Uint8Array): boolean {
  const end = vectorEnd(format);
  if (value.length < end) return false;
  const [norm, range] = [normOf(value), rangeOf(value)];
  if (!(norm > 0 && norm < 2 ** 65 && range >= 0 && range < 2)) return false;
  if (format.quantization === 'int8') return true;
  if (format.quantization === 'f32') {
    // The highest bit of the exponent is set from 2 on.
    for (let at = vectorStart + 3; at < end; at += 4) if (value[at]! & 0x40) return false;
  } else {
    for (let at = format.dimensions; at < 8 * (end - vectorStart); at++)
      if (value[vectorStart + (at >>> 3)]! & (1 << (at & 7))) return false;
  }
  return range === 0;
}

/** The vector of a query, in the form of a stored one. */
export class Query {
  /** Without attributes. */
  readonly value: Uint8Array;
  readonly #format: VectorFormat;
  readonly #vector: Uint8Array;
  readonly #step: number;

  constructor(format: VectorFormat, value: Uint8Array) {
    this.value = value;
    this.#format = format;
    this.#vector = value.subarray(vectorStart);
    this.#step = fround(rangeOf(value) / int8Max);
  }

  /** One minus the cosine, from 0 to 2; for bits, twice the share of those that differ. */
  distanceTo(stored: Uint8Array): number {
    const { dimensions, quantization } = this.#format;
    const { value } = this;
    const { length } = value;
    if (quantization === 'bin') {
      let count = 0;
      for (let at = vectorStart; at < length; at++) count += bitCount(value[at]! ^ stored[at]!);
      return fround((2 * count) / dimensions);
    }
    const { bytes, floats, results, unitKernels } = theScratch();
    // The block has the space for a norm and a range, and the operand has none.
    const [first, second] = [blockAt + vectorStart, operandAt];
    const paddedBytes = paddedLength(dimensions) * (quantization === 'f32' ? 4 : 1);
    bytes.set(stored.length === length ? stored : stored.subarray(0, length), blockAt);
    bytes.set(this.#vector, second);
    clear(bytes, blockAt + length, first + paddedBytes);
    clear(bytes, second + length - vectorStart, second + paddedBytes);
    let dot: number;
    if (quantization === 'f32') {
      unitKernels.dotOfFloat32(first, first + paddedBytes, second, resultsAt);
      dot = fround(results[0]!);
    } else {
      unitKernels.dotOfInt8(first, first + paddedBytes, second, resultsAt);
      const step = fround(floats[blockAt / 4 + 1]! / int8Max);
      dot = fround(fround(results[0]!) * fround(this.#step * step));
    }
    return Math.min(2, Math.max(0, fround(1 - dot)));
  }
}

export function scoreOf(distance: number): number {
  return 1 - distance / 2;
}
