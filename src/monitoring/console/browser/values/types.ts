// The data types, by the names that TYPE returns.

import {
  readBloomFilter,
  readHash,
  readList,
  readSet,
  readSortedSet,
  readStream,
  readSuggestions,
  readVectorSet,
} from './collections.js';
import { readJson } from './json.js';
import { readString } from './string.js';
import type { PageRequest, ValuePage } from './value-page.js';

export interface ValueType {
  readonly title: string;
  readonly read: (request: PageRequest) => Promise<ValuePage>;
  readonly count?: { readonly command: string; readonly noun: string };
}

export const valueTypes: Readonly<Record<string, ValueType>> = {
  string: { title: 'string', read: readString, count: { command: 'STRLEN', noun: 'byte' } },
  hash: { title: 'hash', read: readHash, count: { command: 'HLEN', noun: 'field' } },
  list: { title: 'list', read: readList, count: { command: 'LLEN', noun: 'element' } },
  set: { title: 'set', read: readSet, count: { command: 'SCARD', noun: 'member' } },
  zset: { title: 'sorted set', read: readSortedSet, count: { command: 'ZCARD', noun: 'member' } },
  stream: { title: 'stream', read: readStream, count: { command: 'XLEN', noun: 'message' } },
  'ReJSON-RL': { title: 'JSON', read: readJson },
  'MBbloom--': { title: 'Bloom filter', read: readBloomFilter },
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
