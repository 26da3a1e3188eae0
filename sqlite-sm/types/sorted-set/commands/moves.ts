// Commands that move members, with their scores, from one sorted set to another.
// https://redis.io/docs/latest/commands/zmove/

import { Buffer } from 'node:buffer';
import {
  type DoubleReply,
  double,
  type ErrorReply,
  errorReply,
  errors,
  nullArrayReply,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { parseTimeout } from '../../../keyspace/command-api/blocking.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { noCount } from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type Awaited, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import type { EffectRule } from '../../shared/effects.js';
import {
  objectsOfMember,
  type ScoredMember,
  type SortedSet,
  sortedSetType,
} from '../sorted-set.js';
import { parseScoreRange, type Range, type Ranks } from './bounds.js';
import { type End, ends, notPositive, ranksAtEnd } from './pops.js';

const noMemberCount = errorReply('ERR num-members should be greater than 0');
const bothConditions = errorReply('ERR XX and NX options at the same time are not compatible');

/** Which members ZMOVE or BZMOVE takes. */
export interface Selection {
  readonly from: End | Range;
  /** Infinite for a whole range. */
  readonly count: number;
}

/** Removes members from the source, and returns copies of them. */
type Take = (source: SortedSet, target: SortedSet) => readonly ScoredMember[];

function moveMembers(keyspace: Keyspace, args: readonly Buffer[], take: Take): Reply {
  const [, sourceName, targetName] = args as [Buffer, Buffer, Buffer];
  const source = keyspace.edit(sourceName, sortedSetType);
  if (source === null) return errors.wrongType;
  if (source.count === 0 || sourceName.equals(targetName)) return nullArrayReply;
  const target = keyspace.edit(targetName, sortedSetType);
  if (target === null) return errors.wrongType;
  const members = take(source, target);
  for (const { member, score } of members) target.set(member, score);
  keyspace.save(source);
  keyspace.save(target);
  if (members.length === 0) return nullArrayReply;
  return members.map(({ member, score }) => [member, double(score)]);
}

// ---------------------------------------------------------------------------- by score

/** The arguments of ZMOVE: `source destination MIN|MAX|BYSCORE min max [COUNT count]`. */
export function parseSelection(args: readonly Buffer[]): Selection | ErrorReply {
  const isRange = isWord(args[3]!, 'byscore') && args.length >= 6;
  const from = isRange ? parseScoreRange(args[4]!, args[5]!) : parseEnd(args[3]!);
  if (typeof from === 'object') return from;
  const options = args.slice(isRange ? 6 : 4);
  if (options.length === 0) return { from, count: isRange ? Number.POSITIVE_INFINITY : 1 };
  const count = parseCount(options, 0);
  return typeof count === 'number' ? { from, count } : count;
}

/** The arguments of BZMOVE: `source destination MIN|MAX timeout [COUNT count]`. */
export function parseBlockingSelection(
  args: readonly Buffer[],
): (Selection & { readonly timeoutMs: number }) | ErrorReply {
  const from = parseEnd(args[3]!);
  if (typeof from === 'object') return from;
  const timeoutMs = parseTimeout(args[4]!);
  if (typeof timeoutMs !== 'number') return timeoutMs;
  const count = args.length === 5 ? 1 : parseCount(args.slice(5), 1);
  return typeof count === 'number' ? { from, count, timeoutMs } : count;
}

function parseEnd(text: Buffer): End | ErrorReply {
  return ends.find((end) => isWord(text, end)) ?? errors.syntax;
}

function parseCount(options: readonly Buffer[], least: 0 | 1): number | ErrorReply {
  if (options.length !== 2 || !isWord(options[0]!, 'count')) return errors.syntax;
  const count = parseInteger(options[1]!);
  if (count !== undefined && count >= least) return Number(count);
  return least === 0 ? notPositive : noCount;
}

export function selectedRanks(set: SortedSet, { from, count }: Selection): Ranks {
  if (typeof from === 'string') return ranksAtEnd(set, from, count);
  const { first, end } = from(set);
  return { first, end: Math.max(first, Math.min(end, first + count)) };
}

function moveSelected(
  keyspace: Keyspace,
  args: readonly Buffer[],
  selection: Selection | ErrorReply,
): Reply {
  if ('kind' in selection) return selection;
  return moveMembers(keyspace, args, (source) => {
    const { first, end } = selectedRanks(source, selection);
    if (first === end) return [];
    const members = source.slice(first, end);
    source.removeRanks(first, end);
    return selection.from === 'max' ? members.reverse() : members;
  });
}

function awaitedByMove(args: readonly Buffer[]): Awaited | ErrorReply | undefined {
  const selection = parseBlockingSelection(args);
  if ('kind' in selection) return selection;
  // A sorted set moves nothing to itself, so there is nothing to wait for.
  if (args[1]!.equals(args[2]!)) return undefined;
  return { names: [args[1]!], type: sortedSetType.name, timeoutMs: selection.timeoutMs };
}

// ---------------------------------------------------------------------------- by name

interface NamedMembers {
  readonly names: readonly Buffer[];
  /** Whether a member has to be in the target already, or must not be. Undefined: either. */
  readonly isInTarget: boolean | undefined;
}

/** `source destination MEMBERS count member [member …]`, with NX or XX before or behind them. */
function parseNamedMembers(args: readonly Buffer[]): NamedMembers | ErrorReply {
  let names: readonly Buffer[] | undefined;
  let isInTarget: boolean | undefined;
  for (let at = 3; at < args.length; at++) {
    const word = args[at]!;
    if (isWord(word, 'nx') || isWord(word, 'xx')) {
      if (isInTarget === isWord(word, 'nx')) return bothConditions;
      isInTarget = isWord(word, 'xx');
    } else if (isWord(word, 'members') && names === undefined && at + 1 < args.length) {
      const count = parseInteger(args[at + 1]!);
      if (count === undefined || count < 1) return noMemberCount;
      names = args.slice(at + 2, at + 2 + Number(count));
      if (names.length < count) return errors.syntax;
      at += 1 + names.length;
    } else return errors.syntax;
  }
  return names === undefined ? errors.syntax : { names, isInTarget };
}

function zmovemember(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const wanted = parseNamedMembers(args);
  if ('kind' in wanted) return wanted;
  const { names, isInTarget } = wanted;
  return moveMembers(keyspace, args, (source, target) => {
    const members: ScoredMember[] = [];
    for (const name of names) {
      const score = source.score(name);
      if (score === undefined) continue;
      if (isInTarget !== undefined && isInTarget !== (target.score(name) !== undefined)) continue;
      keyspace.budget.copy(name.length, objectsOfMember);
      source.delete(name);
      members.push({ member: Buffer.from(name), score });
    }
    return members;
  });
}

// ---------------------------------------------------------------------------- the table

/** A Redis replica before 8.12 does not know these commands, and gets a removal and an addition. */
export const moveEffects: EffectRule = (log, { db, args, reply }) => {
  if (!Array.isArray(reply)) return;
  const moved = reply as [member: Buffer, score: DoubleReply][];
  log.add(db, ['ZREM', args[1]!, ...moved.map(([member]) => member)]);
  log.add(db, ['ZADD', args[2]!, ...moved.flatMap(([member, score]) => [score.value, member])]);
};

const keyArguments = [arg.key('source'), arg.key('destination', { keySpecIndex: 1 })];
const countArgument = arg.integer('count', { token: 'COUNT', ...arg.optional });

export const sortedSetMoves = commandRows(
  {
    group: 'sorted-set',
    applyVersion: 22,
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'update')],
    since: '8.12.0',
    complexity: 'O(M log N) for M members moved, N in the larger sorted set',
    keyEvents: eventsOfEach(({ args }, { name }) => [name.equals(args[1]!) ? 'zrem' : 'zadd']),
  },
  [
    {
      name: 'bzmove',
      arity: -5,
      arguments: [
        ...keyArguments,
        arg.oneOfTokens('where', ends),
        arg.double('timeout'),
        countArgument,
      ],
      flags: ['write', 'denyoom', 'blocking'],
      summary: 'Do what ZMOVE does with MIN or MAX, and wait while the first sorted set is empty.',
      run: (keyspace, args) => moveSelected(keyspace, args, parseBlockingSelection(args)),
      awaits: awaitedByMove,
    },
    {
      name: 'zmove',
      arity: -4,
      arguments: [
        ...keyArguments,
        arg.oneOf('selection', [
          arg.token('MIN'),
          arg.token('MAX'),
          arg.block('score-range', [
            arg.token('BYSCORE'),
            arg.double('score-min'),
            arg.double('score-max'),
          ]),
        ]),
        countArgument,
      ],
      summary: 'Move the lowest or highest members, or a range of scores, to another sorted set.',
      run: (keyspace, args) => moveSelected(keyspace, args, parseSelection(args)),
    },
    {
      name: 'zmovemember',
      arity: -6,
      arguments: [
        ...keyArguments,
        arg.oneOfTokens('condition', ['NX', 'XX'], arg.optional),
        arg.block('members', [arg.integer('num-members'), arg.string('member', arg.multiple)], {
          token: 'MEMBERS',
        }),
      ],
      summary: 'Move the named members to another sorted set.',
      run: zmovemember,
    },
  ],
);
