// Commands that remove and return the members with the lowest or highest scores.

import type { Buffer } from 'node:buffer';
import { double, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import {
  blockingMultiplePop,
  blockingPop,
  multiplePop,
  type PopForm,
} from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import { type ScoredMember, type SortedSet, sortedSetType } from '../sorted-set.js';
import type { Ranks } from './bounds.js';
import { scoredMembers } from './replies.js';

export const notPositive = errorReply('ERR value is out of range, must be positive');

export const ends = ['min', 'max'] as const;
export type End = (typeof ends)[number];

function take(set: SortedSet, end: End, count: number): ScoredMember[] {
  const { first, end: last } = ranksAtEnd(set, end, count);
  const members = set.slice(first, last);
  set.removeRanks(first, last);
  return end === 'min' ? members : members.reverse();
}

export function ranksAtEnd({ count }: SortedSet, end: End, taken: number): Ranks {
  return end === 'min'
    ? { first: 0, end: Math.min(taken, count) }
    : { first: Math.max(0, count - taken), end: count };
}

function popFrom(end: End): DataCommand['run'] {
  return (keyspace, args): Reply => {
    if (args.length > 3) return errors.syntax;
    const given = args[2] === undefined ? 1 : parseInteger(args[2]);
    if (given === undefined || given < 0) return notPositive;
    const set = keyspace.edit(args[1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    if (args[2] !== undefined) {
      const { first, end: last } = ranksAtEnd(set, end, Number(given));
      const reply = scoredMembers(set, first, last, end === 'max');
      set.removeRanks(first, last);
      keyspace.save(set);
      return reply;
    }
    const members = take(set, end, 1);
    keyspace.save(set);
    // A single member is not in a pair of its own, not even in RESP3.
    return members.flatMap(({ member, score }) => [member, double(score)]);
  };
}

const popForm: PopForm<SortedSet, End> = {
  type: sortedSetType,
  ends,
  take: (set, end, count) =>
    take(set, end, count).map(({ member, score }) => [member, double(score)]),
  eventOf: (end) => `zpop${end}`,
};

const popFacts = {
  arity: -2,
  flags: ['write', 'fast'],
  keySpecs: [firstKey('RW', 'access', 'delete')],
  since: '5.0.0',
  complexity: 'O(M log N) for M members popped, N in the sorted set',
} as const;

const blockingPopFacts = {
  flags: ['write', 'fast', 'blocking'],
  since: '5.0.0',
  complexity: 'O(K + log N) for K keys, N members in the sorted set',
} as const;

export const sortedSetPops = commandRows({ group: 'sorted-set', applyVersion: 2 }, [
  {
    ...blockingPop(popForm, 'min'),
    ...blockingPopFacts,
    name: 'bzpopmin',
    summary:
      'Pop the lowest member of the first sorted set that has any, and wait while all are empty.',
  },
  {
    ...blockingPop(popForm, 'max'),
    ...blockingPopFacts,
    name: 'bzpopmax',
    summary:
      'Pop the highest member of the first sorted set that has any, and wait while all are empty.',
  },
  {
    name: 'bzmpop',
    since: '7.0.0',
    summary: 'Do what ZMPOP does, and wait while all sorted sets are empty.',
    complexity: 'O(K + M log N) for K keys, M members popped, N in the sorted set',
    ...blockingMultiplePop(popForm),
  },
  {
    ...popFacts,
    name: 'zpopmin',
    arguments: [arg.key(), arg.integer('count', arg.optional)],
    summary: 'Pop the lowest members of a sorted set.',
    run: popFrom('min'),
  },
  {
    ...popFacts,
    name: 'zpopmax',
    arguments: [arg.key(), arg.integer('count', arg.optional)],
    summary: 'Pop the highest members of a sorted set.',
    run: popFrom('max'),
  },
  {
    name: 'zmpop',
    since: '7.0.0',
    summary: 'Pop the lowest or highest members of the first sorted set that has any.',
    complexity: 'O(K + M log N) for K keys, M members popped, N in the sorted set',
    ...multiplePop(popForm),
  },
]);
