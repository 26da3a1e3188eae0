// The inverse of FT.INFO, for imports from a running server. What Holt does not support is passed
// on, so that FT.CREATE refuses it by name.

import { Arguments } from '../base/arguments.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { parseCreate } from './create-arguments.js';
import { describeIndex } from './description.js';
import { fieldFlags } from './field-arguments.js';
import { counted } from './from-definition.js';

/** Values by their names in lower case. */
type Pairs = ReadonlyMap<string, unknown>;

const keyOptions = {
  filter: 'FILTER',
  default_language: 'LANGUAGE',
  language_field: 'LANGUAGE_FIELD',
  default_score: 'SCORE',
  score_field: 'SCORE_FIELD',
  payload_field: 'PAYLOAD_FIELD',
};
/** Older versions of Redis use it for every index of hashes, and also report it for JSON. */
const defaultPayloadField = '__payload';

const vectorAttributes = { data_type: 'TYPE', dim: 'DIM', distance_metric: 'DISTANCE_METRIC' };
const graphSettings = new Map([
  ['HNSW', ['m', 'ef_construction', 'ef_runtime', 'epsilon']],
  // Redis may report a compression by a name that FT.CREATE lacks, and it has no effect in Holt.
  ['SVS-VAMANA', ['graph_max_degree', 'construction_window_size', 'search_window_size', 'epsilon']],
]);

/**
 * The arguments of FT.CREATE behind the name. `info` is a reply to FT.INFO in RESP2: nested arrays
 * of `Bytes` and numbers.
 */
export function createArgumentsOf(info: unknown): Bytes[] {
  const index = pairsOf(listOf(info, 'pairs'));
  const keys = pairsOf(listIn(index, 'index_definition'));
  const rules = index.get('word_rules') === 'unicode' ? ['WORDRULES', 'UNICODE'] : [];
  const args = [...rules, 'ON', textIn(keys, 'key_type'), 'PREFIX'].concat(
    counted(textsIn(keys, 'prefixes')),
  );
  for (const [name, option] of Object.entries(keyOptions)) {
    if (!keys.has(name)) continue;
    const value = textIn(keys, name);
    const isUnused = value === defaultPayloadField && textIn(keys, 'key_type') !== 'HASH';
    if (name !== 'payload_field' || !isUnused) args.push(option, value);
  }
  return args.concat(
    textsIn(index, 'index_options'),
    index.has('stopwords_list') ? ['STOPWORDS', ...counted(textsIn(index, 'stopwords_list'))] : [],
    'SCHEMA',
    listIn(index, 'attributes').flatMap((field) => fieldArguments(listOf(field, 'attributes'))),
  );
}

/** Whether two valid lists of such arguments give the same FT.INFO, which fills in defaults. */
export function isSameIndex(...both: [readonly Bytes[], readonly Bytes[]]): boolean {
  const [one, other] = both.map((args) => {
    const { payloadField, ...rest } = parseCreate(new Arguments(args));
    // Imports before 0.24.0 have dropped it, and repeating one must not find a conflict.
    const isDefault = payloadField === undefined || payloadField === defaultPayloadField;
    const definition = isDefault ? rest : { ...rest, payloadField };
    const stopWords = definition.stopWords?.toSorted();
    return JSON.stringify([describeIndex('', definition), stopWords]);
  });
  return one === other;
}

function fieldArguments(description: readonly unknown[]): Bytes[] {
  const pairs = new Map<string, unknown>();
  const flags: Bytes[] = [];
  for (let at = 0; at < description.length; at++) {
    const word = textOf(description[at], 'attributes');
    if (Object.hasOwn(fieldFlags, word)) flags.push(word);
    else if (++at < description.length) pairs.set(word.toLowerCase(), description[at]);
    else throw new SearchError(`FT.INFO has the unknown flag \`${shown(word)}\``);
  }
  const identifier = textIn(pairs, 'identifier');
  const name = textIn(pairs, 'attribute');
  const type = textIn(pairs, 'type');
  const args = name === identifier ? [identifier, type] : [identifier, 'AS', name, type];
  if (type === 'TEXT') args.push('WEIGHT', textIn(pairs, 'weight'));
  else if (type === 'VECTOR') args.push(...vectorArguments(pairs, name));
  else if (type === 'GEOSHAPE') args.push(textIn(pairs, 'coord_system'));
  else if (type === 'TAG') {
    // Tags of JSON documents have none by default.
    const separator = textIn(pairs, 'separator');
    if (separator !== '') args.push('SEPARATOR', separator);
  }
  return args.concat(flags);
}

function vectorArguments(pairs: Pairs, field: Bytes): Bytes[] {
  if (!pairs.has('algorithm')) {
    throw new SearchError(`FT.INFO does not describe the vector field \`${shown(field)}\``);
  }
  const algorithm = textIn(pairs, 'algorithm');
  const settings = graphSettings.get(algorithm)?.filter((name) => pairs.has(name)) ?? [];
  const list = [
    ...Object.entries(vectorAttributes).flatMap(([name, option]) => [option, textIn(pairs, name)]),
    ...settings.flatMap((name) => [name.toUpperCase(), textIn(pairs, name)]),
  ];
  return [algorithm, ...counted(list)];
}

function pairsOf(list: readonly unknown[]): Pairs {
  const pairs = new Map<string, unknown>();
  for (let at = 0; at + 1 < list.length; at += 2) {
    pairs.set(textOf(list[at], 'names').toLowerCase(), list[at + 1]);
  }
  return pairs;
}

function textsIn(pairs: Pairs, name: string): Bytes[] {
  return listIn(pairs, name).map((each) => textOf(each, name));
}

function listIn(pairs: Pairs, name: string): readonly unknown[] {
  return listOf(pairs.get(name), name);
}

function textIn(pairs: Pairs, name: string): Bytes {
  return textOf(pairs.get(name), name);
}

function listOf(value: unknown, name: string): readonly unknown[] {
  if (!Array.isArray(value)) throw lacks(name);
  return value;
}

function textOf(value: unknown, name: string): Bytes {
  if (typeof value !== 'string' && typeof value !== 'number') throw lacks(name);
  return String(value);
}

function lacks(name: string): SearchError {
  return new SearchError(`FT.INFO has no valid ${name}`);
}
