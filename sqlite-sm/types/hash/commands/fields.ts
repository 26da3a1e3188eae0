// Hashes: fields with values under one name. Commands that visit all fields are in walks.ts,
// those on expiry in expiry.ts, and HGETDEL, HGETEX and HSETEX in variants.ts.
// https://redis.io/docs/latest/commands/?group=hash

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import { errorReply, errors, okReply, wrongArity } from '../../../../resp/internal.js';
import { add, formatInteger, parseInteger } from '../../../base/integers.js';
import { addLongDoubles, formatLongDouble, infinite } from '../../../base/long-double.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { answerEach } from '../../../keyspace/command-api/repeated-names.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { editOpen, openLarge, type Run, saveOpen } from '../../../keyspace/command-api/runs.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import { IndexedElements } from '../../../keyspace/containers/indexed-elements.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { parseCharged } from '../../shared/long-doubles.js';
import { hashType } from '../hash.js';

const overflow = errorReply('ERR increment or decrement would overflow');
const notInteger = errorReply('ERR hash value is not an integer');
const notFloat = errorReply('ERR hash value is not a float');
const notFinite = errorReply('ERR value is NaN or Infinity');
const sumNotFinite = errorReply('ERR increment would produce NaN or Infinity');
const zero = Buffer.from('0');

function hset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return args.length % 2 === 0 ? setAll(keyspace, args) : wrongArity('hset');
}

function hmset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length % 2 !== 0) return wrongArity('hmset');
  const reply = setAll(keyspace, args);
  return typeof reply === 'number' ? okReply : reply;
}

/** Returns the number of new fields. */
function setAll(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  hash.expect((args.length - 2) / 2);
  let newCount = 0;
  for (let i = 2; i < args.length; i += 2) {
    if (hash.set(args[i] as Buffer, args[i + 1] as Buffer)) newCount++;
  }
  keyspace.save(hash);
  return newCount;
}

function hsetnx(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, field, value] = args as [Buffer, Buffer, Buffer, Buffer];
  const hash = keyspace.edit(name, hashType);
  if (hash === null) return errors.wrongType;
  if (hash.get(field) !== undefined) return 0;
  hash.set(field, value);
  keyspace.save(hash);
  return 1;
}

