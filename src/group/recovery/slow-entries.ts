// Logs the progress of an entry that takes long to apply, and how to skip a record that does not
// end.
//
// The budget of a record ends it after some seconds, but older apply versions have gaps in their
// prices, and so may the present one. Such a record has to be replayed as it is, unless an operator
// leaves it out.

import type { LogIndex } from '../../../raft/internal.js';
import { applyVersionMax, type SqliteStateMachine } from '../../../sqlite-sm/internal.js';

export interface SlowEntriesOptions {
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'applyVersion' | 'transactionProgress'>;
  readonly monotonicMs: () => number;
  readonly onWarning: (fields: object, text: string) => void;
}

const reportMs = 10_000;
/** With today's prices a record is about to be ended by its budget, even on a slow machine. */
const budgetMsMax = 30_000;
/** A transaction that will be done sooner is not worth an operator's attention. */
const remainingMsMax = 60_000;

export class SlowEntries {
  readonly #options: SlowEntriesOptions;
  #entry = { index: 0, sinceMs: 0, reportedMs: 0 };
  /** The record at the last call, and its progress at its first one. */
  #record = { position: -1, sinceMs: 0, done: 0 };

  constructor(options: SlowEntriesOptions) {
    this.#options = options;
  }

  /**
   * To be called often while the record at `position` runs, and when applying pauses in or after
   * it. Returns true when the next start should wait at the record, so that an operator can leave
   * it out.
   */
  onProgress(index: LogIndex, position: number): boolean {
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
    const elapsedMs = nowMs - this.#record.sinceMs;
    const remainingMs = progress && this.#remainingMs(progress, elapsedMs);
    // The estimate is wrong if the last commands are the slow ones, so it is not trusted for ever.
    const endsSoon = (remainingMs ?? Infinity) <= remainingMsMax && elapsedMs < remainingMsMax;
    const patienceMs = machine.applyVersion < applyVersionMax ? reportMs : budgetMsMax;
    if (elapsedMs < patienceMs || endsSoon) {
      onWarning(
        { ...fields, ...commands },
        'applying this log entry takes long. If it goes on, a later line says how to skip it',
      );
      return false;
    }
    const estimate = remainingMs !== undefined && { secondsLeft: Math.round(remainingMs / 1000) };
    onWarning(
      { ...fields, ...commands, ...estimate },
      'applying this command, script or transaction takes long, and the group serves no client ' +
        'meanwhile. To skip it, restart each server of the group once it has logged this (with ' +
        `kill -9 if it does not stop), then run \`holt cluster leave-out ${group} ${index}\`. ` +
        'See docs/operations.md',
    );
    return true;
  }

  #remainingMs({ done, count }: { done: number; count: number }, elapsedMs: number): number {
    return (elapsedMs * (count - done)) / Math.max(1, done - this.#record.done);
  }
}
