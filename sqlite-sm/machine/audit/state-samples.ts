// Hashes of parts of the state, by which replicas find out that they differ.
//
//   entries      ──┬────────────────┬───────────────┬──▶     stamps
//   every 10 s     ▼                ▼               ▼
//   a hash of      some keys        some others     …        and of all numbers that go on
//
// Which entries and which keys follows from the stamps and the state, so all replicas choose the
// same without being told. A sample takes about a millisecond, and the samples come by every key in
// time (docs/decisions/snapshots.md#state-samples).
//
// Large collections are kept, which costs nothing, and hashed bit by bit afterwards.
// Collections that are not in memory are fetched, while later entries are applied.

import { ColdMiss, CopyOutdated } from '../../base/cold-data.js';
import type { MachineTimers } from '../../base/effects.js';
import type { NamedKey } from '../../base/named-key.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Disk } from '../../storage/disk/disk.js';
import { ReadAhead } from '../../storage/read-ahead.js';
import { Sample } from './sample.js';
import { StoredValues } from './stored-values.js';

export interface StateSample {
  /** As of this entry. */
  readonly index: number;
  /**
   * Of a sample that was taken while no entries came. It chooses the keys, instead of a stamp.
   * It is 0 if the entry has named the keys.
   */
  readonly period?: number;
  readonly hash: string;
  /**
   * The hash of the long values in the sample. Left out when some are in live.db alone.
   */
  readonly values?: string;
  /**
   * The checksum of the same keys as live.db has them (stored-values.ts). Left out by releases
   * before 0.6.0, and when too much of it would have to be computed in memory.
   */
  readonly stored?: number;
}

export interface SampleOptions {
  /** Milliseconds between two samples; the same at all replicas. */
  readonly everyMs?: number;
  /** False while old entries are applied again: nobody compares their samples. */
  readonly isWanted: (stampMs: number) => boolean;
  readonly onSample: (sample: StateSample) => void;
}

export const sampleEveryMs = 10_000;
/** Between two slices of a kept collection. */
const pauseMs = 20;
/** The archive goes on without a sample that takes longer. */
const quickMsMax = 1000;

export type QuickSample = Pick<StateSample, 'hash' | 'values'>;

/** A sample with only the beginning of each large collection. It reads cold values at once. */
export function quickSample(keyspace: Keyspace, number: number): QuickSample {
  const sample = new Sample(keyspace, number);
  sample.addKeys();
  return sample.hashes;
}

/** Work that waits for callbacks. It yields a function that arranges for its continuation. */
type Steps<Result> = Generator<(resume: () => void) => void, Result, void>;

export class StateSampler {
  readonly #timers: MachineTimers;
  readonly #disk: Pick<Disk, 'sumKeys'>;
  readonly #isSaving: () => boolean;
  readonly #fail: (error: unknown) => Error;
  /** Undefined, there are no samples. */
  options: SampleOptions | undefined;
  readonly #running = new Set<Steps<void>>();
  /** The last sample for `options`. */
  #last: Steps<void> | undefined;

  /** `fail` stops the machine, and returns the error for its owner. */
  constructor(
    timers: MachineTimers,
    disk: Pick<Disk, 'sumKeys'>,
    isSaving: () => boolean,
    fail: (error: unknown) => Error,
  ) {
    this.#timers = timers;
    this.#disk = disk;
    this.#isSaving = isSaving;
    this.#fail = fail;
  }

