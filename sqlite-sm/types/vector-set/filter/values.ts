// The values of a filter, and its operators. Strings have a character for each byte.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { parseRangeEnd } from '../../../base/doubles.js';
import { filterPrices } from '../../../base/prices/types.js';

export type Value = number | string | null | List;

/** Counts the work for one element, in steps of the budget. It may throw. */
export interface Meter {
  spend(steps: number): void;
}

/** As in Redis, a longer text is no number. */
const numberLengthMax = 255;

/** Undefined if the text as a whole is no number. */
export function parseNumber(text: string): number | undefined {
  if (text.length > numberLengthMax) return undefined;
  if (/^-?\d+(?:\.\d*)?$/.test(text)) return Number(text);
  if (!/^\s*[-+]?(?:[.\d]|inf|nan$)/i.test(text)) return undefined;
  return /^\s*[-+]?nan$/i.test(text) ? Number.NaN : parseRangeEnd(Buffer.from(text, 'latin1'));
}

function numberOf(value: Value, meter: Meter): number {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return 0;
  meter.spend(filterPrices.conversion + Math.min(value.length, numberLengthMax));
  return parseNumber(value) ?? 0;
}

export function isTrue(value: Value): boolean {
  return value !== 0 && value !== '' && value !== null;
}

function areEqual(a: Value, b: Value, meter: Meter): boolean {
  if (a === null || b === null) return a === b;
  if (typeof a !== 'string' || typeof b !== 'string')
    return numberOf(a, meter) === numberOf(b, meter);
  meter.spend(a.length >>> 5);
  return a === b;
}

/**
 * V8 does not hash the characters of a longer string, so a set would compare it with all others.
 */
const hashedLengthMax = 16_000;
/** Searching so few numbers takes less time than making an array to sort them in. */
const unsortedMax = 16;

/** Not a `Set`: V8 hashes numbers without a seed, so a client could make all of them collide. */
class Numbers {
  readonly #added: number[] = [];
  #sorted: Float64Array | undefined;

  add(number: number): void {
    assert(this.#sorted === undefined, 'All numbers are added before they are sorted');
    this.#added.push(number);
  }

  has(number: number): boolean {
    if (this.#added.length <= unsortedMax) return this.#added.includes(number);
    this.#sorted ??= new Float64Array(this.#added).sort();
    const sorted = this.#sorted;
    if (Number.isNaN(number)) return Number.isNaN(sorted.at(-1));
    let low = 0;
    for (let high = sorted.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (sorted[middle]! < number) low = middle + 1;
      else high = middle;
    }
    return sorted[low] === number;
  }
}

/** Only `in` looks into a list, so the order of its items is not kept. */
export class List {
  readonly #numbers = new Numbers();
  readonly #others = new Set<Value>();
  readonly #longTexts: string[] = [];
  /** The numbers that its strings are equal to. */
  readonly #converted = new Numbers();

  add(item: Value, meter: Meter): void {
    meter.spend(filterPrices.conversion);
    if (typeof item === 'number') this.#numbers.add(item);
    else if (typeof item === 'string' && item.length > hashedLengthMax) this.#longTexts.push(item);
    else this.#others.add(item);
    if (typeof item === 'string') this.#converted.add(numberOf(item, meter));
  }

  /** Whether an item is equal to the value, as by `==`. */
  has(value: Value, meter: Meter): boolean {
    if (value === null) return this.#others.has(null);
    const number = numberOf(value, meter);
    if (typeof value !== 'string')
      return !Number.isNaN(number) && (this.#numbers.has(number) || this.#converted.has(number));
    if (this.#numbers.has(number)) return true;
    meter.spend(value.length >>> 2);
    if (value.length <= hashedLengthMax) return this.#others.has(value);
    return this.#longTexts.some((text) => areEqual(text, value, meter));
  }
}

function isIn(a: Value, b: Value, meter: Meter): boolean {
  if (b instanceof List) return b.has(a, meter);
  if (typeof a !== 'string' || typeof b !== 'string') return false;
  meter.spend(Math.ceil((b.length * (8 + a.length)) / 64));
  return b.includes(a);
}

/**
 * By squares and square roots, which IEEE 754 defines exactly. The results of `Math.pow` differ
 * between versions of Node.js.
 */
function power(base: number, exponent: number, meter: Meter): number {
  if (Number.isNaN(exponent)) return base === 1 ? 1 : Number.NaN;
  const magnitude = Math.min(Math.abs(exponent), 2 ** 64);
  let result = 1;
  let square = base;
  for (let whole = Math.floor(magnitude); whole > 0; whole = Math.floor(whole / 2)) {
    meter.spend(2);
    if (whole % 2 === 1) result *= square;
    square *= square;
  }
  let root = base;
  for (let fraction = magnitude % 1; fraction > 0; fraction %= 1) {
    meter.spend(3);
    root = Math.sqrt(root);
    fraction *= 2;
    if (fraction >= 1) result *= root;
  }
  return exponent < 0 ? 1 / result : result;
}

export class Operator {
  readonly precedence: number;
  readonly apply: (a: Value, b: Value, meter: Meter) => number | boolean;

  constructor(precedence: number, apply: Operator['apply']) {
    this.precedence = precedence;
    this.apply = apply;
  }
}

function numeric(
  precedence: number,
  apply: (a: number, b: number, meter: Meter) => number | boolean,
): Operator {
  return new Operator(precedence, (a, b, meter) =>
    apply(numberOf(a, meter), numberOf(b, meter), meter),
  );
}

const or = new Operator(0, (a, b) => isTrue(a) || isTrue(b));
const and = new Operator(1, (a, b) => isTrue(a) && isTrue(b));
/** The only one that groups from the right. */
export const raise = numeric(5, power);
/** The only one with a single operand. */
export const not = new Operator(6, (a) => !isTrue(a));

export const operators: ReadonlyMap<string, Operator> = new Map([
  ['or', or],
  ['||', or],
  ['and', and],
  ['&&', and],
  ['==', new Operator(2, areEqual)],
  ['!=', new Operator(2, (a, b, meter) => !areEqual(a, b, meter))],
  ['<', numeric(2, (a, b) => a < b)],
  ['<=', numeric(2, (a, b) => a <= b)],
  ['>', numeric(2, (a, b) => a > b)],
  ['>=', numeric(2, (a, b) => a >= b)],
  ['in', new Operator(2, isIn)],
  ['+', numeric(3, (a, b) => a + b)],
  ['-', numeric(3, (a, b) => a - b)],
  ['*', numeric(4, (a, b) => a * b)],
  ['/', numeric(4, (a, b) => a / b)],
  ['%', numeric(4, (a, b) => a % b)],
  ['**', raise],
  ['not', not],
  ['!', not],
]);
