// What the commands of documents have in common: their rows, and how they answer for the values
// that a path selects.

import type { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply, wrongArity } from '../../../../resp/internal.js';
import { recordLimits } from '../../../base/budget.js';
import { parseInteger } from '../../../base/integers.js';
import { jsonPrices } from '../../../base/prices/types.js';
import {
  type AclCategory,
  type DataCommand,
  firstKey,
} from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type Edit, type JsonDocument, jsonType } from '../document.js';
import { depthMax, JsonError, tooDeepText } from '../errors.js';
import type { JsonText } from '../json-text.js';
import { parsePath, rootPath } from '../path/parser.js';
import { type Match, select } from '../path/select.js';
import type { Path } from '../path/syntax.js';
import { Patterns } from '../regex/patterns.js';
import type { JsonKind } from '../text/characters.js';
import { versionOfPaths } from './path-arguments.js';

export const noKeyText = "ERR could not perform this operation on a key that doesn't exist";

export function noPath({ shown }: Path, more = ''): JsonError {
  return new JsonError(`ERR Path '${shown}' does not exist${more}`);
}

/** For all paths of a command. A read need not wait for the apply version to refuse a pattern. */
export function patternsFor({ budget, isOutsideLog }: Keyspace): Patterns {
  return new Patterns(budget, isOutsideLog ? recordLimits.steps : undefined, budget.prices);
}

/** Without an argument it is the legacy path of the root. */
export function pathOf(
  keyspace: Keyspace,
  argument: Buffer | undefined,
  patterns = patternsFor(keyspace),
): Path {
  return argument === undefined ? rootPath : parsePath(argument, keyspace.budget, patterns);
}

/** Of a command that has only a key and maybe a path. */
export function optionalPath(args: readonly Buffer[]): Buffer | undefined {
  checkArity(args, 3);
  return args[2];
}

export function checkArity(args: readonly Buffer[], countMax: number): void {
  if (args.length > countMax) throw new JsonError(wrongArity(String(args[0]).toLowerCase()).text);
}

export function indexOf(argument: Buffer): number {
  const index = parseInteger(argument);
  if (index === undefined) throw new JsonError(errors.notInteger.text);
  return Number(index);
}

export function readDocument(keyspace: Keyspace, key: Buffer): JsonDocument | undefined {
  const document = keyspace.read(key, jsonType);
  if (document === null) throw new JsonError(errors.wrongType.text);
  return document;
}

/** Its `count` is 0 if the key does not exist. */
export function editDocument(keyspace: Keyspace, key: Buffer): JsonDocument {
  const document = keyspace.edit(key, jsonType);
  if (document === null) throw new JsonError(errors.wrongType.text);
  return document;
}

export function saveDocument(keyspace: Keyspace, document: JsonDocument): void {
  document.store();
  keyspace.save(document);
}

/** A value of this depth is about to be put within so many arrays and objects. */
export function checkDepth(around: number, depth: number): void {
  if (around + depth > depthMax) throw new JsonError(tooDeepText);
}

/** As JSON.TYPE prints it. */
export function typeAt(text: JsonText, start: number): string {
  const kind = text.kindAt(start);
  return kind === 'number' && typeof text.numberAt(start) === 'bigint' ? 'integer' : kind;
}

/** Without those that lie within another one or come again, and in the order of the text. */
export function outermost(text: JsonText, matches: readonly Match[]): (Match & { to: number })[] {
  text.budget.copy(0, matches.length);
  text.budget.visit(matches.length);
  const found: (Match & { to: number })[] = [];
  for (const { from, start, depth } of matches.toSorted((a, b) => a.start - b.start)) {
    if (start >= (found.at(-1)?.to ?? 0)) found.push({ from, start, depth, to: text.endOf(start) });
  }
  return found;
}

/**
 * A JSONPath gets one reply for each value, and null for one of another kind. A legacy path gets
 * the first.
 */
