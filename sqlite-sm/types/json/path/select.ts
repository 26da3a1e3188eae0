// Finds the values that a path selects, one step after the other. A search pauses where this
// yields, and a command runs it to its end.

import type { Buffer } from 'node:buffer';
import { jsonPrices } from '../../../base/prices/types.js';
import { finish, type Work } from '../../../base/work.js';
import { JsonError } from '../errors.js';
import type { JsonText } from '../json-text.js';
import type { Patterns } from '../regex/patterns.js';
import * as c from '../text/characters.js';
import { isInOrder, type Operand, orderOf, orderOfContainers } from './comparisons.js';
import { type Condition, isSingle, type Step, type Term } from './syntax.js';

export interface Match {
  /** The position of its name if it is a member, and otherwise `start`. */
  readonly from: number;
  readonly start: number;
  /** How many arrays and objects are around it. */
  readonly depth: number;
}

const root: Match = { from: 0, start: 0, depth: 0 };
const onlyRoot = [root];
/** Of one step. It limits the memory that matches take on V8's heap. */
const matchesMax = 4_000_000;
/** A longer path may need a pause, even if it selects only one value. */
const locatedStepsMax = 8;

/** In Redis' order. A value may be selected more than once. */
export function select(text: JsonText, steps: readonly Step[]): readonly Match[] {
  if (steps.length === 0) return onlyRoot;
  const selection = new Selection(text);
  return selection.locate(root, steps) ?? finish(selection.follow(root, steps));
}

/** As `select`, with pauses. The text must not change meanwhile. */
export function* selectWithPauses(text: JsonText, steps: readonly Step[]): Work<readonly Match[]> {
  const selection = new Selection(text);
  return selection.locate(root, steps) ?? (yield* selection.follow(root, steps));
}

class Selection {
  readonly #text: JsonText;
  #hasUsedPatterns = false;
  /** The matches of all steps that are under way, in filters too. */
  #heldCount = 0;

  constructor(text: JsonText) {
    this.#text = text;
  }

  /** As `follow`, without the cost of a generator. Undefined unless the path is short and plain. */
  locate(first: Match, steps: readonly Step[]): readonly Match[] | undefined {
    if (steps.length > locatedStepsMax || !steps.every(isSingle)) return undefined;
    const heldBefore = this.#heldCount;
    let match: Match | undefined = first;
    for (let at = 0; at < steps.length && match !== undefined; at++) {
      this.#heldCount = heldBefore + 1;
      match = this.#child(steps[at]!, match);
    }
    this.#heldCount = heldBefore;
    return match === undefined ? [] : [match];
  }

  *follow(first: Match, steps: readonly Step[]): Work<readonly Match[]> {
    const text = this.#text;
    const heldBefore = this.#heldCount;
    let matches = [first];
    for (let next = 0; next < steps.length && matches.length > 0; next++) {
      const step = steps[next]!;
      const found: Match[] = [];
      this.#heldCount = heldBefore + matches.length;
      for (let at = 0; at < matches.length; at++) {
        const match = matches[at]!;
        if (isSingle(step)) {
          const child = this.#child(step, match);
          if (child !== undefined) found.push(child);
        } else if (appliesTo(step, text.byteAt(match.start))) yield* this.#take(step, match, found);
        if (text.isPauseDue()) yield;
      }
      matches = found;
    }
    this.#heldCount = heldBefore;
    return matches;
  }

  #match(from: number, start: number, depth: number): Match {
    this.#text.budget.spend(jsonPrices.match);
    if (++this.#heldCount > matchesMax) throw new JsonError('ERR the path selects too many values');
    return { from, start, depth };
  }

