// The inverse of `parseCreate`, for creating an index again from its stored definition.

import type { Bytes } from '../base/bytes.js';
import {
  type Field,
  type IndexDefinition,
  isShapeField,
  typeOf,
  type VectorField,
} from './definition.js';
import { type FlagMembers, fieldFlags } from './field-arguments.js';

/** The arguments of FT.CREATE behind the name. Equal definitions give the same ones. */
export function argumentsOfDefinition(definition: IndexDefinition): Bytes[] {
  const { keyType, prefixes, language, score, stopWords, options, fields } = definition;
  return [
    ...(definition.hasUnicodeWords ? ['WORDRULES', 'UNICODE'] : []),
    'ON',
    keyType,
    'PREFIX',
    ...counted(prefixes),
    'LANGUAGE',
    language,
    'SCORE',
    `${score}`,
    ...ifGiven('FILTER', definition.filter),
    ...ifGiven('LANGUAGE_FIELD', definition.languageField),
    ...ifGiven('SCORE_FIELD', definition.scoreField),
    ...ifGiven('PAYLOAD_FIELD', definition.payloadField),
    ...(stopWords === undefined ? [] : ['STOPWORDS', ...counted(stopWords)]),
    ...options,
    'SCHEMA',
    ...fields.flatMap(fieldArguments),
  ];
}

/** For an index that is to keep its results: one that names no rules has had those of Redis. */
export function withWordRules(args: readonly Bytes[]): Bytes[] {
  return args[0] === 'WORDRULES' ? [...args] : ['WORDRULES', 'REDIS', ...args];
}

function fieldArguments(field: Field): Bytes[] {
  const { identifier, name, type } = field;
  const args = [identifier, ...(name === identifier ? [] : ['AS', name]), typeOf(field)];
  if (type === 'TEXT')
    args.push('WEIGHT', `${field.weight}`, ...ifGiven('PHONETIC', field.phonetic));
  else if (type === 'TAG' && field.separator !== '') args.push('SEPARATOR', field.separator);
  else if (type === 'VECTOR') args.push(...vectorArguments(field));
  else if (isShapeField(field)) args.push('FLAT');
  const members: FlagMembers = field;
  for (const [flag, member] of Object.entries(fieldFlags)) if (members[member]) args.push(flag);
  return args;
}

function vectorArguments(field: VectorField): Bytes[] {
  const { algorithm, elementType, dimensions, metric, settings, vamana } = field;
  const common = { TYPE: elementType, DIM: dimensions, DISTANCE_METRIC: metric };
  const attributes = Object.entries({ ...common, ...(vamana ?? settings) });
  return [vamana ? 'SVS-VAMANA' : algorithm, ...counted(attributes.sort().flat().map(String))];
}

export function counted(list: readonly Bytes[]): Bytes[] {
  return [`${list.length}`, ...list];
}

function ifGiven(option: string, value: Bytes | undefined): Bytes[] {
  return value === undefined ? [] : [option, value];
}
