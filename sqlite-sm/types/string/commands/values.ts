// Strings. https://redis.io/docs/latest/commands/?group=string
//
// Integers are not a type of their own: INCR reads and writes decimal text, as clients see it.

import type { Buffer } from 'node:buffer';
import type { ErrorReply, Reply } from '../../../../resp/internal.js';
import { errorReply, errors, okReply, wrongArity } from '../../../../resp/internal.js';
import {
  add,
  formatInteger,
  type Integer,
  multiply,
  negate,
  parseInteger,
} from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import { stringType } from '../../../base/type-codes.js';
import { featureVersions, versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import {
  type ChangingCommand,
  eventsOfEach,
  type Tell,
} from '../../../keyspace/command-api/event-rules.js';
import { answerEach } from '../../../keyspace/command-api/repeated-names.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { keyRun, type Run } from '../../../keyspace/command-api/runs.js';
import { allKeys, firstKey, type KeySpecFlag } from '../../../keyspace/command-api/table.js';
import { type KeyHead, lengthColumn, typeColumn, valueColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import type { Expiry } from '../../../memory/entries.js';
import { type Comparison, compare, comparisonArguments, parseComparison } from './comparisons.js';

/**
 * Redis' default `proto-max-bulk-len`, 512 MiB, less space for the rest of the row: the driver
 * accepts no row above 512 MiB less 24 bytes. This is part of the meaning of APPEND, and so not an
 * option.
 */
export const stringBytesMax = 511 * 1024 * 1024;

const overflow = errorReply('ERR increment or decrement would overflow');
const decrementOverflow = errorReply('ERR decrement would overflow');
export const stringTooLong = errorReply(
  'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
);

function get(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const value = keyspace.strings.read(args[1] as Buffer);
  if (value === undefined) return null;
  return value === null ? errors.wrongType : value;
}

/** A key of another type reads as absent. */
function mget(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return answerEach(args.slice(1), (name) => keyspace.strings.read(name) ?? null);
}

function strlen(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const row = keyspace.strings.readLength(args[1] as Buffer);
  if (row === undefined) return 0;
  return row[typeColumn] === stringType ? row[lengthColumn] : errors.wrongType;
}

function set(keyspace: Keyspace, args: readonly Buffer[], isFinal = false): Reply {
  if (args.length > 3) return setWithOptions(keyspace, args);
  put(keyspace, args[1] as Buffer, args[2] as Buffer, isFinal);
  return okReply;
}

function setRun(keyspace: Keyspace, args: readonly Buffer[]): Run | undefined {
  if (args.length !== 3) return undefined;
  const { prefetch } = keyspace.keys;
  return {
    prefetch: (names) => prefetch.load(names),
    next(value, name) {
      put(keyspace, name!, value, true);
      return okReply;
    },
  };
}

function mset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length % 2 === 0) return wrongArity('mset');
  for (let i = 1; i < args.length; i += 2) {
    put(keyspace, args[i] as Buffer, args[i + 1] as Buffer);
  }
  return okReply;
}

/** The keys are every second argument from `start` to `end`. One given twice is set twice. */
export function tellOfPairs(
  { args, keys }: ChangingCommand,
  tell: Tell,
  [start, end] = [1, args.length],
  events: readonly string[] = ['set'],
): void {
  const byName = new Map(keys.map((key) => [mapKeyOf(key.name), key]));
  const fresh = new Set(keys.filter(({ isNew }) => isNew));
  for (let i = start; i < end; i += 2) {
    const key = byName.get(mapKeyOf(args[i] as Buffer));
    if (key === undefined) continue;
    if (fresh.delete(key)) tell('new', key);
    for (const event of events) tell(event, key);
  }
}

/** Replaces whatever was there, including its type and expiry. */
export function put(keyspace: Keyspace, name: Buffer, value: Buffer, isFinal = false): void {
  if (keyspace.strings.putPlain(name, value, isFinal)) return;
  const head = keyspace.findHead(name);
  if (head === undefined) keyspace.strings.insert(name, value, null);
  else keyspace.strings.replace(head, value, null);
}

interface SetOptions {
  condition: 'nx' | 'xx' | undefined;
  comparison: Comparison | undefined;
  /** Only with a comparison. */
  operand: Buffer | undefined;
  get: boolean;
  keepTtl: boolean;
  expiry: GivenExpiry | undefined;
}

