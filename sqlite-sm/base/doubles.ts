// Doubles as Redis reads them: scores, weights, the ends of ranges.
//
// All forms that `strtod` takes are taken: hexadecimal ones and `inf`, too. Decimal forms are
// rounded by JavaScript, which does it as C does.

import type { Buffer } from 'node:buffer';
import { parseInteger } from './integers.js';

// No digit can match in two places, which would take quadratic time for a long text.
const decimalPattern = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const hexPattern = /^([+-]?)0x([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;
const infinityPattern = /^([+-]?)inf(?:inity)?$/i;

/** `undefined`: no number, NaN, or out of range at either end. */
export function parseDouble(text: Buffer): number | undefined {
  // Most scores are integers, which need neither a string nor patterns.
  const integer = parseInteger(text);
  if (typeof integer === 'number') return integer;
  const source = text.toString('latin1');
  const value = readDouble(source);
  if (value === undefined) return undefined;
  if (!Number.isFinite(value)) return infinityPattern.test(source) ? value : undefined;
  // Digits that are not zero became zero.
  if (value === 0 && /^[^ep]*[1-9a-f]/i.test(source.replace(/0x/i, ''))) return undefined;
  return value;
}

/**
 * An end of a range, which Redis reads less strictly: blanks may stand in front, nothing is zero,
 * and what is out of range is infinite or zero. `undefined`: no number, or NaN.
 */
export function parseRangeEnd(text: Buffer): number | undefined {
  const end = text.indexOf(0);
  const source = text.toString('latin1', 0, end < 0 ? text.length : end);
  return source === '' ? 0 : readDouble(source.replace(/^[ \t-\r]+/, ''));
}

function readDouble(source: string): number | undefined {
  if (decimalPattern.test(source)) return Number(source);
  const infinite = infinityPattern.exec(source);
  if (infinite !== null) return infinite[1] === '-' ? -Infinity : Infinity;
  const hex = hexPattern.exec(source);
  if (hex === null) return undefined;
  const [, sign, whole = '', fraction = '', exponent = '0'] = hex;
  if (whole === '' && fraction === '') return undefined;
  const magnitude = Number(BigInt(`0x${whole}${fraction}`));
  const value = magnitude * 2 ** (Number(exponent) - 4 * fraction.length);
  return sign === '-' ? -value : value;
}
