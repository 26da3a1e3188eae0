// The batches of keys that one slot move has sent to its target, and the window that limits how
// many of them may be unanswered.

import assert from 'node:assert/strict';
import { type Procedure, wait } from '../procedure.js';

/** The pause after a failure that will probably pass soon. */
export const retryMs = 100;

/** A full batch weighs 1. Weights are multiples of this, so their sum has no rounding errors. */
export const weightUnit = 1 / 16;

/** The move cannot go on. It is aborted, and may be tried again after a pause. */
export class MoveFailed extends Error {
  readonly pauseMs: number;

  constructor(reason: string, pauseMs = retryMs) {
    super(reason);
    this.pauseMs = pauseMs;
  }
}

/** `done` is called once for each batch, with the reason if it was not taken. */
type Send = (batch: number, keys: Buffer, done: (problem?: MoveFailed) => void) => void;

export class Batches {
  count = 0;
  byteLength = 0;
  readonly #send: Send;
  /** The sum of the weights of the unanswered batches. */
  #underWay = 0;
  #problem: MoveFailed | undefined;
  #onAnswer = (): void => {};

  constructor(send: Send) {
    this.#send = send;
  }

  get areAcknowledged(): boolean {
    return this.#underWay === 0 && this.#problem === undefined;
  }

  /** Goes on when the unanswered batches weigh less than `window`. */
  *send(keys: Buffer, weight: number, window: number): Procedure {
    assert(weight > 0 && Number.isInteger(weight / weightUnit), 'a batch weighs whole units');
    this.count += 1;
    this.byteLength += keys.length;
    this.#underWay += weight;
    this.#send(this.count, keys, (problem) => {
      assert(this.#underWay >= weight, 'a batch of keys was answered twice');
      this.#underWay -= weight;
      this.#problem ??= problem;
      this.#onAnswer();
    });
    // Clients get a turn between two batches, even if the window has room for many.
    if (this.#underWay < window) yield* wait((goOn) => goOn());
    yield* this.#until(() => this.#underWay < window);
  }

  *done(): Procedure {
    yield* this.#until(() => this.#underWay === 0);
  }

  *#until(isReached: () => boolean): Procedure {
    while (!isReached()) {
      yield* wait((goOn) => {
        this.#onAnswer = goOn;
      });
    }
    if (this.#problem !== undefined) throw this.#problem;
  }
}
