// How much work one command, script or transaction may do in this group, as a multiple of the usual
// limits (base/budget.ts). An administrator raises it to let one large clean-up through.
//
// It is state and not an option, because all replicas have to end a record at the same point. The
// limits on memory stay as they are: a record that exhausts the memory would crash every replica,
// and again in each replay.

import assert from 'node:assert/strict';
import type { Budget } from '../../base/budget.js';
import type { Undo } from '../../memory/undo.js';

/** The lowest is the default. Writes that are answered at commit rely on having that much. */
export const workBudgetMin = 1;
export const workBudgetMax = 8;

export class WorkBudget {
  readonly #undo: Undo;
  readonly #budget: Budget;

  constructor(undo: Undo, budget: Budget) {
    this.#undo = undo;
    this.#budget = budget;
  }

  get factor(): number {
    return this.#budget.factor;
  }

  /** For live.db and the digest; empty for the default. */
  get text(): string {
    return this.factor === workBudgetMin ? '' : String(this.factor);
  }

  load(text: string): void {
    this.#use(text === '' ? workBudgetMin : Number(text));
  }

  /** It applies from the next record on. */
  set(factor: number): void {
    const before = this.factor;
    this.#undo.pushUndo(() => this.#use(before));
    this.#use(factor);
  }

  #use(factor: number): void {
    assert(isWorkBudget(factor), `The work budget ${factor} is out of range`);
    this.#budget.factor = factor;
  }
}

export function isWorkBudget(factor: unknown): factor is number {
  if (typeof factor !== 'number' || !Number.isInteger(factor)) return false;
  return factor >= workBudgetMin && factor <= workBudgetMax;
}
