// Sends what clients get outside of their own turns, such as messages: all of a turn of the loop in
// one write for each client.

import type { Timers } from '../../../raft/internal.js';

interface Flushable {
  flush(): void;
}

export class TurnEndFlush {
  readonly #timers: Pick<Timers, 'atTurnEnd'>;
  #targets = new Set<Flushable>();

  constructor(timers: Pick<Timers, 'atTurnEnd'>) {
    this.#timers = timers;
  }

  add(target: Flushable): void {
    if (this.#targets.size === 0) this.#timers.atTurnEnd(() => this.#flush());
    this.#targets.add(target);
  }

  #flush(): void {
    const targets = this.#targets;
    this.#targets = new Set();
    for (const target of targets) target.flush();
  }
}
