// Unions, intersections and differences of sets.

import type { Buffer } from 'node:buffer';
import {
  BulkWriter,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../../../keyspace/command-api/event-rules.js';
import { noKeys } from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  allKeys,
  countedKeys,
  type DataCommand,
  firstKey,
  type KeySpec,
} from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { releaseIfCold } from '../../shared/operands.js';
import { type PlainSet, setType } from '../set.js';

const tooManyKeys = errorReply("ERR Number of keys can't be greater than number of args");
const negativeLimit = errorReply("ERR LIMIT can't be negative");

/**
 * So many members of a set are looked at before a walk through all of them. Each is far from the
 * one before.
 */
const spreadMembers = 1024;
const spreadStep = 633;

/** Undefined where there is no such key. */
type Sets = readonly (PlainSet | undefined)[];

/** Calls back with each member of the result, until it returns false. They are views. */
type Combine = (sets: Sets, onMember: (member: Buffer) => boolean) => void;

/**
 * The sets in the order of the keys. A key that is repeated behind the first key counts once, so
 * that repetitions cost nothing. Null when a value is not a set.
 */
function readSets(keyspace: Keyspace, keys: readonly Buffer[]): Sets | null {
  const [first, ...others] = keys.map((key) => {
    const set = keyspace.read(key, setType);
    if (set) releaseIfCold(keyspace, set);
    return set;
  });
  if (first === null || others.includes(null)) return null;
  const byEntry = new Map(others.map((set) => [set?.data.entry, set as PlainSet | undefined]));
  return [first, ...byEntry.values()];
}

const union: Combine = (sets, onMember) => {
  // As text with one character for each byte.
  const known = new Set<string>();
  for (const set of sets) {
    set?.walkMembers((member) => {
      const { size } = known;
      if (sets.length > 1) {
        if (known.add(mapKeyOf(member)).size === size) return true;
        set.data.owner.budget.copy(member.length);
      }
      return onMember(member);
    });
  }
};

/** As `union`, but a member of several sets comes several times. */
const sum: Combine = (sets, onMember) => {
  for (const set of sets) set?.walkMembers(onMember);
};

const intersection: Combine = (sets, onMember) => {
  if (sets.includes(undefined)) return;
  const [first, ...others] = smallestFirst(sets as readonly PlainSet[]);
  first?.walkMembers((member) => !others.every((set) => set.has(member)) || onMember(member));
};

function smallestFirst(sets: readonly PlainSet[]): PlainSet[] {
  return sets
    .map((set) => ({ set, count: set.count }))
    .sort((a, b) => a.count - b.count)
    .map(({ set }) => set);
}

/**
 * Whether so many common members are found among some from everywhere in the smallest set. Members
 * that came at the same time are often in the same sets, so a walk from the first member on may
 * long find nothing.
 */
function hasSoMany(sets: Sets, limit: number): boolean {
  if (sets.includes(undefined)) return false;
  const [first, ...others] = smallestFirst(sets as readonly PlainSet[]);
  if (first === undefined || first.count < 2 * spreadMembers) return false;
  first.data.owner.budget.visit(spreadMembers);
  const distance = first.count / spreadMembers;
  let count = 0;
  for (let i = 0; i < spreadMembers && count < limit; i++) {
    const member = first.at(Math.floor(((i * spreadStep) % spreadMembers) * distance));
    if (others.every((set) => set.has(member))) count++;
  }
  return count === limit;
}

const difference: Combine = ([first, ...others], onMember) => {
  if (first === undefined) return;
  const excluding = others.filter((set) => set !== undefined);
  // Many small sets are quicker to go through than to ask about each member.
  const memberCount = excluding.reduce((sum, { count }) => sum + count, 0);
  if (memberCount < first.count * (excluding.length - 1)) {
    const excluded = new Set<string>();
    for (const set of excluding) {
      set.walkMembers((member) => {
        if (!first.has(member)) return true;
        first.data.owner.budget.copy(member.length);
        return excluded.add(mapKeyOf(member)).size > 0;
      });
    }
    first.walkMembers((member) => excluded.has(mapKeyOf(member)) || onMember(member));
    return;
  }
  first.walkMembers((member) => excluding.some((set) => set.has(member)) || onMember(member));
};

function answer(combine: Combine): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const sets = readSets(keyspace, args.slice(1));
    if (sets === null) return errors.wrongType;
    const members = new BulkWriter(keyspace.budget);
    combine(sets, (member) => {
      members.add(member);
      return true;
    });
    return members.reply('set');
  };
}

function store(combine: Combine): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const target = args[1] as Buffer;
    const sets = readSets(keyspace, args.slice(2));
    if (sets === null) return errors.wrongType;
    // The target may be one of them, so it stays until the result is complete.
    const result = keyspace.create(target, setType);
    combine(sets, (member) => {
      result.add(member);
      return true;
    });
    const { count } = result;
    keyspace.putInPlace(result);
    return count;
  };
}

