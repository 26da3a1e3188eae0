// Commands that remove and return the members with the lowest or highest scores.

import { Buffer } from 'node:buffer';
import {
  double,
  type ErrorReply,
  errorReply,
  errors,
  nullArrayReply,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import {
  blockingRow,
  keysBeforeTimeout,
  withTimeout,
} from '../../../keyspace/command-api/blocking.js';
import { eventsOfEach, type KeyEvents } from '../../../keyspace/command-api/event-rules.js';
import {
  type MultiplePop,
  multiplePopArguments,
  parseMultiplePop,
} from '../../../keyspace/command-api/multiple-pop.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { countedKeys, type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type ScoredMember, type SortedSet, sortedSetType } from '../sorted-set.js';
import { scoredMembers } from './replies.js';

const notPositive = errorReply('ERR value is out of range, must be positive');

const ends = ['min', 'max'] as const;
type End = (typeof ends)[number];

function take(set: SortedSet, end: End, count: number): ScoredMember[] {
  const { first, last } = ranksOf(set, end, count);
  const members = set.slice(first, last);
  set.removeRanks(first, last);
  return end === 'min' ? members : members.reverse();
}

/** `last` is excluded. */
function ranksOf(
  { count }: SortedSet,
  end: End,
  taken: number,
): { readonly first: number; readonly last: number } {
  return end === 'min'
    ? { first: 0, last: Math.min(taken, count) }
    : { first: Math.max(0, count - taken), last: count };
}

function popFrom(end: End): DataCommand['run'] {
  return (keyspace, args): Reply => {
    if (args.length > 3) return errors.syntax;
    const given = args[2] === undefined ? 1 : parseInteger(args[2]);
    if (given === undefined || given < 0) return notPositive;
    const set = keyspace.edit(args[1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    if (args[2] !== undefined) {
      const { first, last } = ranksOf(set, end, Number(given));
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

/** From the first key that exists. Undefined: none does. The name is a copy, for a reply. */
function popFromFirst(
  keyspace: Keyspace,
  { names, end, count }: MultiplePop<End>,
): { readonly name: Buffer; readonly members: readonly ScoredMember[] } | ErrorReply | undefined {
  for (const name of names) {
    const set = keyspace.edit(name, sortedSetType);
    if (set === null) return errors.wrongType;
    if (set.count === 0) continue;
    const members = take(set, end, count);
    keyspace.save(set);
    return { name: Buffer.from(name), members };
  }
  return undefined;
}

function popMultiple(keyspace: Keyspace, wanted: MultiplePop<End>): Reply {
  const popped = popFromFirst(keyspace, wanted);
  if (popped === undefined) return nullArrayReply;
  if ('kind' in popped) return popped;
  return [popped.name, popped.members.map(({ member, score }) => [member, double(score)])];
}

const zmpop: DataCommand['run'] = (keyspace, args) => {
  const wanted = parseMultiplePop(args, 1, ends);
  return 'kind' in wanted ? wanted : popMultiple(keyspace, wanted);
};

/** `timeout numkeys key [key …] MIN|MAX [COUNT count]`. */
const bzmpop = blockingRow((args) => {
  const wanted = parseMultiplePop(args, 2, ends);
  if ('kind' in wanted) return wanted;
  return withTimeout(args[1] as Buffer, wanted.names, 'zset', (keyspace) =>
    popMultiple(keyspace, wanted),
  );
});

/** `countIndex`: the position of `numkeys`. */
function popEvents(countIndex: number): KeyEvents {
  return eventsOfEach(({ args }) => {
    const { end } = parseMultiplePop(args, countIndex, ends) as MultiplePop<End>;
    return [`zpop${end}`];
  });
}

/** `key [key …] timeout`. */
function blockingPop(end: End): Pick<DataCommand, 'run' | 'awaits'> {
  return blockingRow((args) => {
    const names = args.slice(1, -1);
    return withTimeout(args.at(-1) as Buffer, names, 'zset', (keyspace) => {
      const popped = popFromFirst(keyspace, { names, end, count: 1 });
      if (popped === undefined) return nullArrayReply;
      if ('kind' in popped) return popped;
      const { member, score } = popped.members[0] as ScoredMember;
      return [popped.name, member, double(score)];
    });
  });
}

const popFacts = {
  arity: -2,
  flags: ['write', 'fast'],
  keySpecs: [firstKey('RW', 'access', 'delete')],
  since: '5.0.0',
  complexity: 'O(M log N) for M members popped, N in the sorted set',
} as const;

const blockingPopFacts = {
  arity: -3,
  flags: ['write', 'fast', 'blocking'],
  keySpecs: [keysBeforeTimeout],
  since: '5.0.0',
  complexity: 'O(K + log N) for K keys, N members in the sorted set',
} as const;

export const sortedSetPops = commandRows({ group: 'sorted-set', applyVersion: 2 }, [
  {
    ...blockingPopFacts,
    name: 'bzpopmin',
    arguments: [arg.key('key', arg.multiple), arg.double('timeout')],
    summary:
      'Pop the lowest member of the first sorted set that has any, and wait while all are empty.',
    ...blockingPop('min'),
    keyEvents: ['zpopmin'],
  },
  {
    ...blockingPopFacts,
    name: 'bzpopmax',
    arguments: [arg.key('key', arg.multiple), arg.double('timeout')],
    summary:
      'Pop the highest member of the first sorted set that has any, and wait while all are empty.',
    ...blockingPop('max'),
    keyEvents: ['zpopmax'],
  },
  {
    name: 'bzmpop',
    arity: -5,
    arguments: [arg.double('timeout'), ...multiplePopArguments(ends)],
    flags: ['write', 'blocking'],
    keySpecs: [countedKeys(2, 'RW', 'access', 'delete')],
    since: '7.0.0',
    summary: 'Do what ZMPOP does, and wait while all sorted sets are empty.',
    complexity: 'O(K + M log N) for K keys, M members popped, N in the sorted set',
    ...bzmpop,
    keyEvents: popEvents(2),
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
    arity: -4,
    arguments: multiplePopArguments(ends),
    flags: ['write'],
    keySpecs: [countedKeys(1, 'RW', 'access', 'delete')],
    since: '7.0.0',
    summary: 'Pop the lowest or highest members of the first sorted set that has any.',
    complexity: 'O(K + M log N) for K keys, M members popped, N in the sorted set',
    run: zmpop,
    keyEvents: popEvents(1),
  },
]);
