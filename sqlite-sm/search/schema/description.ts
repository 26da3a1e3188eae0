// The part of FT.INFO that comes from the definition. Clients read it by position, so the order is
// that of Redis.

import { byProtocol, double, mapReply, type Reply } from '../../../resp/internal.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import {
  type Field,
  type IndexDefinition,
  isShapeField,
  typeOf,
  type VectorField,
} from './definition.js';
import { type FlagMembers, fieldFlags } from './field-arguments.js';

type Pair = [string, Reply];

/** Redis' defaults. */
const graphDefaults = { M: 16, EF_CONSTRUCTION: 200 };

/** The first pairs of FT.INFO. */
export function describeIndex(name: Bytes, definition: IndexDefinition): Pair[] {
  return [
    ['index_name', bufferOf(name)],
    ['index_options', definition.options],
    ['index_definition', mapReply(describeKeys(definition))],
    ['attributes', definition.fields.map(describeField)],
  ];
}

/** Empty for the default stop words. */
export function describeStopWords({ stopWords }: IndexDefinition): Pair[] {
  return stopWords === undefined ? [] : [['stopwords_list', stopWords.map(bufferOf)]];
}

function describeKeys(definition: IndexDefinition): Pair[] {
  const { keyType, prefixes, filter, language, languageField, score, scoreField } = definition;
  return [
    ['key_type', keyType],
    ['prefixes', prefixes.map(bufferOf)],
    ...ifGiven('filter', filter),
    ...ifGiven('default_language', language === 'english' ? undefined : language),
    ...ifGiven('language_field', languageField),
    ['default_score', double(score)],
    ...ifGiven('score_field', scoreField),
    ...ifGiven('payload_field', definition.payloadField),
  ];
}

function ifGiven(name: string, value: Bytes | undefined): Pair[] {
  return value === undefined ? [] : [[name, bufferOf(value)]];
}

function describeField(field: Field): Reply {
  const pairs: Pair[] = [
    ['identifier', bufferOf(field.identifier)],
    ['attribute', bufferOf(field.name)],
    ['type', typeOf(field)],
  ];
  if (field.type === 'TEXT') pairs.push(['WEIGHT', double(field.weight)]);
  else if (field.type === 'TAG') pairs.push(['SEPARATOR', bufferOf(field.separator)]);
  else if (field.type === 'VECTOR') pairs.push(...describeVector(field));
  else if (isShapeField(field)) pairs.push(['coord_system', 'FLAT']);
  const members: FlagMembers = field;
  const flags = Object.entries(fieldFlags).flatMap(([flag, member]) =>
    members[member] ? [flag] : [],
  );
  return byProtocol([...pairs.flat(), ...flags], mapReply([...pairs, ['flags', flags]]));
}

function describeVector(field: VectorField): Pair[] {
  const pairs: Pair[] = [
    ['algorithm', field.vamana ? 'SVS-VAMANA' : field.algorithm],
    ['data_type', field.elementType],
    ['dim', field.dimensions],
    ['distance_metric', field.metric],
  ];
  for (const [name, value] of Object.entries(field.vamana ?? {}).sort()) {
    pairs.push([name.toLowerCase(), name === 'EPSILON' ? double(Number(value)) : value]);
  }
  if (field.algorithm === 'FLAT' || field.vamana) return pairs;
  const { M, EF_CONSTRUCTION, EF_RUNTIME, EPSILON } = field.settings;
  pairs.push(['M', M ?? graphDefaults.M]);
  pairs.push(['ef_construction', EF_CONSTRUCTION ?? graphDefaults.EF_CONSTRUCTION]);
  if (EF_RUNTIME !== undefined) pairs.push(['ef_runtime', EF_RUNTIME]);
  if (EPSILON !== undefined) pairs.push(['epsilon', double(EPSILON)]);
  return pairs;
}
