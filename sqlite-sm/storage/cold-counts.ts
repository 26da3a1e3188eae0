// Statistics of cold data, for all replicas of a process. They are not part of the state.

/** The upper bounds of the latency buckets. One more bucket has no bound. */
export const coldReadBoundsMs = [0.25, 0.5, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024];

const columns = { coldBytes: 0, readBytes: 1, readMs: 2, blockingReads: 3, blockingMs: 4 };
const firstBucket = Object.keys(columns).length;

export class ColdCounts {
  static readonly rowLength = firstBucket + coldReadBoundsMs.length + 1;
  /** A row for each thread, which only that thread writes. */
  #table: Float64Array = new Float64Array(ColdCounts.rowLength);
  #own = this.#table;

  /** To be called before anything is counted. */
  share(table: Float64Array, thread: number): void {
    this.#table = table;
    this.#own = table.subarray(thread * ColdCounts.rowLength);
  }

  add(name: keyof typeof columns, change: number): void {
    this.#own[columns[name]]! += change;
  }

  onRead(byteLength: number, ms: number): void {
    this.add('readBytes', byteLength);
    this.add('readMs', ms);
    const bounded = coldReadBoundsMs.findIndex((bound) => ms <= bound);
    const bucket = bounded < 0 ? coldReadBoundsMs.length : bounded;
    this.#own[firstBucket + bucket]! += 1;
  }

  total(name: keyof typeof columns): number {
    return this.#sum(columns[name]);
  }

  /** The number of reads in each latency bucket. */
  get buckets(): number[] {
    const length = coldReadBoundsMs.length + 1;
    return Array.from({ length }, (_, bucket) => this.#sum(firstBucket + bucket));
  }

  get reads(): number {
    return this.buckets.reduce((sum, count) => sum + count);
  }

  #sum(column: number): number {
    let sum = 0;
    for (let at = column; at < this.#table.length; at += ColdCounts.rowLength) {
      sum += this.#table[at]!;
    }
    return sum;
  }
}
