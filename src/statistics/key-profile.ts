// What HOTKEYS START collects: the bytes and the processor time that each key of a port takes.
//
// The port sees the bytes of each request and reply. It does not see how long a group has worked on
// a single command, only the sum for each kind of command. So it counts the calls for each command
// and key, and multiplies them by the mean time of that command when a report is made.

import { slotOf } from '../../sqlite-sm/internal.js';
import { FrequentItems } from './frequent-items.js';
import type { TimeHistogram } from './time-histogram.js';

export interface ProfileOptions {
  readonly hasCpu: boolean;
  readonly hasNet: boolean;
  /** How many keys are reported for each metric. */
  readonly count: number;
  /** Infinite: until it is stopped. */
  readonly durationMs: number;
  /** One of so many commands is counted for its keys. */
  readonly sampleRatio: number;
  /** Undefined: all slots. */
  readonly slots: ReadonlySet<number> | undefined;
}

export interface ProfileSource {
  /** Milliseconds since the epoch. */
  readonly nowMs: () => number;
  readonly usage: () => ProcessorTime;
  readonly commands: ReadonlyMap<string, CommandTimes>;
  readonly random: () => number;
}

/** The part of `CommandStatistics` that has the execution times. */
interface CommandTimes {
  readonly microseconds: number;
  readonly histogram: TimeHistogram;
}

interface ProcessorTime {
  readonly userMicroseconds: number;
  readonly systemMicroseconds: number;
}

/** Of all commands with keys, of those in the selected slots, and of the sample of these. */
export interface Totals {
  all: number;
  selected: number;
  sampled: number;
}

/** The name is latin1. */
export type Ranking = readonly (readonly [key: string, amount: number])[];

export interface ProfileReport extends ProcessorTime {
  readonly isActive: boolean;
  readonly beganMs: number;
  readonly durationMs: number;
  readonly microseconds: Totals;
  readonly bytes: Totals;
  readonly byMicroseconds: Ranking;
  readonly byBytes: Ranking;
}

/** Four times the most that a report can have, so that its last places are right too. */
const countedMax = 256;
/** A longer name is cut. Each command has a table of its own. */
const nameBytesMax = 512;
/** The keys of a longer command are represented by an evenly spaced sample. */
const keysMax = 64;

interface Times {
  readonly microseconds: number;
  readonly count: number;
}

export class KeyProfile {
  readonly options: ProfileOptions;
  readonly #source: ProfileSource;
  readonly #beganMs: number;
  readonly #usageBefore: ProcessorTime;
  /** By the object, which CONFIG RESETSTAT replaces. */
  readonly #timesBefore = new Map<CommandTimes, Times>();
  readonly #bytes: Totals = { all: 0, selected: 0, sampled: 0 };
  readonly #bytesByKey = new FrequentItems(countedMax);
  /** By the name of the command. */
  readonly #calls = new Map<string, { readonly totals: Totals; readonly keys: FrequentItems }>();
  #end: { readonly atMs: number; readonly usage: ProcessorTime } | undefined;
  #finalReport: ProfileReport | undefined;

  constructor(options: ProfileOptions, source: ProfileSource) {
    this.options = options;
    this.#source = source;
    this.#beganMs = source.nowMs();
    this.#usageBefore = source.usage();
    for (const counts of source.commands.values()) this.#timesBefore.set(counts, timesOf(counts));
  }

  /** Whether it still collects. It stops here when its duration has passed. */
  isActive(): boolean {
    const endMs = this.#beganMs + this.options.durationMs;
    if (this.#end === undefined && this.#source.nowMs() >= endMs) this.stop(endMs);
    return this.#end === undefined;
  }

  stop(atMs = this.#source.nowMs()): void {
    this.#end ??= { atMs, usage: this.#source.usage() };
  }

  /** Counts a command with keys. Returns a function that takes the bytes of request and reply. */
  add(command: string, database: number, keys: readonly Buffer[]): (byteLength: number) => void {
    const { slots, sampleRatio, hasCpu, hasNet } = this.options;
    const stride = Math.ceil(keys.length / keysMax);
    const some = keys.filter((_, at) => at % stride === 0);
    const selected =
      slots === undefined ? some : some.filter((key) => slots.has(slotOf(database, key)));
    const isSampled = selected.length > 0 && this.#source.random() * sampleRatio < 1;
    const names = isSampled ? selected.map((key) => key.toString('latin1', 0, nameBytesMax)) : [];
    const count = (totals: Totals, byKey: FrequentItems | undefined, amount: number): void => {
      totals.all += amount;
      if (selected.length > 0) totals.selected += amount;
      if (isSampled) totals.sampled += amount;
      for (const name of names) byKey?.add(name, amount / keys.length);
    };
    const calls = this.#calls.getOrInsertComputed(command, () => ({
      totals: { all: 0, selected: 0, sampled: 0 },
      keys: new FrequentItems(countedMax),
    }));
    count(calls.totals, hasCpu ? calls.keys : undefined, 1);
    return (byteLength) => count(this.#bytes, hasNet ? this.#bytesByKey : undefined, byteLength);
  }

  /** The first report after the end is kept, because later commands would change the mean times. */
  report(): ProfileReport {
    if (this.isActive()) return this.#makeReport();
    this.#finalReport ??= this.#makeReport();
    return this.#finalReport;
  }

  #makeReport(): ProfileReport {
    const microseconds: Totals = { all: 0, selected: 0, sampled: 0 };
    const byKey = new Map<string, number>();
    for (const [command, { totals, keys }] of this.#calls) {
      const mean = this.#meanMicroseconds(command);
      for (const part of ['all', 'selected', 'sampled'] as const) {
        microseconds[part] += totals[part] * mean;
      }
      for (const [key, { count }] of keys.counts)
        byKey.set(key, (byKey.get(key) ?? 0) + count * mean);
    }
    const bytesByKey = [...this.#bytesByKey.counts].map(
      ([key, { count }]) => [key, count] as const,
    );
    const { atMs, usage } = this.#end ?? {
      atMs: this.#source.nowMs(),
      usage: this.#source.usage(),
    };
    return {
      isActive: this.#end === undefined,
      beganMs: this.#beganMs,
      durationMs: atMs - this.#beganMs,
      userMicroseconds: usage.userMicroseconds - this.#usageBefore.userMicroseconds,
      systemMicroseconds: usage.systemMicroseconds - this.#usageBefore.systemMicroseconds,
      microseconds,
      bytes: { ...this.#bytes },
      byMicroseconds: this.#largest([...byKey]),
      byBytes: this.#largest(bytesByKey),
    };
  }

  #meanMicroseconds(command: string): number {
    const counts = this.#source.commands.get(command);
    if (counts === undefined) return 0;
    const now = timesOf(counts);
    const before = this.#timesBefore.get(counts) ?? { microseconds: 0, count: 0 };
    const count = now.count - before.count;
    return count === 0 ? 0 : (now.microseconds - before.microseconds) / count;
  }

  #largest(amounts: Ranking): Ranking {
    return amounts.toSorted(([, a], [, b]) => b - a).slice(0, this.options.count);
  }
}

function timesOf({ microseconds, histogram }: CommandTimes): Times {
  return { microseconds, count: histogram.counts.reduce((sum, count) => sum + count, 0) };
}
