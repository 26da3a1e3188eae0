// The commands for numbers, strings and booleans in documents.

import { Buffer } from 'node:buffer';
import { byProtocol, double, type Reply } from '../../../../resp/internal.js';
import { narrow } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import type { DataCommand } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { JsonError } from '../errors.js';
import { contentsOf, kindOf } from '../text/characters.js';
import { type JsonNumber, numberOf, textOfNumber } from '../text/numbers.js';
import { parseJson } from '../text/parser.js';
import {
  addition,
  calculate,
  exponentiation,
  multiplication,
  type Operation,
} from './arithmetic.js';
import { changeEach, checkArity, measureEach, pathOf, replyOf, row } from './shared.js';

export function numberReply(value: JsonNumber): Reply {
  return (typeof value === 'bigint' ? narrow(value) : undefined) ?? double(Number(value));
}

function arithmetic(operation: Operation): DataCommand['run'] {
  return (keyspace, args) => {
    const path = pathOf(keyspace, args[2]);
    const given = parseJson(args[3]!, keyspace.budget).text;
    if (kindOf(given[0]!) !== 'number') throw new JsonError('ERR bad input number');
    const operand = numberOf(given.toString('latin1'));
    const results = changeEach(keyspace, args[1]!, path, 'number', (text, { start }, edits) => {
      const to = text.endOf(start);
      const result = calculate(operation, text.numberAt(start, to), operand, text.budget);
      edits.push({ from: start, to, text: Buffer.from(textOfNumber(result), 'latin1') });
      return result;
    });
    keyspace.budget.visit(3 * results.length);
    const texts = results.map((each) => (each === undefined ? 'null' : textOfNumber(each)));
    const numbers = results.map((each) => (each === undefined ? null : numberReply(each)));
    return byProtocol(path.isLegacy ? texts[0]! : `[${texts.join()}]`, numbers);
  };
}

function strappend(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  checkArity(args, 4);
  const path = pathOf(keyspace, args.length === 4 ? args[2] : undefined);
  const given = parseJson(args.at(-1)!, keyspace.budget).text;
  const kind = kindOf(given[0]!);
  if (kind !== 'string') {
    throw new JsonError(`WRONGTYPE wrong type of path value - expected string but found ${kind}`);
  }
  const [added, addedLength] = [given.subarray(1, -1), contentsOf(given).length];
  const lengths = changeEach(keyspace, args[1]!, path, 'string', (text, { start }, edits) => {
    const end = text.endOf(start);
    edits.push({ from: end - 1, to: end - 1, text: added });
    return text.stringAt(start, end).length + addedLength;
  });
  return replyOf(path, lengths);
}

const [trueText, falseText] = [Buffer.from('true'), Buffer.from('false')];

function toggle(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, args[2]);
  const results = changeEach(keyspace, args[1]!, path, 'boolean', (text, { start }, edits) => {
    const wasTrue = text.byteAt(start) === trueText[0];
    const [before, after] = wasTrue ? [trueText, falseText] : [falseText, trueText];
    edits.push({ from: start, to: start + before.length, text: after });
    return path.isLegacy ? String(!wasTrue) : Number(!wasTrue);
  });
  return replyOf(path, results);
}

const withNumber = [arg.key(), arg.string('path'), arg.double('value')];

export const scalarCommands = [
  row('grow', {
    name: 'json.numincrby',
    arity: 4,
    arguments: withNumber,
    summary: 'Add to numbers in a JSON document.',
    run: arithmetic(addition),
  }),
  row('grow', {
    name: 'json.nummultby',
    arity: 4,
    arguments: withNumber,
    summary: 'Multiply numbers in a JSON document.',
    run: arithmetic(multiplication),
  }),
  row('grow', {
    name: 'json.numpowby',
    arity: 4,
    arguments: withNumber,
    applyVersion: 16,
    since: '2.0.0',
    summary: 'Raise numbers in a JSON document to a power.',
    run: arithmetic(exponentiation),
  }),
  row('grow', {
    name: 'json.strappend',
    arity: -3,
    arguments: [arg.key(), arg.string('path', arg.optional), arg.string('value')],
    summary: 'Append to strings in a JSON document.',
    run: strappend,
  }),
  row('read', {
    name: 'json.strlen',
    arity: -2,
    arguments: [arg.key(), arg.string('path', arg.optional)],
    summary: 'Return the lengths of strings in a JSON document.',
    run: measureEach('string', (text, start) => text.stringAt(start).length),
  }),
  row('write', {
    name: 'json.toggle',
    arity: 3,
    arguments: [arg.key(), arg.string('path')],
    since: '2.0.0',
    summary: 'Negate booleans in a JSON document.',
    run: toggle,
  }),
];
