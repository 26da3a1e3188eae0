// The commands that ask a Bloom filter for items, and for its shape.

import type { Buffer } from 'node:buffer';
import {
  byProtocol,
  errorReply,
  errors,
  mapReply,
  type Reply,
  simpleString,
  wrongArity,
} from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { bloomType } from '../bloom-filter.js';
import { itemCountOf, nonScalingOption, type Shape } from '../shape.js';
import { notFound, row } from './rows.js';

function exists(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const filter = keyspace.read(args[1]!, bloomType);
  return filter === null ? errors.wrongType : filter?.has(args[2]!) === true;
}

function mexists(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const filter = keyspace.read(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  return args.slice(2).map((item) => filter?.has(item) === true);
}

function card(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const filter = keyspace.read(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  return filter === undefined ? 0 : itemCountOf(filter.shape);
}

/** What Redis' structures take besides the bits: of a filter, and of each sub-filter. */
const redisHeadBytes = 32;
const redisSubFilterBytes = 64;

const facts: readonly (readonly [word: string, label: string, read: (shape: Shape) => Reply])[] = [
  [
    'capacity',
    'Capacity',
    ({ subFilters }) => subFilters.reduce((sum, each) => sum + each.capacity, 0),
  ],
  [
    'size',
    'Size',
    ({ subFilters }) =>
      subFilters.reduce((sum, each) => sum + redisSubFilterBytes + each.byteLength, redisHeadBytes),
  ],
  ['filters', 'Number of filters', ({ subFilters }) => subFilters.length],
  ['items', 'Number of items inserted', itemCountOf],
  [
    'expansion',
    'Expansion rate',
    ({ options, expansion }) => (options & nonScalingOption ? null : expansion),
  ],
];
const factWords = facts.map(([word]) => word);

function info(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 3) return wrongArity('bf.info');
  const filter = keyspace.read(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  if (filter === undefined) return notFound;
  const { shape } = filter;
  const wanted = args[2];
  const entries = facts
    .filter(([word]) => wanted === undefined || isWord(wanted, word))
    .map(([, label, read]) => [simpleString(label), read(shape)] as const);
  if (wanted === undefined) return mapReply(entries);
  if (entries.length === 0) return errorReply('Invalid information value');
  return byProtocol([entries[0]![1]], mapReply(entries));
}

export const readingCommands = [
  row('read', 'slow', {
    name: 'bf.exists',
    arity: 3,
    arguments: [arg.key(), arg.string('item')],
    summary: 'Tell whether an item has probably been added to a Bloom filter.',
    complexity: 'O(K) for K hash functions',
    run: exists,
  }),
  row('read', 'slow', {
    name: 'bf.mexists',
    arity: -3,
    arguments: [arg.key(), arg.string('item', arg.multiple)],
    summary: 'Tell which items have probably been added to a Bloom filter.',
    complexity: 'O(K * N) for K hash functions and N items',
    run: mexists,
  }),
  row('read', 'fast', {
    name: 'bf.card',
    arity: 2,
    arguments: [arg.key()],
    since: '2.4.4',
    summary: 'Count the items that were new when they were added to a Bloom filter.',
    complexity: 'O(1)',
    run: card,
  }),
  row('read', 'fast', {
    name: 'bf.info',
    arity: -2,
    arguments: [arg.key(), arg.oneOfTokens('single_value', factWords, arg.optional)],
    summary: 'Return the capacity, size and counts of a Bloom filter.',
    complexity: 'O(1)',
    run: info,
  }),
];
