// Questions to other servers that were not answered by all of them yet. Each has a number, and the
// numbers rise.

import type { Reply } from '../../resp/internal.js';

interface OpenQuestion {
  readonly onAnswer: (answer: Reply) => void;
  readonly onEnd: () => void;
  /** Milliseconds on the monotonic clock. */
  readonly untilMs: number;
  /** How many servers still owe an answer. */
  left: number;
}

/** A server that is too slow is not waited for. */
const answerMsMax = 1000;

export class OpenQuestions {
  readonly #open = new Map<number, OpenQuestion>();
  #lastNumber = 0;

  /** Returns the number. `onEnd` is called once, after the last answer or when the time is up. */
  add(
    serverCount: number,
    nowMs: number,
    onAnswer: (answer: Reply) => void,
    onEnd: () => void,
  ): number {
    this.#lastNumber += 1;
    const untilMs = nowMs + answerMsMax;
    this.#open.set(this.#lastNumber, { onAnswer, onEnd, untilMs, left: serverCount });
    return this.#lastNumber;
  }

  onAnswer(number: number, answer: Reply): void {
    const question = this.#open.get(number);
    if (question === undefined) return;
    question.onAnswer(answer);
    this.#countDown(number, question);
  }

  /** A server was lost. It owed answers to these questions and to those between them. */
  onLost(first: number, last: number): void {
    for (const [number, question] of this.#open) {
      if (number >= first && number <= last) this.#countDown(number, question);
    }
  }

  /** Called regularly. */
  endLate(nowMs: number): void {
    for (const [number, question] of this.#open) {
      if (question.untilMs > nowMs) return;
      this.#end(number, question);
    }
  }

  endAll(): void {
    for (const [number, question] of this.#open) this.#end(number, question);
  }

  #countDown(number: number, question: OpenQuestion): void {
    question.left -= 1;
    if (question.left === 0) this.#end(number, question);
  }

  #end(number: number, question: OpenQuestion): void {
    this.#open.delete(number);
    question.onEnd();
  }
}
