// The commands that describe values in documents: their types, names, structure and size.

import { Buffer } from 'node:buffer';
import { byProtocol, type Reply, simpleString, wrongArity } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import {
  arityFits,
  type DataCommand,
  findSubcommand,
  secondKey,
} from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { JsonError } from '../errors.js';
import type { JsonText } from '../json-text.js';
import { select } from '../path/select.js';
import type { Path } from '../path/syntax.js';
import { headBytes } from '../pieces/piece.js';
import { numberReply } from './scalars.js';
import {
  checkArity,
  measureEach,
  noPath,
  optionalPath,
  pathOf,
  readDocument,
  row,
  typeAt,
} from './shared.js';

function type(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, optionalPath(args));
  const text = readDocument(keyspace, args[1]!)?.text;
  const matches = text && select(text, path.steps);
  const types = matches
    ?.slice(0, path.isLegacy ? 1 : undefined)
    .map(({ start }) => typeAt(text!, start));
  const reply = (path.isLegacy ? types?.[0] : types) ?? null;
  return byProtocol(reply, [reply]);
}

function copyOfString(text: JsonText, start: number, end: number): Buffer {
  const string = text.stringAt(start, end);
  text.budget.copy(string.length);
  return Buffer.from(string);
}

function namesOf(text: JsonText, object: number): Reply {
  const names: Buffer[] = [];
  text.walk(object, (from, start) => names.push(copyOfString(text, from, start - 1)) > 0);
  return names;
}

const [openArray, openObject, trueReply, falseReply] = ['[', '{', 'true', 'false'].map(
  simpleString,
);

function respOf(text: JsonText, start: number, end = text.endOf(start)): Reply {
  const kind = text.kindAt(start);
  text.budget.copy(0);
  if (kind === 'null') return null;
  if (kind === 'boolean') return end - start === 'true'.length ? trueReply! : falseReply!;
  if (kind === 'number') return numberReply(text.numberAt(start, end));
  if (kind === 'string') return copyOfString(text, start, end);
  const replies: Reply[] = [kind === 'array' ? openArray! : openObject!];
  text.walk(start, (from, valueStart, valueEnd) => {
    if (from < valueStart) replies.push(copyOfString(text, from, valueStart - 1));
    return replies.push(respOf(text, valueStart, valueEnd)) > 0;
  });
  return replies;
}

/** Of values of any kind. */
function describeEach(
  text: JsonText,
  path: Path,
  describe: (text: JsonText, start: number) => Reply,
): Reply {
  const matches = select(text, path.steps);
  if (!path.isLegacy) return matches.map(({ start }) => describe(text, start));
  if (matches.length === 0) throw noPath(path);
  return describe(text, matches[0]!.start);
}

function resp(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, optionalPath(args));
  const text = readDocument(keyspace, args[1]!)?.text;
  return text === undefined ? null : describeEach(text, path, respOf);
}

/** The text of a value, and what the pieces within it take more or less. */
function memoryOf(text: JsonText, start: number): number {
  const { sequence, budget } = text;
  if (start === 0) return sequence.byteLength;
  const end = text.endOf(start);
  let byteLength = end - start;
  for (let at = sequence.indexAt(start - 1) + 1; sequence.ends[at]! <= end; at++) {
    budget.spend(1);
    byteLength += headBytes + sequence.pieces[at]!.byteLength - sequence.pieces[at]!.textLength;
  }
  return byteLength;
}

function debugMemory(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  checkArity(args, 4);
  const path = pathOf(keyspace, args[3]);
  const text = readDocument(keyspace, args[2]!)?.text;
  if (text === undefined) return path.isLegacy ? 0 : [];
  return describeEach(text, path, memoryOf);
}

const keyAndPath = [arg.key(), arg.string('path', arg.optional)];
const helpReply = ['MEMORY <key> [path] - reports memory usage', 'HELP - this message'];

const subcommands = [
  row('read', {
    name: 'json.debug|memory',
    arity: -3,
    arguments: keyAndPath,
    keySpecs: [secondKey('RO')],
    summary: 'Return how many bytes values of a JSON document take.',
    run: debugMemory,
  }),
  row('read', {
    name: 'json.debug|help',
    arity: 2,
    keySpecs: [],
    summary: 'List the subcommands of JSON.DEBUG.',
    complexity: 'O(1)',
    constantReply: helpReply,
    run: () => helpReply,
  }),
];

const debugCommand: DataCommand = row('read', {
  name: 'json.debug',
  arity: -2,
  keySpecs: [],
  summary: 'Inspect JSON documents.',
  subcommands,
  run(keyspace, args) {
    const subcommand = findSubcommand(debugCommand, args);
    if (subcommand === undefined)
      throw new JsonError('ERR unknown subcommand - try `JSON.DEBUG HELP`');
    return arityFits(subcommand, args.length)
      ? subcommand.run(keyspace, args)
      : wrongArity(subcommand.name);
  },
});

export const describingCommands = [
  row('read', {
    name: 'json.type',
    arity: -2,
    arguments: keyAndPath,
    summary: 'Return the types of values in a JSON document.',
    run: type,
  }),
  row('read', {
    name: 'json.objkeys',
    arity: -2,
    arguments: keyAndPath,
    summary: 'Return the names of the members of objects in a JSON document.',
    run: measureEach('object', namesOf),
  }),
  row('read', {
    name: 'json.objlen',
    arity: -2,
    arguments: keyAndPath,
    summary: 'Count the members of objects in a JSON document.',
    run: measureEach('object', (text, start) => text.measure(start).count),
  }),
  row('read', {
    name: 'json.resp',
    arity: -2,
    arguments: keyAndPath,
    summary: 'Return values of a JSON document as nested replies.',
    run: resp,
  }),
  debugCommand,
];
