// Says what a command waits for, once the wait is long enough to make a person wonder.

const quietMs = 5000;

export class WaitNotice {
  #nextMs = performance.now() + quietMs;
  #said = '';

  /** To be called at each poll. `what` completes "waiting for". */
  waitsFor(what: string): void {
    if (what === this.#said || performance.now() < this.#nextMs) return;
    process.stderr.write(`waiting for ${what}\n`);
    this.#said = what;
    this.#nextMs = performance.now() + quietMs;
  }
}
