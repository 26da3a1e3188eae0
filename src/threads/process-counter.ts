import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** A counter that this thread shares, by name, with the threads that it starts later. */
export class ProcessCounter {
  readonly #cell: Int32Array;

  constructor(name: string) {
    const inherited = getEnvironmentData(name) as Int32Array | undefined;
    this.#cell = inherited ?? new Int32Array(new SharedArrayBuffer(4));
    setEnvironmentData(name, this.#cell);
  }

  /** Returns the new value. */
  add(change: number): number {
    return Atomics.add(this.#cell, 0, change) + change;
  }
}
