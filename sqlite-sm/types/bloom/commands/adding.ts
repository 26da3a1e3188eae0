// The commands that create Bloom filters and add items.

import type { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  okReply,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import { parseDouble } from '../../../base/doubles.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type BloomFilter, bloomType } from '../bloom-filter.js';
import { capacityMax, expansionMax, firstShape, isTooLarge } from '../shape.js';
import { notFound, row, save, tooLarge } from './rows.js';

interface Wishes {
  errorRate: number;
  capacity: number;
  /** 0: the filter does not grow. */
  expansion: number;
}

const defaults: Readonly<Wishes> = { errorRate: 0.01, capacity: 100, expansion: 2 };
/** As in Redis, a higher rate is lowered to this one. */
const errorRateMax = 0.25;

const exists = errorReply('ERR item exists');
const full = errorReply('ERR non scaling filter is full');
const cannotExpand = errorReply('Nonscaling filters cannot expand');

function reserve(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 7) return wrongArity('bf.reserve');
  const wishes = parseReserve(args);
  if ('kind' in wishes) return wishes;
  const filter = keyspace.edit(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  if (filter.count > 0) return exists;
  if (!create(filter, wishes)) return tooLarge;
  save(keyspace, filter);
  return okReply;
}

function parseReserve(args: readonly Buffer[]): Wishes | ErrorReply {
  const errorRate = parseDouble(args[2]!);
  if (errorRate === undefined) return errorReply('ERR bad error rate');
  if (!isErrorRate(errorRate))
    return errorReply('ERR error rate must be in the range (0.000000, 1.000000)');
  if (parseInteger(args[3]!) === undefined) return errorReply('ERR bad capacity');
  const capacity = parseWithin(args[3]!, 1, capacityMax);
  if (capacity === undefined)
    return errorReply(`ERR capacity must be in the range [1, ${capacityMax}]`);
  let expansion: number | undefined;
  let isNonScaling = false;
  for (let at = 4; at < args.length; at++) {
    if (isWord(args[at]!, 'nonscaling')) {
      isNonScaling = true;
      continue;
    }
    if (!isWord(args[at]!, 'expansion')) return errors.syntax;
    const text = args[++at];
    if (text === undefined) return errorReply('ERR no expansion');
    if (parseInteger(text) === undefined) return errorReply('ERR bad expansion');
    expansion = parseWithin(text, 0, expansionMax);
    if (expansion === undefined)
      return errorReply(`ERR expansion must be in the range [0, ${expansionMax}]`);
  }
  if (isNonScaling && (expansion ?? 0) > 0) return cannotExpand;
  return { errorRate, capacity, expansion: isNonScaling ? 0 : (expansion ?? defaults.expansion) };
}

function insert(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const wishes = { ...defaults };
  let [mayCreate, isNonScaling] = [true, false];
  let at = 2;
  for (; at < args.length && !isWord(args[at]!, 'items'); at++) {
    if (isWord(args[at]!, 'nocreate')) mayCreate = false;
    else if (isWord(args[at]!, 'nonscaling')) isNonScaling = true;
    else {
      const refusal = takeWish(wishes, args[at]!, args[++at]);
      if (refusal !== undefined) return refusal;
    }
  }
  if (at + 1 >= args.length) return wrongArity('bf.insert');
  if (isNonScaling) wishes.expansion = 0;
  return addItems(keyspace, args, at + 1, mayCreate ? wishes : undefined);
}

function takeWish(
  wishes: Wishes,
  option: Buffer,
  text: Buffer | undefined,
): ErrorReply | undefined {
  const name = ['error', 'capacity', 'expansion'].find((word) => isWord(option, word));
  if (name === undefined) return errorReply('Unknown argument received');
  if (text === undefined) return wrongArity('bf.insert');
  if (name === 'error') {
    wishes.errorRate = parseDouble(text) ?? 0;
    return isErrorRate(wishes.errorRate) ? undefined : errorReply('Bad error rate');
  }
  const value =
    name === 'capacity' ? parseWithin(text, 1, capacityMax) : parseWithin(text, 0, expansionMax);
  if (value === undefined) return errorReply(`Bad ${name}`);
  wishes[name as keyof Wishes] = value;
  return undefined;
}

function isErrorRate(rate: number): boolean {
  return rate > 0 && rate < 1;
}

function parseWithin(text: Buffer, min: number, max: number): number | undefined {
  const value = parseInteger(text);
  return value !== undefined && value >= min && value <= max ? Number(value) : undefined;
}

function add(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const reply = addItems(keyspace, args, 2, defaults);
  return Array.isArray(reply) ? reply[0]! : reply;
}

/**
 * Adds the arguments from `first` on. The replies end with an error where the filter has no more
 * room. Without `wishes`, the filter must exist.
 */
function addItems(
  keyspace: Keyspace,
  args: readonly Buffer[],
  first: number,
  wishes: Wishes | undefined,
): Reply[] | ErrorReply {
  const filter = keyspace.edit(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  if (filter.count === 0) {
    if (wishes === undefined) return notFound;
    if (!create(filter, wishes)) return tooLarge;
  }
  const replies: Reply[] = [];
  for (let at = first; at < args.length; at++) {
    const result = filter.add(args[at]!);
    if (typeof result === 'boolean') replies.push(result);
    else {
      replies.push(result === 'full' ? full : tooLarge);
      break;
    }
  }
  save(keyspace, filter);
  return replies;
}

/** Returns false if it would be too large. */
function create(filter: BloomFilter, wishes: Wishes): boolean {
  const { errorRate, capacity, expansion } = wishes;
  const shape = firstShape(Math.min(errorRate, errorRateMax), capacity, expansion);
  if (isTooLarge(shape.subFilters)) return false;
  filter.create(shape);
  return true;
}

const item = arg.string('item');
const expansion = arg.integer('expansion', { token: 'EXPANSION', ...arg.optional });
const nonScaling = arg.token('NONSCALING', arg.optional);

export const addingCommands = [
  row('write', 'fast', {
    name: 'bf.reserve',
    arity: -4,
    arguments: [
      arg.key(),
      arg.double('error_rate'),
      arg.integer('capacity'),
      expansion,
      nonScaling,
    ],
    summary: 'Create a Bloom filter.',
    complexity: 'O(1)',
    run: reserve,
  }),
  row('write', 'slow', {
    name: 'bf.add',
    arity: 3,
    arguments: [arg.key(), item],
    summary: 'Add an item to a Bloom filter.',
    complexity: 'O(K) for K hash functions',
    run: add,
  }),
  row('write', 'slow', {
    name: 'bf.madd',
    arity: -3,
    arguments: [arg.key(), arg.string('item', arg.multiple)],
    summary: 'Add items to a Bloom filter.',
    complexity: 'O(K * N) for K hash functions and N items',
    run: (keyspace, args) => addItems(keyspace, args, 2, defaults),
  }),
  row('write', 'slow', {
    name: 'bf.insert',
    arity: -4,
    arguments: [
      arg.key(),
      arg.integer('capacity', { token: 'CAPACITY', ...arg.optional }),
      arg.double('error', { token: 'ERROR', ...arg.optional }),
      expansion,
      arg.token('NOCREATE', arg.optional),
      nonScaling,
      arg.token('ITEMS'),
      arg.string('item', arg.multiple),
    ],
    summary: 'Add items to a Bloom filter, and create it with these options if necessary.',
    complexity: 'O(K * N) for K hash functions and N items',
    run: insert,
  }),
];
