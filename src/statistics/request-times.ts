// How long the clients of a port wait for commands that a group executes, from a sample of them.
// Unlike the time to execute a command, it includes the disks, the other servers and elections.

import { Durations } from './durations.js';
import { Sampler } from './sampler.js';

export class RequestTimes {
  readonly durations = new Durations();
  readonly #sampler = new Sampler();

  /**
   * Called for each command that is accepted. If it is picked, returns a function to be called when
   * it is answered. `waitedMicroseconds`: for how long it was held before.
   */
  begin(nowMicroseconds: () => number, waitedMicroseconds = 0): (() => void) | undefined {
    const weight = this.#sampler.pick();
    return weight === 0 ? undefined : this.#stopwatch(nowMicroseconds, waitedMicroseconds, weight);
  }

  /** A method of its own: one that makes a closure allocates for it at every call. */
  #stopwatch(nowMicroseconds: () => number, waited: number, weight: number): () => void {
    const beganAt = nowMicroseconds() - waited;
    return () => this.durations.add((nowMicroseconds() - beganAt) / 1000, weight);
  }

  /** For a request that is answered now. */
  add(nowMicroseconds: () => number, beganAt: number): void {
    const weight = this.#sampler.pick();
    if (weight > 0) this.durations.add((nowMicroseconds() - beganAt) / 1000, weight);
  }

  /** Called about once a second. */
  endPeriod(): void {
    this.#sampler.endPeriod();
  }
}
