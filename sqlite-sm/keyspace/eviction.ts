// Chooses the keys to evict when memory is full: the worst ones of random samples, as in Redis.
// https://redis.io/docs/latest/develop/reference/eviction/
//
// The leader chooses, by what it knows of the uses of keys. Other replicas know something else, so
// the entry names the keys (apply/internal-commands/evict.ts).
//
// Cold keys are compared like the others. Only the row of one has its version and name, so those
// that are chosen have to be loaded, and become victims afterwards.

import { type AccessClock, frequencyMax } from '../memory/access-clock.js';
import type { KeyRef } from '../memory/key-orders.js';
import type { Keys } from '../memory/keys.js';

/** Servers send each other a policy as its position, so new ones go at the end. */
export const evictionPolicies = [
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
  'noeviction',
  'volatile-lrm',
  'allkeys-lrm',
] as const;

export type EvictionPolicy = (typeof evictionPolicies)[number];

/** Which keys are wanted. */
export interface VictimSearch {
  readonly policy: EvictionPolicy;
  /** How many keys are compared for each that goes. */
  readonly samples: number;
  /** The memory that these keys have to take together. */
  readonly bytes: number;
  /** Keys that stay. Omitted: none. */
  readonly isKept?: (db: number, name: Buffer) => boolean;
}

export interface Victim {
  readonly db: number;
  readonly id: number;
  readonly version: number;
}

/** A key that was chosen, and may be cold. */
export interface Candidate extends KeyRef {
  readonly db: number;
}

export interface Chosen {
  readonly victims: readonly Victim[];
  /** To be loaded, and passed to the next search. */
  readonly cold: readonly Candidate[];
}

/** Every replica needs some milliseconds to delete so many keys. The next entry has the others. */
const victimsMax = 1000;
/** So many go of each sample. */
const victimsOfSample = 16;
const samplesMax = 64;
/** When there are no more keys than this, all are compared. */
const comparedMax = victimsOfSample * samplesMax;
/** Looking at so many keys takes some milliseconds. */
const sampledMax = 16 * comparedMax;

/**
 * `isHidden`: the slot is not served here now, and its keys stay. `random`: in [0, 1). Returns none
 * when the policy allows none. `loaded`: the cold keys of the last search.
 */
export function chooseVictims(
  databases: readonly Keys[],
  isHidden: (slot: number) => boolean,
  accesses: AccessClock,
  random: () => number,
  { policy, samples, bytes, isKept }: VictimSearch,
  loaded: readonly Candidate[] = [],
): Chosen {
  const choice = new Choice(databases, isHidden, bytes, isKept);
  if (policy === 'noeviction') return choice;
  for (const key of loaded) {
    const keys = databases[key.db]!;
    const entry = keys.orders.entryInMemory(key);
    // It may have lost its expiry during the fetch.
    const isProtected =
      entry >= 0 && policy.startsWith('volatile') && keys.expiresMs(entry) === null;
    if (!isProtected) choice.take(key);
  }
  if (choice.isEnough) return choice;
  if (policy === 'volatile-ttl') {
    for (const key of firstToExpire(databases, isHidden, bytes)) choice.take(key);
    return choice;
  }
  const pool = new Pool(databases, policy.startsWith('volatile'));
  const score = policy.endsWith('random') ? () => 0 : scoreBy(accesses);
  if (pool.count <= comparedMax) {
    const sample = new Sample(pool, pool.count, (at) => at, score, random);
    sample.giveWorst(choice, victimsMax);
    return choice;
  }
  const draw = (): number => Math.floor(random() * pool.count);
  const size = victimsOfSample * (policy.endsWith('random') ? 1 : Math.min(samples, samplesMax));
  for (let sampled = 0; !choice.isEnough && sampled < sampledMax; sampled += size) {
    new Sample(pool, size, draw, score, random).giveWorst(choice, victimsOfSample);
  }
  return choice;
}

/** A whole number: the highest goes first. */
type Score = (access: number) => number;

function scoreBy(accesses: AccessClock): Score {
  if (accesses.how.measure === 'recency') return (access) => accesses.idleSeconds(access);
  return (access) => frequencyMax - accesses.frequency(access);
}

/** The keys that may go, by numbers from 0. */
class Pool {
  readonly databases: readonly Keys[];
  readonly count: number;
  readonly #isVolatile: boolean;

