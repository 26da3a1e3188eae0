// Keys of any type. https://redis.io/docs/latest/commands/?group=generic

import type { Buffer } from 'node:buffer';
import type { ErrorReply, Reply } from '../../resp/internal.js';
import { errorReply, errors, okReply, simpleString } from '../../resp/internal.js';
import { parseInteger } from '../base/integers.js';
import { firstSingleShardDatabase } from '../base/slot.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import {
  type ChangedKey,
  findChanged,
  type KeyEvents,
} from '../keyspace/command-api/event-rules.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { allKeys, firstKey, secondKey } from '../keyspace/command-api/table.js';
import type { Collection } from '../keyspace/containers/collection-type.js';
import { lengthColumn, typeColumn } from '../keyspace/key-head.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { typeNameOf } from '../types/registry.js';

const noneReply = simpleString('none');
const sameObject = errorReply('ERR source and destination objects are the same');
const beyondInt = errorReply(
  'ERR value is out of range, value must between -2147483648 and 2147483647',
);
/** The two databases do not have the same slot for it. */
const elsewhere = errorReply('CROSSSLOT In that database the key belongs to another group');
const undeclaredTarget = errorReply(
  'CROSSSLOT A script with keys of several groups cannot move or copy a key to another database',
);
const noSuchDatabase = errorReply('ERR DB index is out of range');

function del(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let count = 0;
  for (let i = 1; i < args.length; i++) {
    const head = keyspace.findHead(args[i] as Buffer);
    if (head === undefined) continue;
    keyspace.remove(head);
    count++;
  }
  return count;
}

/** A key that is named twice counts twice. */
function exists(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let count = 0;
  for (let i = 1; i < args.length; i++) {
    if (keyspace.readHead(args[i] as Buffer) !== undefined) count++;
  }
  return count;
}

function touch(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let count = 0;
  for (let i = 1; i < args.length; i++) if (keyspace.touch(args[i] as Buffer)) count++;
  return count;
}

function type(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const head = keyspace.readHead(args[1] as Buffer);
  return head === undefined ? noneReply : simpleString(typeNameOf(head[typeColumn]));
}

function rename(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, source, target] = args as [Buffer, Buffer, Buffer];
  const head = keyspace.findHead(source);
  if (head === undefined) return errors.noSuchKey;
  if (source.equals(target)) return okReply;
  const old = keyspace.findHead(target);
  if (old !== undefined) keyspace.remove(old);
  keyspace.move(head, keyspace.db, target);
  return okReply;
}

function renamenx(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, source, target] = args as [Buffer, Buffer, Buffer];
  const head = keyspace.findHead(source);
  if (head === undefined) return errors.noSuchKey;
  if (keyspace.findHead(target) !== undefined) return 0;
  keyspace.move(head, keyspace.db, target);
  return 1;
}

const renameEvents: KeyEvents = (command, tell) => {
  const target = findChanged(command, command.args[2]) as ChangedKey;
  tell('new', target);
  tell('rename_from', findChanged(command, command.args[1]) as ChangedKey);
  tell('rename_to', target);
};

function copy(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, source, target] = args as [Buffer, Buffer, Buffer];
  let targetDb = keyspace.db;
  let isReplacing = false;
  for (let i = 3; i < args.length; i++) {
    const option = args[i] as Buffer;
    const value = args[i + 1];
    if (isWord(option, 'replace')) {
      isReplacing = true;
    } else if (isWord(option, 'db') && value !== undefined) {
      const parsed = parseDatabase(keyspace, value);
      if (typeof parsed !== 'number') return parsed;
      targetDb = parsed;
      i++;
    } else {
      return errors.syntax;
    }
  }
  if (targetDb === keyspace.db && source.equals(target)) return sameObject;

  const refusal = refusalOfTarget(keyspace, targetDb, target);
  if (refusal !== undefined) return refusal;

  const head = keyspace.findHead(source);
  keyspace.countLookup(head, source);
  if (head === undefined) return 0;
  const old = keyspace.findHeadIn(targetDb, target);
  if (old !== undefined) {
    if (!isReplacing) return 0;
    keyspace.remove(old, targetDb);
  }
  keyspace.copy(head, targetDb, target);
  return 1;
}

