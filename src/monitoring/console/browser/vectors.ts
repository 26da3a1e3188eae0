// Vectors as a person types them, and as a search index takes them.

import { type Bytes, fromArray } from './bytes.js';

type Encoder = (numbers: number[]) => ArrayBufferView;

/** By the `data_type` of FT.INFO. */
const encoders: Readonly<Record<string, Encoder>> = {
  FLOAT64: (numbers) => new Float64Array(numbers),
  FLOAT32: (numbers) => new Float32Array(numbers),
  FLOAT16: (numbers) => new Uint16Array(numbers.map(float16Bits)),
  BFLOAT16: (numbers) =>
    Uint16Array.from(
      new Uint32Array(new Float32Array(numbers).buffer),
      (bits) => (bits + 0x8000) >>> 16,
    ),
  INT8: (numbers) => new Int8Array(numbers),
  UINT8: (numbers) => new Uint8Array(numbers),
};

/** The first array of numbers in a JSON array. Undefined for other text, such as a key. */
export function numbersIn(text: Bytes): number[] | undefined {
  try {
    let value: unknown = JSON.parse(text);
    while (Array.isArray(value) && Array.isArray(value[0])) value = value[0];
    const numbers: unknown[] = Array.isArray(value) ? value : [];
    return numbers.length > 0 && numbers.every((each) => typeof each === 'number')
      ? numbers
      : undefined;
  } catch {
    return undefined;
  }
}

export function encodeVector(numbers: number[], type: string): Bytes {
  const encoder = encoders[type];
  if (encoder === undefined) throw new Error(`The console cannot write vectors of ${type}.`);
  return fromArray(new Uint8Array(encoder(numbers).buffer));
}

/** Not every browser has `Float16Array`. What is too large becomes the largest value. */
function float16Bits(value: number): number {
  const size = Math.min(Math.abs(value), 65504);
  const exponent = Math.max(-14, Math.floor(Math.log2(size)));
  // The significand's leading 1 adds one to the exponent's bits. Subnormal numbers lack it.
  const bits = ((exponent + 14) << 10) + Math.round((size / 2 ** exponent) * 1024);
  return value < 0 ? 0x8000 | bits : bits;
}
