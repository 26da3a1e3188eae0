// Commands that add and remove members, and change scores.

import type { Buffer } from 'node:buffer';
import {
  double,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../../../resp/internal.js';
import { parseDouble } from '../../../base/doubles.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type ScoredMember, sortedSetType } from '../sorted-set.js';
import { parseMemberRange, parseRankRange, parseScoreRange, type Range } from './bounds.js';

const notCompatible = (options: string): ErrorReply =>
  errorReply(`ERR ${options} options at the same time are not compatible`);
const oneIncrement = errorReply('ERR INCR option supports a single increment-element pair');
const notANumber = errorReply('ERR resulting score is not a number (NaN)');

export const noOptions = { nx: false, xx: false, gt: false, lt: false, ch: false, incr: false };
type AddOptions = typeof noOptions;
const optionNames = Object.keys(noOptions) as (keyof AddOptions)[];

function zadd(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { options, pairs } = parseAddition(args);
  return add(keyspace, args[1] as Buffer, pairs, options);
}

const zaddEvents = eventsOfEach(({ args }) =>
  parseAddition(args).options.incr ? ['zincr'] : ['zadd'],
);

/** The options stand before the first score. */
function parseAddition(args: readonly Buffer[]): {
  readonly options: AddOptions;
  readonly pairs: readonly Buffer[];
} {
  // No option begins with a digit, and most commands have none.
  if (isDigit((args[2] as Buffer)[0])) return { options: noOptions, pairs: args.slice(2) };
  const options = { ...noOptions };
  let at = 2;
  for (; at < args.length; at++) {
    const name = optionNames.find((word) => isWord(args[at] as Buffer, word));
    if (name === undefined) break;
    options[name] = true;
  }
  return { options, pairs: args.slice(at) };
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= 0x30 && byte <= 0x39;
}

const asIncrement = { ...noOptions, incr: true };

function zincrby(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return add(keyspace, args[1] as Buffer, args.slice(2), asIncrement);
}

/** `pairs` has scores and members in turn. */
function add(
  keyspace: Keyspace,
  key: Buffer,
  pairs: readonly Buffer[],
  options: AddOptions,
): Reply {
  const { nx, xx, gt, lt, incr } = options;
  if (pairs.length === 0 || pairs.length % 2 !== 0) return errors.syntax;
  if (nx && xx) return notCompatible('XX and NX');
  if ((nx && (gt || lt)) || (gt && lt)) return notCompatible('GT, LT, and/or NX');
  if (incr && pairs.length > 2) return oneIncrement;
  const members: ScoredMember[] = [];
  for (let i = 0; i < pairs.length; i += 2) {
    const score = parseDouble(pairs[i] as Buffer);
    if (score === undefined) return errors.notFloat;
    members.push({ member: pairs[i + 1] as Buffer, score });
  }
  return addMembers(keyspace, key, members, options);
}

/** The options must not contradict each other. */
export function addMembers(
  keyspace: Keyspace,
  key: Buffer,
  members: readonly ScoredMember[],
  { nx, xx, gt, lt, ch, incr }: AddOptions,
): Reply {
  const set = keyspace.edit(key, sortedSetType);
  if (set === null) return errors.wrongType;
  let added = 0;
  let changed = 0;
  let result: number | undefined;
  for (const { member, score: given } of members) {
    const before = set.score(member);
    const score = incr ? (before ?? 0) + given : given;
    if (Number.isNaN(score)) return notANumber;
    if (before === undefined ? xx : nx || (lt && score >= before) || (gt && score <= before)) {
      continue;
    }
    result = score;
    set.set(member, score);
    if (before === undefined) added++;
    else if (before !== score) changed++;
  }
  if (added > 0) set.expect(members.length, 0);
  keyspace.save(set);
  if (incr) return result === undefined ? null : double(result);
  return ch ? added + changed : added;
}

function zrem(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const set = keyspace.edit(args[1] as Buffer, sortedSetType);
  if (set === null) return errors.wrongType;
  let count = 0;
  for (let i = 2; i < args.length; i++) if (set.delete(args[i] as Buffer)) count++;
  keyspace.save(set);
  return count;
}

function removeRange(parse: (from: Buffer, to: Buffer) => Range | ErrorReply): DataCommand['run'] {
  return (keyspace, args) => {
    const [, key, from, to] = args as [Buffer, Buffer, Buffer, Buffer];
    const range = parse(from, to);
    if (typeof range !== 'function') return range;
    const set = keyspace.edit(key, sortedSetType);
    if (set === null) return errors.wrongType;
    const { first, end } = range(set);
    if (first < end) set.removeRanks(first, end);
    keyspace.save(set);
    return Math.max(0, end - first);
  };
}

const removeRangeFacts = {
  arity: 4,
  flags: ['write'],
  keySpecs: [firstKey('RW', 'delete')],
  complexity: 'O(log N + M) for N members in the sorted set, M deleted',
} as const;

export const sortedSetChanges = commandRows({ group: 'sorted-set', applyVersion: 2 }, [
  {
    name: 'zadd',
    arity: -4,
    arguments: [
      arg.key(),
      arg.oneOfTokens('condition', ['NX', 'XX'], {
        since: '3.0.2',
        ...arg.optional,
      }),
      arg.oneOfTokens('comparison', ['GT', 'LT'], {
        since: '6.2.0',
        ...arg.optional,
      }),
      { ...arg.token('CH', { since: '3.0.2', ...arg.optional }), name: 'change' },
      { ...arg.token('INCR', { since: '3.0.2', ...arg.optional }), name: 'increment' },
      arg.block('data', [arg.double('score'), arg.string('member')], arg.multiple),
    ],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    since: '1.2.0',
    summary: 'Set the scores of members, and add those that are new.',
    complexity: 'O(M log N) for M members, N in the sorted set',
    run: zadd,
    keyEvents: zaddEvents,
  },
  {
    name: 'zincrby',
    arity: 4,
    arguments: [arg.key(), arg.integer('increment'), arg.string('member')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '1.2.0',
    summary: "Add an amount to a member's score.",
    complexity: 'O(log N) for N members in the sorted set',
    run: zincrby,
    keyEvents: ['zincr'],
  },
  {
    name: 'zrem',
    arity: -3,
    arguments: [arg.key(), arg.string('member', arg.multiple)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete')],
    since: '1.2.0',
    summary: 'Delete members of a sorted set.',
    complexity: 'O(M log N) for M members, N in the sorted set',
    run: zrem,
  },
  {
    ...removeRangeFacts,
    name: 'zremrangebyrank',
    arguments: [arg.key(), arg.integer('start'), arg.integer('stop')],
    since: '2.0.0',
    summary: 'Delete the members in a range of ranks.',
    run: removeRange(parseRankRange),
  },
  {
    ...removeRangeFacts,
    name: 'zremrangebyscore',
    arguments: [arg.key(), arg.double('min'), arg.double('max')],
    since: '1.2.0',
    summary: 'Delete the members in a range of scores.',
    run: removeRange(parseScoreRange),
  },
  {
    ...removeRangeFacts,
    name: 'zremrangebylex',
    arguments: [arg.key(), arg.string('min'), arg.string('max')],
    since: '2.8.9',
    summary: 'Delete the members in an alphabetical range.',
    run: removeRange(parseMemberRange),
  },
]);
