// What simulated clients ask for: commands of a few keys, so that they get in each other's way.
//
// Keys come in groups that share a hash tag, for commands of several keys. A key has one kind, by
// its name:
//
//   r…   a register                          e    a register that expires, as do the fields of x
//   c    a counter                           m…   registers whose values get other names, in two databases
//   l    a list of what was appended         t…   what transactions work on; w is watched by them
//   h…, p…, q…, s…, z…   hashes, lists, sets and sorted sets (`collections.ts`)
//   u…, v…   what scripts work on (`scripts.ts`)
//   o…   streams and other types of which no model knows (`other-types.ts`)
//
// In runs with two-phase commits, a client at a proxy may take the second key of a command from
// another tag.
//
// Values are never written twice, so that a value says who wrote it. Commands have the form that
// the checkers know (`checkers/databases.ts`, `checkers/transaction.ts`); `requests.ts` has what is
// sent.

import { firstSingleShardDatabase } from '../../sqlite-sm/index.js';
import { keyIn } from '../checkers/databases.js';
import { transactionOf } from '../checkers/transaction.js';
import { randomInteger } from '../faults/seeded-random.js';
import {
  type CollectionLetter,
  type CollectionNames,
  collectionKeys,
  collectionReads,
  collectionWrites,
  drawCollection,
  isCollection,
  isLeftToChance,
} from './collections.js';
import { expiringFields } from './expiring-fields.js';
import { isOfOtherType, OtherTypes } from './other-types.js';
import type { Requests } from './requests.js';

/** A collection is read as a whole, thousands of times in a run, and all that is kept. */
const elementBytesMax = 2_000;

/** Always the same two: the search for an order takes all keys that ever meet as one part. */
const partners: Readonly<Record<string, string>> = {
  '{1}': '{3}',
  '{2}': '{4}',
  '{3}': '{1}',
  '{4}': '{2}',
  '{5}': '{6}',
  '{6}': '{5}',
};

export interface CommandMix {
  readonly groups: number;
  /**
   * Share of commands for keys that expire, and for how long these live at most, in milliseconds.
   */
  readonly expiring: number;
  readonly liveMsMax: number;
  /** Share of reads. */
  readonly reads: number;
  /**
   * Share of commands for keys whose values move, of transactions, and of what empties a database.
   */
  readonly moving: number;
  readonly transactions: number;
  readonly flushes: number;
  /** The share of commands for collections. */
  readonly collections: number;
  /** Their types, as the first letters of their keys. */
  readonly collectionTypes: readonly CollectionLetter[];
  /** How often a client sends something on a type that no model knows. */
  readonly otherTypes: number;
  /** Those commands come from the samples of all data types. */
  readonly allTypes?: true;
  /** Bytes that some values are longer by. */
  readonly valueBytesMax: number;
  /** Shorter values are padded to this length, so that they can leave memory. */
  readonly paddedLength?: number;
  /** Where some keys are. The others are in database 0. */
  readonly otherDatabase: string;
  /** The share of commands at proxies whose keys have two hash tags. Left out: none. */
  readonly crossGroup?: number;
}

export class CommandSource {
  readonly #random: () => number;
  readonly #mix: CommandMix;
  readonly #otherTypes: OtherTypes | undefined;
  #values = 0;
  /** Of the command that is being drawn. */
  #isCrossGroup = false;

  constructor(random: () => number, mix: CommandMix) {
    this.#random = random;
    this.#mix = mix;
    // Draws nothing where there are none: those runs are what they were.
    if (mix.otherTypes > 0) {
      this.#otherTypes = new OtherTypes(randomInteger(random, 1, 2 ** 31), mix.allTypes === true);
    }
  }

  next(client: number, isAtProxy = false): readonly string[] {
    const { crossGroup } = this.#mix;
    this.#isCrossGroup = isAtProxy && crossGroup !== undefined && this.#random() < crossGroup;
    const command = this.#next(client);
    this.#isCrossGroup = false;
    return command;
  }

