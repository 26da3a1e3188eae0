// One field of a schema: `identifier [AS name] TYPE options`.

import { Budget } from '../../base/budget.js';
import { finish } from '../../base/work.js';
import { JsonError } from '../../types/json/errors.js';
import { checkPatterns, parseSearchPath } from '../../types/json/path/in-search.js';
import { type Arguments, badArguments, outOfBounds } from '../base/arguments.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { phoneticMatchers } from '../text/sounds.js';
import type { Field, IndexDefinition, TagField, TextField, typeOf } from './definition.js';
import { readVectorAttributes } from './vector-arguments.js';

export type Writable<Type> = { -readonly [Key in keyof Type]: Type[Key] };

type KeyType = IndexDefinition['keyType'];

/** The flags of fields, in the order of FT.INFO, and the members that they set. */
export const fieldFlags = {
  CASESENSITIVE: 'isCaseSensitive',
  SORTABLE: 'isSortable',
  UNF: 'isUnnormalized',
  NOSTEM: 'isUnstemmed',
  NOINDEX: 'isUnindexed',
  WITHSUFFIXTRIE: 'hasSuffixTrie',
  INDEXEMPTY: 'indexesEmpty',
  INDEXMISSING: 'indexesMissing',
} as const satisfies Record<string, keyof TextField | keyof TagField>;

type Flag = keyof typeof fieldFlags;
export type FlagMembers = { [Member in (typeof fieldFlags)[Flag]]?: true };

const scalarFlags: readonly Flag[] = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING'];
const stringFlags: readonly Flag[] = [...scalarFlags, 'WITHSUFFIXTRIE', 'INDEXEMPTY'];
const flagsByType: Readonly<Record<ReturnType<typeof typeOf>, readonly Flag[]>> = {
  TEXT: [...stringFlags, 'NOSTEM'],
  TAG: [...stringFlags, 'CASESENSITIVE'],
  NUMERIC: scalarFlags,
  GEO: scalarFlags,
  GEOSHAPE: ['NOINDEX', 'INDEXMISSING'],
  VECTOR: ['INDEXMISSING'],
};

export function readField(args: Arguments, keyType: KeyType): Field {
  const identifier = args.take('SCHEMA');
  const name = args.accept('AS') ? args.take('AS') : identifier;
  checkIdentifier(identifier, name, keyType);
  if (args.isAtEnd) throw new SearchError(`Field \`${shown(name)}\` does not have a type`);
  const names = { identifier, name };
  const flags: FlagMembers = {};
  // Clients send options in any order. What is no option of the type begins the next field.
  if (args.accept('TEXT')) {
    readFlags(args, 'TEXT', flags);
    const before = readPhonetic(args, flags);
    const weight = args.accept('WEIGHT') ? readWeight(args) : 1;
    readFlags(args, 'TEXT', flags);
    const phonetic = before ?? readPhonetic(args, flags);
    return { ...names, type: 'TEXT', weight, ...flags, ...phonetic };
  }
  if (args.accept('TAG')) {
    readFlags(args, 'TAG', flags);
    const defaultSeparator = keyType === 'HASH' ? ',' : '';
    const separator = args.accept('SEPARATOR') ? readSeparator(args) : defaultSeparator;
    return { ...names, type: 'TAG', separator, ...readFlags(args, 'TAG', flags) };
  }
  if (args.accept('NUMERIC')) {
    // Redis reports every sortable number as UNF.
    if (readFlags(args, 'NUMERIC', flags).isSortable) flags.isUnnormalized = true;
    return { ...names, type: 'NUMERIC', ...flags };
  }
  if (args.accept('GEO')) return { ...names, type: 'GEO', ...readFlags(args, 'GEO', flags) };
  if (args.accept('VECTOR')) {
    const attributes = readVectorAttributes(args);
    return { ...names, type: 'VECTOR', ...attributes, ...readFlags(args, 'VECTOR', flags) };
  }
  if (args.accept('GEOSHAPE')) {
    if (!args.accept('FLAT')) throw unsupported('GEOSHAPE without FLAT');
    return { ...names, type: 'GEO', isShape: true, ...readFlags(args, 'GEOSHAPE', flags) };
  }
  throw new SearchError(`Invalid field type for field \`${shown(name)}\``);
}

/** `name` is for the error. */
export function checkIdentifier(identifier: Bytes, name: Bytes, keyType: KeyType): void {
  if (keyType !== 'JSON') return;
  try {
    finish(parseSearchPath(identifier, new Budget()));
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    throw new SearchError(`Invalid JSONPath '${shown(identifier)}' in attribute '${shown(name)}'`);
  }
}

/** The regular expressions of all paths share the budget for reading one document. */
export function checkPaths(definition: IndexDefinition): void {
  const { keyType, fields, languageField, scoreField, payloadField } = definition;
  if (keyType !== 'JSON') return;
  try {
    checkPatterns([
      ...fields.map((each) => each.identifier),
      languageField ?? '',
      scoreField ?? '',
      payloadField ?? '',
    ]);
  } catch (error) {
    throw error instanceof JsonError ? new SearchError(error.message) : error;
  }
}

function readFlags(
  args: Arguments,
  type: keyof typeof flagsByType,
  flags: FlagMembers,
): FlagMembers {
  for (;;) {
    const flag = flagsByType[type].find((each) => args.accept(each));
    if (flag === undefined) return flags;
    if (flag === 'UNF' && !flags.isSortable) throw new SearchError('UNF must follow SORTABLE');
    flags[fieldFlags[flag]] = true;
  }
}

/** Also reads the flags behind it. */
function readPhonetic(args: Arguments, flags: FlagMembers): { phonetic: string } | undefined {
  if (!args.accept('PHONETIC')) return undefined;
  const phonetic = args.take('PHONETIC');
  if (!phoneticMatchers.includes(phonetic)) {
    throw badArguments('PHONETIC', `The matchers are ${phoneticMatchers.join(', ')}`);
  }
  readFlags(args, 'TEXT', flags);
  return { phonetic };
}

function readWeight(args: Arguments): number {
  const weight = args.number('WEIGHT');
  if (weight < 0 || !Number.isFinite(weight)) throw outOfBounds('WEIGHT');
  return weight;
}

function readSeparator(args: Arguments): Bytes {
  const separator = args.take('SEPARATOR');
  if (separator.length !== 1) {
    throw new SearchError(`Tag separator must be a single character. Got \`${shown(separator)}\``);
  }
  return separator;
}
