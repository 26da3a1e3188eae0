// Commands that get or set fields of a hash and do something else with them at once.
// https://redis.io/docs/latest/commands/hsetex/

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { answerEach } from '../../../keyspace/command-api/repeated-names.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { expireAt, parseTimeOption, timeWords, twoTimes } from '../../shared/expiry-commands.js';
import { hashType } from '../hash.js';
import { fieldList } from './expiry.js';
import { OptionOrder } from './option-order.js';

const noFieldCount = errorReply('ERR invalid number of fields');
const twoConditions = errorReply('ERR Only one of FXX or FNX arguments can be specified');
/** Redis counts them in C's `int`. */
const fieldsMax = 2 ** 31 - 1;

const valued = timeWords.map(({ word }) => word);
const getOrder = new OptionOrder({
  start: 2,
  flags: ['persist'],
  valued,
  fieldWidth: 1,
  optionsMax: 1,
});
const setOrder = new OptionOrder({
  start: 2,
  flags: ['nx', 'xx', 'fnx', 'fxx', 'keepttl'],
  repeatable: ['nx', 'xx'],
  valued,
  fieldWidth: 2,
  optionsMax: 3,
});

function hgetdel(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  const fields = fieldList.parse(args, 2);
  if ('kind' in fields) return fields;
  const values = fields.map((field) => {
    const value = copyOf(keyspace, hash.get(field));
    hash.delete(field);
    return value;
  });
  keyspace.save(hash);
  return values;
}

function hgetex(keyspace: Keyspace, given: readonly Buffer[]): Reply {
  const args = getOrder.rewriteAt(keyspace, given);
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  const isPersist = isWord(args[2] as Buffer, 'persist');
  const expiresMs = parseTimeOption(keyspace, args, 2, 'hgetex');
  if (typeof expiresMs === 'object') return expiresMs;
  const fields = fieldList.parse(args, isPersist ? 3 : expiresMs === undefined ? 2 : 4);
  if ('kind' in fields) return fields;
  const getAndSet = (field: Buffer): Reply => {
    const value = copyOf(keyspace, hash.get(field));
    if (value === null) return null;
    if (isPersist && hash.expiryOf(field) !== null) hash.setExpiry(field, undefined);
    if (expiresMs !== undefined) expireAt(hash, field, expiresMs, keyspace.nowMs);
    return value;
  };
  // A field that has expired is gone when the command names it again.
  const isPast = expiresMs !== undefined && expiresMs <= keyspace.nowMs;
  const values = isPast ? fields.map(getAndSet) : answerEach(fields, getAndSet);
  keyspace.save(hash);
  return values;
}

const hgetexEvents = eventsOfEach(({ args }) =>
  isWord(getOrder.rewrite(args)[2]!, 'persist') ? ['hpersist'] : ['hexpire'],
);

function copyOf({ budget }: Keyspace, value: Buffer | undefined): Buffer | null {
  budget.handle(value?.length ?? 0);
  return value === undefined ? null : Buffer.from(value);
}

interface SetOptions {
  keyCondition: 'nx' | 'xx' | undefined;
  condition: 'fnx' | 'fxx' | undefined;
  keepsExpiry: boolean;
  expiresMs: number | undefined;
  /** Fields and values in turns. */
  readonly pairs: readonly Buffer[];
}

/** Sets all fields or, when they do not meet the condition, none. */
function hsetex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseSetOptions(keyspace, setOrder.rewriteAt(keyspace, args));
  if ('kind' in options) return options;
  const { keyCondition, condition, keepsExpiry, expiresMs, pairs } = options;
  const hash = keyspace.edit(args[1] as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  hash.expiring?.chargeTimes();
  if (keyCondition === (hash.count > 0 ? 'nx' : 'xx')) return 0;
  const fields = pairs.filter((_, i) => i % 2 === 0);
  const exists = (field: Buffer): boolean => hash.get(field) !== undefined;
  if (condition === 'fnx' && fields.some(exists)) return 0;
  if (condition === 'fxx' && !fields.every(exists)) return 0;
  hash.expect(fields.length);
  const isPast = expiresMs !== undefined && expiresMs <= keyspace.nowMs;
  for (const [i, field] of fields.entries()) {
    const value = pairs[2 * i + 1] as Buffer;
    if (isPast) hash.delete(field);
    else if (keepsExpiry) hash.setValue(field, value);
    else hash.set(field, value, expiresMs);
  }
  keyspace.save(hash);
  return 1;
}

