// Unions, intersections and differences. The members of a plain set have a score of 1.

import { Buffer } from 'node:buffer';
import {
  BulkWriter,
  double,
  type ErrorReply,
  errorReply,
  errors,
  pairsReply,
  type Reply,
} from '../../../../resp/internal.js';
import type { Budget } from '../../../base/budget.js';
import { parseDouble } from '../../../base/doubles.js';
import { parseInteger } from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import { versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { countedKeys, type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type PlainSet, setType } from '../../set/set.js';
import { keptName, releaseIfCold } from '../../shared/operands.js';
import { compareMembers, SortedSet, sortedSetType } from '../sorted-set.js';
import { storeMembers } from './replies.js';

const notAWeight = errorReply('ERR weight value is not a float');
const negativeLimit = errorReply("ERR LIMIT can't be negative");

type Aggregate = (a: number, b: number) => number;

const aggregates: readonly (readonly [string, Aggregate])[] = [
  // The sum of the two infinities is 0 here.
  ['sum', (a, b) => numberOr0(a + b)],
  // A score that is not a number has no effect.
  ['min', (a, b) => (Number.isNaN(b) ? a : Math.min(a, b))],
  ['max', (a, b) => (Number.isNaN(b) ? a : Math.max(a, b))],
];

function numberOr0(value: number): number {
  return Number.isNaN(value) ? 0 : value;
}

type Members = SortedSet | PlainSet;

interface Source {
  readonly set: Members;
  readonly weight: number;
}

interface Wanted {
  /** One source for each key. A key that is named several times has the same set each time. */
  readonly sources: readonly Source[];
  readonly aggregate: Aggregate;
  /** AGGREGATE COUNT: the sum, with every score taken as 1. */
  readonly counts: boolean;
  readonly hasScores: boolean;
  /** 0 when there is no limit. */
  readonly limit: number;
}

interface Form {
  readonly hasWeights?: true;
  readonly hasScores?: true;
  readonly hasLimit?: true;
}

/** `args` has the number of keys, the keys, and options. */
function parse(
  keyspace: Keyspace,
  commandName: string,
  args: readonly Buffer[],
  form: Form,
): Wanted | ErrorReply {
  const given = parseInteger(args[0] as Buffer);
  if (given === undefined) return errors.notInteger;
  if (given < 1)
    return errorReply(`ERR at least 1 input key is needed for '${commandName}' command`);
  const keyCount = Number(given);
  if (keyCount > args.length - 1) return errors.syntax;
  keyspace.budget.spendFor('sortedSetCombination', 1);
  const sets: Members[] = [];
  const byEntry = new Map<number, Members>();
  for (const key of args.slice(1, 1 + keyCount)) {
    const found = keyspace.readOneOf<Members>(key, [sortedSetType, setType]);
    if (found === null) return errors.wrongType;
    const set = found ?? keyspace.create(key, sortedSetType);
    releaseIfCold(keyspace, set);
    const { entry } = set.data;
    if (!byEntry.has(entry)) byEntry.set(entry, set);
    sets.push(byEntry.get(entry) as Members);
  }
  const options = parseOptions(
    args.slice(1 + keyCount),
    keyCount,
    form,
    keyspace.features.redis88Commands,
  );
  if ('kind' in options) return options;
  const { weights, ...rest } = options;
  return { ...rest, sources: sets.map((set, i) => ({ set, weight: weights[i] ?? 1 })) };
}

interface Options extends Omit<Wanted, 'sources'> {
  readonly weights: readonly number[];
}

function parseOptions(
  args: readonly Buffer[],
  keyCount: number,
  form: Form,
  mayCount: boolean,
): Options | ErrorReply {
  let aggregate = aggregates[0]?.[1] as Aggregate;
  let weights: readonly number[] = [];
  let counts = false;
  let hasScores = false;
  let limit = 0;
  for (let i = 0; i < args.length; i++) {
    const option = args[i] as Buffer;
    const next = args[i + 1];
    if (form.hasWeights && isWord(option, 'weights') && args.length - i > keyCount) {
      const given = args.slice(i + 1, i + 1 + keyCount).map(parseDouble);
      if (given.includes(undefined)) return notAWeight;
      weights = given as number[];
      i += keyCount;
    } else if (form.hasWeights && isWord(option, 'aggregate') && next !== undefined) {
      counts = mayCount && isWord(next, 'count');
      const found = counts ? aggregates[0] : aggregates.find(([word]) => isWord(next, word));
      if (found === undefined) return errors.syntax;
      aggregate = found[1];
      i++;
    } else if (form.hasScores && isWord(option, 'withscores')) {
      hasScores = true;
    } else if (form.hasLimit && isWord(option, 'limit') && next !== undefined) {
      const given = parseInteger(next);
      if (given === undefined || given < 0) return negativeLimit;
      limit = Number(given);
      i++;
    } else {
      return errors.syntax;
    }
  }
  return { aggregate, counts, weights, hasScores, limit };
}

/** `countAt`: the position of the number of keys. */
function versionFor(countAt: number): (args: readonly Buffer[]) => number {
  return (args) => {
    const keyCount = Number((args[countAt] && parseInteger(args[countAt])) ?? 0);
    const options = args.slice(countAt + 1 + keyCount);
    return versionIf(
      options.some((option) => isWord(option, 'count')),
      'redis88Commands',
    );
  };
}

/** A member in memory, and the score that it comes to have. */
interface Combined {
  /** A view. */
  readonly member: Buffer;
  score: number;
}

type Combine = (wanted: Wanted) => Combined[];

/** In any order, until the callback returns false. */
function walk(set: Members, onMember: (member: Buffer, score: number) => boolean): void {
  if (!(set instanceof SortedSet)) return set.walkLive(({ name }) => onMember(name as Buffer, 1));
  set.walk(Number.NEGATIVE_INFINITY, ({ name, detail }) => onMember(name as Buffer, detail!));
}

function scoreIn(set: Members, member: Buffer): number | undefined {
  if (set instanceof SortedSet) return set.score(member);
  return set.has(member) ? 1 : undefined;
}

const union: Combine = ({ sources, aggregate, counts }) => {
  const all: Combined[] = [];
  const byText = new Map<string, Combined>();
  // Each set is read once, however many weights it has.
  const read = new Map<Members, { readonly members: Combined[]; readonly scores: number[] }>();
  for (const { set, weight } of bySize(sources)) {
    let known = read.get(set);
    if (known === undefined) {
      known = { members: [], scores: [] };
      const { members, scores } = known;
      walk(set, (member, score) => {
        const text = mapKeyOf(member);
        let combined = byText.get(text);
        if (combined === undefined) {
          set.data.owner.budget.copy(member.length, 2);
          set.data.owner.budget.handle(member.length);
          combined = { member: keptName(set, member), score: Number.NaN };
          byText.set(text, combined);
          all.push(combined);
        }
        members.push(combined);
        return scores.push(counts ? 1 : score) > 0;
      });
      read.set(set, known);
    }
    const { members, scores } = known;
    for (let i = 0; i < members.length; i++) {
      const combined = members[i] as Combined;
      const score = numberOr0((scores[i] as number) * weight);
      // The combined score is not a number until the first score has been added.
      const isFirst = Number.isNaN(combined.score);
      combined.score = isFirst ? score : aggregate(combined.score, score);
    }
  }
  return all;
};

const intersection: Combine = ({ sources, aggregate, counts, limit }) => {
  const [first, ...others] = bySize(sources) as [Source, ...Source[]];
  const otherSets = [...new Set(others.map(({ set }) => set))].filter((set) => set !== first.set);
  const scores = new Map<Members, number>();
  const found: Combined[] = [];
  walk(first.set, (member, firstScore) => {
    const own = counts ? 1 : firstScore;
    scores.set(first.set, own);
    for (const set of otherSets) {
      const score = scoreIn(set, member);
      if (score === undefined) return true;
      scores.set(set, counts ? 1 : score);
    }
    let score = numberOr0(own * first.weight);
    for (const { set, weight } of others) {
      score = aggregate(score, (scores.get(set) as number) * weight);
    }
    first.set.data.owner.budget.copy(0);
    return found.push({ member: keptName(first.set, member), score }) !== limit;
  });
  return found;
};

const difference: Combine = ({ sources }) => {
  const [first, ...others] = sources.map(({ set }) => set) as [Members, ...Members[]];
  const found: Combined[] = [];
  if (others.includes(first)) return found;
  const excluding = [...new Set(others)];
  walk(first, (member, score) => {
    const isExcluded = excluding.some((set) => scoreIn(set, member) !== undefined);
    if (isExcluded) return true;
    first.data.owner.budget.copy(0);
    return found.push({ member: keptName(first, member), score }) > 0;
  });
  return found;
};

/** The smallest first, as in Redis, because sums of doubles depend on their order. */
function bySize(sources: readonly Source[]): Source[] {
  const counts = new Map(sources.map(({ set }) => [set, 0]));
  for (const set of counts.keys()) counts.set(set, set.count);
  const countOf = ({ set }: Source): number => counts.get(set) as number;
  return sources.toSorted((a, b) => countOf(a) - countOf(b));
}

function answer(commandName: string, combine: Combine, form: Form): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const wanted = parse(keyspace, commandName, args.slice(1), form);
    if ('kind' in wanted) return wanted;
    const members = combine(wanted);
    if (form.hasLimit) return members.length;
    sort(keyspace.budget, members);
    if (wanted.hasScores) {
      const pairs = members.map(({ member, score }): [Buffer, Reply] => {
        keyspace.budget.copy(member.length, 2);
        return [Buffer.from(member), double(score)];
      });
      return pairsReply(pairs);
    }
    const texts = new BulkWriter(keyspace.budget);
    for (const { member } of members) texts.add(member);
    return texts.reply('array');
  };
}