export interface GivenExpiry {
  readonly unit: (typeof expiryUnits)[number];
  readonly amount: Buffer;
}

// Redis' order of checks: first a malformed option, then a bad expiry, then a wrong type, which
// only matters when the old value was requested.
function setWithOptions(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseSetOptions(args);
  if (options === undefined) return errors.syntax;
  if (options.comparison !== undefined) {
    const isKnown = options.condition
      ? keyspace.features.anyOptionOrder
      : keyspace.features.redis88Commands;
    if (!isKnown) return errors.syntax;
  }
  let expiresMs: Expiry = null;
  if (options.expiry !== undefined) {
    const parsed = parseExpiry(options.expiry, keyspace.nowMs, 'set');
    if (typeof parsed === 'object') return parsed;
    expiresMs = parsed;
  }

  const name = args[1] as Buffer;
  const value = args[2] as Buffer;
  let old: Reply = null;
  let head: KeyHead | undefined;
  if (options.get) {
    const row = keyspace.strings.findValue(name);
    keyspace.countLookup(row, name);
    if (row !== undefined && row[typeColumn] !== stringType) return errors.wrongType;
    head = row;
    if (row !== undefined) old = row[valueColumn];
  } else {
    head = keyspace.findHead(name);
  }

  const isMet = meetsCondition(keyspace, head, options);
  if (typeof isMet === 'object') return isMet;
  if (!isMet) return options.get ? old : null;
  if (head === undefined) keyspace.strings.insert(name, value, expiresMs);
  else if (options.keepTtl) keyspace.strings.set(head, value);
  else keyspace.strings.replace(head, value, expiresMs);
  return options.get ? old : okReply;
}

export function meetsCondition(
  keyspace: Keyspace,
  head: KeyHead | undefined,
  { condition, comparison, operand }: SetOptions,
): boolean | ErrorReply {
  if (condition === (head === undefined ? 'xx' : 'nx')) return false;
  return comparison === undefined || compare(keyspace, head, comparison, operand!);
}

/**
 * An option may be repeated but not contradicted: `EX 1 EX 2` is fine, `EX 1 PX 2` is not. As in
 * Redis 8.8, NX or XX may follow a comparison, but not precede it.
 */
export function parseSetOptions(args: readonly Buffer[], start = 3): SetOptions | undefined {
  const options: SetOptions = {
    condition: undefined,
    comparison: undefined,
    operand: undefined,
    get: false,
    keepTtl: false,
    expiry: undefined,
  };
  for (let i = start; i < args.length; i++) {
    const option = args[i] as Buffer;
    const comparison = parseComparison(option);
    if (isWord(option, 'get')) {
      options.get = true;
    } else if (isWord(option, 'nx') && (options.condition ?? 'nx') === 'nx') {
      options.condition = 'nx';
    } else if (isWord(option, 'xx') && (options.condition ?? 'xx') === 'xx') {
      options.condition = 'xx';
    } else if (comparison !== undefined && (options.comparison ?? comparison) === comparison) {
      if (options.condition !== undefined) return undefined;
      options.comparison = comparison;
      options.operand = args[++i];
      if (options.operand === undefined) return undefined;
    } else if (isWord(option, 'keepttl') && options.expiry === undefined) {
      options.keepTtl = true;
    } else {
      const unit = expiryUnits.find((word) => isWord(option, word));
      const amount = args[i + 1];
      if (unit === undefined || amount === undefined || options.keepTtl) return undefined;
      if (options.expiry !== undefined && options.expiry.unit !== unit) return undefined;
      options.expiry = { unit, amount };
      i++;
    }
  }
  return options;
}

/** As in Redis, a word counts in any position, even as the time of EX. */
function setKeyFlags(args: readonly Buffer[]): readonly KeySpecFlag[] {
  const options = args.slice(3);
  if (options.some((arg) => isWord(arg, 'get'))) return ['RW', 'access', 'update'];
  return [options.some(parseComparison) ? 'RW' : 'OW', 'update'];
}

function versionOfSet(args: readonly Buffer[]): number {
  const options = args.length > 4 ? parseSetOptions(args) : undefined;
  if (options?.comparison === undefined) return 1;
  return Math.max(
    featureVersions.redis88Commands,
    versionIf(options.condition !== undefined, 'anyOptionOrder'),
  );
}

/**
 * Whether the reply is OK in any case: there is no condition, no request for the old value, and no
 * time that might be refused.
 */
