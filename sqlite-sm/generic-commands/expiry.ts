// Expiry of keys. https://redis.io/docs/latest/commands/expire/
//
// The absolute time is stored, computed once from the entry's stamp, so a replica that applies the
// entry a day later stores the same.

import type { Buffer } from 'node:buffer';
import type { ErrorReply, Reply } from '../../resp/internal.js';
import { errorReply, errors } from '../../resp/internal.js';
import { add, type Integer, multiply, parseInteger } from '../base/integers.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../keyspace/command-api/event-rules.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { firstKey } from '../keyspace/command-api/table.js';
import { expiryColumn } from '../keyspace/key-head.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Expiry } from '../memory/entries.js';

const conflictWithNx = errorReply(
  'ERR NX and XX, GT or LT options at the same time are not compatible',
);
const conflictGtLt = errorReply('ERR GT and LT options at the same time are not compatible');

/** `originMs`: the time from which the amount counts, in milliseconds since the epoch. */
function expireFrom(
  keyspace: Keyspace,
  args: readonly Buffer[],
  commandName: string,
  unitMs: number,
  originMs: number,
): Reply {
  const condition = parseCondition(args);
  if ('kind' in condition) return condition;
  const amount = parseInteger(args[2] as Buffer);
  if (amount === undefined) return errors.notInteger;
  const milliseconds = multiply(amount, unitMs);
  const expiresMs = milliseconds === undefined ? undefined : add(milliseconds, originMs);
  if (expiresMs === undefined) {
    return errorReply(`ERR invalid expire time in '${commandName}' command`);
  }

  const head = keyspace.findHead(args[1] as Buffer);
  if (head === undefined) return 0;
  if (!isMet(condition, keyspace.expiryOf(head), expiresMs)) return 0;
  // A time in the past deletes the key at once, and counts as success.
  if (expiresMs <= keyspace.nowMs) keyspace.remove(head);
  else keyspace.setExpiry(head, expiresMs);
  return 1;
}

const conditionWords = ['nx', 'xx', 'gt', 'lt'] as const;
type Condition = Record<(typeof conditionWords)[number], boolean>;

function parseCondition(args: readonly Buffer[]): Condition | ErrorReply {
  const condition: Condition = { nx: false, xx: false, gt: false, lt: false };
  for (let i = 3; i < args.length; i++) {
    const option = args[i] as Buffer;
    const word = conditionWords.find((candidate) => isWord(option, candidate));
    if (word === undefined) return errorReply(`ERR Unsupported option ${option.toString()}`);
    condition[word] = true;
  }
  const { nx, xx, gt, lt } = condition;
  if (nx && (xx || gt || lt)) return conflictWithNx;
  if (gt && lt) return conflictGtLt;
  return condition;
}

/** For GT and LT, a key without expiry counts as the latest. */
function isMet({ nx, xx, gt, lt }: Condition, old: Expiry, next: Integer): boolean {
  if (old === null) return !xx && !gt;
  if (nx) return false;
  if (gt && next <= old) return false;
  return !(lt && next >= old);
}

/** Rounds to the nearest second. The negative codes for "no key" and "no expiry" stay. */
function toSeconds(milliseconds: Integer): Integer {
  if (typeof milliseconds === 'bigint') return (milliseconds + 500n) / 1000n;
  return milliseconds < 0 ? milliseconds : Math.floor((milliseconds + 500) / 1000);
}

/** Milliseconds that the key has left; -1 without expiry, -2 without key. */
function remainingMs(keyspace: Keyspace, name: Buffer): Integer {
  const head = keyspace.readHead(name);
  if (head === undefined) return -2;
  const expiresMs = keyspace.expiryOf(head);
  if (expiresMs === null) return -1;
  // The key is not due, so its expiry is later, and the result is never out of range.
  return add(expiresMs, -keyspace.nowMs) as Integer;
}

/** When the key expires, in milliseconds since the epoch; -1 without expiry, -2 without key. */
function expiryTime(keyspace: Keyspace, name: Buffer): Integer {
  const head = keyspace.readHead(name);
  return head === undefined ? -2 : (keyspace.expiryOf(head) ?? -1);
}

function persist(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const head = keyspace.findHead(args[1] as Buffer);
  if (head === undefined || head[expiryColumn] === null) return 0;
  keyspace.setExpiry(head, null);
  return 1;
}

const conditionArgument: arg.Argument = arg.oneOfTokens('condition', conditionWords, {
  since: '7.0.0',
  ...arg.optional,
});

const setterFacts = {
  arity: -3,
  flags: ['write', 'fast'],
  keySpecs: [firstKey('RW', 'update')],
  keyEvents: unlessRemoved('expire'),
} as const;

const getterFacts = {
  arity: 2,
  arguments: [arg.key()],
  flags: ['readonly', 'fast'],
  keySpecs: [firstKey('RO', 'access')],
} as const;

export const expiryCommands = commandRows({ group: 'generic', complexity: 'O(1)' }, [
  {
    ...setterFacts,
    name: 'expire',
    arguments: [arg.key(), arg.integer('seconds'), conditionArgument],
    since: '1.0.0',
    summary: 'Let a key expire after some seconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'expire', 1000, keyspace.nowMs),
  },
  {
    ...setterFacts,
    name: 'expireat',
    arguments: [arg.key(), arg.unixTime('unix-time-seconds'), conditionArgument],
    since: '1.2.0',
    summary: 'Let a key expire at a Unix time in seconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'expireat', 1000, 0),
  },
  {
    ...getterFacts,
    name: 'expiretime',
    since: '7.0.0',
    summary: 'Return the Unix time in seconds at which a key expires.',
    run: (keyspace, args) => toSeconds(expiryTime(keyspace, args[1]!)),
  },
  {
    name: 'persist',
    arity: 2,
    arguments: [arg.key()],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    since: '2.2.0',
    summary: 'Let a key never expire.',
    run: persist,
  },
  {
    ...setterFacts,
    name: 'pexpire',
    arguments: [arg.key(), arg.integer('milliseconds'), conditionArgument],
    since: '2.6.0',
    summary: 'Let a key expire after some milliseconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'pexpire', 1, keyspace.nowMs),
  },
  {
    ...setterFacts,
    name: 'pexpireat',
    arguments: [arg.key(), arg.unixTime('unix-time-milliseconds'), conditionArgument],
    since: '2.6.0',
    summary: 'Let a key expire at a Unix time in milliseconds.',
    run: (keyspace, args) => expireFrom(keyspace, args, 'pexpireat', 1, 0),
  },
  {
    ...getterFacts,
    name: 'pexpiretime',
    since: '7.0.0',
    summary: 'Return the Unix time in milliseconds at which a key expires.',
    run: (keyspace, args) => expiryTime(keyspace, args[1]!),
  },
  {
    ...getterFacts,
    name: 'pttl',
    tips: ['nondeterministic_output'],
    since: '2.6.0',
    summary: 'Return the milliseconds until a key expires.',
    run: (keyspace, args) => remainingMs(keyspace, args[1]!),
  },
  {
    ...getterFacts,
    name: 'ttl',
    tips: ['nondeterministic_output'],
    since: '1.0.0',
    summary: 'Return the seconds until a key expires.',
    run: (keyspace, args) => toSeconds(remainingMs(keyspace, args[1]!)),
  },
]);
