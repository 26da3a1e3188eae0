// The data types, by the names that TYPE returns.

import {
  readBloomFilter,
  readHash,
  readList,
  readSet,
  readSortedSet,
  readStream,
  readSuggestions,
} from './collections.js';
import type { FirstElement } from './edits.js';
import { readJson, setJson } from './json.js';
import { readString } from './string.js';
import type { PageRequest, ValuePage } from './value-page.js';
import { readVectorSet } from './vector-set.js';

export interface ValueType {
  readonly title: string;
  readonly read: (request: PageRequest) => Promise<ValuePage>;
  readonly count?: { readonly command: string; readonly noun: string };
  /** Without it, the console cannot create such a key. */
  readonly first?: FirstElement;
}

function firstBy(name: string, ...labels: string[]): FirstElement {
  return { labels, command: (key, ...values) => [name, key, ...values] };
}

export const valueTypes: Readonly<Record<string, ValueType>> = {
  string: {
    title: 'string',
    read: readString,
    count: { command: 'STRLEN', noun: 'byte' },
    first: firstBy('SET', 'Value'),
  },
  hash: {
    title: 'hash',
    read: readHash,
    count: { command: 'HLEN', noun: 'field' },
    first: firstBy('HSET', 'Field', 'Value'),
  },
  list: {
    title: 'list',
    read: readList,
    count: { command: 'LLEN', noun: 'element' },
    first: firstBy('RPUSH', 'Value'),
  },
  set: {
    title: 'set',
    read: readSet,
    count: { command: 'SCARD', noun: 'member' },
    first: firstBy('SADD', 'Member'),
  },
  zset: {
    title: 'sorted set',
    read: readSortedSet,
    count: { command: 'ZCARD', noun: 'member' },
    first: {
      labels: ['Member', 'Score'],
      command: (key, member, score) => ['ZADD', key, score.trim(), member],
    },
  },
  stream: {
    title: 'stream',
    read: readStream,
    count: { command: 'XLEN', noun: 'message' },
    first: { labels: ['Field', 'Value'], command: (key, ...pair) => ['XADD', key, '*', ...pair] },
  },
  'ReJSON-RL': { title: 'JSON', read: readJson, first: { labels: ['JSON'], command: setJson } },
  'MBbloom--': { title: 'Bloom filter', read: readBloomFilter, first: firstBy('BF.ADD', 'Item') },
  vectorset: {
    title: 'vector set',
    read: readVectorSet,
    count: { command: 'VCARD', noun: 'element' },
  },
  trietype0: {
    title: 'suggestions',
    read: readSuggestions,
    count: { command: 'FT.SUGLEN', noun: 'suggestion' },
  },
};