function hget(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.read(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  return copyOf(keyspace, hash?.get(args[2] as Buffer));
}

function hmget(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.read(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  return answerEach(args.slice(2), (field) => copyOf(keyspace, hash?.get(field)));
}

function copyOf({ budget }: Keyspace, value: Buffer | undefined): Reply {
  if (value === undefined) return null;
  budget.copy(value.length);
  return Buffer.from(value);
}

function hexists(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.read(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  return hash?.get(args[2] as Buffer) === undefined ? 0 : 1;
}

function hstrlen(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.read(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  return hash?.get(args[2] as Buffer)?.length ?? 0;
}

function hlen(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.read(args[1] as Buffer, hashType);
  hash?.expiring?.chargeTimes();
  return hash === null ? errors.wrongType : (hash?.count ?? 0);
}

function hdel(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  let count = 0;
  for (let i = 2; i < args.length; i++) if (hash.delete(args[i] as Buffer)) count++;
  keyspace.save(hash);
  return count;
}

function hincrby(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, field, amountText] = args as [Buffer, Buffer, Buffer, Buffer];
  const amount = parseInteger(amountText);
  if (amount === undefined) return errors.notInteger;
  const hash = keyspace.edit(name, hashType);
  if (hash === null) return errors.wrongType;
  const old = parseInteger(hash.get(field) ?? zero);
  if (old === undefined) return notInteger;
  const sum = add(old, amount);
  if (sum === undefined) return overflow;
  hash.setValue(field, formatInteger(sum));
  keyspace.save(hash);
  return sum;
}

function hincrbyfloat(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, field, amountText] = args as [Buffer, Buffer, Buffer, Buffer];
  const amount = parseCharged(keyspace.budget, amountText);
  if (amount === undefined) return errors.notFloat;
  if (amount === infinite) return notFinite;
  const hash = keyspace.edit(name, hashType);
  if (hash === null) return errors.wrongType;
  const old = parseCharged(keyspace.budget, hash.get(field) ?? zero);
  if (old === undefined) return notFloat;
  const sum = addLongDoubles(old, amount);
  if (sum === undefined) return sumNotFinite;
  const text = Buffer.from(formatLongDouble(sum), 'latin1');
  hash.setValue(field, text);
  keyspace.save(hash);
  return text;
}

function hsetRun(keyspace: Keyspace, args: readonly Buffer[]): Run | undefined {
  const hash = args.length === 4 ? openLarge(keyspace, args[1]!, hashType) : undefined;
  const large = hash?.data.large;
  if (hash === undefined || !(large instanceof IndexedElements)) return undefined;
  return {
    prefetch: (fields) => large.prefetch(fields),
    next(value, field) {
      editOpen(keyspace, hash);
      const isNew = hash.set(field!, value);
      saveOpen(keyspace, hash);
      return isNew ? 1 : 0;
    },
  };
}

const setFacts = {
  arity: -4,
  arguments: [
    arg.key(),
    arg.block('data', [arg.string('field'), arg.string('value')], arg.multiple),
  ],
  flags: ['write', 'denyoom', 'fast'],
  keySpecs: [firstKey('RW', 'update')],
  complexity: 'O(N) for N fields',
} as const;

export const hashFieldCommands = commandRows({ group: 'hash', applyVersion: 2 }, [
  {
    name: 'hdel',
    arity: -3,
    arguments: [arg.key(), arg.string('field', arg.multiple)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete')],
    since: '2.0.0',
    summary: 'Delete fields of a hash.',
    complexity: 'O(N) for N fields',
    run: hdel,
  },
  {
    name: 'hexists',
    arity: 3,
    arguments: [arg.key(), arg.string('field')],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '2.0.0',
    summary: 'Tell whether a hash has a field.',
    complexity: 'O(1)',
    run: hexists,
  },
  {
    name: 'hget',
    arity: 3,
    arguments: [arg.key(), arg.string('field')],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '2.0.0',
    summary: "Return a field's value.",
    complexity: 'O(1)',
    run: hget,
  },
  {
    name: 'hincrby',
    arity: 4,
    arguments: [arg.key(), arg.string('field'), arg.integer('increment')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '2.0.0',
    summary: 'Add an amount to the integer in a field.',
    complexity: 'O(1)',
    run: hincrby,
  },
  {
    name: 'hincrbyfloat',
    arity: 4,
    arguments: [arg.key(), arg.string('field'), arg.double('increment')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '2.6.0',
    summary: 'Add an amount to the floating-point number in a field.',
    complexity: 'O(1)',
    run: hincrbyfloat,
  },
  {
    name: 'hlen',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '2.0.0',
    summary: 'Count the fields of a hash.',
    complexity: 'O(1)',
    run: hlen,
  },
  {
    name: 'hmget',
    arity: -3,
    arguments: [arg.key(), arg.string('field', arg.multiple)],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '2.0.0',
    summary: 'Return the values of several fields.',
    complexity: 'O(N) for N fields',
    run: hmget,
  },
  {
    ...setFacts,
    name: 'hmset',
    since: '2.0.0',
    summary: 'Do what HSET does, but return OK.',
    run: hmset,
    keyEvents: ['hset'],
  },
  {
    ...setFacts,
    name: 'hset',
    since: '2.0.0',
    summary: 'Set fields of a hash, and return how many are new.',
    run: hset,
    beginRun: hsetRun,
  },
  {
    name: 'hsetnx',
    arity: 4,
    arguments: [arg.key(), arg.string('field'), arg.string('value')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'insert')],
    since: '2.0.0',
    summary: 'Set a field of a hash unless it exists.',
    complexity: 'O(1)',
    run: hsetnx,
    keyEvents: ['hset'],
  },
  {
    name: 'hstrlen',
    arity: 3,
    arguments: [arg.key(), arg.string('field')],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '3.2.0',
    summary: "Count the bytes of a field's value.",
    complexity: 'O(1)',
    run: hstrlen,
  },
]);
