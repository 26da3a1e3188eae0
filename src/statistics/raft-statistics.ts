// What a replica has seen of its log since it started. CONFIG RESETSTAT leaves it alone.

import { Durations } from './durations.js';

export class RaftStatistics {
  /** From proposing an entry to its commit, while this replica led. */
  readonly commits = new Durations();
  readonly logWrites = new Durations();
  snapshotsTaken = 0;
  snapshotsFailed = 0;
  #elections = 0;
  #ledTerm: number | undefined;

  /** Changes of the leader. The first leader that a replica hears of may have led for long. */
  get elections(): number {
    return this.#elections;
  }

  onLeader(term: number): void {
    if (this.#ledTerm !== undefined && term !== this.#ledTerm) this.#elections += 1;
    this.#ledTerm = term;
  }
}
