// Turns what was read from a key into the values of the fields of an index.

import type { Work } from '../../base/work.js';
import { type Bytes, shown } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';
import { type Field, type IndexDefinition, isShapeField, typeOf } from '../schema/definition.js';
import type { Shape } from '../shapes/geometry.js';
import { parseShape } from '../shapes/well-known-text.js';
import { vectorOfBytes, vectorsOfJson } from '../vectors/elements.js';
import type { KeyFacts } from './document-table.js';

/** A copy of what an index needs of one version of a key. */
export interface Extract extends KeyFacts {
  /**
   * By field: the value in a hash, or JSON texts, with the elements of an array in its place unless
   * it is a vector. Undefined: FILTER leaves the key out.
   */
  readonly texts: readonly (readonly Bytes[])[] | SearchError | undefined;
  readonly language: string;
  readonly score: number;
  readonly payload?: Bytes | undefined;
  readonly byteLength: number;
}

/** Texts and tags, numbers, longitudes and latitudes in turn, vectors, or a shape. */
export type FieldValues =
  readonly Bytes[] | readonly number[] | readonly Uint8Array[] | readonly Shape[];

const latitudeMax = 85.05112878;
const valuesPerYield = 1024;

/**
 * A missing field is undefined. Throws `SearchError` if one value does not fit its field. Then no
 * field is indexed.
 */
export function* valuesOf(
  definition: IndexDefinition,
  texts: readonly (readonly Bytes[])[],
): Work<(FieldValues | undefined)[]> {
  const { fields, keyType, isLegacy } = definition;
  const isJson = keyType === 'JSON';
  const all: FieldValues[] = [];
  let count = 0;
  for (const [at, field] of fields.entries()) {
    const given = texts[at]!;
    if (field.type === 'VECTOR') {
      if (isJson) all.push(yield* vectorsOfJson(field, given));
      else all.push(given.map((text) => vectorOfBytes(field, text)));
      continue;
    }
    if (isShapeField(field)) {
      all.push(yield* shapesOf(field, given, isJson));
      continue;
    }
    const values: (Bytes | number)[] = [];
    for (const text of given) {
      if (!isJson) addValue(values, field, text);
      else if (text !== 'null') addValue(values, field, scalarOf(field, text));
      if (++count % valuesPerYield === 0) yield;
    }
    all.push(values as Bytes[] | number[]);
  }
  return all.map((values, at) =>
    (isLegacy ? values : texts[at]!).length > 0 ? values : undefined,
  );
}

function* shapesOf(field: Field, given: readonly Bytes[], isJson: boolean): Work<Shape[]> {
  const [text] = given;
  if (given.length > 1) throw new SearchError(`The field ${shown(field.name)} has several shapes`);
  if (text === undefined || (isJson && text === 'null')) return [];
  yield;
  return [yield* parseShape(isJson ? scalarOf(field, text) : text)];
}

function scalarOf(field: Field, json: Bytes): Bytes {
  const [type, name] = [typeOf(field), field.name];
  const first = json[0]!;
  const isBoolean = first === 't' || first === 'f';
  const isNumber = first === '-' || (first >= '0' && first <= '9');
  const fits = type === 'NUMERIC' ? isNumber : first === '"' || (type === 'TAG' && isBoolean);
  if (fits) return unquoted(json);
  throw new SearchError(`Invalid JSON type for the ${type} field ${shown(name)}: ${shown(json)}`);
}

function addValue(values: (Bytes | number)[], { type }: Field, text: Bytes): void {
  if (type === 'NUMERIC') {
    const value = parseNumber(text);
    if (value === undefined) throw new SearchError(`Invalid numeric value: '${shown(text)}'`);
    values.push(value);
  } else if (type === 'GEO') {
    const place = text
      .slice(0, 128)
      .trim()
      .split(/\s*,\s*|\s+/)
      .map(parseNumber);
    const [longitude = Number.NaN, latitude = Number.NaN] = place;
    const isValid = Math.abs(longitude) <= 180 && Math.abs(latitude) <= latitudeMax;
    if (!isValid || place.length > 2) throw new SearchError(`Invalid geo string: '${shown(text)}'`);
    values.push(longitude, latitude);
  } else values.push(text);
}
