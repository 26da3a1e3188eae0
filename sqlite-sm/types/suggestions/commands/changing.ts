// FT.SUGADD and FT.SUGDEL.

import { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { parseDouble } from '../../../base/doubles.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { dictionaryType } from '../dictionary.js';
import { isValidText, textRule } from '../rows.js';
import { row } from './rows.js';

const invalidScore = errorReply('ERR invalid score');
const invalidText = errorReply(`ERR ${textRule}`);
const noPayload: Buffer = Buffer.alloc(0);

function add(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let isIncrement = false;
  let payload = noPayload;
  for (let at = 4; at < args.length; at++) {
    if (isWord(args[at]!, 'incr')) isIncrement = true;
    else if (isWord(args[at]!, 'payload') && at + 1 < args.length) payload = args[++at]!;
    else return errors.syntax;
  }
  const weight = parseDouble(args[3]!);
  if (weight === undefined) return invalidScore;
  if (!isValidText(args[2]!)) return invalidText;
  const dictionary = keyspace.edit(args[1]!, dictionaryType);
  if (dictionary === null) return errors.wrongType;
  if (!dictionary.add(args[2]!, weight, payload, isIncrement)) return invalidScore;
  const { count } = dictionary;
  keyspace.save(dictionary);
  return count;
}

function remove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const dictionary = keyspace.edit(args[1]!, dictionaryType);
  if (dictionary === null) return errors.wrongType;
  if (!isValidText(args[2]!) || !dictionary.delete(args[2]!)) return 0;
  keyspace.save(dictionary);
  return 1;
}

export const changingCommands = [
  row(['write', 'denyoom'], {
    name: 'ft.sugadd',
    arity: -4,
    arguments: [
      arg.key(),
      arg.string('string'),
      arg.double('score'),
      arg.token('INCR', arg.optional),
      arg.string('payload', { token: 'PAYLOAD', ...arg.optional }),
    ],
    summary: 'Add a suggestion to a dictionary, or change its weight.',
    complexity: 'O(log N) for N suggestions',
    run: add,
  }),
  row(['write'], {
    name: 'ft.sugdel',
    arity: 3,
    arguments: [arg.key(), arg.string('string')],
    summary: 'Delete a suggestion from a dictionary.',
    complexity: 'O(log N) for N suggestions',
    run: remove,
  }),
];
