// The FILTER of VSIM: an expression over the attributes of an element.

import type { Buffer } from 'node:buffer';
import type { Budget } from '../../../base/budget.js';
import { filterPrices } from '../../../base/prices/types.js';
import type { Work } from '../../../base/work.js';
import { QueryError } from '../query-error.js';
import { selectMembers } from './attributes.js';
import { type Program, parseFilter, Selector } from './parser.js';
import { isTrue, type Meter, not, Operator, type Value } from './values.js';

const filterBytesMax = 2 * 1024 * 1024;
/** A search cannot pause within an element. */
const elementStepsMax = 1_000_000;

export class Filter implements Meter {
  /** The cost of the last `matches`. */
  steps = 0;
  readonly #program: Program;
  readonly #budget: Budget;
  readonly #stack: Value[] = [];

  /** Throws `QueryError`. */
  static *parse(text: Buffer, budget: Budget): Work<Filter> {
    if (text.length > filterBytesMax) throw new QueryError('FILTER may have at most 2 MiB');
    budget.spend(filterPrices.parsedByte * text.length);
    return new Filter(yield* parseFilter(text), budget);
  }

  private constructor(program: Program, budget: Budget) {
    this.#budget = budget;
    this.#program = program;
  }

  /** False without attributes, and without one of the selected members. Throws `QueryError`. */
  matches(attributes: Buffer): boolean {
    this.steps = 0;
    if (attributes.length === 0) return false;
    const { terms, selectors } = this.#program;
    this.spend(filterPrices.call);
    let members: Value[] | undefined = [];
    if (selectors.size > 0) {
      this.spend(Math.ceil(attributes.length / filterPrices.attributeBytesPerStep));
      members = selectMembers(attributes.toString('latin1'), selectors, this);
    }
    if (members === undefined) return false;
    this.spend(filterPrices.term * terms.length);
    const stack = this.#stack;
    let top = -1;
    for (const term of terms) {
      if (term instanceof Operator) {
        const second = term === not ? null : stack[top--]!;
        stack[top] = Number(term.apply(stack[top]!, second, this));
      } else stack[++top] = term instanceof Selector ? members[term.index]! : term;
    }
    return isTrue(stack[0]!);
  }

  spend(steps: number): void {
    this.steps += steps;
    if (this.steps <= elementStepsMax) return;
    this.#budget.spendFor('abortedFilter', 1);
    throw new QueryError('FILTER takes too long for the attributes of one element');
  }
}
