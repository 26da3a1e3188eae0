// The formats of a vector's elements. All are little-endian.

export type ElementType = 'FLOAT32' | 'FLOAT64' | 'FLOAT16' | 'BFLOAT16' | 'INT8' | 'UINT8';

interface ElementFormat {
  /** In bytes. */
  readonly size: number;
  readonly min: number;
  readonly max: number;
  read(view: DataView, at: number): number;
  /** The value is in range. A float is rounded to the nearest one of the type. */
  write(view: DataView, at: number, value: number): void;
}

/** A float16 whose exponent and fraction are moved into a float32 is too small by this factor. */
export const halfScale = 2 ** 112;

const float32 = new Float32Array(1);
const float32Bits = new Uint32Array(float32.buffer);

function floatOfBits(bits: number): number {
  float32Bits[0] = bits;
  return float32[0]!;
}

/** The bits of a float32 without the lowest `dropped` ones, rounded half to even. */
function roundedBits(value: number, dropped: number): number {
  float32[0] = value;
  const bits = float32Bits[0]!;
  return (bits + (1 << (dropped - 1)) - 1 + ((bits >>> dropped) & 1)) >>> dropped;
}

const upTo = (max: number) => ({ min: -max, max });

export const elementTypes: Readonly<Record<ElementType, ElementFormat>> = {
  FLOAT64: {
    size: 8,
    // Larger ones could make a sum of squares overflow, and a distance NaN.
    ...upTo(1e150),
    read: (view, at) => view.getFloat64(at, true),
    write: (view, at, value) => view.setFloat64(at, value, true),
  },
  FLOAT32: {
    size: 4,
    ...upTo(3.4028235e38),
    read: (view, at) => view.getFloat32(at, true),
    write: (view, at, value) => view.setFloat32(at, value, true),
  },
  BFLOAT16: {
    size: 2,
    ...upTo(3.39e38),
    read: (view, at) => floatOfBits(view.getUint16(at, true) << 16),
    write: (view, at, value) => view.setUint16(at, roundedBits(value, 16), true),
  },
  FLOAT16: {
    size: 2,
    ...upTo(65504),
    // Infinity and NaN come out as numbers beyond the range.
    read: (view, at) => floatOfBits((view.getInt16(at, true) << 13) & 0x8fffffff) * halfScale,
    write(view, at, value) {
      const bits = roundedBits(value / halfScale, 13);
      view.setUint16(at, ((bits >>> 3) & 0x8000) | (bits & 0x7fff), true);
    },
  },
  INT8: {
    size: 1,
    min: -128,
    max: 127,
    read: (view, at) => view.getInt8(at),
    write: (view, at, value) => view.setInt8(at, value),
  },
  UINT8: {
    size: 1,
    min: 0,
    max: 255,
    read: (view, at) => view.getUint8(at),
    write: (view, at, value) => view.setUint8(at, value),
  },
};

export function isIntegerType(type: ElementType): type is 'INT8' | 'UINT8' {
  return type === 'INT8' || type === 'UINT8';
}

export function vectorBytes(field: { dimensions: number; elementType: ElementType }): number {
  return field.dimensions * elementTypes[field.elementType].size;
}

export function viewOf(array: ArrayBufferView): DataView {
  return new DataView(array.buffer, array.byteOffset, array.byteLength);
}
