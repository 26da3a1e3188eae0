import assert from 'node:assert/strict';
import { MemoryRelease } from '../../../src/server/memory-release.js';

const MiB = 1024 * 1024;

/** A process whose garbage leaves when it is collected and then trimmed. Sizes are in MiB. */
class Process {
  data = 0;
  overhead = 70;
  garbage = 0;
  /** Garbage per millisecond. */
  rate = 0;
  isBusy = false;
  hasColdData = false;
  hasSlowCollector = false;
  /** The processor time of a gradual collection. */
  collectionMs = 0;
  collections = 0;
  gradualCollections = 0;
  peak = 0;
  #collected = 0;
  #collection = { leftMs: 0, done: (): void => {} };
  #nowMs = 0;
  #busyMs = 0;
  #timer = { dueMs: 0, callback: (): void => {} };

  constructor(collectAt = 10_000) {
    new MemoryRelease({
      timers: {
        after: (ms, callback) => {
          this.#timer = { dueMs: this.#nowMs + ms, callback };
          return () => {};
        },
      },
      monotonicMs: () => this.#nowMs,
      busyMs: () => this.#busyMs,
      processBytes: () => this.size * MiB,
      dataBytes: () => this.data * MiB,
      shares: { collectAtBytes: collectAt * MiB },
      exceededValueBytes: () => (this.hasColdData ? this.data * MiB : undefined),
      collectGarbage: () => {
        this.collections++;
        this.#collected += this.garbage;
        this.garbage = 0;
      },
      collectGradually: (done) => {
        this.gradualCollections++;
        if (this.hasSlowCollector) return;
        this.#collected += this.garbage;
        this.garbage = 0;
        if (this.collectionMs === 0) done();
        else this.#collection = { leftMs: this.collectionMs, done };
      },
      trim: () => {
        this.#collected = 0;
      },
    }).start();
  }

  get size(): number {
    return this.data + this.overhead + this.garbage + this.#collected;
  }

  get counts() {
    return { forced: this.collections, gradual: this.gradualCollections };
  }

  run(seconds: number): void {
    for (let ms = 0; ms < 1000 * seconds; ms++) {
      this.#nowMs++;
      if (this.isBusy || this.#collection.leftMs > 0) this.#busyMs++;
      if (--this.#collection.leftMs === 0) this.#collection.done();
      this.garbage += this.rate;
      this.peak = Math.max(this.peak, this.size);
      if (this.#nowMs >= this.#timer.dueMs) this.#timer.callback();
    }
  }
}

describe('Unused memory', () => {
  it('is collected gradually at 1.75 times the memory for values, if the data does not fit', () => {
    // A small server needs more than that.
    for (const [data, peak] of [
      [400, 700],
      [100, 324],
    ] as const) {
      const process = Object.assign(new Process(), { data, rate: 0.03, isBusy: true });
      process.hasColdData = true;
      process.run(30);
      assert(Math.abs(process.peak - peak) < 10, `${process.peak} MiB`);
      assert(process.gradualCollections > 0);
      assert.equal(process.collections, 0);
    }
  });

  it('is collected at once if it grows faster than a gradual collection goes', () => {
    const process = Object.assign(new Process(), { data: 400, rate: 0.03, isBusy: true });
    Object.assign(process, { hasColdData: true, hasSlowCollector: true });
    process.run(30);
    assert(process.peak < 750, `${process.peak} MiB`);
  });

  it('is left to a gradual collection that has only just begun, unless it grows much', () => {
    const collectionsAfter = (burst: number, seconds: number): number => {
      const process = Object.assign(new Process(), { data: 400, rate: 0.03, isBusy: true });
      Object.assign(process, { hasColdData: true, hasSlowCollector: true });
      while (process.gradualCollections === 0) process.run(0.001);
      Object.assign(process, { rate: 0, garbage: process.garbage + burst });
      process.run(seconds);
      return process.collections;
    };
    assert.equal(collectionsAfter(60, 0.3), 0);
    assert.equal(collectionsAfter(60, 0.5), 1);
    assert.equal(collectionsAfter(100, 0.1), 1);
  });

  it('is returned when the server becomes idle, and an idle server is then left alone', () => {
    const process = new Process();
    process.run(30);
    Object.assign(process, { isBusy: true, data: 100, garbage: 200 });
    process.run(30);
    assert.deepEqual(process.counts, { forced: 0, gradual: 0 });
    process.isBusy = false;
    process.run(10);
    assert.equal(process.size, 170);
    process.run(120);
    assert.deepEqual(process.counts, { forced: 0, gradual: 3 });
  });

  it('is returned in passes that follow each other, although each takes processor time', () => {
    const process = Object.assign(new Process(), { garbage: 200, collectionMs: 500 });
    process.run(12);
    assert.equal(process.gradualCollections, 3);
  });

  it('is kept during a short break of the load', () => {
    const process = new Process();
    Object.assign(process, { isBusy: true, data: 100, garbage: 200 });
    process.run(30);
    process.isBusy = false;
    process.run(5);
    assert.deepEqual(process.counts, { forced: 0, gradual: 0 });
  });

  it('is not looked for again and again when it turns out to be in use', () => {
    const process = new Process();
    process.overhead = 300;
    process.run(120);
    assert.deepEqual(process.counts, { forced: 0, gradual: 3 });
    process.garbage = 20;
    process.run(10);
    assert.equal(process.size, 300);
  });

  it('is returned by a busy server after much was deleted', () => {
    const process = new Process();
    Object.assign(process, { isBusy: true, data: 1000 });
    process.run(5);
    Object.assign(process, { data: 900, garbage: 100 });
    process.run(5);
    assert.equal(process.collections, 0);
    Object.assign(process, { data: 500, garbage: 500 });
    process.run(30);
    assert.deepEqual([process.size, process.collections], [570, 1]);
  });

  it('includes the overhead of keys that were deleted', () => {
    const process = new Process();
    Object.assign(process, { data: 500, overhead: 200 });
    process.run(30);
    Object.assign(process, { data: 0, overhead: 70, garbage: 630 });
    process.run(30);
    process.garbage = 40;
    process.run(30);
    assert.equal(process.size, 70);
  });

  it('is collected before the process reaches its limit', () => {
    const process = new Process(160);
    Object.assign(process, { isBusy: true, rate: 0.5 });
    process.run(10);
    assert(process.peak < 170, `${process.peak} MiB`);
  });

  it('is not collected without pause when the process needs more than the threshold', () => {
    const process = new Process(160);
    Object.assign(process, { isBusy: true, data: 150 });
    process.run(10);
    assert.equal(process.collections, 1);
  });
});
