// Reads that wait: first for the confirmation by a majority, then until the state is new enough.

import type { LogIndex, Term } from '../core/index.js';

interface Waiting {
  readonly index: LogIndex;
  /** For a newer stamp: the term of the entry that must be applied at `index`. */
  readonly term: Term | undefined;
  readonly contexts: unknown[];
}

interface Unconfirmed {
  readonly round: number;
  /** Reads that need no round, but wait behind these, may need a higher index than the round's. */
  indexMin: LogIndex;
  readonly contexts: unknown[];
}

export class PendingReads {
  /**
   * The ReadIndex round that is under way, and the next one. The outdated tables of a `Map` would
   * keep all answered reads alive until the next full garbage collection.
   */
  #unconfirmed: Unconfirmed[] = [];
  #confirmed: Waiting[] = [];

  add(round: number, context: unknown): void {
    const last = this.#unconfirmed.at(-1);
    if (last?.round === round) last.contexts.push(context);
    else this.#unconfirmed.push({ round, indexMin: 0, contexts: [context] });
  }

  /** Waits for the entry (index, term) to be applied. */
  addForStamp(index: LogIndex, term: Term, contexts: unknown[]): void {
    this.#confirmed.push({ index, term, contexts });
  }

  /** A read that needs no round: it sees everything up to `index`. */
  addConfirmed(index: LogIndex, context: unknown): void {
    // It must not overtake an earlier read of its pipeline, which would then see newer data.
    const earlier = this.#unconfirmed.at(-1);
    if (earlier !== undefined) {
      earlier.indexMin = Math.max(earlier.indexMin, index);
      earlier.contexts.push(context);
      return;
    }
    const last = this.#confirmed.at(-1);
    if (last?.index === index && last.term === undefined) last.contexts.push(context);
    else this.#confirmed.push({ index, term: undefined, contexts: [context] });
  }

  confirm(round: number, index: LogIndex): void {
    const at = this.#unconfirmed.findIndex((waiting) => waiting.round === round);
    if (at < 0) return;
    const { indexMin, contexts } = this.#unconfirmed.splice(at, 1)[0]!;
    this.#confirmed.push({ index: Math.max(index, indexMin), term: undefined, contexts });
  }

  /**
   * Returns all reads for which the state is new enough, and those whose entry was replaced by
   * another entry.
   */
  takeReadable(
    appliedIndex: LogIndex,
    termAt: (index: LogIndex) => Term | undefined,
  ): { readonly contexts: unknown[]; readonly lost: unknown[] } {
    const contexts: unknown[] = [];
    const lost: unknown[] = [];
    if (this.#confirmed.length === 0) return { contexts, lost };
    const waiting: Waiting[] = [];
    for (const read of this.#confirmed) {
      if (read.index > appliedIndex) {
        waiting.push(read);
        continue;
      }
      const isLost = read.term !== undefined && termAt(read.index) !== read.term;
      const target = isLost ? lost : contexts;
      // A call cannot take as many arguments as there may be reads.
      for (const context of read.contexts) target.push(context);
    }
    this.#confirmed = waiting;
    return { contexts, lost };
  }

  /**
   * The leadership has ended: reads that were not answered yet have to be asked again, elsewhere.
   */
  dropAll(): unknown[] {
    const lost = [...this.#unconfirmed, ...this.#confirmed].flatMap(({ contexts }) => contexts);
    this.#unconfirmed = [];
    this.#confirmed = [];
    return lost;
  }
}
