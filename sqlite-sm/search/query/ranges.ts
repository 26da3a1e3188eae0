// Ranges of numbers, comparisons, and circles on the earth.

import { shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';
import type { Fields, Reference } from './fields.js';
import { none } from './nodes.js';
import type { Scanner } from './scanner.js';
import type { Query, Range } from './syntax.js';

const literal = /[+-]?(?:inf(?:inity)?|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)/iy;
const comparisons = ['==', '!=', '>=', '<=', '>', '<'] as const;
const infinity = Number.POSITIVE_INFINITY;

export const metersByUnit: ReadonlyMap<string, number> = new Map([
  ['m', 1],
  ['km', 1000],
  ['mi', 1609.34],
  ['ft', 0.3048],
]);

/** A literal or a parameter, with its sign. */
export function readNumber(scanner: Scanner): number {
  const first = nextArgument(scanner);
  const { text, at } = scanner;
  const isSigned = first === '-' || first === '+';
  if (text[isSigned ? at + 1 : at] === '$') {
    if (isSigned) scanner.at++;
    const given = scanner.parameter();
    const value = parseNumber(given);
    if (value === undefined) throw new SearchError(`Invalid numeric value (${shown(given)})`);
    return first === '-' ? -value : value;
  }
  literal.lastIndex = at;
  const end = literal.test(text) ? literal.lastIndex : at;
  const value = parseNumber(text.slice(at, end));
  if (value === undefined || scanner.wordEnd(end) > end || text[end] === '.') throw scanner.error();
  scanner.at = end;
  return value;
}

/** `[min max]`, `[value]` or `[longitude latitude radius unit]`, behind the opening bracket. */
export function readBrackets(scanner: Scanner, fields: Fields, reference: Reference): Query {
  const excludesMin = acceptExclusion(scanner);
  const min = readNumber(scanner);
  const isSingle = nextArgument(scanner) === ']' && !excludesMin && !scanner.isDialect1;
  const excludesMax = acceptExclusion(scanner);
  const max = isSingle ? min : readNumber(scanner);
  if (nextArgument(scanner) !== ']' && !excludesMin && !excludesMax) {
    return readCircle(scanner, fields, reference, min, max);
  }
  scanner.expect(']');
  const field = fields.typed(scanner, reference, 'NUMERIC');
  if (field === undefined || field.isUnindexed) return none;
  return range(reference.position!, min, max, excludesMin, excludesMax);
}

/** What follows the field in `@field>=3`. */
export function readComparison(scanner: Scanner, fields: Fields, reference: Reference): Query {
  const operator = comparisons.find((each) => scanner.acceptHere(each));
  if (operator === undefined || scanner.isDialect1) throw scanner.error(reference.offset);
  const value = readNumber(scanner);
  if (fields.typed(scanner, reference, 'NUMERIC')!.isUnindexed) return none;
  const field = reference.position!;
  if (operator === '==') return range(field, value, value, false, false);
  const isStrict = operator !== '>=' && operator !== '<=';
  const below = range(field, -infinity, value, false, isStrict);
  const above = range(field, value, infinity, isStrict, false);
  if (operator === '!=') return { kind: 'or', parts: [below, above] };
  return operator[0] === '<' ? below : above;
}

function readCircle(
  scanner: Scanner,
  fields: Fields,
  reference: Reference,
  longitude: number,
  latitude: number,
): Query {
  const radius = readNumber(scanner);
  const unit = nextArgument(scanner) === '$' ? scanner.parameter() : scanner.word();
  scanner.expect(']');
  const unitMeters = metersByUnit.get(unit.toLowerCase());
  if (unitMeters === undefined) throw new SearchError('Invalid GeoFilter unit');
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90) {
    throw new SearchError('Invalid GeoFilter lat/lon');
  }
  if (radius < 0) throw new SearchError('Invalid GeoFilter radius');
  const field = fields.typed(scanner, reference, 'GEO');
  if (field === undefined || field.isUnindexed) return none;
  const meters = radius * unitMeters;
  return { kind: 'circle', field: reference.position!, longitude, latitude, meters };
}

function range(
  field: number,
  min: number,
  max: number,
  excludesMin: boolean,
  excludesMax: boolean,
): Range {
  return { kind: 'range', field, min, max, excludesMin, excludesMax };
}

function acceptExclusion(scanner: Scanner): boolean {
  return nextArgument(scanner) === '(' && scanner.acceptHere('(');
}

/** Redis also takes commas between arguments. */
function nextArgument(scanner: Scanner): string {
  while (scanner.peekPunctuation() === ',') scanner.at++;
  return scanner.current;
}
