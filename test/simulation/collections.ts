// What simulated clients do to hashes, lists, sets and sorted sets: few elements, so that they get
// in each other's way, and now and then so many that the collection takes another form. Scripts
// have keys of their own, as if these were another type.

import { transactionOf } from '../checkers/transaction.js';

type Command = readonly string[];

export interface CollectionNames {
  readonly key: string;
  /** Another key of the same type. */
  readonly other: string;
  /** The name of an element. */
  readonly name: string;
  /** How long a client waits where there is nothing for it. */
  readonly seconds: string;
}

interface CollectionType {
  /** `value` draws another one each time. */
  writes(names: CollectionNames, value: () => string): readonly Command[];
  reads(names: CollectionNames): readonly Command[];
  /** Shows all that is in the key. */
  whole(key: string): Command;
}

const names = ['f1', 'f2', 'f3'];
const manyNames = Array.from({ length: 150 }, (_, at) => `many${at}`);

function keyWrites({ key, other }: CollectionNames): readonly Command[] {
  return [
    ['RENAME', key, other],
    ['COPY', key, other, 'REPLACE'],
    ['RESTORED', key, other],
    ['DEL', key],
  ];
}

const hash: CollectionType = {
  writes: ({ key, name }, value) => {
    const many = value();
    return [
      ['HSET', key, name, value()],
      ['HSET', key, name, value()],
      ['HSET', key, ...names.flatMap((each) => [each, value()])],
      ['HSET', key, ...manyNames.flatMap((each) => [each, many])],
      ['HSETNX', key, name, value()],
      ['HINCRBY', key, 'count', '3'],
      ['HDEL', key, name],
      ['HDEL', key, ...names],
      ['HDEL', key, ...manyNames],
    ];
  },
  reads: ({ key, name }) => [
    ['HGET', key, name],
    ['HMGET', key, ...names],
    ['HLEN', key],
    ['HGETALL', key],
  ],
  whole: (key) => ['HGETALL', key],
};

/** Elements of which some make a list long. */
const longElements = 10;
const filler = '.'.repeat(1_000);

/** Their clients are served in turn, so each element is one of its kind. */
const list: CollectionType = {
  writes: ({ key, other, seconds }, value) => [
    ['RPUSH', key, value()],
    ['RPUSH', key, value(), value()],
    ['LPUSH', key, value()],
    ['RPUSH', key, ...Array.from({ length: longElements }, () => value() + filler)],
    transactionOf([
      ['RPUSH', key, value()],
      ['RPUSH', other, value()],
    ]),
    ['LPOP', key],
    ['RPOP', key, String(longElements)],
    ['LSET', key, '0', value()],
    ['LTRIM', key, '1', '-1'],
    ['LMOVE', key, other, 'LEFT', 'RIGHT'],
    ['BLPOP', key, seconds],
    ['BLPOP', other, key, seconds],
    ['BRPOP', key, seconds],
    ['BLMPOP', seconds, '1', key, 'LEFT', 'COUNT', '2'],
    ['BLMOVE', key, other, 'RIGHT', 'LEFT', seconds],
  ],
  reads: ({ key }) => [
    ['LLEN', key],
    ['LINDEX', key, '0'],
    ['LRANGE', key, '0', '-1'],
  ],
  whole: (key) => ['LRANGE', key, '0', '-1'],
};

const set: CollectionType = {
  writes: ({ key, other, name }) => [
    ['SADD', key, name],
    ['SADD', key, ...names],
    ['SADD', key, ...manyNames],
    ['SREM', key, name],
    ['SREM', key, ...manyNames],
    ['SMOVE', key, other, name],
    ['SPOP', key, '1000'],
    ['SUNIONSTORE', other, key, other],
    ['SINTERSTORE', key, key, other],
    ['SDIFFSTORE', key, key, other],
  ],
  reads: ({ key, name }) => [
    ['SISMEMBER', key, name],
    ['SMEMBERS', key],
  ],
  whole: (key) => ['SMEMBERS', key],
};

/** What is taken is left to chance, and every replica takes the same. */
const setOfChance: CollectionType = {
  writes: ({ key, other, name }) => [
    ['SADD', key, ...names],
    ['SADD', key, ...manyNames],
    ['SREM', key, name],
    ['SPOP', key],
    ['SPOP', key, '40'],
    ['SMOVE', key, other, name],
  ],
  reads: ({ key }) => [['SRANDMEMBER', key, '5']],
  whole: (key) => ['SMEMBERS', key],
};

