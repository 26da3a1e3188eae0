// JSON.GET and JSON.MGET: values as JSON text.

import type { Buffer } from 'node:buffer';
import { errors, type Reply } from '../../../../resp/internal.js';
import { mapKeyOf } from '../../../base/map-key.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { allKeys } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { jsonType } from '../document.js';
import { JsonError } from '../errors.js';
import type { JsonText } from '../json-text.js';
import { pathBytesMax, rootPath } from '../path/parser.js';
import { select } from '../path/select.js';
import type { Path } from '../path/syntax.js';
import * as c from '../text/characters.js';
import { type Format, formatted } from '../text/formatting.js';
import { Output } from '../text/output.js';
import { noPath, pathOf, patternsFor, readDocument, row } from './shared.js';

const formatWords = ['indent', 'newline', 'space'] as const;

function get(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const paths: (readonly [given: Buffer, path: Path])[] = [];
  const patterns = patternsFor(keyspace);
  let format: Format | undefined;
  let pathBytes = 0;
  for (let at = 2; at < args.length; at++) {
    const given = args[at]!;
    const word = formatWords.find((each) => isWord(given, each));
    if (word !== undefined) {
      if (++at === args.length) return errors.syntax;
      format ??= { indent: c.noBytes, newline: c.noBytes, space: c.noBytes };
      format[word] = args[at]!;
    } else if (isReplyFormat(given, args[at + 1]) && keyspace.features.jsonGetFormat) {
      if (!isWord(args[++at]!, 'string'))
        throw new JsonError('ERR only FORMAT STRING is supported');
    } else if (!isWord(given, 'noescape')) {
      if (paths.length > 0) keyspace.budget.spendFor('furtherJsonPath', 1);
      paths.push([given, pathOf(keyspace, given, patterns)]);
      pathBytes += given.length;
      if (pathBytes > pathBytesMax)
        throw new JsonError('ERR the paths can have at most 64 KiB together');
    }
  }
  const text = readDocument(keyspace, args[1]!)?.text;
  if (text === undefined) return null;
  const output = new Output(keyspace.budget);
  if (paths.length > 1) writeByPaths(output, text, paths);
  else {
    const path = paths[0]?.[1] ?? rootPath;
    if (!write(output, text, path, path.isLegacy)) throw noPath(path);
  }
  return format === undefined ? output.written : formatted(output.written, format, keyspace.budget);
}

/** Before any other word, `format` is a legacy path. */
function isReplyFormat(word: Buffer, next: Buffer | undefined): boolean {
  if (next === undefined || !isWord(word, 'format')) return false;
  return ['string', 'strings', 'expand', 'expand1'].some((each) => isWord(next, each));
}

/** An object with a member for each path. One JSONPath among them makes all values arrays. */
function writeByPaths(
  output: Output,
  text: JsonText,
  paths: readonly (readonly [Buffer, Path])[],
): void {
  const isLegacy = paths.every(([, path]) => path.isLegacy);
  const known = new Set<string>();
  for (const [given, path] of paths) {
    const { size } = known;
    text.budget.visit(4);
    if (known.add(mapKeyOf(given)).size === size) continue;
    output.addByte(size === 0 ? c.openBrace : c.comma);
    output.add(c.nameToken(given.toString()));
    if (!write(output, text, path, isLegacy)) throw noPath(path);
  }
  output.addByte(c.closeBrace);
}

/** Writes an array of all matches, or only the first. Returns false if that does not exist. */
function write(output: Output, text: JsonText, { steps }: Path, isFirstOnly: boolean): boolean {
  const matches = select(text, steps);
  if (isFirstOnly) {
    const start = matches[0]?.start;
    if (start !== undefined) text.writeTo(output, start, text.endOf(start));
    return start !== undefined;
  }
  if (steps.length === 0) output.expect(text.length + 2);
  output.addByte(c.openBracket);
  for (const [at, { start }] of matches.entries()) {
    if (at > 0) output.addByte(c.comma);
    text.writeTo(output, start, text.endOf(start));
  }
  output.addByte(c.closeBracket);
  return true;
}

function mget(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, args.at(-1));
  return args.slice(1, -1).map((key) => {
    const text = keyspace.read(key, jsonType)?.text;
    const output = new Output(keyspace.budget);
    keyspace.budget.copy(0);
    keyspace.budget.visit(10);
    return text !== undefined && write(output, text, path, path.isLegacy) ? output.written : null;
  });
}

export const gettingCommands = [
  row('read', {
    name: 'json.get',
    arity: -2,
    arguments: [
      arg.key(),
      ...formatWords.map((word) =>
        arg.string(word, { token: word.toUpperCase(), ...arg.optional }),
      ),
      arg.string('path', arg.optionalMultiple),
    ],
    summary: 'Return a JSON document, or values within it.',
    run: get,
  }),
  row('read', {
    name: 'json.mget',
    arity: -3,
    arguments: [arg.key('key', arg.multiple), arg.string('path')],
    keySpecs: [{ ...allKeys(1, 'RO', 'access'), lastKey: -2 }],
    tips: ['request_policy:multi_shard'],
    summary: 'Return the values at a path in several JSON documents.',
    run: mget,
  }),
];
