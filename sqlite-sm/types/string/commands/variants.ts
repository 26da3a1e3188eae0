// Commands that combine GET or SET with another operation.
// https://redis.io/docs/latest/commands/?group=string

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import { errorReply, errors, okReply, wrongArity } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach, type KeyEvents } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  allKeys,
  countedKeys,
  type DataCommand,
  firstKey,
} from '../../../keyspace/command-api/table.js';
import { expiryColumn, typeColumn, valueColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import {
  expiryUnits,
  type GivenExpiry,
  isAlwaysExpiry,
  meetsCondition,
  parseExpiry,
  parseSetOptions,
  put,
  tellOfPairs,
} from './values.js';

function getdel(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const row = keyspace.strings.findValue(args[1] as Buffer);
  keyspace.countLookup(row, args[1] as Buffer);
  if (row === undefined) return null;
  if (row[typeColumn] !== stringType) return errors.wrongType;
  keyspace.remove(row);
  return row[valueColumn];
}

interface GetexOptions {
  isPersist: boolean;
  expiry: GivenExpiry | undefined;
}

// A missing key is not an error, whatever the time. A time in the past deletes the key at once.
function getex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseGetexOptions(args);
  if (options === undefined) return errors.syntax;
  const row = keyspace.strings.findValue(args[1] as Buffer);
  keyspace.countLookup(row, args[1] as Buffer);
  if (row === undefined) return null;
  if (row[typeColumn] !== stringType) return errors.wrongType;
  if (options.expiry !== undefined) {
    const expiresMs = parseExpiry(options.expiry, keyspace.nowMs, 'getex');
    if (typeof expiresMs === 'object') return expiresMs;
    if (expiresMs <= keyspace.nowMs) keyspace.remove(row);
    else keyspace.setExpiry(row, expiresMs);
  } else if (options.isPersist) {
    // Earlier versions also change a key without an expiry, which WATCH and subscribers notice.
    const isOld = !keyspace.features.getexKeepsPersistentKeys;
    if (isOld || row[expiryColumn] !== null) keyspace.setExpiry(row, null);
  }
  return row[valueColumn];
}

/** As for SET, an option may be repeated but not contradicted. */
function parseGetexOptions(args: readonly Buffer[]): GetexOptions | undefined {
  const options: GetexOptions = { isPersist: false, expiry: undefined };
  for (let i = 2; i < args.length; i++) {
    const option = args[i] as Buffer;
    if (isWord(option, 'persist') && options.expiry === undefined) {
      options.isPersist = true;
      continue;
    }
    const unit = expiryUnits.find((word) => isWord(option, word));
    const amount = args[i + 1];
    if (unit === undefined || amount === undefined || options.isPersist) return undefined;
    if (options.expiry !== undefined && options.expiry.unit !== unit) return undefined;
    options.expiry = { unit, amount };
    i++;
  }
  return options;
}

const getexEvents = eventsOfEach(({ args }, { isRemoved }) => {
  if (isRemoved) return [];
  return [parseGetexOptions(args)?.isPersist === true ? 'persist' : 'expire'];
});

function getset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  const value = args[2] as Buffer;
  const row = keyspace.strings.findValue(name);
  keyspace.countLookup(row, name);
  if (row === undefined) {
    keyspace.strings.insert(name, value, null);
    return null;
  }
  if (row[typeColumn] !== stringType) return errors.wrongType;
  keyspace.strings.replace(row, value, null);
  return row[valueColumn];
}

function msetnx(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length % 2 === 0) return wrongArity('msetnx');
  for (let i = 1; i < args.length; i += 2) {
    if (keyspace.findHead(args[i] as Buffer) !== undefined) return 0;
  }
  // A name that is given twice exists from its first occurrence on.
  for (let i = 1; i < args.length; i += 2) {
    put(keyspace, args[i] as Buffer, args[i + 1] as Buffer);
  }
  return 1;
}

const wrongKeyCount = errorReply('ERR invalid numkeys value');
const missingPairs = errorReply('ERR wrong number of key-value pairs');

function msetex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const count = Number(parseInteger(args[1]!) ?? 0);
  if (count < 1 || count >= 2 ** 31) return wrongKeyCount;
  const end = 2 + 2 * count;
  if (end > args.length) return missingPairs;
  const options = parseSetOptions(args, end);
  if (options === undefined || options.get || options.operand !== undefined) return errors.syntax;
  const expiresMs = options.expiry ? parseExpiry(options.expiry, keyspace.nowMs, 'msetex') : null;
  if (expiresMs !== null && typeof expiresMs === 'object') return expiresMs;
  for (let i = 2; i < end && options.condition !== undefined; i += 2) {
    if (!meetsCondition(keyspace, keyspace.findHead(args[i]!), options)) return 0;
  }
  for (let i = 2; i < end; i += 2) {
    const head = keyspace.findHead(args[i]!);
    if (head === undefined) keyspace.strings.insert(args[i]!, args[i + 1]!, expiresMs);
    else if (options.keepTtl) keyspace.strings.set(head, args[i + 1]!);
    else keyspace.strings.replace(head, args[i + 1]!, expiresMs);
  }
  return 1;
}

