// What a query means, without an index: it is evaluated on one document, in the plainest way.

import assert from 'node:assert/strict';
import {
  type Bytes,
  bufferOf,
  bytesOfText,
  textOfBytes,
} from '../../../sqlite-sm/search/base/bytes.js';
import { type Document, unquoted } from '../../../sqlite-sm/search/base/document.js';
import { parseNumber } from '../../../sqlite-sm/search/base/numbers.js';
import type { Near, Query, Term, TextTerm } from '../../../sqlite-sm/search/query/syntax.js';
import { valueGap } from '../../../sqlite-sm/search/query/syntax.js';
import type {
  Field,
  IndexDefinition,
  TextField,
  VectorField,
} from '../../../sqlite-sm/search/schema/definition.js';
import { isLanguage, stemOf } from '../../../sqlite-sm/search/text/stems.js';
import { stopWordsOf } from '../../../sqlite-sm/search/text/stop-words.js';
import { tagsOf } from '../../../sqlite-sm/search/text/tags.js';
import { Words } from '../../../sqlite-sm/search/text/words.js';
import { distance } from '../../../sqlite-sm/types/sorted-set/geo/search-area.js';

/** One value of a text field. */
interface Passage {
  readonly field: number;
  readonly isEmpty: boolean;
  /** Without stop words. */
  readonly words: readonly { readonly word: Bytes; readonly stem: Bytes | undefined }[];
}

/** A hash with these fields. */
export function hashDocument(key: Bytes, fields: ReadonlyMap<Bytes, Bytes>): Document {
  return {
    key,
    isJson: false,
    read: (identifier) => (fields.has(identifier) ? [fields.get(identifier)!] : []),
    readAll: () => [...fields].flat(),
  };
}

/** Prefixes, FILTER and values that cannot be indexed are the caller's concern. */
export function matches(query: Query, definition: IndexDefinition, document: Document): boolean {
  const holds = (part: Query) => matches(part, definition, document);
  const valuesAt = (position: number) => valuesOf(definition.fields[position]!, document);
  switch (query.kind) {
    case 'shape':
      throw new Error('The model has no shapes');
    case 'all':
    case 'optional':
      return true;
    case 'none':
      return false;
    case 'and':
      return query.parts.every(holds);
    case 'or':
      return query.parts.some(holds);
    case 'not':
      return !holds(query.part);
    case 'weighted':
      return holds(query.part);
    case 'missing':
      return valuesAt(query.field).length === 0;
    case 'word':
    case 'stem':
      return passagesOf(definition, document).some((passage) => {
        if (query.text !== '') return positionsOf(query, passage).length > 0;
        const { indexesEmpty } = definition.fields[passage.field] as TextField;
        return passage.isEmpty && indexesEmpty && isInScope(query, passage);
      });
    case 'near':
      return isNear(query, passagesOf(definition, document), []);
    case 'tag': {
      const field = definition.fields[query.field]!;
      assert(field.type === 'TAG');
      const tags = valuesAt(query.field).flatMap((value) => [...tagsOf(value, field)]);
      return tags.some((tag) => isMatch(query, tag));
    }
    case 'range':
      return valuesAt(query.field).some((text) => {
        const value = parseNumber(text) ?? Number.NaN;
        const isAbove = query.excludesMin ? value > query.min : value >= query.min;
        return isAbove && (query.excludesMax ? value < query.max : value <= query.max);
      });
    case 'circle':
      return valuesAt(query.field).some((text) => {
        const [longitude, latitude] = text.split(/[, ]+/).map(Number) as [number, number];
        return distance(query, { longitude, latitude }) <= query.meters;
      });
    case 'vectorRange':
      return (distanceOf(query, definition, document) ?? Number.NaN) <= query.radius;
  }
}

