// Commands that this replica appended as leader and has not answered yet.
//
// Their fate depends on the entry that is committed at their index: their own (they are answered
// then, or when it is applied), or another one (they never take effect). A replica that lost its
// leadership and hears of neither in time answers that the outcome is unknown; it never guesses.

import type { LogIndex, Term } from '../core/index.js';

interface Pending {
  readonly term: Term;
  readonly byteLength: number;
  readonly contexts: readonly unknown[];
  /** By the monotonic clock. */
  readonly proposedMs: number;
}

export class PendingCommands {
  readonly #onDropped: (contexts: readonly unknown[], fate: 'refused' | 'unknown') => void;
  /**
   * By index. A later leadership may append at the same index again; the older entries are lost
   * then.
   */
  readonly #pending = new Map<LogIndex, Pending[]>();
  #byteLength = 0;
  #count = 0;
  #commandCount = 0;

  constructor(onDropped: (contexts: readonly unknown[], fate: 'refused' | 'unknown') => void) {
    this.#onDropped = onDropped;
  }

  /** Entries with commands to answer. */
  get count(): number {
    return this.#count;
  }

  get commandCount(): number {
    return this.#commandCount;
  }

  get byteLength(): number {
    return this.#byteLength;
  }

  add(index: LogIndex, pending: Pending): void {
    const here = this.#pending.get(index) ?? [];
    here.push(pending);
    this.#pending.set(index, here);
    this.#byteLength += pending.byteLength;
    this.#count += 1;
    this.#commandCount += pending.contexts.length;
  }

  /** The commands of the entry (index, term), which is committed. They stay until it is applied. */
  find(index: LogIndex, term: Term | undefined): Pending | undefined {
    return this.#pending.get(index)?.find((pending) => pending.term === term);
  }

  /**
   * The entry (index, term) is applied. Commands that waited there for another term are refused.
   */
  resolve(index: LogIndex, term: Term): readonly unknown[] | undefined {
    const here = this.#pending.get(index);
    if (here === undefined) return undefined;
    this.#pending.delete(index);
    let contexts: readonly unknown[] | undefined;
    for (const pending of here) {
      this.#forget(pending);
      if (pending.term === term) contexts = pending.contexts;
      else this.#onDropped(pending.contexts, 'refused');
    }
    // V8's outdated tables of the map still point here. From the old generation they would keep
    // all contexts alive until the next full collection.
    here.length = 0;
    return contexts;
  }

  /** Gives up on everything appended in `term` or before. */
  dropUpTo(term: Term): void {
    for (const [index, here] of this.#pending) {
      const kept = here.filter((pending) => pending.term > term);
      if (kept.length > 0) this.#pending.set(index, kept);
      else this.#pending.delete(index);
      for (const pending of here) {
        if (pending.term > term) continue;
        this.#forget(pending);
        this.#onDropped(pending.contexts, 'unknown');
      }
    }
  }

  dropAll(fate: 'refused' | 'unknown'): void {
    const all = [...this.#pending.values()].flat();
    this.#pending.clear();
    for (const pending of all) {
      this.#forget(pending);
      this.#onDropped(pending.contexts, fate);
    }
  }

  #forget(pending: Pending): void {
    this.#byteLength -= pending.byteLength;
    this.#count -= 1;
    this.#commandCount -= pending.contexts.length;
  }
}
