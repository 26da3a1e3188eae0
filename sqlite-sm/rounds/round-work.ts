// What the leader of a group asks of its state for rounds. Nothing here changes the state.

import type { CommandTable } from '../commands/table.js';
import { internalError, type RunnerOptions } from '../entry-runner.js';
import { isFatal } from '../error-kinds.js';
import type { KeyspaceCounts } from '../keyspace-counts.js';
import type { LiveState } from '../live-state.js';
import type { NamedKey } from './named-key.js';
import type { Loan } from './open-rounds.js';
import type { Debt } from './round-records.js';
import { SlotChanges } from './slot-changes.js';
import { type Trial, tryLoan } from './trial.js';
import { Workbench } from './workbench.js';

export interface RoundWorkOptions extends Pick<RunnerOptions, 'onCommandFailure'> {
  readonly state: LiveState;
  readonly commands: CommandTable;
  readonly counts: KeyspaceCounts;
  readonly random: () => number;
}

export class RoundWork {
  readonly #options: RoundWorkOptions;
  #workbench: Workbench | undefined;
  #slotChanges: SlotChanges | undefined;

  constructor(options: RoundWorkOptions) {
    this.#options = options;
  }

  /** Oldest first. Another list after each change. */
  get loans(): readonly Loan[] {
    return this.#options.state.keyspace.rounds.loans;
  }

  get debts(): readonly Debt[] {
    return this.#options.state.keyspace.rounds.debts;
  }

  isHeld(slot: number): boolean {
    return this.#options.state.keyspace.rounds.isHeld(slot);
  }

  /** As `tryLoan`, between two entries. Throws `FatalMachineError`. */
  try(loan: Loan, fetchedFrom: number): Trial {
    const { state, commands, counts, onCommandFailure } = this.#options;
    const { keyspace } = state;
    state.assertOpen();
    const onFailure = (error: unknown) => {
      onCommandFailure(error, 'exec');
      return internalError('exec');
    };
    const onRead = (): void => counts.add(keyspace.counts);
    try {
      return tryLoan({ keyspace, commands, onRead, onFailure }, loan, fetchedFrom);
    } catch (error) {
      throw isFatal(error) ? state.fail(error) : error;
    }
  }

  /** It is empty, and has to be left so. */
  get workbench(): Workbench {
    const { state, ...options } = this.#options;
    const { keyspace } = state;
    if (this.#workbench?.state !== keyspace) {
      this.#workbench = new Workbench({ ...options, state: keyspace });
    }
    return this.#workbench;
  }

  /** As `SlotChanges.lastOf`, between two entries. */
  lastChangeOf(keys: readonly NamedKey[], nowMs: number): number {
    const { state } = this.#options;
    const { keyspace } = state;
    this.#slotChanges ??= new SlotChanges(() => state.appliedIndex);
    keyspace.observers.add(this.#slotChanges);
    const timeMs = Math.max(nowMs, state.lastStamp, keyspace.slotMoves.clockMs);
    return this.#slotChanges.lastOf(keyspace, keys, timeMs);
  }
}
