// Expiry of the fields of hashes. https://redis.io/docs/latest/commands/hexpire/
//
// As for keys, the absolute time is stored. Each field has a reply of its own.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type Hash, hashType } from '../hash.js';
import { OptionOrder } from './option-order.js';

/** The latest time that a field can have, in milliseconds since the epoch, as in Redis. */
const expiresMsMax = 2 ** 46 - 1;

const negativeTime = errorReply('ERR invalid expire time, must be >= 0');
const fieldsMissing = errorReply(
  'ERR Mandatory argument FIELDS is missing or not at the right position',
);
const notPositive = errorReply('ERR Number of fields must be a positive integer');
const notAboveZero = errorReply('ERR Parameter `numFields` should be greater than 0');
const otherNumber = errorReply('ERR The `numfields` parameter must match the number of arguments');

const noField = -2;
const noExpiry = -1;
const conditionNotMet = 0;
const done = 1;
/** The time is in the past. */
const deletedAtOnce = 2;

/**
 * The field names in `FIELDS numfields field [field …]`, which begins at `start` and ends the
 * command. `notCounted`: the reply when `numfields` is no number above 0.
 */
export function parseFields(
  args: readonly Buffer[],
  start: number,
  notCounted = notPositive,
): readonly Buffer[] | ErrorReply {
  const word = args[start];
  if (word === undefined || !isWord(word, 'fields')) return fieldsMissing;
  const countText = args[start + 1];
  const count = countText === undefined ? undefined : parseInteger(countText);
  if (count === undefined || count < 1) return notCounted;
  const fields = args.slice(start + 2);
  return fields.length === count ? fields : otherNumber;
}

/**
 * Milliseconds since the epoch. The amount counts from `originMs`. A time that has passed is none
 * of the errors.
 */
export function parseFieldExpiry(
  text: Buffer,
  unitMs: number,
  originMs: number,
  commandName: string,
): number | ErrorReply {
  const amount = parseInteger(text);
  if (amount === undefined) return errors.notInteger;
  if (amount < 0) return negativeTime;
  const expiresMs = Number(amount) * unitMs + originMs;
  if (expiresMs <= expiresMsMax) return expiresMs;
  return errorReply(`ERR invalid expire time in '${commandName}' command`);
}

const conditionWords = ['nx', 'xx', 'gt', 'lt'] as const;
type Condition = (typeof conditionWords)[number];

const expireOrder = new OptionOrder({
  start: 3,
  flags: conditionWords,
  valued: [],
  fieldWidth: 1,
  optionsMax: 1,
});

/** One condition, or as in Valkey, XX with GT or LT. */
function parseConditions(keyspace: Keyspace, args: readonly Buffer[]): readonly Condition[] {
  const [first, second] = [3, 4].map((at) => conditionWords.find((it) => isWord(args[at]!, it)));
  if (first === undefined) return [];
  const isPair = first === 'xx' && (second === 'gt' || second === 'lt');
  return isPair && keyspace.features.anyOptionOrder ? [first, second] : [first];
}

function expireFrom(
  keyspace: Keyspace,
  given: readonly Buffer[],
  commandName: string,
  unitMs: number,
  originMs: number,
): Reply {
  const args = expireOrder.rewriteAt(keyspace, given);
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  const expiresMs = parseFieldExpiry(args[2] as Buffer, unitMs, originMs, commandName);
  if (typeof expiresMs !== 'number') return expiresMs;
  const conditions = parseConditions(keyspace, args);
  const fields = parseFields(args, 3 + conditions.length, notAboveZero);
  if ('kind' in fields) return fields;
  const replies = fields.map((field) => {
    const old = hash.expiryOf(field);
    if (old === undefined) return noField;
    if (!conditions.every((each) => isMet(each, old, expiresMs))) return conditionNotMet;
    return expireAt(hash, field, expiresMs, keyspace.nowMs) ? done : deletedAtOnce;
  });
  keyspace.save(hash);
  return replies;
}

/** For GT and LT, a field without expiry counts as the latest. */
function isMet(condition: Condition, old: number | null, next: number): boolean {
  if (old === null) return condition !== 'xx' && condition !== 'gt';
  if (condition === 'nx') return false;
  if (condition === 'gt') return next > old;
  return condition !== 'lt' || next < old;
}

/** A time in the past deletes the field. Returns whether it is still there. */
export function expireAt(hash: Hash, field: Buffer, expiresMs: number, nowMs: number): boolean {
  if (expiresMs > nowMs) hash.setExpiry(field, expiresMs);
  else hash.delete(field);
  return expiresMs > nowMs;
}