  #next(client: number): readonly string[] {
    if (this.#random() < this.#mix.reads) return this.nextRead();
    if (this.#random() < this.#mix.expiring) return this.#nextExpiring(client);
    if (this.#random() < this.#mix.moving) return this.#nextMoving(client);
    if (this.#random() < this.#mix.transactions) return this.#nextTransaction(client);
    if (this.#isForCollection()) {
      const bytesMax = Math.min(this.#mix.valueBytesMax, elementBytesMax);
      const value = () => this.#value(client, bytesMax);
      return this.#pick(collectionWrites(this.#drawCollection(), value));
    }
    if (this.#random() < this.#mix.flushes) {
      return this.#pick([['FLUSHALL'], ['FLUSHDB'], ['FLUSHDB', this.#mix.otherDatabase]]);
    }
    const { tag, otherTag, register, counter, list } = this.#drawKeys();
    return this.#pick([
      ['SET', register, this.#value(client)],
      ['SET', register, this.#value(client)],
      ['SET', register, this.#value(client), 'NX'],
      ['GETSET', register, this.#value(client)],
      ['MSET', `${tag}r1`, this.#value(client), `${otherTag}r2`, this.#value(client)],
      ['INCR', counter],
      ['INCRBY', counter, '3'],
      ['APPEND', list, `${this.#value(client, 0)};`],
      ['DEL', this.#pick([[register], [counter], [list]])[0]!],
    ]);
  }

  nextRead(): readonly string[] {
    const { tag, otherTag, register, counter, list } = this.#drawKeys();
    if (this.#random() < this.#mix.expiring) {
      const key = tag + this.#drawExpiringKey();
      return this.#pick([
        ['GET', key],
        ['EXISTS', key],
        ['PTTL', key],
        ['PEXPIRETIME', key],
      ]);
    }
    if (this.#random() < this.#mix.moving) return this.#nextMovingRead();
    if (this.#isForCollection()) return this.#pick(collectionReads(this.#drawCollection()));
    if (this.#random() < this.#mix.transactions) {
      return this.#pick([
        ['MGET', `${tag}t1`, `${otherTag}t2`],
        ['GET', `${tag}w`],
        transactionOf([
          ['GET', `${tag}t1`],
          ['GET', `${otherTag}t2`],
        ]),
      ]);
    }
    return this.#pick([
      ['GET', register],
      ['GET', counter],
      ['GET', list],
      ['MGET', `${tag}r1`, `${otherTag}r2`],
      ['STRLEN', list],
      ['EXISTS', register],
    ]);
  }

  #nextExpiring(client: number): readonly string[] {
    const key = this.#drawKeys().tag + this.#drawExpiringKey();
    const ms = String(randomInteger(this.#random, 1, this.#mix.liveMsMax));
    return this.#pick([
      ['SET', key, this.#value(client), 'PX', ms],
      ['SET', key, this.#value(client), 'EX', '1'],
      ['SET', key, this.#value(client)],
      ['PEXPIRE', key, ms],
      ['PERSIST', key],
      ['GETEX', key, 'PX', ms],
      ['GETEX', key, 'PERSIST'],
      ['DEL', key],
    ]);
  }

  /** Large ones among them, of which a part is overwritten. */
  #nextMoving(client: number): readonly string[] {
    const { key, other, elsewhere } = this.#drawMovingKeys();
    const position = String(randomInteger(this.#random, 0, 10 + this.#mix.valueBytesMax));
    // Between a sharded and a single-shard database, a key changes its slot.
    const isNear = this.#isCrossGroup || Number(this.#mix.otherDatabase) < firstSingleShardDatabase;
    return this.#pick([
      ['SET', key, this.#value(client)],
      ['SET', key, this.#value(client)],
      ['SETRANGE', key, position, this.#value(client, 0)],
      ['APPEND', key, this.#value(client, 0)],
      ['RENAME', key, other],
      ['RENAMENX', key, other],
      ['COPY', key, other, 'REPLACE'],
      ...(isNear
        ? [
            ['COPY', key, other, 'DB', elsewhere],
            ['MOVE', key, elsewhere],
          ]
        : []),
      ['DEL', key],
    ]);
  }

  #nextMovingRead(): readonly string[] {
    const { key } = this.#drawMovingKeys();
    return this.#pick([
      ['GET', key],
      ['GET', key],
      ['STRLEN', key],
      ['EXISTS', key],
    ]);
  }

  /** Both in one database; `elsewhere` is another. */
  #drawMovingKeys(): Readonly<Record<'key' | 'other' | 'elsewhere', string>> {
    const { tag, otherTag } = this.#drawKeys();
    const { otherDatabase } = this.#mix;
    const databases = this.#random() < 0.3 ? [otherDatabase, '0'] : ['0', otherDatabase];
    const [database, elsewhere] = databases;
    const keys = [`${tag}m1`, `${otherTag}m2`];
    const [key, other] = this.#random() < 0.5 ? keys : keys.toReversed();
    return {
      key: keyIn(database!, key!),
      other: keyIn(database!, other!),
      elsewhere: elsewhere!,
    };
  }

  /** Draws nothing where there is one: runs without collections are what they were. */
  #drawExpiringKey(): string {
    const keys = this.#expiringKeys;
    return keys.length === 1 ? keys[0]! : this.#pick(keys);
  }

  get #expiringKeys(): readonly string[] {
    return this.#mix.collections > 0 ? ['e', ...expiringFields] : ['e'];
  }

  /** Draws nothing where there are none. */
  #isForCollection(): boolean {
    return this.#mix.collections > 0 && this.#random() < this.#mix.collections;
  }

  #drawCollection(): CollectionNames {
    const { tag, otherTag } = this.#drawKeys();
    return drawCollection((items) => this.#pick(items), [tag, otherTag], this.#mix.collectionTypes);
  }

  #nextTransaction(client: number): readonly string[] {
    const { tag, otherTag } = this.#drawKeys();
    const [a, b] = [`${tag}t1`, `${otherTag}t2`];
    return this.#pick([
      transactionOf([
        ['SET', a, this.#value(client)],
        ['SET', b, this.#value(client)],
      ]),
      transactionOf([
        ['GETSET', a, this.#value(client)],
        ['GETSET', b, this.#value(client)],
      ]),
      transactionOf([
        ['GET', b],
        ['DEL', a],
      ]),
      ['SET', a, this.#value(client)],
      ['SET', `${tag}w`, this.#value(client)],
      ['DEL', `${tag}w`],
    ]);
  }

  /**
   * For a register that is to be written only if no other client has written it meanwhile, if there
   * is one.
   */
  nextWatched(client: number): { readonly key: string; readonly value: string } | undefined {
    if (this.#random() >= this.#mix.transactions) return undefined;
    return { key: `${this.#drawKeys().tag}w`, value: this.#value(client) };
  }

  nextOfOtherTypes(): Requests | undefined {
    if (this.#otherTypes === undefined || this.#random() >= this.#mix.otherTypes) return undefined;
    return this.#otherTypes.next(this.#drawKeys().tag);
  }

  #drawKeys(): Readonly<Record<'tag' | 'otherTag' | 'register' | 'counter' | 'list', string>> {
    const tag = `{${randomInteger(this.#random, 1, this.#mix.groups)}}`;
    const register = `${tag}r${randomInteger(this.#random, 1, 2)}`;
    const otherTag = this.#isCrossGroup ? partners[tag]! : tag;
    return { tag, otherTag, register, counter: `${tag}c`, list: `${tag}l` };
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[randomInteger(this.#random, 0, items.length - 1)]!;
  }

  get hasScripts(): boolean {
    const { collections, collectionTypes } = this.#mix;
    return collections > 0 && collectionTypes.includes('v');
  }

  /** Every key that a command may name. */
  get keys(): readonly string[] {
    const tags = Array.from({ length: this.#mix.groups }, (_, at) => `{${at + 1}}`);
    const { moving, transactions, collections } = this.#mix;
    const names = [
      'r1',
      'r2',
      'c',
      'l',
      ...this.#expiringKeys,
      ...(transactions > 0 ? ['t1', 't2', 'w'] : []),
    ];
    if (collections > 0) names.push(...collectionKeys);
    const moved = moving > 0 ? ['m1', 'm2'] : [];
    return tags.flatMap((tag) => [
      ...[...names, ...moved].map((name) => tag + name),
      ...moved.map((name) => keyIn(this.#mix.otherDatabase, tag + name)),
    ]);
  }

  #value(client: number, bytesMax = this.#mix.valueBytesMax): string {
    this.#values += 1;
    const isLong = bytesMax > 0 && this.#random() < 0.2;
    const filler = isLong ? '.'.repeat(randomInteger(this.#random, 0, bytesMax)) : '';
    return `${client}-${this.#values}${filler}`.padEnd(this.#mix.paddedLength ?? 0, '.');
  }
}

/** What its values were is not to be seen in the commands for it alone. */
export function isOfMovingKey([, key]: readonly string[]): boolean {
  return key !== undefined && isMovingKey(key);
}

export function isMovingKey(key: string): boolean {
  return /m\d$/.test(key);
}

/** No string: the checkers that look at one value at a time know nothing of it. */
export function isOfCollection(command: readonly string[]): boolean {
  return command.some((word) => isCollection(word) || isOfOtherType(word));
}

/** No model says what its reply should be. */
export function isOfChance(command: readonly string[]): boolean {
  return command.some((word) => isLeftToChance(word) || isOfOtherType(word));
}

/** Clocks decide when its key is gone. The model of linearizability has no clock. */
export function isOfExpiringKey([, key]: readonly string[]): boolean {
  return key?.endsWith('e') === true;
}