function store(commandName: string, combine: Combine, form: Form): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const wanted = parse(keyspace, commandName, args.slice(2), form);
    if ('kind' in wanted) return wanted;
    return storeMembers(keyspace, args[1] as Buffer, sort(keyspace.budget, combine(wanted)));
  };
}

function sort(budget: Budget, members: Combined[]): Combined[] {
  budget.spend(budget.prices.sortedElement * members.length);
  return members.sort(compareMembers);
}

const weightArguments: readonly arg.Argument[] = [
  arg.integer('weight', { token: 'WEIGHTS', ...arg.optionalMultiple }),
  arg.oneOf(
    'aggregate',
    [arg.token('SUM'), arg.token('MIN'), arg.token('MAX'), arg.token('COUNT', { since: '8.8.0' })],
    {
      token: 'AGGREGATE',
      ...arg.optional,
    },
  ),
];

const facts = { group: 'sorted-set', applyVersion: 2 } as const;

function bothForms(
  name: string,
  what: string,
  storeSince: string,
  complexity: string,
  combine: Combine,
  form: Form,
): readonly DataCommand[] {
  return commandRows(facts, [
    {
      name,
      arity: -3,
      arguments: [
        arg.integer('numkeys'),
        arg.key('key', arg.multiple),
        ...(form.hasWeights ? weightArguments : []),
        arg.token('WITHSCORES', arg.optional),
      ],
      flags: ['readonly'],
      keySpecs: [countedKeys(1, 'RO', 'access')],
      since: '6.2.0',
      summary: `Return the members that ${what}.`,
      complexity,
      ...(form.hasWeights && { applyVersionFor: versionFor(1) }),
      run: answer(name, combine, { ...form, hasScores: true }),
    },
    {
      name: `${name}store`,
      arity: -4,
      arguments: [
        arg.key('destination'),
        arg.integer('numkeys'),
        arg.key('key', { keySpecIndex: 1, ...arg.multiple }),
        ...(form.hasWeights ? weightArguments : []),
      ],
      flags: ['write', 'denyoom'],
      keySpecs: [firstKey('OW', 'update'), countedKeys(2, 'RO', 'access')],
      since: storeSince,
      summary: `Store the members that ${what}.`,
      complexity,
      ...(form.hasWeights && { applyVersionFor: versionFor(2) }),
      run: store(`${name}store`, combine, form),
      keyEvents: unlessRemoved(`${name}store`),
    },
  ]);
}

