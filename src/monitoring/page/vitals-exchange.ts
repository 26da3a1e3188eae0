// Asks all servers for their vitals, and answers when another one asks.
//
// The exchange wants an answer at once, and vitals take a moment. So a server answers with those
// that it took at the last question, and takes new ones. If it has none that are recent, it says so
// and is asked again. Other ports, and servers of earlier releases, give an empty answer.

import { sleep, type Timers } from '../../../raft/internal.js';
import { within } from '../../cluster/index.js';
import { JsonQuestions, type MessageExchange } from '../../pubsub/index.js';
import type { Vitals } from '../vitals.js';

export interface VitalsSources {
  readonly server: number;
  readonly messages: MessageExchange;
  readonly vitals: () => Promise<Vitals>;
  readonly monotonicMs: () => number;
  readonly timers: Pick<Timers, 'after'>;
}

/** The answer of a server. It travels as JSON. */
export interface Told {
  readonly server: number;
  /** Left out when it has none that are recent. */
  readonly vitals?: Vitals;
  /** The time since they were taken. */
  readonly ageMs: number;
  /** Why it could not take any. */
  readonly failure?: string;
}

const ageMsMax = 3000;
/** The pages of many servers may ask at the same time. */
const takingMsMin = 500;
const askAgainMs = 100;
/** The dashboard goes on without the vitals of its own server after this time. */
const ownMsMax = 1000;

export class VitalsExchange {
  readonly #sources: VitalsSources;
  readonly #questions: JsonQuestions<Told>;
  #last: (Pick<Told, 'vitals' | 'failure'> & { readonly atMs: number }) | undefined;
  #taking: Promise<void> | undefined;

  constructor(sources: VitalsSources) {
    this.#sources = sources;
    this.#questions = new JsonQuestions(sources.messages, 'vitals', () => this.#answer());
  }

  /** The answers of the servers that gave one, with that of this server. */
  async askAll(): Promise<Told[]> {
    const [others] = await Promise.all([
      this.#askOthers(),
      within(this.#sources.timers, ownMsMax, this.#take(), undefined),
    ]);
    return [this.#told(), ...others];
  }

  stop(): void {
    this.#questions.leave();
  }

  async #askOthers(): Promise<Told[]> {
    const first = await this.#ask();
    if (first.every(({ vitals, failure }) => (vitals ?? failure) !== undefined)) return first;
    await sleep(this.#sources.timers, askAgainMs);
    return this.#ask();
  }

  async #ask(): Promise<Told[]> {
    return (await this.#questions.ask()).filter(({ server }) => typeof server === 'number');
  }

  #answer(): Told {
    const told = this.#told();
    this.#take();
    return told;
  }

  #told(): Told {
    const { server, monotonicMs } = this.#sources;
    if (this.#last === undefined) return { server, ageMs: 0 };
    const { atMs, ...taken } = this.#last;
    const ageMs = monotonicMs() - atMs;
    return ageMs > ageMsMax ? { server, ageMs: 0 } : { server, ageMs, ...taken };
  }

  /** Never rejects: a server must not end because somebody looks at it. */
  #take(): Promise<void> {
    const { vitals, monotonicMs } = this.#sources;
    if (this.#last !== undefined && monotonicMs() - this.#last.atMs < takingMsMin) {
      return Promise.resolve();
    }
    this.#taking ??= Promise.resolve()
      .then(vitals)
      .then(
        (taken) => ({ vitals: taken }),
        (error: Error) => ({ failure: error.message }),
      )
      .then((taken) => {
        this.#last = { ...taken, atMs: monotonicMs() };
        this.#taking = undefined;
      });
    return this.#taking;
  }
}