/** Redis rounds up here, where TTL rounds to the nearest second. */
function toSeconds(milliseconds: number): number {
  return Math.ceil(milliseconds / 1000);
}

function showExpiries(shownOf: (expiresMs: number, nowMs: number) => number): DataCommand['run'] {
  return (keyspace, args) => {
    const hash = keyspace.read(args[1] as Buffer, hashType);
    if (hash === null) return errors.wrongType;
    const fields = parseFields(args, 2);
    if ('kind' in fields) return fields;
    return fields.map((field) => {
      const expiresMs = hash?.expiryOf(field);
      if (expiresMs === undefined) return noField;
      return expiresMs === null ? noExpiry : shownOf(expiresMs, keyspace.nowMs);
    });
  };
}

function hpersist(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  const fields = parseFields(args, 2);
  if ('kind' in fields) return fields;
  const replies = fields.map((field) => {
    const expiresMs = hash.expiryOf(field);
    if (expiresMs === undefined) return noField;
    if (expiresMs === null) return noExpiry;
    hash.setExpiry(field, undefined);
    return done;
  });
  keyspace.save(hash);
  return replies;
}

const fieldExpiryEvents = eventsOfEach(({ reply }) =>
  (reply as readonly number[]).includes(deletedAtOnce) ? ['hdel'] : ['hexpire'],
);

export const fieldsArgument: arg.Argument = arg.block(
  'fields',
  [arg.integer('numfields'), arg.string('field', arg.multiple)],
  {
    token: 'FIELDS',
  },
);

/** `time`: the amount behind the key. */
function expiringArguments(time: arg.Argument): readonly arg.Argument[] {
  const condition = arg.oneOfTokens('condition', conditionWords, arg.optional);
  return [arg.key(), time, condition, fieldsArgument];
}

const setterFacts = {
  arity: -6,
  flags: ['write', 'denyoom', 'fast'],
  keySpecs: [firstKey('RW', 'update')],
  keyEvents: fieldExpiryEvents,
  applyVersionFor: (args) => expireOrder.versionFor(args),
} as const satisfies Partial<DataCommand>;

const getterFacts = {
  arity: -5,
  arguments: [arg.key(), fieldsArgument],
  flags: ['readonly', 'fast'],
  keySpecs: [firstKey('RO', 'access')],
} as const;

const facts = {
  group: 'hash',
  applyVersion: 3,
  since: '7.4.0',
  complexity: 'O(N) for N fields',
} as const;

export const hashExpiryCommands = commandRows(facts, [
  {
    ...setterFacts,
    name: 'hexpire',
    arguments: expiringArguments(arg.integer('seconds')),
    summary: 'Let fields of a hash expire after some seconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'hexpire', 1000, keyspace.nowMs),
  },
  {
    ...setterFacts,
    name: 'hexpireat',
    arguments: expiringArguments(arg.unixTime('unix-time-seconds')),
    summary: 'Let fields of a hash expire at a Unix time in seconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'hexpireat', 1000, 0),
  },
  {
    ...getterFacts,
    name: 'hexpiretime',
    summary: 'Return the Unix times in seconds at which fields of a hash expire.',
    run: showExpiries(toSeconds),
  },
  {
    name: 'hpersist',
    arity: -5,
    arguments: [arg.key(), fieldsArgument],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    summary: 'Let fields of a hash never expire.',
    run: hpersist,
  },
  {
    ...setterFacts,
    name: 'hpexpire',
    arguments: expiringArguments(arg.integer('milliseconds')),
    summary: 'Let fields of a hash expire after some milliseconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'hpexpire', 1, keyspace.nowMs),
  },
  {
    ...setterFacts,
    name: 'hpexpireat',
    arguments: expiringArguments(arg.unixTime('unix-time-milliseconds')),
    summary: 'Let fields of a hash expire at a Unix time in milliseconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'hpexpireat', 1, 0),
  },
  {
    ...getterFacts,
    name: 'hpexpiretime',
    summary: 'Return the Unix times in milliseconds at which fields of a hash expire.',
    run: showExpiries((expiresMs) => expiresMs),
  },
  {
    ...getterFacts,
    name: 'hpttl',
    summary: 'Return the milliseconds until fields of a hash expire.',
    run: showExpiries((expiresMs, nowMs) => expiresMs - nowMs),
  },
  {
    ...getterFacts,
    name: 'httl',
    summary: 'Return the seconds until fields of a hash expire.',
    run: showExpiries((expiresMs, nowMs) => toSeconds(expiresMs - nowMs)),
  },
]);
