// Statistics about a proxy's commands where they were executed: how long each took, and which were
// slow. The leader keeps them, and the proxy asks for them when a client sends INFO, SLOWLOG or
// LATENCY.
//
// They do not travel with the replies, because most writes are answered before they are executed.

import type { KeyspaceCounts } from '../../../sqlite-sm/internal.js';
import { type Activity, type KeyspaceActivity, keyspaceCounters } from '../../link/index.js';
import { CommandStatistics, SlowLog } from '../../statistics/index.js';

/** The most slow commands that are kept until the proxy asks for them. */
const slowMax = 128;

export class ExecutedCommands {
  /** Counts of the whole group since its replica started. */
  readonly #keyspace: Readonly<KeyspaceCounts>;
  /** The same at the last `take`. */
  #taken: KeyspaceActivity;
  #commands = new Map<string, CommandStatistics>();
  readonly #slow = new SlowLog(() => slowMax);
  /** A command that takes at least this many microseconds is slow for the proxy. */
  slowFrom = Number.POSITIVE_INFINITY;

  constructor(keyspace: Readonly<KeyspaceCounts>) {
    this.#keyspace = keyspace;
    this.#taken = countersOf((name) => keyspace[name]);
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

  /** Returns what is new since the last call. */
  take(): Activity {
    const activity: Activity = {
      keyspace: countersOf((name) => since(this.#keyspace[name], this.#taken[name])),
      commands: [...this.#commands].map(([name, { microseconds, histogram }]) => ({
        name,
        microseconds: Math.round(microseconds),
        histogram: histogram.counts,
      })),
      slow: this.#slow
        .latest(-1)
        .toReversed()
        .map((entry) => ({ ...entry, number: Number(entry.address) })),
    };
    this.#taken = countersOf((name) => this.#keyspace[name]);
    this.#commands = new Map();
    this.#slow.reset();
    return activity;
  }
}

/** CONFIG RESETSTAT may have reset the counts in between. */
function since(now: number, last: number): number {
  return now < last ? now : now - last;
}

function countersOf(read: (name: keyof KeyspaceActivity) => number): KeyspaceActivity {
  return Object.fromEntries(keyspaceCounters.map((name) => [name, read(name)])) as KeyspaceActivity;
}
