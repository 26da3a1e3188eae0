// LMOVEM and BLMOVEM, which move several elements at once.
// https://redis.io/docs/latest/commands/lmovem/

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errors, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import {
  type BlockingPop,
  blockingRow,
  withTimeout,
} from '../../../keyspace/command-api/blocking.js';
import { noCount } from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type EffectRule, elementsOf } from '../../shared/effects.js';
import { listType } from '../list.js';
import { moveArguments, parseEnd } from './arguments.js';
import { lmoveEvents } from './elements.js';

interface BatchMove {
  readonly source: Buffer;
  readonly target: Buffer;
  readonly isFromLeft: boolean;
  readonly isToLeft: boolean;
  readonly count: number;
  /** Nothing moves unless the source has so many elements. */
  readonly countMin: number;
  /** BULK: the elements have the same order in the target. OBO: they are pushed as they come. */
  readonly keepsOrder: boolean;
}

const oneElement = { count: 1, countMin: 1, keepsOrder: true };

/** `source destination LEFT|RIGHT LEFT|RIGHT`, and from `optionsAt` on the number of elements. */
function parseMove(args: readonly Buffer[], optionsAt: number): BatchMove | ErrorReply {
  const isFromLeft = parseEnd(args[3]!);
  const isToLeft = parseEnd(args[4]!);
  if (isFromLeft === undefined || isToLeft === undefined) return errors.syntax;
  const amount = args.length === optionsAt ? oneElement : parseAmount(args.slice(optionsAt));
  if ('kind' in amount) return amount;
  return { source: args[1]!, target: args[2]!, isFromLeft, isToLeft, ...amount };
}

/** `COUNT|EXACTLY count OBO|BULK`. */
function parseAmount(options: readonly Buffer[]): typeof oneElement | ErrorReply {
  if (options.length !== 3) return errors.syntax;
  const [selector, countText, order] = options as [Buffer, Buffer, Buffer];
  const isExact = isWord(selector, 'exactly');
  if (!isExact && !isWord(selector, 'count')) return errors.syntax;
  const given = parseInteger(countText);
  if (given === undefined || given < 1) return noCount;
  const keepsOrder = isWord(order, 'bulk');
  if (!keepsOrder && !isWord(order, 'obo')) return errors.syntax;
  const count = Number(given);
  return { count, countMin: isExact ? count : 1, keepsOrder };
}

/** Replies with the elements in the order that they have in the target, or with null. */
function moveBatch(keyspace: Keyspace, move: BatchMove): Reply {
  const { isFromLeft, isToLeft } = move;
  const source = keyspace.edit(move.source, listType);
  if (source === null) return errors.wrongType;
  if (source.count < move.countMin) return null;
  const isRotation = move.source.equals(move.target);
  const target = isRotation ? source : keyspace.edit(move.target, listType);
  if (target === null) return errors.wrongType;
  const count = Math.min(move.count, source.count);
  // Each element gets an object. Those of a list beyond memory would not fit, however short.
  keyspace.budget.copy(0, count);
  const elements = source.range(isFromLeft ? 0 : source.count - count, count);
  // One by one, the element that leaves last ends up outermost.
  if (!move.keepsOrder && isFromLeft === isToLeft) elements.reverse();
  source.drop(count, isFromLeft);
  target.push(inOrderOfPush(elements, isToLeft), isToLeft);
  keyspace.save(source);
  if (!isRotation) keyspace.save(target);
  return elements;
}

function inOrderOfPush(elements: readonly Buffer[], isToLeft: boolean): readonly Buffer[] {
  return isToLeft ? elements.toReversed() : elements;
}

function parseBlocking(args: readonly Buffer[]): BlockingPop | ErrorReply {
  const move = parseMove(args, 6);
  if ('kind' in move) return move;
  const pop = withTimeout(args[5]!, [move.source], 'list', (keyspace) => moveBatch(keyspace, move));
  return 'kind' in pop ? pop : { ...pop, awaited: { ...pop.awaited, countMin: move.countMin } };
}

/** A Redis replica before 8.10 does not know these commands, and gets a push and a pop. */
export const batchMoveEffects: EffectRule = (log, { db, args, reply, keys }) => {
  if (keys.length === 0) return;
  const [source, target] = [args[1]!, args[2]!];
  const [isFromLeft, isToLeft] = [parseEnd(args[3]!)!, parseEnd(args[4]!)!];
  const elements = elementsOf(reply);
  const push = [isToLeft ? 'LPUSH' : 'RPUSH', target, ...inOrderOfPush(elements, isToLeft)];
  const pop = [isFromLeft ? 'LPOP' : 'RPOP', source, elements.length];
  if (!source.equals(target) || isFromLeft !== isToLeft) {
    for (const words of [push, pop]) log.add(db, words);
    return;
  }
  // Here the pop has to come first. If it emptied the list, the key would lose its expiry time, so
  // the other end gets an element for this moment.
  const hold = [isToLeft ? 'RPUSH' : 'LPUSH', source, ''];
  const release = [isToLeft ? 'RPOP' : 'LPOP', source];
  for (const words of [hold, pop, push, release]) log.add(db, words);
};

const amountArgument = arg.block(
  'how-many',
  [
    arg.oneOf('selector', [
      arg.integer('count', { token: 'COUNT' }),
      arg.integer('exactly', { token: 'EXACTLY' }),
    ]),
    arg.oneOfTokens('ordering', ['OBO', 'BULK']),
  ],
  arg.optional,
);

export const batchMoveCommands = commandRows(
  {
    group: 'list',
    applyVersion: 22,
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '8.10.0',
    complexity: 'O(N) for N elements moved',
    keyEvents: lmoveEvents,
  },
  [
    {
      name: 'blmovem',
      arity: -6,
      arguments: [...moveArguments, arg.double('timeout'), amountArgument],
      flags: ['write', 'denyoom', 'blocking'],
      summary: 'Do what LMOVEM does, and wait while the first list has too few elements.',
      ...blockingRow(parseBlocking),
    },
    {
      name: 'lmovem',
      arity: -5,
      arguments: [...moveArguments, amountArgument],
      flags: ['write', 'denyoom'],
      summary: 'Move elements from an end of one list to an end of another, and return them.',
      run: (keyspace, args) => {
        const move = parseMove(args, 5);
        return 'kind' in move ? move : moveBatch(keyspace, move);
      },
    },
  ],
);
