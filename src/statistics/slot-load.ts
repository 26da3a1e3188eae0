// The load that clients have put on each hash slot at one replica.

import { type SlotRange, slotCount, slotsIn } from '../../sqlite-sm/internal.js';
import { Sampler } from './sampler.js';

export const loadMetrics = ['reads', 'writes', 'cpuUsec', 'bytesIn', 'bytesOut'] as const;
export type LoadMetric = (typeof loadMetrics)[number];
/** Each is indexed by slot. */
export type LoadCounters = Readonly<Record<LoadMetric, Float64Array>>;

const picksPerSecond = 1024;
/** A sample would miss a rare slow command, or multiply it. */
const alwaysCountedMicroseconds = 500;

export class SlotLoad {
  readonly #sampler = new Sampler(picksPerSecond);
  #counters: LoadCounters | undefined;

  /** Allocated on first use, which never happens at a base port. */
  get counters(): LoadCounters {
    this.#counters ??= byMetric(() => new Float64Array(slotCount));
    return this.#counters;
  }

  /** Called for each request. Returns how many requests it stands for, or 0 to skip it. */
  pick(microseconds: number): number {
    return microseconds >= alwaysCountedMicroseconds ? 1 : this.#sampler.pick();
  }

  /** Called about once a second. */
  endPeriod(): void {
    this.#sampler.endPeriod();
  }

  /** A slot that returns to the group starts from zero. */
  keepOnly(owned: readonly SlotRange[]): void {
    if (this.#counters === undefined) return;
    const isOwned = slotsIn(owned);
    for (const counts of Object.values(this.#counters)) {
      for (let slot = 0; slot < slotCount; slot++) if (isOwned[slot] === 0) counts[slot] = 0;
    }
  }

  reset(): void {
    this.#counters = undefined;
  }
}

export function byMetric<Value>(make: (metric: LoadMetric) => Value): Record<LoadMetric, Value> {
  const entries = loadMetrics.map((metric) => [metric, make(metric)]);
  return Object.fromEntries(entries) as Record<LoadMetric, Value>;
}
