// The arguments of FT.CREATE and FT.ALTER. https://redis.io/docs/latest/commands/ft.create/

import { Arguments } from '../base/arguments.js';
import { shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { isLanguage } from '../text/stems.js';
import { normalWord } from '../text/words.js';
import type { Field, IndexDefinition } from './definition.js';
import { checkIdentifier, checkPaths, readField, type Writable } from './field-arguments.js';

const argumentBytesMax = 64 * 1024;
const prefixCountMax = 1024;
const fieldCountMax = 1024;
const textFieldCountMax = 128;

/** In the order of FT.INFO. */
const flags = ['NOFREQS', 'NOFIELDS', 'NOOFFSETS', 'NOHL', 'MAXTEXTFIELDS'];
const unsupportedOptions = ['TEMPORARY', 'SKIPINITIALSCAN'];

/** `args` is positioned behind the name of the index. The expression of FILTER is not checked. */
export function parseCreate(args: Arguments): IndexDefinition {
  const rest = limited(args, argumentBytesMax);
  const definition: Writable<IndexDefinition> = {
    keyType: 'HASH',
    prefixes: [''],
    language: 'english',
    score: 1,
    options: [],
    fields: [],
  };
  while (!rest.accept('SCHEMA')) {
    if (rest.isAtEnd) throw new SearchError('No schema found');
    readOption(rest, definition);
  }
  const { keyType, languageField, scoreField, payloadField } = definition;
  if (languageField !== undefined) checkIdentifier(languageField, 'LANGUAGE_FIELD', keyType);
  if (scoreField !== undefined) checkIdentifier(scoreField, 'SCORE_FIELD', keyType);
  if (payloadField !== undefined) checkIdentifier(payloadField, 'PAYLOAD_FIELD', keyType);
  return { ...definition, fields: readFields(rest, definition) };
}

/** FT.ALTER, behind the name of the index. The fields that exist keep their positions. */
export function withFields(definition: IndexDefinition, args: Arguments): IndexDefinition {
  const rest = limited(args, argumentBytesMax - givenBytes(definition));
  if (rest.accept('SKIPINITIALSCAN')) throw unsupported('SKIPINITIALSCAN');
  if (!rest.accept('SCHEMA')) throw new SearchError('ALTER must be followed by SCHEMA');
  if (!rest.accept('ADD')) throw new SearchError('Unknown action passed to ALTER SCHEMA');
  return { ...definition, fields: readFields(rest, definition) };
}

function readOption(args: Arguments, definition: Writable<IndexDefinition>): void {
  const { keyword } = args;
  if (unsupportedOptions.includes(keyword)) throw unsupported(keyword);
  if (flags.includes(keyword) && args.accept(keyword)) {
    const { options } = definition;
    definition.options = flags.filter((flag) => flag === keyword || options.includes(flag));
  } else if (args.accept('ON')) {
    const keyType = args.take('ON').toUpperCase();
    if (keyType !== 'HASH' && keyType !== 'JSON') throw new SearchError('Invalid rule type');
    definition.keyType = keyType;
  } else if (args.accept('PREFIX')) {
    const prefixes = args.list('PREFIX');
    if (prefixes.length > prefixCountMax) {
      throw new SearchError(`An index is limited to ${prefixCountMax} prefixes`);
    }
    definition.prefixes = prefixes.length > 0 ? prefixes : [''];
  } else if (args.accept('LANGUAGE')) {
    const language = args.take('LANGUAGE');
    definition.language = language.toLowerCase();
    if (!isLanguage(definition.language)) {
      throw unsupported(`Invalid language: \`${shown(language)}\``);
    }
  } else if (args.accept('INDEXALL')) {
    // It makes Redis keep a list of all documents, which a segment always has.
    if (!args.accept('ENABLE') && !args.accept('DISABLE')) {
      throw new SearchError('INDEXALL must be followed by ENABLE or DISABLE');
    }
  } else if (args.accept('WORDRULES')) {
    definition.hasUnicodeWords = args.accept('UNICODE');
    if (!definition.hasUnicodeWords && !args.accept('REDIS')) {
      throw new SearchError('WORDRULES must be followed by UNICODE or REDIS');
    }
  } else if (args.accept('SCORE')) {
    definition.score = args.number('SCORE');
    if (definition.score < 0 || definition.score > 1) throw new SearchError('Invalid score');
  } else if (args.accept('FILTER')) definition.filter = args.take('FILTER');
  else if (args.accept('LANGUAGE_FIELD')) definition.languageField = args.take('LANGUAGE_FIELD');
  else if (args.accept('SCORE_FIELD')) definition.scoreField = args.take('SCORE_FIELD');
  else if (args.accept('PAYLOAD_FIELD')) definition.payloadField = args.take('PAYLOAD_FIELD');
  else if (args.accept('STOPWORDS')) {
    definition.stopWords = [...new Set(args.list('STOPWORDS').map(normalWord))];
  } else throw new SearchError(`Unknown argument \`${shown(args.take(keyword))}\``);
}

/** Those of the definition, and those that the arguments add. */
function readFields(args: Arguments, definition: IndexDefinition): Field[] {
  if (args.isAtEnd) throw new SearchError('Fields arguments are missing');
  const fields = [...definition.fields];
  const names = new Set(fields.map(({ name }) => name));
  while (!args.isAtEnd) {
    const field = readField(args, definition.keyType);
    if (names.has(field.name)) {
      throw new SearchError(`Duplicate field in schema - ${shown(field.name)}`);
    }
    names.add(field.name);
    if (fields.push(field) > fieldCountMax) {
      throw new SearchError(`Schema is limited to ${fieldCountMax} fields`);
    }
  }
  if (fields.filter(({ type }) => type === 'TEXT').length > textFieldCountMax) {
    throw new SearchError(`Schema is limited to ${textFieldCountMax} TEXT fields`);
  }
  checkPaths({ ...definition, fields });
  return fields;
}

/** The remaining arguments. An empty one counts as a byte. */
function limited(args: Arguments, bytesLeft: number): Arguments {
  const rest = args.rest();
  for (const argument of rest) {
    bytesLeft -= Math.max(1, argument.length);
    if (bytesLeft < 0) throw new SearchError('The definition of an index is limited to 64 KiB');
  }
  return new Arguments(rest);
}

/** The length of the strings that clients have chosen. */
function givenBytes(definition: IndexDefinition): number {
  const { prefixes, filter, languageField, scoreField, stopWords = [], fields } = definition;
  const names = fields.flatMap(({ identifier, name }) => [...new Set([identifier, name])]);
  const options = [filter, languageField, scoreField, definition.payloadField];
  return [...prefixes, ...options, ...stopWords, ...names].join('').length;
}
