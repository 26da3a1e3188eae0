// Keeps the state that the running command has replaced, until the command is complete.
//
// Each change of the keyspace pushes a step that can undo it. When the command is complete the
// steps are settled, and only then is the memory of the old state freed. When the command throws
// they are undone in reverse order, and the state is exactly what it was before.

import type { Buffer } from 'node:buffer';

/** The change of a key by a step. */
export interface KeyTouch {
  /** The `Keys` of its database. */
  readonly keys: object;
  readonly name: Buffer;
  /** `expired`: removed because it was due, or all of its elements were. */
  readonly kind: 'created' | 'changed' | 'removed' | 'expired';
  readonly expiresMs: number | null;
  /** Of the value. A step that only has an `event` leaves it out. */
  readonly storedType?: number;
  /** An event besides those of the command: see `Collection.events`. */
  readonly event?: string;
}

export interface UndoStep {
  /** Omitted when it is about other state. `all`: about all keys of a database. */
  describe?(): KeyTouch | 'all';
  undo(): void;
  /** The change is final. */
  settle(): void;
}

/** More places, which one command needed, are given back. */
const idlePlacesMax = 64;

export class Undo {
  /**
   * The steps, and free places behind them: an array that is emptied by its `length` gives its
   * memory back, and takes it again for the next command.
   */
  #steps: (UndoStep | undefined)[] = [];
  #count = 0;
  /** Rises whenever the steps are settled or undone. */
  commandNumber = 0;
  #asideCount = 0;

  /** The running command has changed nothing yet. */
  get isEmpty(): boolean {
    return this.#count === 0;
  }

  push(step: UndoStep): void {
    this.#steps[this.#count++] = step;
  }

  /** A step with nothing to describe or to free. */
  pushUndo(undo: () => void): void {
    this.push({ undo, settle: () => {} });
  }

  get stepCount(): number {
    return this.#count;
  }

  /** The changes of keys by the running command, in order, from this step on. */
  describe(from: number): (KeyTouch | 'all')[] {
    const touches: (KeyTouch | 'all')[] = [];
    for (let at = from; at < this.#count; at++) {
      const touch = this.#steps[at]?.describe?.();
      if (touch !== undefined) touches.push(touch);
    }
    return touches;
  }

  /** @internal Whether `aside` is running. */
  get isAside(): boolean {
    return this.commandNumber < 0;
  }

  /** @internal Runs `work` like a command of its own, whose changes are final at once. */
  aside(work: () => void): void {
    const { commandNumber } = this;
    const [steps, count] = [this.#steps, this.#count];
    this.#steps = [];
    this.#count = 0;
    // Containers remember these numbers, and use -1 for none.
    this.commandNumber = -2 - this.#asideCount++;
    try {
      work();
      this.settle();
    } finally {
      this.#steps = steps;
      this.#count = count;
      this.commandNumber = commandNumber;
    }
  }

  settle(): void {
    this.commandNumber++;
    for (let at = 0; at < this.#count; at++) {
      this.#steps[at]?.settle();
      this.#steps[at] = undefined;
    }
    this.#count = 0;
    if (this.#steps.length > idlePlacesMax) this.#steps = [];
  }

  undo(): void {
    this.commandNumber++;
    while (this.#count > 0) {
      this.#count--;
      const step = this.#steps[this.#count];
      this.#steps[this.#count] = undefined;
      step?.undo();
    }
  }
}
