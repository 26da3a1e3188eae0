// Finds the values that a path selects, one step after the other.

import { JsonError } from '../errors.js';
import type { JsonText } from '../json-text.js';
import type { Patterns } from '../regex/patterns.js';
import * as c from '../text/characters.js';
import { compare, type Operand } from './comparisons.js';
import type { Condition, Step, Term } from './syntax.js';

export interface Match {
  /** The position of its name if it is a member, and otherwise `start`. */
  readonly from: number;
  readonly start: number;
  /** How many arrays and objects are around it. */
  readonly depth: number;
}

const root: Match = { from: 0, start: 0, depth: 0 };
const matchSteps = 10;
/** Of one step. It limits the memory that matches take on V8's heap. */
const matchesMax = 4_000_000;

/** In Redis' order. A value may be selected more than once. */
export function select(text: JsonText, steps: readonly Step[]): readonly Match[] {
  return steps.length === 0 ? [root] : new Selection(text).follow(root, steps);
}

class Selection {
  readonly #text: JsonText;
  #hasUsedPatterns = false;
  /** The matches of all steps that are under way, in filters too. */
  #heldCount = 0;

  constructor(text: JsonText) {
    this.#text = text;
  }

  follow(first: Match, steps: readonly Step[]): readonly Match[] {
    const heldBefore = this.#heldCount;
    let matches = [first];
    for (const step of steps) {
      const found: Match[] = [];
      this.#heldCount = heldBefore + matches.length;
      for (const match of matches) this.#take(step, match, found);
      matches = found;
      if (found.length === 0) break;
    }
    this.#heldCount = heldBefore;
    return matches;
  }

  #add(found: Match[], from: number, start: number, depth: number): true {
    this.#text.budget.spend(matchSteps);
    if (++this.#heldCount > matchesMax) throw new JsonError('ERR the path selects too many values');
    found.push({ from, start, depth });
    return true;
  }

  #take(step: Step, parent: Match, found: Match[]): void {
    const text = this.#text;
    const { start: container } = parent;
    const first = text.byteAt(container);
    const depth = parent.depth + 1;
    if (!c.isOpening(first)) return;
    switch (step.kind) {
      case 'names':
        for (const name of first === c.openBrace ? step.names : []) {
          const from = text.findMember(container, name);
          if (from >= 0) this.#add(found, from, from + name.length, depth);
        }
        return;
      case 'indexes':
        for (const index of first === c.openBracket ? step.indexes : []) {
          text.budget.spend(1);
          const start = text.elementAt(container, index);
          if (start >= 0) this.#add(found, start, start, depth);
        }
        return;
      case 'slice':
        if (first === c.openBracket) this.#slice(step, container, depth, found);
        return;
      case 'wildcard':
        return text.walk(container, (from, start) => this.#add(found, from, start, depth));
      case 'descent':
        this.#descend(parent.from, container, parent.depth, found);
        return;
      case 'filter':
        return text.walk(container, (from, start) => {
          const isSelected = this.#holds(step.condition, { from, start, depth });
          return !isSelected || this.#add(found, from, start, depth);
        });
    }
  }

  #slice(
    slice: Extract<Step, { kind: 'slice' }>,
    array: number,
    depth: number,
    found: Match[],
  ): void {
    const text = this.#text;
    const count = slice.start < 0 || slice.end < 0 ? text.measure(array).count : 0;
    const [first, end] = [slice.start, slice.end].map((at) =>
      at < 0 ? Math.max(0, count + at) : at,
    ) as [number, number];
    const firstAt = first < end ? text.elementAt(array, first) : -1;
    let index = first;
    const onElement = (from: number): boolean => {
      if ((index - first) % slice.step === 0) this.#add(found, from, from, depth);
      return ++index < end;
    };
    if (firstAt >= 0) text.walk(array, onElement, firstAt);
  }

  /** Reads each byte once. Returns the position after the value. */
  #descend(from: number, start: number, depth: number, found: Match[]): number {
    const text = this.#text;
    const first = text.byteAt(start);
    if (!c.isOpening(first)) return text.endOf(start);
    this.#add(found, from, start, depth);
    if (text.isEmpty(start)) return start + 2;
    for (let at = start + 1; ; at++) {
      at = this.#descend(at, first === c.openBrace ? text.endOfName(at) : at, depth + 1, found);
      if (text.byteAt(at) !== c.comma) return at + 1;
    }
  }

  #holds(condition: Condition, current: Match): boolean {
    this.#text.budget.spend(matchSteps / 2);
    switch (condition.kind) {
      case 'or':
        return condition.parts.some((part) => this.#holds(part, current));
      case 'and':
        return condition.parts.every((part) => this.#holds(part, current));
      case 'exists':
        return this.#evaluate(condition.term, current).length > 0;
      case 'match':
        return this.#hasPair(condition, current, (left, right) =>
          this.#matches(left, right, condition.patterns),
        );
      case 'comparison': {
        const isNegated = condition.operator === '!=' && this.#text.budget.features.anyValueFilters;
        const operator = isNegated ? '==' : condition.operator;
        const test = (left: Operand, right: Operand) => compare(left, operator, right);
        return this.#hasPair(condition, current, test) !== isNegated;
      }
    }
  }

  /** Whether any value of the left term passes the test with any value of the right one. */
  #hasPair(
    { left, right }: { readonly left: Term; readonly right: Term },
    current: Match,
    test: (left: Operand, right: Operand) => boolean,
  ): boolean {
    const lefts = this.#evaluate(left, current);
    if (lefts.length === 0) return false;
    this.#heldCount += lefts.length - 1;
    const rights = this.#evaluate(right, current);
    this.#heldCount -= lefts.length - 1;
    // The price of the condition covers one pair.
    const hasManyPairs = lefts.length * rights.length > 1;
    for (const one of lefts) {
      for (const other of rights) {
        if (hasManyPairs) this.#text.budget.spend(matchSteps);
        if (test(this.#operand(left, one), this.#operand(right, other))) return true;
      }
    }
    return false;
  }

  #matches(subject: Operand, pattern: Operand, patterns: Patterns): boolean {
    if ([subject, pattern].some(({ text, start }) => text.kindAt(start) !== 'string')) return false;
    if (!this.#hasUsedPatterns) patterns.beginSelection();
    this.#hasUsedPatterns = true;
    const source = pattern.text.stringAt(pattern.start);
    return patterns.test(source, () => subject.text.stringAt(subject.start));
  }

  #evaluate(term: Term, current: Match): readonly Match[] {
    if (term.kind === 'literal') return [root];
    const matches = this.follow(term.kind === 'root' ? root : current, term.steps);
    return matches.length === 1 || this.#text.budget.features.anyValueFilters ? matches : [];
  }

  #operand(term: Term, { start }: Match): Operand {
    return { text: term.kind === 'literal' ? term.text : this.#text, start };
  }
}
