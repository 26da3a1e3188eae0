// The comparisons in filters. Values of different types are unequal, and have no order.

import type { Work } from '../../../base/work.js';
import type { JsonText } from '../json-text.js';
import { sortText } from '../values.js';
import type { Operator } from './syntax.js';

export interface Operand {
  readonly text: JsonText;
  readonly start: number;
}

/** `order` is a result of `orderOf` or `orderOfContainers`. */
export function isInOrder(order: number, operator: Exclude<Operator, '=~'>): boolean {
  switch (operator) {
    case '==':
      return order === 0;
    case '!=':
      return order !== 0;
    case '<':
      return order < 0;
    case '<=':
      return order <= 0;
    case '>':
      return order > 0;
    case '>=':
      return order >= 0;
  }
}

/** NaN: they are unequal, and neither comes first. Undefined: `orderOfContainers` has to tell. */
export function orderOf(a: Operand, b: Operand): number | undefined {
  // A literal has a text of its own, without that price.
  const steps = Math.max(a.text.comparisonSteps, b.text.comparisonSteps);
  if (steps > 0) a.text.budget.spend(steps);
  const kind = a.text.kindAt(a.start);
  if (kind !== b.text.kindAt(b.start)) return Number.NaN;
  switch (kind) {
    case 'number': {
      const [left, right] = [a.text.numberAt(a.start), b.text.numberAt(b.start)];
      return Number(left > right) - Number(left < right);
    }
    case 'string':
      return a.text.stringAt(a.start).compare(b.text.stringAt(b.start));
    case 'array':
    case 'object':
      return undefined;
    default:
      // `false` comes before `true`.
      return a.text.byteAt(a.start) - b.text.byteAt(b.start);
  }
}

export function* orderOfContainers(a: Operand, b: Operand): Work<number> {
  const left = yield* sortText(a.text, a.start);
  return left.equals(yield* sortText(b.text, b.start)) ? 0 : Number.NaN;
}