export function readEach(
  text: JsonText,
  path: Path,
  kind: JsonKind,
  read: (start: number) => Reply,
): Reply {
  const matches = select(text, path.steps);
  if (!path.isLegacy)
    return matches.map(({ start }) => (text.kindAt(start) === kind ? read(start) : null));
  const start = matches[0]?.start;
  // Only Redis' commands for objects take a missing value for no mistake.
  if (start === undefined && kind === 'object') return null;
  if (start === undefined) throw noPath(path);
  if (text.kindAt(start) === kind) return read(start);
  throw new JsonError(
    `WRONGTYPE wrong type of path value - expected ${kind} but found ${typeAt(text, start)}`,
  );
}

/** A read with a key and maybe a path. With a legacy path, a missing key gives null. */
export function measureEach(
  kind: JsonKind,
  read: (text: JsonText, start: number) => Reply,
): DataCommand['run'] {
  return (keyspace, args) => {
    const path = pathOf(keyspace, optionalPath(args));
    const text = readDocument(keyspace, args[1]!)?.text;
    if (text === undefined && path.isLegacy) return null;
    if (text === undefined) throw new JsonError(noKeyText);
    return readEach(text, path, kind, (start) => read(text, start));
  };
}

const otherKind: Partial<Record<JsonKind, string>> = {
  array: ' or not an array',
  boolean: ' or not a bool',
  number: ' or does not contains a number',
  string: ' or not a string',
};

/**
 * Changes each value of this kind once. Returns a result for each match, and undefined for one of
 * another kind. A legacy path must select a value of the kind, and gets only the last result.
 */
export function changeEach<Result>(
  keyspace: Keyspace,
  key: Buffer,
  path: Path,
  kind: JsonKind,
  change: (text: JsonText, match: Match, edits: Edit[]) => Result,
): (Result | undefined)[] {
  const document = editDocument(keyspace, key);
  if (document.count === 0) throw new JsonError(noKeyText);
  const { text } = document;
  const edits: Edit[] = [];
  const matches = select(text, path.steps);
  const known = matches.length > 1 ? new Map<number, Result>() : undefined;
  let results = matches.map((match) => {
    if (text.kindAt(match.start) !== kind) return undefined;
    if (known?.has(match.start)) return known.get(match.start);
    text.budget.copy(0, 3);
    text.budget.visit(4);
    const result = change(text, match, edits);
    known?.set(match.start, result);
    return result;
  });
  if (path.isLegacy) results = results.filter((result) => result !== undefined).slice(-1);
  if (path.isLegacy && results.length === 0) throw noPath(path, otherKind[kind]);
  document.edit(edits);
  saveDocument(keyspace, document);
  return results;
}

/** The usual reply for the results of `changeEach`. */
export function replyOf(path: Path, results: readonly (Reply | undefined)[]): Reply {
  return path.isLegacy ? results[0]! : results.map((result) => result ?? null);
}

type Columns = 'name' | 'arity' | 'arguments' | 'summary' | 'run';

/** `grow`: a write that is refused when memory is full. */
export function row(
  access: 'read' | 'write' | 'grow',
  { run, ...columns }: Pick<DataCommand, Columns> & Partial<DataCommand>,
): DataCommand {
  const isRead = access === 'read';
  return {
    flags: access === 'grow' ? ['write', 'denyoom'] : [isRead ? 'readonly' : 'write'],
    // The released union has only the categories that Redis has without modules.
    categories: ['@json' as AclCategory, isRead ? '@read' : '@write', '@slow'],
    keySpecs: [isRead ? firstKey('RO', 'access') : firstKey('RW', 'access', 'update')],
    tips: [],
    group: 'generic',
    module: 'ReJSON',
    applyVersion: 14,
    ...(!isRead && { applyVersionFor: (args) => versionOfPaths(columns.name, args) }),
    since: '1.0.0',
    complexity: 'O(N) for the N bytes that the path has to read',
    ...columns,
    run(keyspace, args) {
      try {
        return run(keyspace, args);
      } catch (error) {
        if (!(error instanceof JsonError)) throw error;
        keyspace.budget.spend(jsonPrices.error);
        return errorReply(error.message);
      }
    },
  };
}
