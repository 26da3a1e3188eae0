// What all vectors of a set have in common, and the rows that store it. Numbers are little-endian.
//
//   name           value
//   \xff header    │ u32 dimensions │ u32 quantization │ u32 M │ u32 EF │ u32 input dimensions │
//                  │ u32 has a matrix │ u32 elements with attributes │ f64 highest removed number │
//   \xff weights   the float32 of a projection matrix that is not the standard one, row by row
//   an element     see vectors.ts. Its detail is 0, which ranks the elements by name
//
// The name of an element that begins with \xff is stored with a second one in front.

import { Buffer } from 'node:buffer';

/** As VINFO prints them, in the order of their numbers in RDB files. */
export const quantizations = ['f32', 'int8', 'bin'] as const;
export type Quantization = (typeof quantizations)[number];

export interface Shape {
  /** Of a stored vector. */
  readonly dimensions: number;
  readonly quantization: Quantization;
  /** M and EF of the first VADD. */
  readonly m: number;
  readonly ef: number;
  /** Of a vector before its projection; 0 without REDUCE. */
  readonly inputDimensions: number;
  /** The matrix of the projection is stored, because it is not the standard one. */
  readonly hasMatrix: boolean;
}

export interface Header extends Shape {
  readonly attributeCount: number;
  /** The highest number that an element had, unless a present element has a higher one. */
  readonly removedNumber: number;
}

/** The limits and defaults of Redis. */
export const dimensionsMax = 65_536;
export const [mMin, mMax, defaultM] = [4, 4096, 16];
export const [efMax, defaultEf] = [1_000_000, 200];
/** VADD multiplies by all of them, and DUMP writes them. */
export const matrixEntriesMax = 2 ** 24;
export const matrixTooLargeText = 'Projection matrices of more than 64 MiB are not supported';

const reserved = 0xff;
export const headerName = Buffer.from('\xffheader', 'latin1');
/** Eight bytes, so that the floats behind it are aligned. */
export const matrixName = Buffer.from('\xffweights', 'latin1');
export const headerBytes = 36;

/** The rows before those of the elements. They have the numbers from 1 on. */
export function headRowCount({ hasMatrix }: Shape): number {
  return hasMatrix ? 2 : 1;
}

export function storedNameOf(name: Buffer): Buffer {
  return name[0] === reserved ? Buffer.concat([Buffer.of(reserved), name]) : name;
}

/** A view. */
export function nameOf(storedName: Uint8Array): Uint8Array {
  return storedName[0] === reserved ? storedName.subarray(1) : storedName;
}

export function readHeader(bytes: Buffer): Header {
  return {
    dimensions: bytes.readUInt32LE(0),
    quantization: quantizations[bytes.readUInt32LE(4)]!,
    m: bytes.readUInt32LE(8),
    ef: bytes.readUInt32LE(12),
    inputDimensions: bytes.readUInt32LE(16),
    hasMatrix: bytes.readUInt32LE(20) === 1,
    attributeCount: bytes.readUInt32LE(24),
    removedNumber: bytes.readDoubleLE(28),
  };
}

export function writeHeader(shape: Shape, attributeCount = 0, removedNumber = 0): Buffer {
  const bytes = Buffer.allocUnsafe(headerBytes);
  bytes.writeUInt32LE(shape.dimensions, 0);
  bytes.writeUInt32LE(quantizations.indexOf(shape.quantization), 4);
  bytes.writeUInt32LE(shape.m, 8);
  bytes.writeUInt32LE(shape.ef, 12);
  bytes.writeUInt32LE(shape.inputDimensions, 16);
  bytes.writeUInt32LE(Number(shape.hasMatrix), 20);
  bytes.writeUInt32LE(attributeCount, 24);
  bytes.writeDoubleLE(removedNumber, 28);
  return bytes;
}

/** The part that DUMP keeps: Redis does not store EF. */
export function dumpedHeader(shape: Shape): Buffer {
  return writeHeader({ ...shape, ef: defaultEf });
}

/** For a shape that comes from outside. The size of its matrix is checked separately. */
export function isValidShape(shape: Shape): boolean {
  const { dimensions, quantization, m, ef, inputDimensions, hasMatrix } = shape;
  const isWithin = (value: number, min: number, max: number) => value >= min && value <= max;
  return (
    quantizations.includes(quantization) &&
    isWithin(dimensions, 1, dimensionsMax) &&
    isWithin(m, mMin, mMax) &&
    isWithin(ef, 1, efMax) &&
    (inputDimensions === 0 ? !hasMatrix : isWithin(inputDimensions, dimensions, dimensionsMax))
  );
}

export function matrixEntries({ dimensions, inputDimensions }: Shape): number {
  return dimensions * inputDimensions;
}