/** There is no event for the value that COPY replaces. */
const copyEvents: KeyEvents = ({ keys: [target] }, tell) => {
  tell('new', target as ChangedKey);
  tell('copy_to', target as ChangedKey);
};

function move(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, dbText] = args as [Buffer, Buffer, Buffer];
  const targetDb = parseDatabase(keyspace, dbText);
  if (typeof targetDb !== 'number') return targetDb;
  if (targetDb === keyspace.db) return sameObject;
  const refusal = refusalOfTarget(keyspace, targetDb, name);
  if (refusal !== undefined) return refusal;
  const head = keyspace.findHead(name);
  if (head === undefined || keyspace.findHeadIn(targetDb, name) !== undefined) return 0;
  keyspace.move(head, targetDb, name);
  return 1;
}

const moveEvents: KeyEvents = ({ keys }, tell) => {
  const target = keys.find(({ isRemoved }) => !isRemoved) as ChangedKey;
  tell('new', target);
  tell('move_from', keys.find(({ isRemoved }) => isRemoved) as ChangedKey);
  tell('move_to', target);
};

function refusalOfTarget(
  keyspace: Keyspace,
  targetDb: number,
  name: Buffer,
): ErrorReply | undefined {
  // In a scratch keyspace every other key looks missing, also one of the same slot.
  if (keyspace.declared !== undefined)
    return keyspace.owns(targetDb, name) ? undefined : undeclaredTarget;
  // Between sharded databases, a key keeps its slot.
  const isSlotKept = Math.max(keyspace.db, targetDb) < firstSingleShardDatabase;
  return isSlotKept || keyspace.owns(targetDb, name) ? undefined : elsewhere;
}

function parseDatabase(keyspace: Keyspace, text: Buffer): number | ErrorReply {
  const number = parseInteger(text);
  if (number === undefined) return errors.notInteger;
  // Redis keeps database numbers in C's `int`.
  if (number < -(2 ** 31) || number >= 2 ** 31) return beyondInt;
  return number >= 0 && number < keyspace.databaseCount ? Number(number) : noSuchDatabase;
}

/**
 * The estimated size of a key: its name, its value and its row with the index on it. The first
 * SAMPLES elements stand for all; 0: every element is measured. The estimate uses only facts that
 * are the same on all replicas.
 */
function memoryUsage(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let sampleCount = samplesDefault;
  for (let i = 3; i < args.length; i += 2) {
    const value = args[i + 1];
    if (!isWord(args[i] as Buffer, 'samples') || value === undefined) return errors.syntax;
    const samples = parseInteger(value);
    if (samples === undefined) return errors.notInteger;
    if (samples < 0) return errors.syntax;
    sampleCount = Number(samples);
  }
  const name = args[2] as Buffer;
  const row = keyspace.peekLength(name);
  if (row === undefined) return null;
  const collection = keyspace.peekCollection(name);
  const valueBytes =
    collection === undefined ? (row[lengthColumn] ?? 0) : bytesOfElements(collection, sampleCount);
  return rowBytes + 2 * name.length + valueBytes;
}

function bytesOfElements(collection: Collection, sampleCount: number): number {
  if (collection.memoryBytes !== undefined) return collection.memoryBytes;
  let sampledBytes = 0;
  let sampled = 0;
  collection.walk(Number.NEGATIVE_INFINITY, ({ name, value }) => {
    sampledBytes += elementBytes + name.length + (value?.length ?? 0);
    sampled++;
    return sampled !== sampleCount;
  });
  const { budget } = collection.data.owner;
  if (budget.prices.sample > 0) {
    budget.spend(budget.prices.sample * sampled);
    budget.read(sampledBytes);
  }
  return Math.round((sampledBytes / sampled) * collection.count);
}

