// Statistics about a proxy's commands where they were executed: how long each took, and which were
// slow. The leader keeps them, and the proxy asks for them when a client sends INFO, SLOWLOG or
// LATENCY.
//
//   leader: ExecutedCommands ── take: what is new ──▶ reply to a question for keys ──▶ proxy: Told
//
// They do not travel with the replies, because most writes are answered before they are executed.

import type { Reply } from '../../resp/index.js';
import type { KeyspaceCounts } from '../../sqlite-sm/index.js';
import { CommandStatistics, SlowLog } from '../statistics/index.js';

/**
 * Follows the numbers of keys. All are arrays: name, microseconds and histogram of each command;
 * number, time, microseconds and arguments of each slow one.
 */
export type Told = readonly [
  hits: number,
  misses: number,
  expired: number,
  commands: readonly (readonly [string | Buffer, number, readonly number[]])[],
  slow: readonly (readonly [number, number, number, readonly Reply[]])[],
];

/** The most slow commands that are kept until the proxy asks for them. */
const slowMax = 128;

export class ExecutedCommands {
  /** Counts of the whole group since its replica started. */
  readonly #keyspace: Readonly<KeyspaceCounts>;
  #hits: number;
  #misses: number;
  #expired: number;
  #evicted: number;
  #evictedScripts: number;
  #expiredElements: number;
  #commands = new Map<string, CommandStatistics>();
  readonly #slow = new SlowLog(() => slowMax);
  /** A command that takes at least this many microseconds is slow for the proxy. */
  slowFrom = Number.POSITIVE_INFINITY;

  constructor(keyspace: Readonly<KeyspaceCounts>) {
    this.#keyspace = keyspace;
    this.#hits = keyspace.hits;
    this.#misses = keyspace.misses;
    this.#expired = keyspace.expired;
    this.#evicted = keyspace.evicted;
    this.#evictedScripts = keyspace.evictedScripts;
    this.#expiredElements = keyspace.expiredElements;
  }

  add(name: string, microseconds: number): void {
    let command = this.#commands.get(name);
    if (command === undefined) {
      command = new CommandStatistics();
      this.#commands.set(name, command);
    }
    command.addTime(microseconds);
  }

  /** `number` is that of the command: with it the proxy finds the client. */
  addSlow(number: number, at: number, microseconds: number, args: readonly Buffer[]): void {
    const entry = { at, microseconds: Math.round(microseconds), clientName: '' };
    this.#slow.add({ ...entry, address: String(number) }, args);
  }

  /** Returns how many keys and scripts were evicted since the last call. */
  takeEvicted(): readonly [keys: number, scripts: number] {
    const { evicted, evictedScripts } = this.#keyspace;
    const counts = [
      since(evicted, this.#evicted),
      since(evictedScripts, this.#evictedScripts),
    ] as const;
    this.#evicted = evicted;
    this.#evictedScripts = evictedScripts;
    return counts;
  }

  /** Returns how many fields of hashes have expired since the last call. */
  takeExpiredElements(): number {
    const { expiredElements } = this.#keyspace;
    const count = since(expiredElements, this.#expiredElements);
    this.#expiredElements = expiredElements;
    return count;
  }

  /** Returns what is new since the last call. */
  take(): Told {
    const { hits, misses, expired } = this.#keyspace;
    const told: Told = [
      since(hits, this.#hits),
      since(misses, this.#misses),
      since(expired, this.#expired),
      [...this.#commands].map(([name, { microseconds, histogram }]) => [
        name,
        Math.round(microseconds),
        histogram.counts,
      ]),
      this.#slow
        .latest(-1)
        .toReversed()
        .map(({ address, at, microseconds, args }) => [Number(address), at, microseconds, args]),
    ];
    this.#hits = hits;
    this.#misses = misses;
    this.#expired = expired;
    this.#commands = new Map();
    this.#slow.reset();
    return told;
  }
}

/** CONFIG RESETSTAT may have reset the counts in between. */
function since(now: number, last: number): number {
  return now < last ? now : now - last;
}
