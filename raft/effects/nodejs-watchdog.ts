// A thread that tells peers when the event loop of this process is busy, so that a long read at a
// leader causes no election (docs/decisions/raft.md#watchdog). It starts with the first link to a
// peer and lasts until the process exits, so all replicas of a process should share one.

import { Worker } from 'node:worker_threads';
import type { Watchdog } from './effects.js';
import { nodeTimers } from './nodejs.js';
import { nodeDescriptors } from './nodejs-descriptors.js';

export interface WatchdogData {
  /** One element: `process.hrtime` when the event loop last ran its timer. */
  readonly aliveAtNs: BigInt64Array;
  readonly periodMs: number;
  /** A loop that is blocked for longer counts as hung. */
  readonly busyMsMax: number;
}

export interface WatchedLink {
  readonly host: string;
  readonly port: number;
  readonly key: Uint8Array;
  /** As `aliveAtNs`, for each event loop whose delays the peer is told of. */
  readonly loops: BigInt64Array;
}

/** The first notice goes out within two and a half periods, so well before a follower times out. */
const periodsPerTimeout = 5;
const periodMsMax = 200;
const timeoutsMax = 10;
/** The event loop of a worker has this many. */
const descriptorCount = 4;

export class NodeWatchdog implements Watchdog {
  readonly #data: WatchdogData;
  readonly #links = new Set<WatchedLink>();
  #worker: Worker | undefined;
  #cancelTimer: (() => void) | undefined;

  constructor(electionTimeoutMs: number) {
    this.#data = {
      aliveAtNs: new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT)),
      periodMs: Math.min(periodMsMax, Math.ceil(electionTimeoutMs / periodsPerTimeout)),
      busyMsMax: timeoutsMax * electionTimeoutMs,
    };
  }

  /**
   * With `loops`, the peer is told of other threads instead of this one. Each of them stores
   * `process.hrtime` in its element of this shared array, every `periodMs`.
   */
  watch(
    { host, port }: Pick<WatchedLink, 'host' | 'port'>,
    key: Buffer,
    loops = this.#data.aliveAtNs,
  ): () => void {
    // A message would copy the whole memory that the key is a view of.
    const link = { host, port, key: Uint8Array.from(key), loops };
    this.#links.add(link);
    this.#onLinksChanged();
    return () => {
      if (this.#links.delete(link)) this.#onLinksChanged();
    };
  }

  get periodMs(): number {
    return this.#data.periodMs;
  }

  #onLinksChanged(): void {
    const { aliveAtNs, periodMs } = this.#data;
    if (this.#links.size === 0) {
      this.#cancelTimer?.();
      this.#cancelTimer = undefined;
    } else if (this.#cancelTimer === undefined) {
      const markAlive = (): void => void Atomics.store(aliveAtNs, 0, process.hrtime.bigint());
      markAlive();
      this.#cancelTimer = nodeTimers.every(periodMs, markAlive);
      this.#worker ??= this.#startWorker();
    }
    this.#worker?.postMessage([...this.#links]);
  }

  /** Undefined when the system allows no more threads. A busy leader is then replaced. */
  #startWorker(): Worker | undefined {
    let worker: Worker;
    try {
      worker = new Worker(new URL('./nodejs-watchdog-worker.js', import.meta.url), {
        workerData: this.#data,
        resourceLimits: { maxYoungGenerationSizeMb: 1 },
      });
    } catch {
      return undefined;
    }
    nodeDescriptors.count(descriptorCount);
    // Also not worth stopping the server for.
    worker.on('error', () => {});
    worker.unref();
    return worker;
  }
}