const msetexEvents: KeyEvents = (command, tell) => {
  const end = 2 + 2 * Number(parseInteger(command.args[1]!));
  const expires = parseSetOptions(command.args, end)?.expiry !== undefined;
  tellOfPairs(command, tell, [2, end], expires ? ['expire', 'set'] : ['set']);
};

function setnx(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  if (keyspace.findHead(name) !== undefined) return 0;
  keyspace.strings.insert(name, args[2] as Buffer, null);
  return 1;
}

function setWithExpiry(
  keyspace: Keyspace,
  args: readonly Buffer[],
  unit: 'ex' | 'px',
  commandName: string,
): Reply {
  const [, name, amount, value] = args as [Buffer, Buffer, Buffer, Buffer];
  const expiresMs = parseExpiry({ unit, amount }, keyspace.nowMs, commandName);
  if (typeof expiresMs === 'object') return expiresMs;
  const head = keyspace.findHead(name);
  if (head === undefined) keyspace.strings.insert(name, value, expiresMs);
  else keyspace.strings.replace(head, value, expiresMs);
  return okReply;
}

const setexFacts = {
  arity: 4,
  flags: ['write', 'denyoom'],
  keySpecs: [firstKey('OW', 'update')],
  complexity: 'O(1)',
  keyEvents: ['set', 'expire'],
  replyAtCommit: (args) => isAlwaysExpiry(args[2] as Buffer),
} as const satisfies Partial<DataCommand>;

export const stringVariantCommands = commandRows({ group: 'string' }, [
  {
    name: 'getdel',
    arity: 2,
    arguments: [arg.key()],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete')],
    since: '6.2.0',
    summary: 'Return a string, and delete its key.',
    complexity: 'O(1)',
    run: getdel,
    keyEvents: [],
  },
  {
    name: 'getex',
    arity: -2,
    arguments: [arg.key(), arg.expiration('PERSIST')],
    flags: ['write', 'fast'],
    keySpecs: [
      { ...firstKey('RW', 'access', 'update'), notes: 'It may change when the key expires' },
    ],
    since: '6.2.0',
    summary: 'Return a string, and change when its key expires.',
    complexity: 'O(1)',
    run: getex,
    keyEvents: getexEvents,
  },
  {
    name: 'getset',
    arity: 3,
    arguments: [arg.key(), arg.string('value')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '1.0.0',
    summary: 'Set a string, and return the old one.',
    complexity: 'O(1)',
    run: getset,
    keyEvents: ['set'],
  },
  {
    name: 'msetex',
    arity: -4,
    arguments: [
      arg.integer('numkeys'),
      arg.block('data', [arg.key(), arg.string('value')], arg.multiple),
      arg.oneOfTokens('condition', ['NX', 'XX'], arg.optional),
      arg.expiration('KEEPTTL'),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [{ ...countedKeys(1, 'OW', 'update'), keyStep: 2 }],
    tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
    applyVersion: 11,
    since: '8.4.0',
    summary: 'Set several strings with one expiry.',
    complexity: 'O(N) for N keys',
    run: msetex,
    keyEvents: msetexEvents,
  },
  {
    name: 'msetnx',
    arity: -3,
    arguments: [arg.block('data', [arg.key(), arg.string('value')], arg.multiple)],
    flags: ['write', 'denyoom'],
    keySpecs: [allKeys(2, 'OW', 'insert')],
    since: '1.0.1',
    summary: 'Set several strings unless one of the keys exists.',
    complexity: 'O(N) for N keys',
    run: msetnx,
    keyEvents: tellOfPairs,
  },
  {
    ...setexFacts,
    name: 'psetex',
    arguments: [arg.key(), arg.integer('milliseconds'), arg.string('value')],
    since: '2.6.0',
    summary: 'Set a string that expires after some milliseconds.',
    run: (keyspace, args) => setWithExpiry(keyspace, args, 'px', 'psetex'),
  },
  {
    ...setexFacts,
    name: 'setex',
    arguments: [arg.key(), arg.integer('seconds'), arg.string('value')],
    since: '2.0.0',
    summary: 'Set a string that expires after some seconds.',
    run: (keyspace, args) => setWithExpiry(keyspace, args, 'ex', 'setex'),
  },
  {
    name: 'setnx',
    arity: 3,
    arguments: [arg.key(), arg.string('value')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('OW', 'insert')],
    since: '1.0.0',
    summary: 'Set a string unless its key exists.',
    complexity: 'O(1)',
    run: setnx,
    keyEvents: ['set'],
  },
]);
