// Commands that return scores, ranks and numbers of members.

import type { Buffer } from 'node:buffer';
import {
  double,
  type ErrorReply,
  errors,
  nullArrayReply,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import { sortedSetType } from '../sorted-set.js';
import { parseMemberRange, parseScoreRange, type Range } from './bounds.js';

const zcard: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, sortedSetType);
  return set === null ? errors.wrongType : (set?.count ?? 0);
};

const zscore: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, sortedSetType);
  return set === null ? errors.wrongType : scoreReply(set?.score(args[2] as Buffer));
};

const zmscore: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, sortedSetType);
  if (set === null) return errors.wrongType;
  return args.slice(2).map((member) => scoreReply(set?.score(member)));
};

function scoreReply(score: number | undefined): Reply {
  return score === undefined ? null : double(score);
}

function countIn(parse: (min: Buffer, max: Buffer) => Range | ErrorReply): DataCommand['run'] {
  return (keyspace, args) => {
    const range = parse(args[2] as Buffer, args[3] as Buffer);
    if (typeof range !== 'function') return range;
    const set = keyspace.read(args[1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    if (set === undefined) return 0;
    const { first, end } = range(set);
    return Math.max(0, end - first);
  };
}

function rankFrom(end: 'lowest' | 'highest'): DataCommand['run'] {
  return (keyspace, args) => {
    const [name, key, member, option] = args as [Buffer, Buffer, Buffer, Buffer | undefined];
    if (args.length > 4) return wrongArity(name.toString('latin1').toLowerCase());
    if (option !== undefined && !isWord(option, 'withscore')) return errors.syntax;
    const set = keyspace.read(key, sortedSetType);
    if (set === null) return errors.wrongType;
    const rank = set?.rank(member);
    if (set === undefined || rank === undefined)
      return option === undefined ? null : nullArrayReply;
    const fromEnd = end === 'lowest' ? rank : set.count - 1 - rank;
    return option === undefined ? fromEnd : [fromEnd, scoreReply(set.score(member))];
  };
}

const facts = {
  group: 'sorted-set',
  applyVersion: 2,
  flags: ['readonly', 'fast'],
  keySpecs: [firstKey('RO', 'access')],
} as const;

export const sortedSetReads = commandRows(facts, [
  {
    name: 'zcard',
    arity: 2,
    arguments: [arg.key()],
    keySpecs: [firstKey('RO')],
    since: '1.2.0',
    summary: 'Count the members of a sorted set.',
    complexity: 'O(1)',
    run: zcard,
  },
  {
    name: 'zcount',
    arity: 4,
    arguments: [arg.key(), arg.double('min'), arg.double('max')],
    since: '2.0.0',
    summary: 'Count the members in a range of scores.',
    complexity: 'O(log N) for N members in the sorted set',
    run: countIn(parseScoreRange),
  },
  {
    name: 'zlexcount',
    arity: 4,
    arguments: [arg.key(), arg.string('min'), arg.string('max')],
    since: '2.8.9',
    summary: 'Count the members in an alphabetical range.',
    complexity: 'O(log N) for N members in the sorted set',
    run: countIn(parseMemberRange),
  },
  {
    name: 'zmscore',
    arity: -3,
    arguments: [arg.key(), arg.string('member', arg.multiple)],
    since: '6.2.0',
    summary: 'Return the scores of several members.',
    complexity: 'O(N) for N members',
    run: zmscore,
  },
  {
    name: 'zrank',
    arity: -3,
    arguments: [arg.key(), arg.string('member'), arg.token('WITHSCORE', arg.optional)],
    since: '2.0.0',
    summary: "Return a member's rank, counted from the lowest one.",
    complexity: 'O(log N) for N members in the sorted set',
    run: rankFrom('lowest'),
  },
  {
    name: 'zrevrank',
    arity: -3,
    arguments: [arg.key(), arg.string('member'), arg.token('WITHSCORE', arg.optional)],
    since: '2.0.0',
    summary: "Return a member's rank, counted from the highest one.",
    complexity: 'O(log N) for N members in the sorted set',
    run: rankFrom('highest'),
  },
  {
    name: 'zscore',
    arity: 3,
    arguments: [arg.key(), arg.string('member')],
    since: '1.2.0',
    summary: "Return a member's score.",
    complexity: 'O(1)',
    run: zscore,
  },
]);
