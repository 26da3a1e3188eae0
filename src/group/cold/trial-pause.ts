// Lets the event loop run between trials. A trial runs the beginning of a search in a long cold
// list, such as that of LREM, to see whether it ends soon (sqlite-sm/machine/cold-limit.ts).
//
// Only the leader runs a trial, before it logs or refuses the command. One socket read can bring
// a thousand such commands. If they were all tried in the same turn, the leader would send no
// heartbeat for many seconds, and be replaced.

import type { Timers } from '../../../raft/internal.js';

export interface TrialPauseOptions {
  /** `triedBytes`: a running total of the bytes that trials have searched. */
  readonly cold: { readonly triedBytes: number };
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  /** The commands that have waited should try again. */
  readonly onEnd: () => void;
}

const bytesBetweenPauses = 4 * 1024 * 1024;

export class TrialPause {
  /** No trial may begin until `onEnd`. */
  isOn = false;
  readonly #options: TrialPauseOptions;
  #bytesAtLastPause = 0;

  constructor(options: TrialPauseOptions) {
    this.#options = options;
  }

  /** To be called after each check that may have run a trial. */
  onChecked(): void {
    const { cold, timers, onEnd } = this.#options;
    if (this.isOn || cold.triedBytes - this.#bytesAtLastPause < bytesBetweenPauses) return;
    this.#bytesAtLastPause = cold.triedBytes;
    this.isOn = true;
    timers.atTurnEnd(() => {
      this.isOn = false;
      onEnd();
    });
  }
}
