// Scripts in Lua. https://redis.io/docs/latest/commands/?group=scripting

import type { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  okReply,
  type Reply,
} from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import { isTooLongForKey } from '../../base/key-limit.js';
import { versionIf } from '../../base/versions.js';
import * as arg from '../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { commandRows } from '../../keyspace/command-api/rows.js';
import { countedKeys, type DataCommand } from '../../keyspace/command-api/table.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

const tooManyKeys = errorReply("ERR Number of keys can't be greater than number of args");
const negativeKeys = errorReply("ERR Number of keys can't be negative");

/** Keys come first. `notNumber`: the answer when `countText` is none. */
export function divideArguments(
  countText: Buffer,
  args: readonly Buffer[],
  notNumber: ErrorReply,
): ErrorReply | { readonly keys: readonly Buffer[]; readonly others: readonly Buffer[] } {
  const count = parseInteger(countText);
  if (count === undefined) return notNumber;
  if (count > args.length) return tooManyKeys;
  if (count < 0) return negativeKeys;
  return { keys: args.slice(0, Number(count)), others: args.slice(Number(count)) };
}

function evaluate(isKnown: boolean, isReadonly: boolean): DataCommand['run'] {
  return (keyspace, args) => {
    const script = args[1] as Buffer;
    const divided = divideArguments(args[2] as Buffer, args.slice(3), errors.notInteger);
    if ('kind' in divided) return divided;
    const { keys, others } = divided;
    const { scriptRunner } = keyspace;
    return isKnown
      ? scriptRunner.evaluateKnown(keyspace, script, keys, others, isReadonly)
      : scriptRunner.evaluate(keyspace, script, keys, others, isReadonly);
  };
}

function exists(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return args.slice(2).map((sha1) => {
    const digest = sha1.toString('latin1').toLowerCase();
    return keyspace.scripts.find(digest) === undefined ? 0 : 1;
  });
}

function flush(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, , mode] = args;
  const isKnown = mode === undefined || isWord(mode, 'sync') || isWord(mode, 'async');
  if (!isKnown || args.length > 3) {
    return errorReply('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
  }
  keyspace.scripts.flush();
  return okReply;
}

function show(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const digest = (args[2] as Buffer).toString('latin1').toLowerCase();
  const script = keyspace.scripts.find(digest);
  if (script === undefined) return errorReply('NOSCRIPT No matching script. Please use EVAL.');
  return Uint8Array.from(script.source, (character) => character.charCodeAt(0));
}

export const scriptFacts = {
  keySpecs: [],
  group: 'scripting',
  applyVersion: 3,
  isScript: true,
} as const;

function declaresLongKey(args: readonly Buffer[]): boolean {
  const first = args.findIndex((arg, at) => at > 2 && isTooLongForKey(arg));
  return first > 0 && first - 3 < Number(parseInteger(args[2]!) ?? 0);
}

const evaluationFacts = {
  arity: -3,
  runsScripts: true,
  applyVersionFor: (args: readonly Buffer[]) =>
    versionIf(declaresLongKey(args), 'longDeclaredKeys'),
  complexity: 'That of the script',
} as const;

const writtenKeys = countedKeys(2, 'RW', 'access', 'update');
const readKeys = countedKeys(2, 'RO', 'access');

/** For the commands that run code which may write. */
export const writingFacts = {
  ...evaluationFacts,
  flags: ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys'],
  keySpecs: [
    { ...writtenKeys, notes: 'What the code does with the keys is not known before it runs' },
  ],
  isLogged: true,
} as const;

/** For their variants that only read. */
export const readingFacts = {
  ...evaluationFacts,
  flags: ['noscript', 'readonly', 'stale', 'skip_monitor', 'no_mandatory_keys'],
  keySpecs: [{ ...readKeys, notes: 'What the code reads of the keys is not known before it runs' }],
  isLocal: true,
} as const;

export const keysAndArguments = [
  arg.integer('numkeys'),
  arg.key('key', arg.optionalMultiple),
  arg.string('arg', arg.optionalMultiple),
];

export const scriptCommands = commandRows(scriptFacts, [
  {
    ...writingFacts,
    name: 'eval',
    arguments: [arg.string('script'), ...keysAndArguments],
    since: '2.6.0',
    summary: 'Run a Lua script.',
    run: evaluate(false, false),
  },
  {
    ...readingFacts,
    name: 'eval_ro',
    arguments: [arg.string('script'), ...keysAndArguments],
    since: '7.0.0',
    summary: 'Run a Lua script that only reads.',
    run: evaluate(false, true),
  },
  {
    ...writingFacts,
    name: 'evalsha',
    arguments: [arg.string('sha1'), ...keysAndArguments],
    keySpecs: [writtenKeys],
    since: '2.6.0',
    summary: 'Run a known Lua script, given by its SHA-1.',
    run: evaluate(true, false),
  },
  {
    ...readingFacts,
    name: 'evalsha_ro',
    arguments: [arg.string('sha1'), ...keysAndArguments],
    keySpecs: [readKeys],
    since: '7.0.0',
    summary: 'Run a known Lua script that only reads, given by its SHA-1.',
    run: evaluate(true, true),
  },
  {
    name: 'script|exists',
    arity: -3,
    arguments: [arg.string('sha1', arg.multiple)],
    flags: ['noscript'],
    tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
    since: '2.6.0',
    summary: 'Tell of several scripts whether EVALSHA knows them.',
    complexity: 'O(N) for N scripts',
    run: exists,
  },
  {
    name: 'script|flush',
    arity: -2,
    arguments: [
      arg.oneOfTokens('flush-type', ['ASYNC', 'SYNC'], {
        since: '6.2.0',
        ...arg.optional,
      }),
    ],
    flags: ['noscript'],
    isLogged: true,
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    since: '2.6.0',
    summary: 'Make EVALSHA forget all scripts.',
    complexity: 'O(N) for N known scripts',
    run: flush,
  },
  {
    name: 'script|load',
    arity: 3,
    arguments: [arg.string('script')],
    flags: ['noscript', 'stale'],
    isLogged: true,
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    since: '2.6.0',
    summary: 'Make a script known to EVALSHA, and return its SHA-1.',
    complexity: 'O(N) for N bytes in the script',
    run: (keyspace, args) => keyspace.scriptRunner.load(keyspace, args[2] as Buffer),
  },
  {
    name: 'script|show',
    arity: 3,
    arguments: [arg.string('sha1')],
    flags: ['noscript'],
    since: '8.0.0',
    summary: 'Return the source of a known script.',
    complexity: 'O(1)',
    run: show,
  },
]);