/** From the document's nearest vector, for KNN and ranges. Undefined if it has none. */
export function distanceOf(
  query: { readonly field: number; readonly vector: Bytes },
  definition: IndexDefinition,
  document: Document,
): number | undefined {
  const field = definition.fields[query.field]!;
  assert(field.type === 'VECTOR' && field.elementType === 'FLOAT32');
  const vectors = document.read(field.identifier).flatMap((value) => {
    if (!document.isJson) return [floatsOf(value)];
    const parsed = JSON.parse(value) as number[] | number[][] | null;
    if (parsed === null) return [];
    return (Array.isArray(parsed[0]) ? parsed : [parsed]) as number[][];
  });
  const wanted = floatsOf(query.vector);
  const distances = vectors.map((each) => vectorDistance(field, wanted, each.map(Math.fround)));
  return distances.length === 0 ? undefined : Math.min(...distances);
}

function floatsOf(bytes: Bytes): number[] {
  const buffer = bufferOf(bytes);
  return Array.from({ length: buffer.length >> 2 }, (_, at) => buffer.readFloatLE(4 * at));
}

function vectorDistance({ metric }: VectorField, a: number[], b: number[]): number {
  const dot = (x: number[], y: number[]) => x.reduce((sum, each, at) => sum + each * y[at]!, 0);
  if (metric === 'IP') return 1 - dot(a, b);
  if (metric === 'COSINE') return 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b));
  const difference = a.map((each, at) => each - b[at]!);
  return dot(difference, difference);
}

/** The elements of a JSON array are values of their own, and null is none. */
function valuesOf({ identifier }: Pick<Field, 'identifier'>, document: Document): readonly Bytes[] {
  const values = document.read(identifier);
  if (!document.isJson) return values;
  return values
    .flatMap((json) => {
      if (json[0] !== '[') return [json];
      const elements = JSON.parse(textOfBytes(json)) as unknown[];
      return elements.map((element) => bytesOfText(JSON.stringify(element)));
    })
    .filter((json) => json !== 'null')
    .map(unquoted);
}

const cutter = new Words();

function passagesOf(definition: IndexDefinition, document: Document): Passage[] {
  const language = languageOf(definition, document);
  return definition.fields.flatMap((field, position) => {
    if (field.type !== 'TEXT' || field.isUnindexed) return [];
    return valuesOf(field, document).map((value) => {
      const words = [];
      for (cutter.reset(value); cutter.next();) {
        const { word } = cutter;
        if (word === '' || stopWordsOf(definition).has(word)) continue;
        words.push({ word, stem: field.isUnstemmed ? undefined : stemOf(word, language) });
      }
      return { field: position, isEmpty: value === '', words };
    });
  });
}

function languageOf({ language, languageField }: IndexDefinition, document: Document): string {
  if (languageField === undefined) return language;
  const own = valuesOf({ identifier: languageField }, document)[0]?.toLowerCase();
  return own !== undefined && isLanguage(own) ? own : language;
}

function isInScope({ fields }: TextTerm, passage: Passage): boolean {
  return fields === undefined || fields.includes(passage.field);
}

function positionsOf(term: TextTerm, passage: Passage): number[] {
  if (!isInScope(term, passage)) return [];
  return passage.words.flatMap((entry, position) => {
    const text = entry[term.kind];
    return text !== undefined && isMatch(term, text) ? [position] : [];
  });
}

function positionsInAll(term: TextTerm, passages: readonly Passage[]): number[] {
  let end = 0;
  return passages.flatMap((passage, at) => {
    const start = end + (passages[at - 1]?.field === passage.field ? valueGap : 0);
    end = start + passage.words.length;
    return positionsOf(term, passage).map((position) => start + position);
  });
}

function isMatch({ text }: Term, candidate: Bytes): boolean {
  if (typeof text === 'string') return text === candidate;
  return text.matches(bufferOf(candidate), 0, candidate.length);
}

/** Tries every way to give each further part a position of its own. */
function isNear(near: Near, passages: readonly Passage[], taken: readonly number[]): boolean {
  const part = near.parts[taken.length];
  if (part === undefined) {
    return Math.max(...taken) - Math.min(...taken) + 1 - taken.length <= near.slop;
  }
  return part
    .flatMap((term) => positionsInAll(term, passages))
    .filter((at) => taken.every((other) => (near.isInOrder ? other < at : other !== at)))
    .some((at) => isNear(near, passages, [...taken, at]));
}
