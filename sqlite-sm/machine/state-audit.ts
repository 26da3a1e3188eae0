// Detects a state that differs from that of other replicas, or from live.db.

import type { NamedKey } from '../base/named-key.js';
import { stateDigest } from './audit/state-digest.js';
import { type QuickSample, quickSample, type SampleOptions } from './audit/state-samples.js';
import type { LiveState } from './live-state.js';

export class StateAudit {
  readonly #state: LiveState;
  readonly #finishEntry: () => void;

  constructor(state: LiveState, finishEntry: () => void) {
    this.#state = state;
    this.#finishEntry = finishEntry;
  }

  /** From now on, or never when it is undefined. */
  takeSamples(options: SampleOptions | undefined): void {
    this.#state.sampler.options = options;
  }

  /** A sample without an entry. Those of replicas are equal at the same index and `period`. */
  takeIdleSample(period: number): void {
    this.#state.takeIdleSample(period);
  }

  /** @internal Equal on replicas at the same index. Undefined in the middle of an entry. */
  quickSample(): QuickSample | undefined {
    const state = this.#state;
    state.assertOpen();
    return state.isMidEntry ? undefined : quickSample(state.keyspace, state.appliedIndex);
  }

  /** @internal As `quickSample`, without waiting for the disk. Undefined also if it takes long. */
  takeQuickSample(done: (sample?: QuickSample) => void): void {
    const state = this.#state;
    state.assertOpen();
    if (state.isMidEntry) done();
    else state.sampler.takeQuick(state.keyspace, state.appliedIndex, done);
  }

  /** @internal The keys of the commands that threw since the last call; undefined if none did. */
  takeSkippedKeys(): readonly NamedKey[] | undefined {
    return this.#state.keyspace.skippedKeys.take();
  }

  /** Compares the next rows of live.db with memory, now or at the next write-back. */
  scrub(onDifference: () => void): void {
    this.#state.scrub(onDifference);
  }

  /**
   * SHA-256 of the state, in hexadecimal: equal on replicas that applied the same entries. Reads
   * everything; for tests and audits.
   */
  digest(): string {
    this.#state.assertOpen();
    this.#finishEntry();
    return stateDigest(this.#state.keyspace, this.#state.lastStamp);
  }
}