const sortedSet: CollectionType = {
  writes: ({ key, other, name, seconds }, value) => {
    // Values count up.
    const score = (): string => String(Number.parseInt(value().split('-')[1]!, 10));
    const many = score();
    return [
      ['ZADD', key, score(), name],
      ['ZADD', key, ...names.flatMap((each) => [score(), each])],
      ['ZADD', key, ...manyNames.flatMap((each) => [many, each])],
      ['ZINCRBY', key, '-5', name],
      ['ZREM', key, name],
      ['ZREM', key, ...manyNames],
      ['ZPOPMIN', key],
      ['ZPOPMAX', key],
      ['BZPOPMIN', key, seconds],
      ['BZPOPMAX', other, key, seconds],
    ];
  },
  reads: ({ key, name }) => [
    ['ZSCORE', key, name],
    ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
  ],
  whole: (key) => ['ZRANGE', key, '0', '-1'],
};

/** Locks and counters. The value of a lock is the number of its client. */
const scripted: CollectionType = {
  writes: ({ key, other }, value) => {
    const client = value().split('-')[0]!;
    return [
      ['SET', key, client, 'NX'],
      ['RELEASE', key, client],
      ['CONFINED', key, other, client],
      ['COUNT', key, '5'],
      ['COUNT', key, '9'],
      ['HANDOVER', key, other],
      ['FAIL', key, other, client],
    ];
  },
  reads: ({ key, other }) => [
    ['GET', key],
    ['BOTH', key, other],
    ['GLIMPSE', key, other],
  ],
  whole: (key) => ['GET', key],
};

/** What a script notes down is left to chance, and every replica has the same. */
const noted: CollectionType = {
  writes: ({ key }, value) => [
    ['NOTE', key, value()],
    ['NOTE', key, value()],
    ['TALLY', key, value()],
    ['TALLY', key, value()],
  ],
  reads: ({ key }) => [['LLEN', key]],
  whole: (key) => ['LRANGE', key, '0', '-1'],
};

/** By the first letter of their keys. */
const types: Readonly<Record<CollectionLetter, CollectionType>> = {
  h: hash,
  p: setOfChance,
  q: list,
  s: set,
  u: scripted,
  v: noted,
  z: sortedSet,
};

export type CollectionLetter = 'h' | 'p' | 'q' | 's' | 'u' | 'v' | 'z';

export const collectionLetters = Object.keys(types) as readonly CollectionLetter[];

/** Without their hash tag. */
export const collectionKeys = collectionLetters.flatMap((letter) => [`${letter}1`, `${letter}2`]);

/** Undefined: it is no collection. */
function letterOf(key: string): CollectionLetter | undefined {
  const letter = /\}([a-z])[12]$/.exec(key)?.[1] as CollectionLetter | undefined;
  return letter !== undefined && letter in types ? letter : undefined;
}

export function isCollection(key: string): boolean {
  return letterOf(key) !== undefined;
}

/** No model says what such a key has: only whether all replicas have the same. */
export function isLeftToChance(key: string): boolean {
  const letter = letterOf(key);
  return letter === 'p' || letter === 'v';
}

export function drawCollection(
  pick: <Item>(items: readonly Item[]) => Item,
  [tag, otherTag]: readonly [string, string],
  letters: readonly CollectionLetter[],
): CollectionNames {
  const letter = pick(letters);
  const [key, other] = pick([
    [`${tag}${letter}1`, `${otherTag}${letter}2`],
    [`${otherTag}${letter}2`, `${tag}${letter}1`],
  ] as const);
  return { key, other, name: pick(names), seconds: pick(['0.01', '0.2', '1']) };
}

export function collectionWrites(drawn: CollectionNames, value: () => string): readonly Command[] {
  return [...types[letterOf(drawn.key)!].writes(drawn, value), ...keyWrites(drawn)];
}

export function collectionReads(drawn: CollectionNames): readonly Command[] {
  return [...types[letterOf(drawn.key)!].reads(drawn), ['EXISTS', drawn.key]];
}

/** What shows all that is in the key. */
export function readOf(key: string): Command {
  const letter = letterOf(key);
  return letter === undefined ? ['GET', key] : types[letter].whole(key);
}
