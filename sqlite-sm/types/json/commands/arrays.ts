// The commands for arrays in documents.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { JsonError } from '../errors.js';
import { JsonText } from '../json-text.js';
import { comma, isOpening, noBytes } from '../text/characters.js';
import { Output } from '../text/output.js';
import { parseJson } from '../text/parser.js';
import { removalsOf, sortedText } from '../values.js';
import {
  changeEach,
  checkArity,
  checkDepth,
  indexOf,
  measureEach,
  noKeyText,
  pathOf,
  readDocument,
  readEach,
  replyOf,
  row,
} from './shared.js';

/** Without `index`, at the end. */
function insert(keyspace: Keyspace, args: readonly Buffer[], first: number, index?: number): Reply {
  const path = pathOf(keyspace, args[2]);
  // There is a comma at both ends, of which an insertion needs one or none.
  const output = new Output(keyspace.budget);
  let depth = 0;
  for (let at = first; at < args.length; at++) {
    const value = parseJson(args[at]!, keyspace.budget);
    depth = Math.max(depth, value.depth);
    output.addByte(comma);
    output.add(value.text);
  }
  output.addByte(comma);
  const values = output.written;
  const lengths = changeEach(keyspace, args[1]!, path, 'array', (text, match, edits) => {
    checkDepth(match.depth + 1, depth);
    const { count, closeAt } = text.measure(match.start);
    const rank = fromEnd(index ?? count, count);
    if (rank < 0 || rank > count) throw new JsonError('ERR index out of bounds');
    const at = rank === count ? closeAt : text.elementAt(match.start, rank);
    const added = rank === count ? values.subarray(count === 0 ? 1 : 0, -1) : values.subarray(1);
    edits.push({ from: at, to: at, text: added });
    return count + args.length - first;
  });
  return replyOf(path, lengths);
}

function fromEnd(index: number, count: number): number {
  return index < 0 ? count + index : index;
}

/** An index beyond the array stands for its first or last element. */
function nearest(index: number, count: number): number {
  return Math.max(0, Math.min(fromEnd(index, count), count - 1));
}

function arrpop(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  checkArity(args, 4);
  const path = pathOf(keyspace, args[2]);
  const index = args[3] === undefined ? -1 : indexOf(args[3]);
  const popped = changeEach(keyspace, args[1]!, path, 'array', (text, { start }, edits) => {
    const { count } = text.measure(start);
    if (count === 0) return null;
    const from = text.elementAt(start, nearest(index, count));
    const to = text.endOf(from);
    edits.push(...removalsOf(text, [{ from, to }]));
    const output = new Output(text.budget);
    text.writeTo(output, from, to);
    return output.written;
  });
  return replyOf(path, popped);
}

function arrtrim(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, args[2]);
  const [startIndex, stopIndex] = [indexOf(args[3]!), indexOf(args[4]!)];
  const lengths = changeEach(keyspace, args[1]!, path, 'array', (text, { start }, edits) => {
    const { count, closeAt } = text.measure(start);
    const [first, last] = [Math.max(0, fromEnd(startIndex, count)), nearest(stopIndex, count)];
    const remove = (from: number, to: number): void => {
      if (from < to) edits.push({ from, to, text: noBytes });
    };
    if (count === 0 || first > last) {
      remove(start + 1, closeAt);
      return 0;
    }
    remove(start + 1, text.elementAt(start, first));
    remove(text.endOf(text.elementAt(start, last)), closeAt);
    return last - first + 1;
  });
  return replyOf(path, lengths);
}

/** An integer is not equal to a float. A `stop` of 0 is the end. */
function arrindex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  checkArity(args, 6);
  const path = pathOf(keyspace, args[2]);
  const given = parseJson(args[3]!, keyspace.budget).text;
  const isScalar = !isOpening(given[0]!);
  const sought = isScalar
    ? given
    : sortedText(JsonText.of(given, keyspace.budget, keyspace.budget.prices), 0);
  const [startIndex = 0, stopIndex = 0] = args.slice(4).map(indexOf);
  const text = readDocument(keyspace, args[1]!)?.text;
  if (text === undefined) throw new JsonError(noKeyText);
  return readEach(text, path, 'array', (array) => {
    const { count } = text.measure(array);
    const stop = stopIndex === 0 ? count : fromEnd(stopIndex, count);
    let index = nearest(startIndex, count);
    let found = -1;
    const onElement = (_: number, start: number, end: number): boolean => {
      const isAsLong = end - start === sought.length;
      if (isAsLong && sought.equals(isScalar ? text.slice(start, end) : sortedText(text, start)))
        found = index;
      return found < 0 && ++index < stop;
    };
    if (index < stop) text.walk(array, onElement, text.elementAt(array, index));
    return found;
  });
}

const keyAndPath = [arg.key(), arg.string('path')];

export const arrayCommands = [
  row('grow', {
    name: 'json.arrappend',
    arity: -4,
    arguments: [...keyAndPath, arg.string('value', arg.multiple)],
    summary: 'Append values to arrays in a JSON document.',
    run: (keyspace, args) => insert(keyspace, args, 3),
  }),
  row('grow', {
    name: 'json.arrinsert',
    arity: -5,
    arguments: [...keyAndPath, arg.integer('index'), arg.string('value', arg.multiple)],
    summary: 'Insert values into arrays in a JSON document.',
    run: (keyspace, args) => insert(keyspace, args, 4, indexOf(args[3]!)),
  }),
  row('write', {
    name: 'json.arrpop',
    arity: -2,
    arguments: [
      arg.key(),
      arg.block('position', [arg.string('path'), arg.integer('index', arg.optional)], arg.optional),
    ],
    summary: 'Remove and return an element of arrays in a JSON document.',
    run: arrpop,
  }),
  row('write', {
    name: 'json.arrtrim',
    arity: 5,
    arguments: [...keyAndPath, arg.integer('start'), arg.integer('stop')],
    summary: 'Keep only a range of arrays in a JSON document.',
    run: arrtrim,
  }),
  row('read', {
    name: 'json.arrindex',
    arity: -4,
    arguments: [
      ...keyAndPath,
      arg.string('value'),
      arg.block('range', [arg.integer('start'), arg.integer('stop', arg.optional)], arg.optional),
    ],
    summary: 'Find a value in arrays of a JSON document.',
    run: arrindex,
  }),
  row('read', {
    name: 'json.arrlen',
    arity: -2,
    arguments: [arg.key(), arg.string('path', arg.optional)],
    summary: 'Return the lengths of arrays in a JSON document.',
    run: measureEach('array', (text, start) => text.measure(start).count),
  }),
];
