// Infers the schema of a search index from the first rows.

import { DirectoryError } from '../../disk/index.js';
import { isObject } from './json/text.js';
import { languageOf } from './language.js';
import { listed, type Report } from './report.js';

/** The limits of an index. */
const fieldsMax = 1024;
const textFieldsMax = 128;
const depthMax = 4;
/** Shorter arrays of numbers are more likely lists than embeddings. */
const dimensionsMin = 32;

interface Field {
  readonly names: readonly string[];
  readonly values: unknown[];
}

interface Inferred {
  /** The arguments after SCHEMA. */
  readonly schema: readonly string[];
  /** Undefined unless the texts need one. */
  readonly language: string | undefined;
}

/** Throws `DirectoryError` if there is nothing to index. */
export function inferSchema(rows: Iterable<object>, isHash: boolean, report: Report): Inferred {
  const fields = new Map<string, Field>();
  const depth = isHash ? 1 : depthMax;
  for (const row of rows) collect(row, [], depth, fields);
  const schema: string[] = [];
  const aliases = new Set<string>();
  const leftOut: string[] = [];
  const texts: string[][] = [];
  for (const { names, values } of fields.values()) {
    // Its members are fields of their own.
    if (names.length < depth && values.every(isObject)) continue;
    const isArray = !isHash && values.every(Array.isArray);
    const type = isArray ? arrayTypeOf(values) : scalarTypeOf(values);
    if (type?.[0] === 'TEXT') texts.push(values as string[]);
    const isFull =
      aliases.size === fieldsMax || (type?.[0] === 'TEXT' && texts.length > textFieldsMax);
    if (type === undefined || isFull) {
      leftOut.push(names.join('.'));
      continue;
    }
    const elements = isArray && type[0] !== 'VECTOR' ? '[*]' : '';
    const path = isHash ? names[0]! : `$${names.map(pathStep).join('')}${elements}`;
    const alias = newAlias(names, aliases);
    schema.push(path, ...(alias === path ? [] : ['AS', alias]), ...type);
  }
  if (leftOut.length > 0) {
    report.warn(`not indexed, being mixed, nested, empty or too many: ${listed(leftOut)}`);
  }
  if (schema.length === 0)
    throw new DirectoryError('--index: the first rows have nothing to index');
  return { schema, language: languageOf(texts.flat()) };
}

function collect(
  object: object,
  parents: readonly string[],
  depth: number,
  fields: Map<string, Field>,
): void {
  for (const [name, value] of Object.entries(object)) {
    if (value === null) continue;
    const names = [...parents, name];
    const id = names.join('\0');
    if (!fields.has(id)) fields.set(id, { names, values: [] });
    fields.get(id)!.values.push(value);
    if (isObject(value) && names.length < depth) collect(value, names, depth, fields);
  }
}

function arrayTypeOf(arrays: readonly unknown[][]): string[] | undefined {
  const elements = arrays.flat().filter((value) => value !== null);
  const type = scalarTypeOf(elements);
  if (type?.[0] !== 'NUMERIC') return type && ['TAG'];
  const { length } = arrays[0]!;
  if (length < dimensionsMin || arrays.some((each) => each.length !== length)) return type;
  return `VECTOR HNSW 6 TYPE FLOAT32 DIM ${length} DISTANCE_METRIC COSINE`.split(' ');
}

function scalarTypeOf(values: readonly unknown[]): string[] | undefined {
  if (values.length === 0) return undefined;
  if (values.every((value) => typeof value === 'number')) return ['NUMERIC'];
  if (values.every((value) => typeof value === 'boolean')) return ['TAG'];
  if (!values.every((value) => typeof value === 'string')) return undefined;
  return [isProse(values) ? 'TEXT' : 'TAG'];
}

/** Names and sentences, as opposed to codes, dates and categories. */
function isProse(texts: readonly string[]): boolean {
  if (texts.some((text) => /\p{L}/u.test(text) && /\S\s+\S/.test(text))) return true;
  // Sentences in languages without spaces.
  if (texts.some((text) => /\p{Lo}[。、，]|\p{Lo}{12}/u.test(text))) return true;
  const words = texts.filter((text) => /[\p{Ll}\p{Lo}]/u.test(text) && !/[\d@/_]/.test(text));
  return 2 * new Set(words).size > texts.length;
}

function pathStep(name: string): string {
  return /^[a-z_]\w*$/i.test(name) ? `.${name}` : `["${name.replace(/["\\]/g, '\\$&')}"]`;
}

/** A name that needs no escaping in a query. */
function newAlias(names: readonly string[], taken: Set<string>): string {
  const base = (names.join('_').match(/[\p{L}\p{M}\p{N}_]+/gu) ?? ['field']).join('_');
  let alias = base;
  for (let number = 2; taken.has(alias); number++) alias = `${base}_${number}`;
  taken.add(alias);
  return alias;
}