/** The options come in any order, and FIELDS last. */
function parseSetOptions(keyspace: Keyspace, args: readonly Buffer[]): SetOptions | ErrorReply {
  let keyCondition: SetOptions['keyCondition'];
  let condition: SetOptions['condition'];
  let keepsExpiry = false;
  let expiresMs: number | undefined;
  for (let i = 2; i < args.length; i++) {
    const option = args[i] as Buffer;
    if (isWord(option, 'fields')) {
      const pairs = parsePairs(args.slice(i + 1));
      return 'kind' in pairs ? pairs : { keyCondition, condition, keepsExpiry, expiresMs, pairs };
    }
    const isKeep = isWord(option, 'keepttl');
    const isTime = isKeep || timeWords.some(({ word }) => isWord(option, word));
    if (isTime && (keepsExpiry || expiresMs !== undefined)) return twoTimes;
    const given = (['fnx', 'fxx'] as const).find((word) => isWord(option, word));
    const ofKey = keyspace.features.redis88Commands ? parseKeyCondition(option) : undefined;
    if (ofKey !== undefined) {
      if ((keyCondition ?? ofKey) !== ofKey) return errors.syntax;
      keyCondition = ofKey;
    } else if (given !== undefined) {
      if (condition !== undefined) return twoConditions;
      condition = given;
    } else if (isKeep) {
      keepsExpiry = true;
    } else if (isTime) {
      const time = parseTimeOption(keyspace, args, i, 'hsetex');
      if (typeof time !== 'number') return time as ErrorReply;
      expiresMs = time;
      i++;
    } else {
      return errorReply(`ERR unknown argument: ${option.toString('latin1')}`);
    }
  }
  return wrongArity('hsetex');
}

function optionsOf(args: readonly Buffer[]): readonly Buffer[] {
  const end = args.findIndex((each, at) => at > 1 && isWord(each, 'fields'));
  return args.slice(2, end);
}

function parseKeyCondition(option: Buffer): SetOptions['keyCondition'] {
  return (['nx', 'xx'] as const).find((word) => isWord(option, word));
}

const hsetexEvents = eventsOfEach(({ args }, { isRemoved }) => {
  const options = optionsOf(setOrder.rewrite(args));
  const hasTime = options.some((each) => timeWords.some(({ word }) => isWord(each, word)));
  return hasTime && !isRemoved ? ['hset', 'hexpire'] : ['hset'];
});

/** Reads the arguments after FIELDS: a number, and so many fields with their values. */
function parsePairs([countText, ...pairs]: readonly Buffer[]): readonly Buffer[] | ErrorReply {
  if (countText === undefined || pairs.length < 2) return wrongArity('hsetex');
  const count = parseInteger(countText);
  if (count === undefined || count < 1 || count > fieldsMax) return noFieldCount;
  return pairs.length === 2 * Number(count) ? pairs : wrongArity('hsetex');
}

export const hashVariantCommands = commandRows({ group: 'hash', applyVersion: 3 }, [
  {
    name: 'hgetdel',
    arity: -5,
    arguments: [arg.key(), fieldList.argument],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete')],
    since: '8.0.0',
    summary: 'Delete fields of a hash, and return their values.',
    complexity: 'O(N) for N fields',
    run: hgetdel,
    keyEvents: ['hdel'],
  },
  {
    name: 'hgetex',
    arity: -5,
    arguments: [arg.key(), arg.expiration('PERSIST'), fieldList.argument],
    flags: ['write', 'fast'],
    keySpecs: [
      { ...firstKey('RW', 'access', 'update'), notes: 'It may change when the fields expire' },
    ],
    since: '8.0.0',
    summary: 'Return the values of fields, and change when the fields expire.',
    complexity: 'O(N) for N fields',
    applyVersionFor: (args) => getOrder.versionFor(args),
    run: hgetex,
    keyEvents: hgetexEvents,
  },
  {
    name: 'hsetex',
    arity: -6,
    arguments: [
      arg.key(),
      arg.oneOfTokens('key-condition', ['NX', 'XX'], arg.optional),
      arg.oneOfTokens('condition', ['FNX', 'FXX'], arg.optional),
      arg.expiration('KEEPTTL'),
      arg.block(
        'fields',
        [
          arg.integer('numfields'),
          arg.block('data', [arg.string('field'), arg.string('value')], arg.multiple),
        ],
        { token: 'FIELDS' },
      ),
    ],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    since: '8.0.0',
    summary: 'Set fields of a hash, and when they expire.',
    complexity: 'O(N) for N fields',
    applyVersionFor: (args) =>
      Math.max(
        setOrder.versionFor(args),
        versionIf(optionsOf(args).some(parseKeyCondition), 'redis88Commands'),
      ),
    run: hsetex,
    keyEvents: hsetexEvents,
  },
]);
