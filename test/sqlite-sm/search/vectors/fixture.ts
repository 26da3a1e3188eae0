// Vectors for tests, and their distances in plain JavaScript.

import { finish } from '../../../../sqlite-sm/base/work.js';
import type { VectorField } from '../../../../sqlite-sm/search/schema/definition.js';
import { VectorColumn } from '../../../../sqlite-sm/search/vectors/column.js';
import { VectorQuery } from '../../../../sqlite-sm/search/vectors/distances.js';
import {
  type ElementType,
  elementTypes,
  viewOf,
} from '../../../../sqlite-sm/simd/element-types.js';

export const types = Object.keys(elementTypes) as ElementType[];
export const metrics = ['L2', 'IP', 'COSINE'] as const;

export function fieldOf(
  elementType: ElementType,
  dimensions: number,
  metric: VectorField['metric'] = 'L2',
): VectorField {
  return {
    type: 'VECTOR',
    identifier: 'v',
    name: 'v',
    algorithm: 'FLAT',
    elementType,
    dimensions,
    metric,
    settings: {},
  };
}

export function encode(field: VectorField, values: readonly number[]): Buffer {
  const { size, write } = elementTypes[field.elementType];
  const vector = Buffer.alloc(values.length * size);
  const view = viewOf(vector);
  for (const [at, value] of values.entries()) write(view, at * size, value);
  return vector;
}

export function valuesOf(field: VectorField, vector: Uint8Array): number[] {
  const { size, read } = elementTypes[field.elementType];
  const view = viewOf(vector);
  return Array.from({ length: field.dimensions }, (_, at) => read(view, at * size));
}

export function vectorOf(field: VectorField, element: (at: number) => number): Buffer {
  return encode(
    field,
    Array.from({ length: field.dimensions }, (_, at) => element(at)),
  );
}

export function randomVector(field: VectorField, random: () => number): Buffer {
  const { size, min } = elementTypes[field.elementType];
  return vectorOf(field, () => (size === 1 ? min + Math.floor(random() * 256) : random() * 2 - 1));
}

export function plainDistance(field: VectorField, a: Uint8Array, b: Uint8Array): number {
  const [x, y] = [valuesOf(field, a), valuesOf(field, b)];
  const dot = (u: number[], v: number[]) => u.reduce((sum, each, at) => sum + each * v[at]!, 0);
  if (field.metric === 'L2') return x.reduce((sum, each, at) => sum + (each - y[at]!) ** 2, 0);
  if (field.metric === 'IP') return 1 - dot(x, y);
  const norms = Math.sqrt(dot(x, x)) * Math.sqrt(dot(y, y));
  return norms === 0 ? 1 : 1 - dot(x, y) / norms;
}

export const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** Document n has vector n. */
export function columnOf(field: VectorField, vectors: readonly Uint8Array[]): VectorColumn {
  const column = new VectorColumn(field);
  for (const [document, vector] of vectors.entries()) column.add(document, vector);
  return column;
}

export function queryOf(
  field: VectorField,
  vector: Buffer,
  limit = Number.POSITIVE_INFINITY,
): VectorQuery {
  const query = new VectorQuery(field, vector.toString('latin1'));
  query.limit = limit;
  return query;
}

export type Match = [document: number, distance: number];

export function matchesOf(
  column: VectorColumn,
  query: VectorQuery,
  documents: readonly number[],
): Match[] {
  const matches: Match[] = [];
  finish(column.scan(query, documents, (...match) => matches.push(match)));
  return matches;
}