  /** An entry was applied, after one with the stamp `beforeMs`. */
  onApplied(keyspace: Keyspace, index: number, stampMs: number, beforeMs: number): void {
    const { options } = this;
    const named = keyspace.comparedKeys.take();
    if (options === undefined) return;
    if (named !== undefined && options.isWanted(stampMs)) {
      // Only the latest sample is reported, so none may follow right away.
      if (this.#last !== undefined) this.#cancel(this.#last);
      return this.#take(keyspace, 0, { index, period: 0 }, named);
    }
    const number = Math.floor(stampMs / (options.everyMs ?? sampleEveryMs));
    if (number === Math.floor(beforeMs / (options.everyMs ?? sampleEveryMs))) return;
    if (options.isWanted(stampMs)) this.#take(keyspace, number, { index });
  }

  onIdle(keyspace: Keyspace, index: number, period: number): void {
    this.#take(keyspace, period, { index, period });
  }

  /** As `quickSample`, but it fetches cold values. Undefined: it was given up. */
  takeQuick(keyspace: Keyspace, number: number, done: (sample?: QuickSample) => void): void {
    const steps = this.#quickSteps(keyspace, number, done);
    this.#start(steps);
    if (this.#running.has(steps)) this.#timers.after(quickMsMax, () => this.#cancel(steps));
  }

  stop(): void {
    for (const steps of this.#running) this.#cancel(steps);
  }

  #take(
    keyspace: Keyspace,
    number: number,
    at: Pick<StateSample, 'index' | 'period'>,
    named?: readonly NamedKey[],
  ): void {
    const { options } = this;
    if (options === undefined || (this.#last && this.#running.has(this.#last))) return;
    const stored = new StoredValues(number, this.#disk, this.#isSaving);
    const sample = new Sample(keyspace, named ?? number, stored);
    this.#last = this.#fullSteps(keyspace, sample, stored, () => {
      const { sum } = stored;
      options.onSample({ ...at, ...sample.hashes, ...(sum !== undefined && { stored: sum }) });
    });
    this.#start(this.#last);
  }

  *#quickSteps(
    keyspace: Keyspace,
    number: number,
    done: (sample?: QuickSample) => void,
  ): Steps<void> {
    const sample = new Sample(keyspace, number);
    let isComplete = false;
    try {
      isComplete = yield* this.#repeat(keyspace, sample, () => sample.addKeys());
    } finally {
      done(isComplete ? sample.hashes : undefined);
    }
  }

  *#fullSteps(
    keyspace: Keyspace,
    sample: Sample,
    stored: StoredValues,
    done: () => void,
  ): Steps<void> {
    const addKeys = (): boolean => stored.collect(() => sample.addKeys());
    if (!(yield* this.#repeat(keyspace, sample, addKeys))) return;
    if (!(yield* this.#repeat(keyspace, sample, () => sample.goOn()))) return;
    if (!stored.isSummed) yield (resume) => stored.whenSummed(resume);
    done();
  }

  /** Calls `slice` until it returns true. Returns false if the sample has to be given up. */
  *#repeat(keyspace: Keyspace, { queue }: Sample, slice: () => boolean): Steps<boolean> {
    const { cold, budget, databases } = keyspace;
    const { all } = databases;
    const readAhead = new ReadAhead(cold);
    try {
      while (!queue.isLost) {
        let isDone = false;
        // A slice may run while an entry is paused, and must not spend its budget.
        const miss = cold.attempt(() => budget.free(() => (isDone = slice())));
        if (isDone) return true;
        queue.watch();
        if (!(miss instanceof ColdMiss)) yield (resume) => this.#timers.after(pauseMs, resume);
        else if (databases.all !== all) break;
        else yield (resume) => readAhead.fetch(miss.needed, queue.following(false), resume);
      }
      return false;
    } catch (error) {
      if (error instanceof CopyOutdated) return false;
      throw error;
    } finally {
      queue.clear();
      readAhead.release();
    }
  }

  #start(steps: Steps<void>): void {
    // It is not among the running ones during a step, because a generator cannot cancel itself.
    const step = steps.next();
    if (step.done === true) return;
    this.#running.add(steps);
    step.value(() => {
      try {
        if (this.#running.delete(steps)) this.#start(steps);
      } catch (error) {
        const failure = this.#fail(error);
        // The owner's timers report it.
        this.#timers.after(0, () => {
          throw failure;
        });
      }
    });
  }

  #cancel(steps: Steps<void>): void {
    if (this.#running.delete(steps)) steps.return();
  }
}