/** Counts the members of a result, up to `limit`, which may be infinite. */
type Count = (keyspace: Keyspace, sets: Sets, limit: number) => number;

function countOf(combine: Combine): Count {
  return (_keyspace, sets, limit) => {
    let count = 0;
    combine(sets, () => ++count < limit);
    // A union goes on with its next set.
    return Math.min(count, limit);
  };
}

const countIntersection: Count = (keyspace, sets, limit) => {
  const isSampled = Number.isFinite(limit) && keyspace.features.sampledIntersections;
  return isSampled && hasSoMany(sets, limit) ? limit : countOf(intersection)(keyspace, sets, limit);
};

/** `numkeys key [key …] [LIMIT limit]`. The count is exact also with APPROX. */
function cardinality(count: Count, takesApprox = false): DataCommand['run'] {
  return (keyspace, args) => {
    const keyCount = parseInteger(args[1] as Buffer);
    if (keyCount === undefined || keyCount < 1) return noKeys;
    if (keyCount > args.length - 2) return tooManyKeys;
    const end = 2 + Number(keyCount);
    const limit = parseLimit(args.slice(end), takesApprox);
    if (typeof limit !== 'number') return limit;
    const sets = readSets(keyspace, args.slice(2, end));
    return sets === null ? errors.wrongType : count(keyspace, sets, limit);
  };
}

function parseLimit(options: readonly Buffer[], takesApprox: boolean): number | ErrorReply {
  let limit = 0;
  for (let at = 0; at < options.length; at++) {
    const option = options[at] as Buffer;
    if (takesApprox && isWord(option, 'approx')) continue;
    const value = options[++at];
    if (value === undefined || !isWord(option, 'limit')) return errors.syntax;
    const given = parseInteger(value);
    if (given === undefined || given < 0) return negativeLimit;
    limit = Number(given);
  }
  return limit === 0 ? Number.POSITIVE_INFINITY : limit;
}

const facts = { group: 'set', applyVersion: 2 } as const;

function bothForms(
  name: string,
  what: string,
  complexity: string,
  combine: Combine,
  storeFlags: readonly ['OW' | 'RW', 'update'],
  /** For the form that stores, where members may come several times. */
  collect = combine,
): readonly DataCommand[] {
  const sources: KeySpec = { ...allKeys(1, 'RO', 'access'), beginIndex: 2 };
  return commandRows(facts, [
    {
      name,
      arity: -2,
      arguments: [arg.key('key', arg.multiple)],
      flags: ['readonly'],
      keySpecs: [allKeys(1, 'RO', 'access')],
      tips: ['nondeterministic_output_order'],
      since: '1.0.0',
      summary: `Return the members that ${what}.`,
      complexity,
      run: answer(combine),
    },
    {
      name: `${name}store`,
      arity: -3,
      arguments: [arg.key('destination'), arg.key('key', { keySpecIndex: 1, ...arg.multiple })],
      flags: ['write', 'denyoom'],
      keySpecs: [firstKey(...storeFlags), sources],
      since: '1.0.0',
      summary: `Store the members that ${what}.`,
      complexity,
      run: store(collect),
      keyEvents: unlessRemoved(`${name}store`),
    },
  ]);
}

const total = 'O(N) for N members in all sets';
const smallestTimesSets = 'O(K * N) for K keys, N members in the smallest set';

const cardinalityFacts = {
  ...facts,
  arity: -3,
  arguments: [
    arg.integer('numkeys'),
    arg.key('key', arg.multiple),
    arg.integer('limit', { token: 'LIMIT', ...arg.optional }),
  ],
  flags: ['readonly'],
  keySpecs: [countedKeys(1, 'RO', 'access')],
} as const;

export const setCombinations: readonly DataCommand[] = [
  ...bothForms('sdiff', 'only the first set has', total, difference, ['OW', 'update']),
  ...bothForms('sinter', 'all the sets have', smallestTimesSets, intersection, ['RW', 'update']),
  ...bothForms('sunion', 'any of the sets has', total, union, ['OW', 'update'], sum),
  ...commandRows(cardinalityFacts, [
    {
      name: 'sdiffcard',
      applyVersion: 22,
      since: '8.10.0',
      summary: 'Count the members that only the first set has.',
      complexity: total,
      run: cardinality(countOf(difference)),
    },
    {
      name: 'sintercard',
      since: '7.0.0',
      summary: 'Count the members that all the sets have.',
      complexity: smallestTimesSets,
      run: cardinality(countIntersection),
    },
    {
      name: 'sunioncard',
      applyVersion: 22,
      arguments: cardinalityFacts.arguments.toSpliced(2, 0, arg.token('APPROX', arg.optional)),
      since: '8.10.0',
      summary: 'Count the members that any of the sets has.',
      complexity: total,
      run: cardinality(countOf(union), true),
    },
  ]),
];
