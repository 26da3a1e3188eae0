// Numbers, as Redis reads and prints them. An integer has 64 bits and is a `bigint` here. Every
// other number is a float, and its text has a point or an exponent.

export type JsonNumber = bigint | number;

const integerMin = -(2n ** 63n);
export const integerMax = 2n ** 64n - 1n;

/** `text` is canonical. */
export function numberOf(text: string): JsonNumber {
  return /[.e]/.test(text) ? Number(text) : BigInt(text);
}

export function textOfNumber(value: JsonNumber): string {
  return typeof value === 'bigint' ? String(value) : textOfFloat(value);
}

/** The shortest text that gives this finite float again. */
export function textOfFloat(value: number): string {
  const size = Math.abs(value);
  if (size === 0) return Object.is(value, 0) ? '0.0' : '-0.0';
  if (size < 1e-5 || size >= 1e16) return value.toExponential().replace('+', '');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** `text` is valid JSON. Undefined: it is beyond the range of floats. */
export function canonicalNumber(text: string, isInteger: boolean): string | undefined {
  if (isInteger && text !== '-0' && text.length <= 20) {
    const value = BigInt(text);
    if (value >= integerMin && value <= integerMax) return text;
  }
  const value = Number(text);
  return Number.isFinite(value) ? textOfFloat(value) : undefined;
}

/** A format of floats, as FPHA names it. */
export interface FloatFormat {
  /** As Redis names it in errors. */
  readonly name: string;
  /** One more than the largest significand. */
  readonly significandEnd: number;
  /** The distance of the smallest floats. */
  readonly stepMin: number;
  readonly max: number;
}

export const floatFormats = {
  fp16: { name: 'F16', significandEnd: 2048, stepMin: 1 / 0x1000000, max: 65_504 },
  bf16: {
    name: 'BF16',
    significandEnd: 256,
    stepMin: 9.183549615799121e-41,
    max: 3.3895313892515355e38,
  },
  fp32: {
    name: 'F32',
    significandEnd: 0x1000000,
    stepMin: 1.401298464324817e-45,
    max: 3.4028234663852886e38,
  },
  fp64: {
    name: 'F64',
    significandEnd: 0x20000000000000,
    stepMin: Number.MIN_VALUE,
    max: Number.MAX_VALUE,
  },
} as const satisfies Record<string, FloatFormat>;

/**
 * The shortest decimal number that the format rounds to the same float as `value`. Undefined: it is
 * beyond the range of the format. `keepsWhole`: a whole float keeps all its digits, so that 8192
 * does not become 8190.
 */
export function inFormat(
  value: number,
  format: FloatFormat,
  keepsWhole: boolean,
): number | undefined {
  const rounded = round(value, format);
  if (!(Math.abs(rounded) <= format.max)) return undefined;
  if (format === floatFormats.fp64 || rounded === 0) return rounded;
  if (keepsWhole && Number.isInteger(rounded)) return rounded;
  for (let digits = 1; ; digits++) {
    const short = Number(rounded.toPrecision(digits));
    if (round(short, format) === rounded) return short;
  }
}

/** Whether the format holds the number without rounding. */
export function isExactIn(value: number, format: FloatFormat): boolean {
  return Math.abs(value) <= format.max && round(value, format) === value;
}

const bits = new DataView(new ArrayBuffer(8));

/** To the nearest float of the format, and ties to the even one. */
function round(value: number, { significandEnd, stepMin }: FloatFormat): number {
  // Without its sign and significand, a double is the power of two below it.
  bits.setFloat64(0, value);
  bits.setUint32(0, bits.getUint32(0) & 0x7ff00000);
  bits.setUint32(4, 0);
  const step = Math.max(stepMin, bits.getFloat64(0) / (significandEnd / 2));
  const steps = value / step;
  const nearest = Math.round(steps);
  return step * (nearest - steps === 0.5 && nearest % 2 !== 0 ? nearest - 1 : nearest);
}
