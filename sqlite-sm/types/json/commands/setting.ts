// JSON.SET, JSON.MSET and JSON.MERGE: the commands that can create a document or a member.

import type { Buffer } from 'node:buffer';
import { errors, okReply, type Reply, wrongArity } from '../../../../resp/internal.js';
import { mapKeyOf } from '../../../base/map-key.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { allKeys } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import type { Edit, JsonDocument } from '../document.js';
import { JsonError } from '../errors.js';
import { JsonText } from '../json-text.js';
import { merge } from '../merge-patch.js';
import { select } from '../path/select.js';
import { isSingle, type Path } from '../path/syntax.js';
import { noBytes } from '../text/characters.js';
import { type FloatFormat, floatFormats } from '../text/numbers.js';
import { type JsonValue, parseJson } from '../text/parser.js';
import { commaText, insertion, removalsOf } from '../values.js';
import {
  checkDepth,
  editDocument,
  noPath,
  outermost,
  pathOf,
  patternsFor,
  row,
  saveDocument,
} from './shared.js';

export interface SetOptions {
  condition?: 'nx' | 'xx';
  format?: FloatFormat;
}

export function parseSetOptions(args: readonly Buffer[]): SetOptions {
  const options: SetOptions = {};
  for (let at = 4; at < args.length; at++) {
    const condition = (['nx', 'xx'] as const).find((word) => isWord(args[at]!, word));
    if (condition !== undefined && options.condition === undefined) options.condition = condition;
    else if (isWord(args[at]!, 'fpha') && options.format === undefined) {
      const name = args[++at];
      if (name === undefined) throw new JsonError(wrongArity('json.set').text);
      const found = Object.entries(floatFormats).find(([word]) => isWord(name, word));
      if (found === undefined) throw new JsonError('ERR invalid FPHA type');
      options.format = found[1];
    } else throw new JsonError(errors.syntax.text);
  }
  return options;
}

function set(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { condition, format } = parseSetOptions(args);
  const path = pathOf(keyspace, args[2]);
  const value = parseJson(args[3]!, keyspace.budget, format);
  const document = editDocument(keyspace, args[1]!);
  if (!put(document, path, value, condition)) return null;
  saveDocument(keyspace, document);
  return okReply;
}

/** All documents are changed, or none. */
function mset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length % 3 !== 1) return wrongArity('json.mset');
  const documents = new Map<string, JsonDocument>();
  const patterns = patternsFor(keyspace);
  for (let at = 1; at < args.length; at += 3) {
    const key = args[at]!;
    const path = pathOf(keyspace, args[at + 1], patterns);
    const value = parseJson(args[at + 2]!, keyspace.budget);
    const id = mapKeyOf(key);
    const document = documents.get(id) ?? editDocument(keyspace, key);
    keyspace.budget.copy(0, 8);
    documents.set(id, document);
    if (!put(document, path, value)) throw noPath(path);
  }
  // A packed document is a view of its key's memory until it is stored, and saving may move that.
  for (const document of documents.values()) document.store();
  for (const document of documents.values()) keyspace.save(document);
  return okReply;
}

/** Returns whether it has changed the document. */
function put(
  document: JsonDocument,
  path: Path,
  value: JsonValue,
  condition?: 'nx' | 'xx',
): boolean {
  if (path.steps.length === 0) {
    if (condition === (document.count === 0 ? 'xx' : 'nx')) return false;
    document.set(value.text);
    return true;
  }
  if (document.count === 0) throw new JsonError('ERR new objects must be created at the root');
  const matches = outermost(document.text, select(document.text, path.steps));
  if (matches.length === 0) return condition !== 'xx' && addMember(document, path, value);
  if (condition === 'nx') return false;
  for (const { depth } of matches) checkDepth(depth, value.depth);
  document.edit(matches.map(({ start, to }) => ({ from: start, to, text: value.text })));
  return true;
}

/** The path selects nothing. Only its last step is created, and only if it names one member. */
function addMember(document: JsonDocument, { steps }: Path, value: JsonValue): boolean {
  if (!steps.every(isSingle)) throw new JsonError('ERR wrong static path');
  const last = steps.at(-1)!;
  if (last.kind !== 'names') throw new JsonError('ERR array index out of range');
  const { text } = document;
  const [parent] = select(text, steps.slice(0, -1));
  if (parent === undefined || text.kindAt(parent.start) !== 'object') return false;
  checkDepth(parent.depth + 1, value.depth);
  const separator = text.isEmpty(parent.start) ? noBytes : commaText;
  document.edit([insertion(text.endOf(parent.start) - 1, separator, last.names[0]!, value.text)]);
  return true;
}

function mergeInto(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, args[2]);
  const value = parseJson(args[3]!, keyspace.budget);
  const patch = JsonText.of(value.text, keyspace.budget, keyspace.budget.prices);
  const document = editDocument(keyspace, args[1]!);
  const { text } = document;
  const matches = document.count === 0 ? [] : outermost(text, select(text, path.steps));
  const isRemoval = patch.kindAt(0) === 'null' && path.steps.length > 0 && document.count > 0;
  if (isRemoval) document.edit(removalsOf(text, matches));
  else if (matches.length > 0) {
    const edits: Edit[] = [];
    for (const { start, depth } of matches) {
      checkDepth(depth, value.depth);
      merge(edits, text, start, patch, 0);
    }
    document.edit(edits);
  } else if (!put(document, path, value)) return null;
  saveDocument(keyspace, document);
  return okReply;
}

const pathAndValue = [arg.key(), arg.string('path'), arg.string('value')];

export const settingCommands = [
  row('grow', {
    name: 'json.set',
    arity: -4,
    arguments: [
      ...pathAndValue,
      arg.oneOfTokens('condition', ['NX', 'XX'], arg.optional),
      arg.oneOfTokens('fpha-type', Object.keys(floatFormats), { token: 'FPHA', ...arg.optional }),
    ],
    summary: 'Store a JSON document, or a value within one.',
    run: set,
  }),
  row('grow', {
    name: 'json.mset',
    arity: -4,
    arguments: [arg.block('triplet', pathAndValue, arg.multiple)],
    keySpecs: [allKeys(3, 'RW', 'access', 'update')],
    since: '2.6.0',
    summary: 'Store values in several JSON documents.',
    run: mset,
  }),
  row('grow', {
    name: 'json.merge',
    arity: 4,
    arguments: pathAndValue,
    since: '2.6.0',
    summary: 'Apply a merge patch to values in a JSON document.',
    run: mergeInto,
  }),
];