  constructor(databases: readonly Keys[], isVolatile: boolean) {
    this.databases = databases;
    this.#isVolatile = isVolatile;
    this.count = databases.reduce((sum, keys) => sum + this.#countOf(keys), 0);
  }

  at(number: number): Candidate & { readonly access: number } {
    let rank = number;
    for (let db = 0; ; db++) {
      const keys = this.databases[db] as Keys;
      const count = this.#countOf(keys);
      if (rank < count) {
        const { id, slot, entry, access } = keys.orders.pick(rank, this.#isVolatile);
        return { db, id, slot, entry, access };
      }
      rank -= count;
    }
  }

  #countOf(keys: Keys): number {
    return this.#isVolatile ? keys.orders.volatileCount : keys.orders.count;
  }
}

/** Some keys of a pool. */
class Sample {
  readonly #keys: Candidate[] = [];
  /** Score and place in `#keys` as one number, because such numbers are sorted fast. */
  readonly #ranking: Float64Array;

  /** `numberOf`: which key of the pool is at this place of the sample. */
  constructor(
    pool: Pool,
    size: number,
    numberOf: (place: number) => number,
    score: Score,
    random: () => number,
  ) {
    this.#ranking = new Float64Array(size);
    for (let place = 0; place < size; place++) {
      const key = pool.at(numberOf(place));
      this.#keys.push(key);
      // Any of those with the same score may go.
      const tie = Math.floor(random() * tieSteps);
      this.#ranking[place] = (score(key.access) * tieSteps + tie) * placeSteps + place;
    }
    this.#ranking.sort();
  }

  giveWorst(choice: Choice, limit: number): void {
    const end = choice.count + limit;
    for (let at = this.#ranking.length - 1; at >= 0; at--) {
      if (choice.isEnough || choice.count === end) return;
      const place = (this.#ranking[at] as number) % placeSteps;
      choice.take(this.#keys[place]!);
    }
  }
}

const placeSteps = 2 ** Math.ceil(Math.log2(comparedMax + 1));
const tieSteps = 256;

/** The victims so far. */
class Choice implements Chosen {
  readonly victims: Victim[] = [];
  readonly cold: Candidate[] = [];
  readonly #databases: readonly Keys[];
  readonly #isHidden: (slot: number) => boolean;
  readonly #isKept: VictimSearch['isKept'];
  readonly #ids = new Set<number>();
  #bytesLeft: number;

  constructor(
    databases: readonly Keys[],
    isHidden: (slot: number) => boolean,
    bytes: number,
    isKept: VictimSearch['isKept'],
  ) {
    this.#databases = databases;
    this.#isHidden = isHidden;
    this.#bytesLeft = bytes;
    this.#isKept = isKept;
  }

  get count(): number {
    return this.#ids.size;
  }

  get isEnough(): boolean {
    return this.#bytesLeft <= 0 || this.count >= victimsMax;
  }

  /** Does nothing when there are enough, or the key was taken before, is gone, hidden or kept. */
  take(key: Candidate): void {
    const { db, id, slot } = key;
    const keys = this.#databases[db] as Keys;
    if (this.isEnough || this.#ids.has(id) || this.#isHidden(slot)) return;
    const entry = keys.orders.entryInMemory(key);
    if (entry >= 0) {
      if (this.#isKept?.(db, keys.blocks.name(entry)) === true) return;
      this.victims.push({ db, id, version: keys.entries.version(entry) });
    } else if (keys.orders.isCold(id)) this.cold.push(key);
    else return;
    this.#ids.add(id);
    this.#bytesLeft -= bytesOf(keys, entry);
  }
}

/** A cold key counts as an average one. */
function bytesOf(keys: Keys, entry: number): number {
  return entry >= 0 ? keys.bytesOf(entry) : keys.paging.dataBytes / keys.paging.cold.count;
}

interface Expiring extends Candidate {
  readonly expiresMs: number;
}

/**
 * The first keys to expire that are not hidden: from each database as many as would be enough
 * alone.
 */
function firstToExpire(
  databases: readonly Keys[],
  isHidden: (slot: number) => boolean,
  bytes: number,
): readonly Expiring[] {
  const found: Expiring[] = [];
  for (const [db, keys] of databases.entries()) {
    let bytesLeft = bytes;
    let count = 0;
    let visited = 0;
    for (const key of keys.orders.refsByExpiry()) {
      if (bytesLeft <= 0 || count === victimsMax || visited++ === sampledMax) break;
      if (isHidden(key.slot)) continue;
      found.push({ ...key, db });
      bytesLeft -= bytesOf(keys, key.entry);
      count++;
    }
  }
  return found.sort((a, b) => a.expiresMs - b.expiresMs);
}
