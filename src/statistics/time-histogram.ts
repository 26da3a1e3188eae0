// A histogram of durations, in buckets that double: a few numbers, whatever happens.

/** Bucket k counts durations below 1032 × 2^k nanoseconds; the last one counts all others. */
const bucketCount = 32;
const firstBoundNanoseconds = 1032;
/** In the last bucket. */
const boundsMax = 2 ** (bucketCount - 1) - 1;

export class TimeHistogram {
  /** 32 bits would overflow within a day. */
  readonly #counts: number[] = new Array(bucketCount).fill(0);

  add(microseconds: number): void {
    const bounds = Math.min((microseconds * 1000) / firstBoundNanoseconds, boundsMax);
    this.#counts[32 - Math.clz32(bounds)]! += 1;
  }

  /** By bucket. */
  get counts(): readonly number[] {
    return this.#counts.slice();
  }

  /** Adds the `counts` of another histogram. */
  addCounts(counts: readonly number[]): void {
    for (const [bucket, count] of counts.slice(0, bucketCount).entries()) {
      this.#counts[bucket]! += count;
    }
  }

  /**
   * Pairs of a bound in microseconds and how many durations did not exceed it, from the first
   * bucket that is not empty to the last. Bounds that add nothing are omitted. The bounds are those
   * of Redis.
   */
  cumulative(): readonly (readonly [number, number])[] {
    const rows: [number, number][] = [];
    let total = 0;
    for (const [bucket, count] of this.#counts.entries()) {
      if (count === 0) continue;
      total += count;
      rows.push([Math.floor(boundOf(bucket)), total]);
    }
    return rows;
  }

  /**
   * The bound in microseconds that `percent` of the durations did not exceed; 0 when there are
   * none.
   */
  percentile(percent: number): number {
    const total = this.#counts.reduce((sum, count) => sum + count, 0);
    const wanted = (total * percent) / 100;
    let seen = 0;
    for (const [bucket, count] of this.#counts.entries()) {
      seen += count;
      if (count > 0 && seen >= wanted) return boundOf(bucket);
    }
    return 0;
  }
}

/** Those of all buckets but the last, as `cumulative` shows them. */
export const timeBoundsMicroseconds: readonly number[] = Array.from(
  { length: bucketCount - 1 },
  (_, bucket) => Math.floor(boundOf(bucket)),
);

/** The longest time in a bucket, in microseconds. */
function boundOf(bucket: number): number {
  return (firstBoundNanoseconds * 2 ** bucket - 1) / 1000;
}