export const sortedSetCombinations: readonly DataCommand[] = [
  ...bothForms(
    'zunion',
    'any of the sorted sets has, with combined scores',
    '2.0.0',
    'O(N + M log M) for N members in all sets, M in the result',
    union,
    { hasWeights: true },
  ),
  ...bothForms(
    'zinter',
    'all the sorted sets have, with combined scores',
    '2.0.0',
    'O(K * N + M log M) for K keys, N members in the smallest set, M in the result',
    intersection,
    { hasWeights: true },
  ),
  ...bothForms(
    'zdiff',
    'only the first sorted set has',
    '6.2.0',
    'O(K * N + M log M) for K keys, N members in the first set, M in the result',
    difference,
    {},
  ),
  ...commandRows(facts, [
    {
      name: 'zintercard',
      arity: -3,
      arguments: [
        arg.integer('numkeys'),
        arg.key('key', arg.multiple),
        arg.integer('limit', { token: 'LIMIT', ...arg.optional }),
      ],
      flags: ['readonly'],
      keySpecs: [countedKeys(1, 'RO', 'access')],
      since: '7.0.0',
      summary: 'Count the members that all the sorted sets have.',
      complexity: 'O(K * N) for K keys, N members in the smallest set',
      run: answer('zintercard', intersection, { hasLimit: true }),
    },
  ]),
];
