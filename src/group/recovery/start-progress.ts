// Reports the steps of a replica's start that take long, so that an operator can tell a slow start
// from one that hangs.

import type { Timers } from '../../../raft/internal.js';
import { databaseCount, type SqliteStateMachine } from '../../../sqlite-sm/internal.js';

const periodMs = 2000;

interface Log {
  info(fields: object, text: string): void;
}

/** The steps in which the files are opened. */
export class StartProgress {
  #step = 'reading the log';
  #percent: number | undefined;
  readonly stop: () => void;

  constructor(log: Log, timers: Pick<Timers, 'every'>) {
    this.stop = timers.every(periodMs, () => log.info({ percent: this.#percent }, this.#step));
  }

  /** `share`: how much of the step is done, from 0 to 1. */
  report(step: string, share?: number): void {
    this.#step = step;
    this.#percent = share === undefined ? undefined : Math.floor(100 * share);
  }
}

type LoadingMachine = Pick<SqliteStateMachine, 'appliedIndex' | 'isInstalling'> & {
  readonly keys: Pick<SqliteStateMachine['keys'], 'keyCount'>;
};

/** The steps after that, until `lastIndex` is applied. Returns a function that stops it sooner. */
export function reportLoading(
  machine: LoadingMachine,
  lastIndex: number,
  log: Log,
  timers: Pick<Timers, 'every'>,
): () => void {
  let reportedIndex = machine.appliedIndex;
  const stop = timers.every(periodMs, () => {
    const { appliedIndex } = machine;
    if (machine.isInstalling) {
      let keys = 0;
      for (let db = 0; db < databaseCount; db += 1) keys += machine.keys.keyCount(db);
      log.info({ keys }, 'loading the keys');
    } else if (appliedIndex >= lastIndex) stop();
    // Without a leader nothing is applied.
    else if (appliedIndex > reportedIndex)
      log.info({ appliedIndex, lastIndex }, 'replaying the log');
    reportedIndex = appliedIndex;
  });
  return stop;
}
