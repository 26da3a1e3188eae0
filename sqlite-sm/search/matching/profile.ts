// The measurements of FT.PROFILE. Times do not include the pauses of a query.

import type { Work } from '../../base/work.js';
import type { Query } from '../query/syntax.js';
import type { Documents } from './document-sets.js';

/** A part of the query, or a step of the command. */
type Subject = Query | 'parsing' | 'planning' | 'running' | 'scoring';

export class Profile {
  readonly #monotonicMs: () => number;
  readonly #costs = new Map<Subject, { ms: number; count: number }>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /** `count`: the documents that were matched or scored. */
  costOf(subject: Subject): { ms: number; count: number } {
    if (!this.#costs.has(subject)) this.#costs.set(subject, { ms: 0, count: 0 });
    return this.#costs.get(subject)!;
  }

  *measure<Result>(subject: Subject, work: Work<Result>): Work<Result> {
    const cost = this.costOf(subject);
    try {
      for (; ; yield) {
        const startMs = this.#monotonicMs();
        const step = work.next();
        cost.ms += this.#monotonicMs() - startMs;
        if (step.done === true) return step.value;
      }
    } finally {
      work.return(undefined as Result);
    }
  }

  *measureMatch<Result extends Documents | Float64Array>(
    subject: Subject,
    work: Work<Result>,
  ): Work<Result> {
    const result = yield* this.measure(subject, work);
    this.costOf(subject).count += result.length;
    return result;
  }
}
