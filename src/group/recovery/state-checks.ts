// Background checks of a replica's data (docs/decisions/snapshots.md#state-samples and
// docs/decisions/snapshots.md#scrubbing): samples, which the metadata group compares with those of
// the other replicas, and the comparison of live.db with memory.

import type { Clock, ReplicaId } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { ReplicaSample } from '../../metadata/index.js';

export interface StateChecksOptions {
  readonly group: number;
  readonly replicaId: ReplicaId;
  readonly machine: {
    readonly appliedIndex: number;
    readonly audit: Pick<SqliteStateMachine['audit'], 'takeSamples' | 'takeIdleSample' | 'scrub'>;
  };
  readonly clock: Pick<Clock, 'wallMs'>;
  /** Called once. */
  readonly onFileDiffers: () => void;
}

/** How often `check` is called. */
export const stateCheckMs = 10_000;
/** An idle replica checks less often. All replicas must use the same period. */
const idlePeriodMs = 60_000;
/** Older entries are being applied again, or this replica is far behind. */
const sampleAgeMsMax = 120_000;

export class StateChecks {
  readonly #options: StateChecksOptions;
  /** The latest one. */
  sample: ReplicaSample | undefined;
  #isFileDifferent = false;
  #checkedIndex = -1;
  #idlePeriod = 0;

  constructor(options: StateChecksOptions) {
    this.#options = options;
    const { group, replicaId, machine, clock } = options;
    machine.audit.takeSamples({
      isWanted: (stampMs) => clock.wallMs() - stampMs < sampleAgeMsMax,
      onSample: (sample) => {
        this.sample = { group, replicaId, ...sample, isFileDifferent: this.#isFileDifferent };
      },
    });
  }

  check(): void {
    const { machine, clock } = this.#options;
    const isIdle = machine.appliedIndex === this.#checkedIndex;
    this.#checkedIndex = machine.appliedIndex;
    if (isIdle) {
      const period = Math.floor(clock.wallMs() / idlePeriodMs);
      if (period === this.#idlePeriod) return;
      this.#idlePeriod = period;
      machine.audit.takeIdleSample(period);
    }
    if (!this.#isFileDifferent) machine.audit.scrub(() => this.#onFileDiffers());
  }

  #onFileDiffers(): void {
    if (!this.#isFileDifferent) this.#options.onFileDiffers();
    this.#isFileDifferent = true;
    if (this.sample !== undefined) this.sample = { ...this.sample, isFileDifferent: true };
  }
}