  #take(step: Step, parent: Match, found: Match[]): Work {
    switch (step.kind) {
      case 'names':
        return this.#listed(step.names, parent, found);
      case 'indexes':
        return this.#listed(step.indexes, parent, found);
      case 'slice':
        return this.#slice(step, parent, found);
      case 'wildcard':
        return this.#children(undefined, parent, found);
      case 'descent':
        return this.#descend(parent, found);
      case 'filter':
        return this.#children(step.condition, parent, found);
    }
  }

  /** For a step that `isSingle`. */
  #child(step: Step, parent: Match): Match | undefined {
    if (!appliesTo(step, this.#text.byteAt(parent.start))) return undefined;
    if (step.kind === 'names') return this.#member(parent, step.names[0]!);
    return step.kind === 'indexes' ? this.#element(parent, step.indexes[0]!) : undefined;
  }

  #member(object: Match, name: Buffer): Match | undefined {
    const from = this.#text.findMember(object.start, name);
    return from < 0 ? undefined : this.#match(from, from + name.length, object.depth + 1);
  }

  #element(array: Match, index: number): Match | undefined {
    this.#text.budget.spend(1);
    const start = this.#text.elementAt(array.start, index);
    return start < 0 ? undefined : this.#match(start, start, array.depth + 1);
  }

  *#listed(keys: readonly (Buffer | number)[], parent: Match, found: Match[]): Work {
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at]!;
      const match =
        typeof key === 'number' ? this.#element(parent, key) : this.#member(parent, key);
      if (match !== undefined) found.push(match);
      if (this.#text.isPauseDue()) yield;
    }
  }

  *#children(condition: Condition | undefined, parent: Match, found: Match[]): Work {
    const text = this.#text;
    const isObject = text.byteAt(parent.start) === c.openBrace;
    const depth = parent.depth + 1;
    for (let from = text.firstChild(parent.start); from >= 0;) {
      const start = isObject ? text.endOfName(from) : from;
      const end = text.endOf(start);
      if (condition === undefined || (yield* this.#holds(condition, { from, start, depth }))) {
        found.push(this.#match(from, start, depth));
      }
      if (text.isPauseDue()) yield;
      from = text.nextChild(end);
    }
  }

  *#slice(slice: Extract<Step, { kind: 'slice' }>, array: Match, found: Match[]): Work {
    const text = this.#text;
    const count = slice.start < 0 || slice.end < 0 ? text.measure(array.start).count : 0;
    const first = slice.start < 0 ? Math.max(0, count + slice.start) : slice.start;
    const end = slice.end < 0 ? Math.max(0, count + slice.end) : slice.end;
    let from = first < end ? text.elementAt(array.start, first) : -1;
    for (let index = first; from >= 0;) {
      const to = text.endOf(from);
      if ((index - first) % slice.step === 0) found.push(this.#match(from, from, array.depth + 1));
      if (text.isPauseDue()) yield;
      from = ++index < end ? text.nextChild(to) : -1;
    }
  }

  /** Reads each byte once. */
  *#descend({ from, start, depth }: Match, found: Match[]): Work {
    const text = this.#text;
    /** The first bytes of the arrays and objects around the position. */
    const open: number[] = [];
    for (;;) {
      const first = text.byteAt(start);
      const isContainer = c.isOpening(first);
      if (isContainer) found.push(this.#match(from, start, depth + open.length));
      let at = start;
      if (isContainer && !text.isEmpty(start)) open.push(first);
      else {
        at = isContainer ? start + 2 : text.endOf(start);
        for (; open.length > 0 && text.byteAt(at) !== c.comma; at++) open.pop();
        if (open.length === 0) return;
      }
      if (text.isPauseDue()) yield;
      from = at + 1;
      start = open[open.length - 1] === c.openBrace ? text.endOfName(from) : from;
    }
  }

  // ---------------------------------------------------------------------------- filters

  #holds(condition: Condition, current: Match): Work<boolean> {
    this.#text.budget.spend(jsonPrices.match / 2);
    switch (condition.kind) {
      case 'or':
      case 'and':
        if (condition.parts.length === 1) return this.#holds(condition.parts[0]!, current);
        return this.#combine(condition.parts, condition.kind === 'or', current);
      case 'exists':
        return this.#exists(condition.term, current);
      default:
        return this.#compare(condition, current);
    }
  }

  /** The first part whose result is `decisive` ends it. */
  *#combine(parts: readonly Condition[], decisive: boolean, current: Match): Work<boolean> {
    for (let at = 0; at < parts.length; at++) {
      if ((yield* this.#holds(parts[at]!, current)) === decisive) return decisive;
      if (this.#text.isPauseDue()) yield;
    }
    return !decisive;
  }

  *#exists(term: Term, current: Match): Work<boolean> {
    return (this.#locateTerm(term, current) ?? (yield* this.#followTerm(term, current))).length > 0;
  }

  /** Whether any value of the left term passes the test with any value of the right one. */
  *#compare(condition: Extract<Condition, { left: Term }>, current: Match): Work<boolean> {
    const { left, right } = condition;
    const { budget } = this.#text;
    const isNegated =
      condition.kind === 'comparison' &&
      condition.operator === '!=' &&
      budget.features.anyValueFilters;
    const lefts = this.#locateTerm(left, current) ?? (yield* this.#followTerm(left, current));
    if (lefts.length === 0) return isNegated;
    this.#heldCount += lefts.length - 1;
    const rights = this.#locateTerm(right, current) ?? (yield* this.#followTerm(right, current));
    this.#heldCount -= lefts.length - 1;
    const pairCount = lefts.length * rights.length;
    for (let pair = 0; pair < pairCount; pair++) {
      // The price of the condition covers one pair.
      if (pairCount > 1) budget.spend(jsonPrices.match);
      const one = this.#operand(left, lefts[Math.floor(pair / rights.length)]!);
      const other = this.#operand(right, rights[pair % rights.length]!);
      if (condition.kind === 'comparison') {
        const order = orderOf(one, other) ?? (yield* orderOfContainers(one, other));
        if (isInOrder(order, isNegated ? '==' : condition.operator)) return !isNegated;
      } else if (isString(one) && isString(other)) {
        if (yield* this.#matches(one, other, condition.patterns)) return true;
      }
      if (this.#text.isPauseDue()) yield;
    }
    return isNegated;
  }

  #matches(subject: Operand, pattern: Operand, patterns: Patterns): Work<boolean> {
    if (!this.#hasUsedPatterns) patterns.beginSelection();
    this.#hasUsedPatterns = true;
    const source = pattern.text.stringAt(pattern.start);
    return patterns.test(source, () => subject.text.stringAt(subject.start));
  }

  #locateTerm(term: Term, current: Match): readonly Match[] | undefined {
    if (term.kind === 'literal') return onlyRoot;
    return this.locate(term.kind === 'root' ? root : current, term.steps);
  }

  *#followTerm(term: Term, current: Match): Work<readonly Match[]> {
    if (term.kind === 'literal') return onlyRoot;
    const matches = yield* this.follow(term.kind === 'root' ? root : current, term.steps);
    return matches.length === 1 || this.#text.budget.features.anyValueFilters ? matches : [];
  }

  #operand(term: Term, { start }: Match): Operand {
    return { text: term.kind === 'literal' ? term.text : this.#text, start };
  }
}

/** Whether the step can select anything in a value that begins with this byte. */
function appliesTo({ kind }: Step, first: number): boolean {
  if (kind === 'names') return first === c.openBrace;
  return kind === 'indexes' || kind === 'slice' ? first === c.openBracket : c.isOpening(first);
}

function isString({ text, start }: Operand): boolean {
  return text.kindAt(start) === 'string';
}