/** As Redis without SAMPLES. */
const samplesDefault = 5;
/** The approximate size of an element without its name and value. */
const elementBytes = 16;

/** Approximate size of a row in `keys` and its entry in the index, without name and value. */
const rowBytes = 48;

const keyListFacts = {
  arity: -2,
  arguments: [arg.key('key', arg.multiple)],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  complexity: 'O(N) for N keys',
} as const;

export const keyCommands = commandRows({ group: 'generic' }, [
  {
    name: 'copy',
    arity: -3,
    arguments: [
      arg.key('source'),
      arg.key('destination', { keySpecIndex: 1 }),
      arg.integer('destination-db', { token: 'DB', ...arg.optional }),
      arg.token('REPLACE', arg.optional),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RO', 'access'), secondKey('OW', 'update')],
    since: '6.2.0',
    summary: 'Copy a key to another name, another database or both.',
    complexity: 'O(N) for N bytes or elements',
    run: copy,
    keyEvents: copyEvents,
  },
  {
    ...keyListFacts,
    name: 'del',
    flags: ['write'],
    keySpecs: [allKeys(1, 'RM', 'delete')],
    since: '1.0.0',
    summary: 'Delete keys.',
    run: del,
    keyEvents: [],
  },
  {
    ...keyListFacts,
    name: 'exists',
    flags: ['readonly', 'fast'],
    keySpecs: [allKeys(1, 'RO')],
    since: '1.0.0',
    summary: 'Count the given keys that exist.',
    run: exists,
  },
  {
    // MEMORY itself is a server command, which finds this one by its name.
    name: 'memory|usage',
    arity: -3,
    arguments: [arg.key(), arg.integer('count', { token: 'SAMPLES', ...arg.optional })],
    flags: ['readonly'],
    categories: ['@read', '@slow'],
    keySpecs: [{ flags: ['RO'], beginIndex: 2, lastKey: 0, keyStep: 1, limit: 0 }],
    group: 'server',
    since: '4.0.0',
    summary: 'Estimate how much memory a key takes.',
    complexity: 'O(N) for N elements sampled',
    run: memoryUsage,
  },
  {
    name: 'move',
    arity: 3,
    arguments: [arg.key(), arg.integer('db')],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '1.0.0',
    summary: 'Put a key into another database, unless its name is taken there.',
    complexity: 'O(1) for a collection, O(N) for a string of N bytes',
    run: move,
    keyEvents: moveEvents,
  },
  {
    name: 'rename',
    arity: 3,
    arguments: [arg.key(), arg.key('newkey', { keySpecIndex: 1 })],
    flags: ['write'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('OW', 'update')],
    since: '1.0.0',
    summary: 'Give a key another name, and delete the key that had it.',
    complexity: 'O(1) for a collection, O(N) for a string of N bytes',
    run: rename,
    keyEvents: renameEvents,
  },
  {
    name: 'renamenx',
    arity: 3,
    arguments: [arg.key(), arg.key('newkey', { keySpecIndex: 1 })],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('OW', 'insert')],
    since: '1.0.0',
    summary: 'Give a key another name, unless that is taken.',
    complexity: 'O(1) for a collection, O(N) for a string of N bytes',
    run: renamenx,
    keyEvents: renameEvents,
  },
  {
    ...keyListFacts,
    name: 'touch',
    flags: ['readonly', 'fast'],
    keySpecs: [allKeys(1, 'RO')],
    since: '3.2.1',
    summary: 'Count the given keys that exist, and note that they are used.',
    run: touch,
  },
  {
    name: 'type',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '1.0.0',
    summary: 'Return the type of a value.',
    complexity: 'O(1)',
    run: type,
  },
  {
    ...keyListFacts,
    name: 'unlink',
    flags: ['write', 'fast'],
    keySpecs: [allKeys(1, 'RM', 'delete')],
    since: '4.0.0',
    summary: 'Do what DEL does.',
    run: del,
    keyEvents: [],
  },
]);
