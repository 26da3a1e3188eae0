// ZRANGE, and the older commands that do a part of it.

import type { Buffer } from 'node:buffer';
import {
  BulkWriter,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import type { PagedElements } from '../../../keyspace/containers/paged/paged-elements.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type ScoredMember, type SortedSet, sortedSetType } from '../sorted-set.js';
import {
  parseMemberRange,
  parseRankRange,
  parseScoreRange,
  type Range,
  type Ranked,
  type Ranks,
} from './bounds.js';
import { scoredMembers, storeMembers } from './replies.js';

const limitNeedsBy = errorReply(
  'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX',
);
const noScoresByLex = errorReply(
  'ERR syntax error, WITHSCORES not supported in combination with BYLEX',
);

type By = 'rank' | 'score' | 'lex';

const parsers = { rank: parseRankRange, score: parseScoreRange, lex: parseMemberRange };

interface Form {
  /** Given by the name of the command; otherwise by its options. */
  readonly by?: By;
  readonly isReverse?: boolean;
  readonly isStored?: true;
}

interface Wanted {
  readonly by: By;
  readonly range: Range;
  readonly isReverse: boolean;
  readonly hasScores: boolean;
  readonly offset: number;
  /** Negative when there is no limit. */
  readonly limit: number;
}

/** `args` has the ends of the range and then options. */
function parse(
  keyspace: Pick<Keyspace, 'features'>,
  args: readonly Buffer[],
  form: Form,
): Wanted | ErrorReply {
  let { by, isReverse } = form;
  let hasScores = false;
  let offset = 0;
  let limit = -1;
  for (let i = 2; i < args.length; i++) {
    const option = args[i] as Buffer;
    if (!form.isStored && isWord(option, 'withscores')) {
      hasScores = true;
    } else if (isWord(option, 'limit') && args.length - i > 2) {
      const given = [args[i + 1], args[i + 2]].map((text) => parseInteger(text as Buffer));
      if (given.includes(undefined)) return errors.notInteger;
      [offset, limit] = given.map(Number) as [number, number];
      i += 2;
    } else if (isReverse === undefined && isWord(option, 'rev')) {
      isReverse = true;
    } else if (by === undefined && isWord(option, 'bylex')) {
      by = 'lex';
    } else if (by === undefined && isWord(option, 'byscore')) {
      by = 'score';
    } else {
      return errors.syntax;
    }
  }
  by ??= 'rank';
  isReverse ??= false;
  if (limit !== -1 && by === 'rank') return limitNeedsBy;
  // A range of ranks takes `LIMIT offset -1`, and ignores it.
  if (by === 'rank' && keyspace.features.rankRangeIgnoresLimit) offset = 0;
  if (hasScores && by === 'lex') return noScoresByLex;
  const [from, to] = args as [Buffer, Buffer];
  const isFromMax = isReverse && by !== 'rank';
  const range = isFromMax ? parsers[by](to, from) : parsers[by](from, to);
  if (typeof range !== 'function') return range;
  return { by, range, isReverse, hasScores, offset, limit };
}

/** The ranks from the first one up to the end. */
function ranksOf(set: Ranked, wanted: Wanted): { readonly first: number; readonly end: number } {
  const { by, range, isReverse, offset, limit } = wanted;
  const { count } = set;
  let { first, end } = range(set);
  // Ranks count from the other end.
  if (isReverse && by === 'rank') [first, end] = [count - end, count - first];
  if (offset < 0) return { first: 0, end: 0 };
  const length = limit < 0 ? end - first - offset : Math.min(limit, end - first - offset);
  if (length <= 0) return { first: 0, end: 0 };
  first = isReverse ? end - offset - length : first + offset;
  return { first, end: first + length };
}

const predictedForms: Readonly<Record<string, Form>> = {
  zrange: {},
  zrangestore: { isStored: true },
  zrevrange: { by: 'rank', isReverse: true },
  zrangebyscore: { by: 'score', isReverse: false },
  zrevrangebyscore: { by: 'score', isReverse: true },
  zrangebylex: { by: 'lex', isReverse: false },
  zrevrangebylex: { by: 'lex', isReverse: true },
  zremrangebyrank: { by: 'rank' },
  zremrangebyscore: { by: 'score' },
  zremrangebylex: { by: 'lex' },
};

/**
 * For a forecast: the ranks that a command would return or remove from this key. It reads nothing,
 * so those of a range of names are an estimate.
 */
export function predictRanks(
  set: SortedSet,
  paged: PagedElements,
  name: string,
  args: readonly Buffer[],
  key: Buffer,
): Ranks | undefined {
  const form = predictedForms[name];
  const keyAt = form?.isStored ? 2 : 1;
  if (form === undefined || !args[keyAt]!.equals(key)) return undefined;
  const { budget } = set.data.owner;
  const wanted = parse(budget, args.slice(keyAt + 1), form);
  if ('kind' in wanted) return undefined;
  const estimated: Ranked = {
    count: set.count,
    countBefore: (bound) => set.countBefore(bound),
    countBeforeByLex: (bound) =>
      bound.member === undefined
        ? set.countBefore(bound)
        : paged.ranks.estimateBefore(bound.member),
  };
  let ranks: Ranks | undefined;
  // An entry may be paused, and must not pay for this.
  budget.free(() => {
    ranks = ranksOf(estimated, wanted);
  });
  return ranks;
}

function select(set: SortedSet, wanted: Wanted): ScoredMember[] {
  const { first, end } = ranksOf(set, wanted);
  const members = set.slice(first, end);
  return wanted.isReverse ? members.reverse() : members;
}

function rangeOf(form: Form): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const wanted = parse(keyspace, args.slice(2), form);
    if ('kind' in wanted) return wanted;
    const set = keyspace.read(args[1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    const { first, end } = set === undefined ? { first: 0, end: 0 } : ranksOf(set, wanted);
    if (wanted.hasScores) return scoredMembers(set, first, end, wanted.isReverse);
    const members = new BulkWriter(keyspace.budget);
    if (set !== undefined) {
      set.visitStored(first, end, wanted.isReverse, (bytes, start, nameEnd) => {
        members.add(bytes, start, nameEnd);
      });
    }
    return members.reply('array');
  };
}

const zrangestore: DataCommand['run'] = (keyspace, args) => {
  const wanted = parse(keyspace, args.slice(3), { isStored: true });
  if ('kind' in wanted) return wanted;
  const set = keyspace.read(args[2] as Buffer, sortedSetType);
  if (set === null) return errors.wrongType;
  return storeMembers(keyspace, args[1] as Buffer, set === undefined ? [] : select(set, wanted));
};

const facts = {
  group: 'sorted-set',
  applyVersion: 2,
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
  arity: -4,
  complexity: 'O(log N + M) for N members in the sorted set, M returned',
} as const;

export const sortedSetRanges = commandRows(facts, [
  {
    name: 'zrange',
    arguments: [
      arg.key(),
      arg.string('start'),
      arg.string('stop'),
      arg.oneOfTokens('sortby', ['BYSCORE', 'BYLEX'], {
        since: '6.2.0',
        ...arg.optional,
      }),
      arg.token('REV', { since: '6.2.0', ...arg.optional }),
      arg.limit({ since: '6.2.0' }),
      arg.token('WITHSCORES', arg.optional),
    ],
    since: '1.2.0',
    summary: 'Return the members in a range: of ranks, of scores, or alphabetical.',
    run: rangeOf({}),
  },
  {
    name: 'zrevrange',
    arguments: [
      arg.key(),
      arg.integer('start'),
      arg.integer('stop'),
      arg.token('WITHSCORES', arg.optional),
    ],
    since: '1.2.0',
    summary: 'Return the members in a range of ranks, the highest first.',
    run: rangeOf({ by: 'rank', isReverse: true }),
  },
  {
    name: 'zrangebyscore',
    arguments: [
      arg.key(),
      arg.double('min'),
      arg.double('max'),
      arg.token('WITHSCORES', { since: '2.0.0', ...arg.optional }),
      arg.limit(),
    ],
    since: '1.0.5',
    summary: 'Return the members in a range of scores.',
    run: rangeOf({ by: 'score', isReverse: false }),
  },
  {
    name: 'zrevrangebyscore',
    arguments: [
      arg.key(),
      arg.double('max'),
      arg.double('min'),
      arg.token('WITHSCORES', arg.optional),
      arg.limit(),
    ],
    since: '2.2.0',
    summary: 'Return the members in a range of scores, the highest first.',
    run: rangeOf({ by: 'score', isReverse: true }),
  },
  {
    name: 'zrangebylex',
    arguments: [arg.key(), arg.string('min'), arg.string('max'), arg.limit()],
    since: '2.8.9',
    summary: 'Return the members in an alphabetical range.',
    run: rangeOf({ by: 'lex', isReverse: false }),
  },
  {
    name: 'zrevrangebylex',
    arguments: [arg.key(), arg.string('max'), arg.string('min'), arg.limit()],
    since: '2.8.9',
    summary: 'Return the members in an alphabetical range, the last first.',
    run: rangeOf({ by: 'lex', isReverse: true }),
  },
  {
    name: 'zrangestore',
    arity: -5,
    arguments: [
      arg.key('dst'),
      arg.key('src', { keySpecIndex: 1 }),
      arg.string('min'),
      arg.string('max'),
      arg.oneOfTokens('sortby', ['BYSCORE', 'BYLEX'], arg.optional),
      arg.token('REV', arg.optional),
      arg.limit(),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('OW', 'update'), secondKey('RO', 'access')],
    since: '6.2.0',
    summary: 'Store the members that ZRANGE would return.',
    complexity: 'O(log N + M log M) for N members in the sorted set, M stored',
    run: zrangestore,
    keyEvents: unlessRemoved('zrangestore'),
  },
]);
