// What a group's leader needs from the state for two-phase commits. Nothing here changes the state.

import type { RunnerOptions } from '../apply/entry-runner.js';
import { internalError } from '../apply/replies.js';
import { ScratchRunner } from '../apply/scratch-runner.js';
import type { NamedKey } from '../base/named-key.js';
import { applyVersionMax } from '../base/versions.js';
import type { CommandTable } from '../keyspace/command-api/table.js';
import type { UnacknowledgedCommit } from '../keyspace/group-state/two-phase-records.js';
import type { SlotLock } from '../keyspace/group-state/two-phase-state.js';
import { KeyspaceCounts } from '../keyspace/keyspace-counts.js';
import { type DryRun, dryRunLock } from '../sharding/two-phase-commit/dry-run.js';
import { SlotChanges } from '../sharding/two-phase-commit/slot-changes.js';
import { isLocalFailure } from '../storage/error-kinds.js';
import { type Call, refusalOfColdTransaction } from './cold-limit.js';
import type { LiveState } from './live-state.js';

export interface TwoPhaseWorkOptions extends Pick<RunnerOptions, 'onCommandFailure'> {
  readonly state: LiveState;
  readonly commands: CommandTable;
  readonly counts: KeyspaceCounts;
  readonly random: () => number;
}

export interface ReportedDryRun extends DryRun {
  /** Counts the lookups of its reads, and tells clients of their misses. Once for each lock. */
  report(): void;
}

export class TwoPhaseWork {
  readonly #options: TwoPhaseWorkOptions;
  #scratch: ScratchRunner | undefined;
  #slotChanges: SlotChanges | undefined;

  constructor(options: TwoPhaseWorkOptions) {
    this.#options = options;
  }

  /** @internal Oldest first. Each change replaces the list. */
  get locks(): readonly SlotLock[] {
    return this.#options.state.keyspace.twoPhase.locks;
  }

  /** @internal The commits that this group has coordinated and that are still unacknowledged. */
  get unacknowledged(): readonly UnacknowledgedCommit[] {
    return this.#options.state.keyspace.twoPhase.unacknowledged;
  }

  /** Whether the slot is locked. */
  isHeld(slot: number): boolean {
    return this.#options.state.keyspace.twoPhase.isHeld(slot);
  }

  /** @internal As `dryRunLock`, between two entries. Throws `FatalMachineError`. */
  dryRun(
    lock: SlotLock,
    fetchedFrom: number,
    coordinatorVersion = applyVersionMax,
  ): ReportedDryRun {
    const { state, commands, counts, onCommandFailure } = this.#options;
    const { keyspace } = state;
    state.assertOpen();
    const onFailure = (error: unknown) => {
      onCommandFailure(error, 'exec');
      return internalError('exec');
    };
    const lookups = new KeyspaceCounts();
    const onRead = (): void => lookups.add(keyspace.counts);
    const { onMiss } = keyspace;
    const misses: NamedKey[] = [];
    const report = (): void => {
      counts.add(lookups);
      for (const { db, name } of misses) onMiss(db, name);
    };
    const refusalOf = (calls: readonly Call[]) =>
      refusalOfColdTransaction(keyspace, commands, calls);
    keyspace.onMiss = (db, name) => misses.push({ db, name });
    try {
      return {
        ...dryRunLock(
          { keyspace, commands, coordinatorVersion, refusalOf, onRead, onFailure },
          lock,
          fetchedFrom,
        ),
        report,
      };
    } catch (error) {
      throw isLocalFailure(error) ? state.fail(error) : error;
    } finally {
      keyspace.onMiss = onMiss;
    }
  }

  /** The runner with the scratch keyspace, which is empty and must be left empty. */
  get workbench(): ScratchRunner {
    const { state, ...options } = this.#options;
    const { keyspace } = state;
    if (this.#scratch?.state !== keyspace) {
      this.#scratch = new ScratchRunner({ ...options, state: keyspace });
    }
    return this.#scratch;
  }

  /** As `SlotChanges.lastOf`, between two entries. */
  lastChangeOf(keys: readonly NamedKey[], nowMs: number): number {
    const { state } = this.#options;
    const { keyspace } = state;
    this.#slotChanges ??= new SlotChanges(() => state.appliedIndex);
    keyspace.changes.observers.add(this.#slotChanges);
    const timeMs = Math.max(nowMs, state.lastStamp, keyspace.slotMoves.clockMs);
    return this.#slotChanges.lastOf(keyspace, keys, timeMs);
  }
}
