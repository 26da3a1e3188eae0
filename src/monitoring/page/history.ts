// The last five minutes, with which the charts of the dashboard open.
//
// Each server samples itself, and the samples cross the network only when a dashboard is opened.
// They are aligned by their age, so the servers' clocks need not agree.

import type { Timers } from '../../../raft/internal.js';
import { JsonQuestions } from '../../pubsub/index.js';
import type { Vitals } from '../vitals.js';
import { figuresOf, lagOf, longestLag, type Rates, ratesBetween } from './activity.js';
import type { PastFigures } from './browser/overview.js';
import type { VitalsSources } from './vitals-exchange.js';

interface Sample extends Rates {
  readonly lag: number | null;
  /** The interval on the monotonic clock. In answers it is relative to the present. */
  readonly fromMs: number;
  readonly toMs: number;
}

type Sources = Pick<VitalsSources, 'messages' | 'vitals' | 'monotonicMs'> & {
  readonly timers: Pick<Timers, 'every'>;
};

const periodMs = 10_000;
const samplesMax = 30;

export class History {
  readonly #sources: Sources;
  readonly #questions: JsonQuestions<Sample[]>;
  readonly #cancel: () => void;
  #samples: readonly Sample[] = [];
  #last: Vitals | undefined;

  constructor(sources: Sources) {
    this.#sources = sources;
    this.#questions = new JsonQuestions(sources.messages, 'history', () => this.#own());
    this.#cancel = sources.timers.every(periodMs, () => this.#sample());
  }

  /** Of all servers that answer, oldest first. */
  async gather(): Promise<PastFigures[]> {
    const all = [this.#own(), ...(await this.#questions.ask())].flat();
    const past: PastFigures[] = [];
    // Not every server has sampled the last period yet.
    for (let atMs = -samplesMax * periodMs; atMs <= -periodMs; atMs += periodMs) {
      const samples = all.filter(({ fromMs, toMs }) => fromMs < atMs && atMs <= toMs);
      if (samples.length === 0) continue;
      const lags = samples.map(({ lag }) => lag);
      past.push({ agoSeconds: -atMs / 1000, figures: figuresOf(samples, lags) });
    }
    return past;
  }

  stop(): void {
    this.#cancel();
    this.#questions.leave();
  }

  #own(): Sample[] {
    const nowMs = this.#sources.monotonicMs();
    return this.#samples.map((each) => {
      return { ...each, fromMs: each.fromMs - nowMs, toMs: each.toMs - nowMs };
    });
  }

  async #sample(): Promise<void> {
    // The live view reports such a failure.
    const now = await this.#sources.vitals().catch(() => undefined);
    const last = this.#last;
    this.#last = now;
    if (now === undefined || last === undefined) return;
    const sample = {
      ...ratesBetween(last, now),
      lag: longestLag(now.replicas.map(lagOf)),
      fromMs: last.monotonicMs,
      toMs: now.monotonicMs,
    };
    this.#samples = [...this.#samples, sample].slice(-samplesMax);
  }
}
