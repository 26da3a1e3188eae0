// The values of expressions and of the rows of an aggregation.

import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';

export type Scalar = number | Bytes | null;
export type Value = Scalar | List;
/** A property of a row. Undefined: the row does not have it. */
export type Cell = Value | JsonMatches | undefined;

export class List {
  readonly items: readonly Value[];
  readonly byteLength: number;

  constructor(items: readonly Value[]) {
    this.items = items;
    let byteLength = 2 * objectBytes;
    for (const item of items) byteLength += sizeOf(item);
    this.byteLength = byteLength;
  }
}

/** What a path selects in dialect 3. Replies and GROUPBY have all values, others the first. */
export class JsonMatches {
  /** A JSON array. */
  readonly text: Bytes;
  readonly first: Scalar;

  constructor(text: Bytes, first: Scalar) {
    this.text = text;
    this.first = first;
  }
}

/** An expression needs a value that the row lacks, or one of another type. */
export class ValueError extends SearchError {}

export class MissingValueError extends ValueError {}

/** The header of a small object on V8's heap, and a reference to it. */
export const objectBytes = 32;

/** Roughly what it takes on V8's heap. */
export function sizeOf(cell: Cell): number {
  if (typeof cell === 'string') return objectBytes + cell.length;
  if (cell instanceof List) return cell.byteLength;
  if (cell instanceof JsonMatches) return objectBytes + sizeOf(cell.text) + sizeOf(cell.first);
  return typeof cell === 'number' ? 24 : 8;
}

export function valueIn(cell: Cell): Value | undefined {
  return cell instanceof JsonMatches ? cell.first : cell;
}

/** The value itself, or what is in a list and in the lists within it. */
export function scalarsOf(value: Value, scalars: Scalar[] = []): Scalar[] {
  if (value instanceof List) for (const item of value.items) scalarsOf(item, scalars);
  else scalars.push(value);
  return scalars;
}

export function isTrue(value: Value): boolean {
  if (value instanceof List) return value.items.length > 0;
  return value !== 0 && value !== '' && value !== null;
}

/** As in Redis, an empty string is 0. */
export function numberOf(value: Value): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  return value === '' ? 0 : parseNumber(value);
}

const significantDigits = 12;

/** As Redis prints it: an integer of 64 bits in full, and anything else as `%.12g` does in C. */
export function numberText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) return String(BigInt(value));
  const rounded = Number(value.toPrecision(significantDigits));
  const magnitude = Math.abs(rounded);
  if (magnitude >= 1e-4 && magnitude < 1e12) return String(rounded);
  return rounded.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}

/** A total order: numbers, NaN, strings, lists, null. */
export function compareValues(a: Value, b: Value): number {
  if (a === b) return 0;
  const rank = rankOf(a);
  const difference = rank - rankOf(b);
  if (difference !== 0 || rank === nanRank) return difference;
  if (a instanceof List) return compareLists(a.items, (b as List).items);
  return (a as number | Bytes) < (b as number | Bytes) ? -1 : 1;
}

const nanRank = 1;

function rankOf(value: Value): number {
  if (typeof value === 'number') return Number.isNaN(value) ? nanRank : 0;
  if (typeof value === 'string') return 2;
  return value === null ? 4 : 3;
}

function compareLists(a: readonly Value[], b: readonly Value[]): number {
  for (let at = 0; at < a.length && at < b.length; at++) {
    const order = compareValues(a[at]!, b[at]!);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}
