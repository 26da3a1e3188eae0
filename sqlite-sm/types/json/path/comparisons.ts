// The comparisons in filters. Values of different types are unequal, and have no order.

import type { JsonText } from '../json-text.js';
import { sortedText } from '../values.js';
import type { Operator } from './syntax.js';

export interface Operand {
  readonly text: JsonText;
  readonly start: number;
}

export function compare(left: Operand, operator: Exclude<Operator, '=~'>, right: Operand): boolean {
  // A literal has a text of its own, without that price.
  const steps = Math.max(left.text.comparisonSteps, right.text.comparisonSteps);
  if (steps > 0) left.text.budget.spend(steps);
  const order = orderOf(left, right);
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

/** NaN: they are unequal, and neither comes first. */
function orderOf(a: Operand, b: Operand): number {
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
      return sortedText(a.text, a.start).equals(sortedText(b.text, b.start)) ? 0 : Number.NaN;
    default:
      // `false` comes before `true`.
      return a.text.byteAt(a.start) - b.text.byteAt(b.start);
  }
}
