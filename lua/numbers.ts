// Numbers as text, in both directions.

import { shortestDigits, significantDigits } from './decimals.js';

// No text can be divided in two ways among their parts: a long one would take for ever.
const decimalPattern = /^[ \t-\r]*([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[ \t-\r]*$/i;
const hexPattern = /^[ \t-\r]*([+-]?)0x([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?[ \t-\r]*$/i;
const wordPattern = /^[ \t-\r]*([+-]?)(?:(inf(?:inity)?)|nan(?:\(\w*\))?)[ \t-\r]*$/i;
const plainPattern = /^-?\d{1,20}(?:\.\d{1,20})?$/;

/** Reads a number as Lua does: in all forms that C's `strtod` takes, with blanks around it. */
export function parseNumber(text: string): number | undefined {
  if (plainPattern.test(text)) return Number(text);
  const end = text.indexOf('\0');
  const source = end < 0 ? text : text.slice(0, end);
  const decimal = decimalPattern.exec(source);
  if (decimal !== null) return Number(decimal[1]);
  const hex = hexPattern.exec(source);
  if (hex !== null) return parseHex(hex);
  const word = wordPattern.exec(source);
  if (word === null) return undefined;
  if (word[2] === undefined) return Number.NaN;
  return word[1] === '-' ? -Infinity : Infinity;
}

function parseHex([, sign, whole = '', fraction = '', exponent = '0']: RegExpExecArray):
  | number
  | undefined {
  if (whole === '' && fraction === '') return undefined;
  const magnitude =
    Number(BigInt(`0x${whole}${fraction}`)) * 2 ** (Number(exponent) - 4 * fraction.length);
  return sign === '-' ? -magnitude : magnitude;
}

/** The cost of writing a number as text: the digits of a fraction take long. */
export function stepsOfText(value: number): number {
  return Number.isInteger(value) && Math.abs(value) < 1e14 ? 2 : 60;
}

/** As Lua prints a number: `%.14g`. */
export function numberText(value: number): string {
  if (Number.isInteger(value) && Math.abs(value) < 1e14)
    return Object.is(value, -0) ? '-0' : String(value);
  return generalText(value, 14);
}

/** `inf` and `nan` as C prints them on an x86-64, where most operations give a negative NaN. */
export function infiniteText(value: number): string {
  if (Number.isNaN(value)) return '-nan';
  return value < 0 ? '-inf' : 'inf';
}

/** As `%.Ng`. `keepsZeros`: as `%#.Ng`. */
export function generalText(value: number, precision: number, keepsZeros = false): string {
  if (!Number.isFinite(value)) return infiniteText(value);
  const magnitude = Math.abs(value);
  if (!keepsZeros && precision <= 15 && (Object.is(value, 0) || isInPlainRange(magnitude))) {
    // Unless it needs more digits than there may be, its shortest form is also that of C.
    const shortest = String(value);
    if (shortest.length <= precision) return shortest;
  }
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  const count = Math.max(precision, 1);
  const { digits, exponent } = significantDigits(magnitude, count);
  if (exponent < -4 || exponent >= count) {
    const mantissa = withPoint(digits, 1, keepsZeros);
    return `${sign}${mantissa}e${exponentText(exponent)}`;
  }
  if (exponent >= 0) return sign + withPoint(digits, exponent + 1, keepsZeros);
  return sign + withPoint('0'.repeat(-exponent) + digits, 1, keepsZeros);
}

/** Here neither JavaScript nor `%.15g` writes an exponent. */
function isInPlainRange(magnitude: number): boolean {
  return magnitude >= 1e-4 && magnitude < 1e15;
}

/** As `%.Ne`, without a sign. */
export function exponentialText(value: number, places: number, keepsPoint = false): string {
  const { digits, exponent } = significantDigits(value, places + 1);
  const point = places > 0 || keepsPoint ? '.' : '';
  return `${digits[0]}${point}${digits.slice(1)}e${exponentText(exponent)}`;
}

function withPoint(digits: string, wholeDigits: number, keepsZeros: boolean): string {
  const whole = digits.slice(0, wholeDigits);
  const fraction = digits.slice(wholeDigits);
  if (keepsZeros) return `${whole}.${fraction}`;
  const shown = fraction.replace(/0+$/, '');
  return shown === '' ? whole : `${whole}.${shown}`;
}

function exponentText(exponent: number): string {
  return `${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}

/**
 * As Redis passes a number to a command: all of its digits, and no exponent for the numbers that
 * people use.
 */
export function exactNumberText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) return String(BigInt(value));
  if (!Number.isFinite(value)) return infiniteText(value);
  // With an exponent from -3 to 3, the rules below give the same text as JavaScript.
  if (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e4) return String(value);
  const sign = value < 0 ? '-' : '';
  const { digits, exponent } = shortestDigits(Math.abs(value));
  const zeros = exponent + 1 - digits.length;
  if (zeros >= 0 && exponent < digits.length + 7) return sign + digits + '0'.repeat(zeros);
  if (zeros < 0 && (zeros > -7 || Math.abs(exponent) < 4)) {
    if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${digits}`;
    return `${sign}${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
  }
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
  return `${sign}${digits[0]}${fraction}e${exponent < 0 ? '-' : '+'}${Math.abs(exponent)}`;
}
