// Logs the progress of an entry that takes long to apply.
//
// Before apply version 7 every script of a transaction had its own step limit, so one record can
// take an hour. It has to be replayed as it is, unless an operator leaves it out.

import type { LogIndex } from '../../../raft/index.js';
import { recordBudgetApplyVersion, type SqliteStateMachine } from '../../../sqlite-sm/index.js';

export interface SlowEntriesOptions {
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'applyVersion' | 'transactionProgress'>;
  readonly monotonicMs: () => number;
  readonly onWarning: (fields: object, text: string) => void;
}

const reportMs = 10_000;
/** A transaction that will be done sooner is not worth an operator's attention. */
const remainingMsMax = 60_000;

export class SlowEntries {
  readonly #options: SlowEntriesOptions;
  #entry = { index: 0, sinceMs: 0, reportedMs: 0 };
  /** The transaction at the last pause, and its progress at its first one. */
  #record = { position: -1, sinceMs: 0, done: 0 };

  constructor(options: SlowEntriesOptions) {
    this.#options = options;
  }

  /**
   * To be called when applying pauses in or after the record at `position`. Returns true when the
   * next start should wait at the record, so that an operator can leave it out.
   */
  onPause(index: LogIndex, position: number): boolean {
    const { group, machine, monotonicMs, onWarning } = this.#options;
    const nowMs = monotonicMs();
    const progress = machine.transactionProgress;
    const isNewEntry = index !== this.#entry.index;
    if (isNewEntry) this.#entry = { index, sinceMs: nowMs, reportedMs: nowMs };
    if (isNewEntry || position !== this.#record.position) {
      this.#record = { position, sinceMs: nowMs, done: progress?.done ?? 0 };
    }
    if (nowMs - this.#entry.reportedMs < reportMs) return false;
    this.#entry.reportedMs = nowMs;
    const fields = { index, position, seconds: Math.round((nowMs - this.#entry.sinceMs) / 1000) };
    const commands = progress && { commandsDone: progress.done, commandCount: progress.count };
    const remainingMs = progress === undefined ? 0 : this.#remainingMs(progress, nowMs);
    if (machine.applyVersion >= recordBudgetApplyVersion || remainingMs <= remainingMsMax) {
      onWarning({ ...fields, ...commands }, 'applying this log entry takes long');
      return false;
    }
    onWarning(
      { ...fields, ...commands, secondsLeft: Math.round(remainingMs / 1000) },
      'applying this transaction takes long, and the group serves no client meanwhile. To skip ' +
        'it, restart each server of the group once it has logged this, then run ' +
        `\`holt cluster leave-out ${group} ${index}\`. See docs/operations.md`,
    );
    return true;
  }

  /** 0 while the transaction has not run long enough for an estimate. */
  #remainingMs({ done, count }: { done: number; count: number }, nowMs: number): number {
    const elapsedMs = nowMs - this.#record.sinceMs;
    if (elapsedMs < reportMs) return 0;
    return (elapsedMs * (count - done)) / Math.max(1, done - this.#record.done);
  }
}