function setReplyAtCommit(args: readonly Buffer[]): boolean {
  if (args.length === 3) return true;
  const options = parseSetOptions(args);
  if (options === undefined || options.get) return false;
  if (options.condition !== undefined || options.comparison !== undefined) return false;
  return options.expiry === undefined || isAlwaysExpiry(options.expiry.amount);
}

const setEvents = eventsOfEach(({ args }, { isRemoved }) =>
  isRemoved || parseSetOptions(args)?.expiry === undefined ? ['set'] : ['set', 'expire'],
);

export const expiryUnits = ['ex', 'px', 'exat', 'pxat'] as const;

/** Milliseconds since the epoch; a time in the past is allowed, a time before the epoch is not. */
export function parseExpiry(
  { unit, amount }: GivenExpiry,
  nowMs: number,
  commandName: string,
): Integer | ErrorReply {
  const given = parseInteger(amount);
  if (given === undefined) return errors.notInteger;
  const invalid = errorReply(`ERR invalid expire time in '${commandName}' command`);
  if (given <= 0) return invalid;
  const milliseconds = unit === 'ex' || unit === 'exat' ? multiply(given, 1000) : given;
  if (milliseconds === undefined) return invalid;
  const isRelative = unit === 'ex' || unit === 'px';
  return (isRelative ? add(milliseconds, nowMs) : milliseconds) ?? invalid;
}

/**
 * Whether `parseExpiry` accepts the amount in every unit and at any time. It may return false for
 * others that are always accepted.
 */
export function isAlwaysExpiry(amount: Buffer): boolean {
  if (amount.length === 0 || amount.length > 12 || amount[0] === digitZero) return false;
  return amount.every((byte) => byte >= digitZero && byte <= digitZero + 9);
}

const digitZero = 0x30;

function incr(keyspace: Keyspace, args: readonly Buffer[], isFinal = false): Reply {
  return increase(keyspace, args[1] as Buffer, 1, isFinal);
}

function decr(keyspace: Keyspace, args: readonly Buffer[], isFinal = false): Reply {
  return increase(keyspace, args[1] as Buffer, -1, isFinal);
}

function incrby(keyspace: Keyspace, args: readonly Buffer[], isFinal = false): Reply {
  const amount = parseInteger(args[2] as Buffer);
  if (amount === undefined) return errors.notInteger;
  return increase(keyspace, args[1] as Buffer, amount, isFinal);
}

function decrby(keyspace: Keyspace, args: readonly Buffer[], isFinal = false): Reply {
  const amount = parseInteger(args[2] as Buffer);
  if (amount === undefined) return errors.notInteger;
  const opposite = negate(amount);
  if (opposite === undefined) return decrementOverflow;
  return increase(keyspace, args[1] as Buffer, opposite, isFinal);
}

/** The expiry stays. */
function increase(keyspace: Keyspace, name: Buffer, amount: Integer, isFinal: boolean): Reply {
  const head = keyspace.strings.findLength(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;
  const old = head === undefined ? 0 : parseInteger(keyspace.strings.viewOf(head));
  if (old === undefined) return errors.notInteger;
  const sum = add(old, amount);
  if (sum === undefined) return overflow;
  if (head === undefined) keyspace.strings.insert(name, formatInteger(sum), null);
  else keyspace.strings.set(head, formatInteger(sum), isFinal);
  return sum;
}

/** The expiry stays. An empty suffix still creates the key. */
function append(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  const suffix = args[2] as Buffer;
  const head = keyspace.strings.findLength(name);
  if (head === undefined) {
    if (suffix.length > stringBytesMax) return stringTooLong;
    keyspace.strings.insert(name, suffix, null);
    return suffix.length;
  }
  if (head[typeColumn] !== stringType) return errors.wrongType;
  const length = (head[lengthColumn] as number) + suffix.length;
  if (length > stringBytesMax) return stringTooLong;
  keyspace.strings.patch(head, head[lengthColumn] as number, suffix);
  return length;
}

const counterFacts = {
  flags: ['write', 'denyoom', 'fast'],
  keySpecs: [firstKey('RW', 'access', 'update')],
  complexity: 'O(1)',
} as const;

export const stringValueCommands = commandRows({ group: 'string' }, [
  {
    name: 'append',
    arity: 3,
    arguments: [arg.key(), arg.string('value')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'insert')],
    since: '2.0.0',
    summary: 'Add bytes to the end of a string.',
    complexity: 'O(N) for N bytes added',
    run: append,
    lengthAfter: (args, length) => length + (args[2] as Buffer).length,
  },
  {
    ...counterFacts,
    name: 'decr',
    arity: 2,
    arguments: [arg.key()],
    since: '1.0.0',
    summary: 'Subtract 1 from an integer.',
    run: decr,
    runAlone: (keyspace, args) => decr(keyspace, args, true),
    beginRun: keyRun((keyspace, args) => decr(keyspace, args, true)),
    keyEvents: ['incrby'],
  },
  {
    ...counterFacts,
    name: 'decrby',
    arity: 3,
    arguments: [arg.key(), arg.integer('decrement')],
    since: '1.0.0',
    summary: 'Subtract an amount from an integer.',
    run: decrby,
    runAlone: (keyspace, args) => decrby(keyspace, args, true),
    keyEvents: ['incrby'],
  },
  {
    name: 'get',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '1.0.0',
    summary: 'Return the string that a key has.',
    complexity: 'O(1)',
    run: get,
  },
  {
    ...counterFacts,
    name: 'incr',
    arity: 2,
    arguments: [arg.key()],
    since: '1.0.0',
    summary: 'Add 1 to an integer.',
    run: incr,
    runAlone: (keyspace, args) => incr(keyspace, args, true),
    beginRun: keyRun((keyspace, args) => incr(keyspace, args, true)),
    keyEvents: ['incrby'],
  },
  {
    ...counterFacts,
    name: 'incrby',
    arity: 3,
    arguments: [arg.key(), arg.integer('increment')],
    since: '1.0.0',
    summary: 'Add an amount to an integer.',
    run: incrby,
    runAlone: (keyspace, args) => incrby(keyspace, args, true),
  },
  {
    name: 'mget',
    arity: -2,
    arguments: [arg.key('key', arg.multiple)],
    flags: ['readonly', 'fast'],
    keySpecs: [allKeys(1, 'RO', 'access')],
    tips: ['request_policy:multi_shard'],
    since: '1.0.0',
    summary: 'Return the strings that several keys have.',
    complexity: 'O(N) for N keys',
    run: mget,
  },
  {
    name: 'mset',
    arity: -3,
    arguments: [arg.block('data', [arg.key(), arg.string('value')], arg.multiple)],
    flags: ['write', 'denyoom'],
    keySpecs: [allKeys(2, 'OW', 'update')],
    tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
    since: '1.0.1',
    summary: 'Set several strings.',
    complexity: 'O(N) for N keys',
    run: mset,
    keyEvents: tellOfPairs,
    replyAtCommit: (args) => args.length % 2 === 1,
  },
  {
    name: 'set',
    arity: -3,
    arguments: [
      arg.key(),
      arg.string('value'),
      arg.oneOf(
        'condition',
        [arg.token('NX'), arg.token('XX'), ...comparisonArguments({ since: '8.4.0' })],
        {
          since: '2.6.12',
          ...arg.optional,
        },
      ),
      arg.token('GET', { since: '6.2.0', ...arg.optional }),
      arg.oneOf(
        'expiration',
        [
          arg.integer('seconds', { token: 'EX', since: '2.6.12' }),
          arg.integer('milliseconds', { token: 'PX', since: '2.6.12' }),
          arg.unixTime('unix-time-seconds', { token: 'EXAT', since: '6.2.0' }),
          arg.unixTime('unix-time-milliseconds', { token: 'PXAT', since: '6.2.0' }),
          arg.token('KEEPTTL', { since: '6.0.0' }),
        ],
        arg.optional,
      ),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [
      {
        ...firstKey('RW', 'access', 'update', 'variable_flags'),
        notes: 'GET also reads the key',
      },
    ],
    keyFlags: setKeyFlags,
    applyVersionFor: versionOfSet,
    since: '1.0.0',
    summary: 'Set a key to a string, whatever it was before.',
    complexity: 'O(1)',
    run: set,
    runAlone: (keyspace, args) => set(keyspace, args, true),
    beginRun: setRun,
    keyEvents: setEvents,
    replyAtCommit: setReplyAtCommit,
  },
  {
    name: 'strlen',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '2.2.0',
    summary: 'Count the bytes of a string.',
    complexity: 'O(1)',
    run: strlen,
  },
]);
