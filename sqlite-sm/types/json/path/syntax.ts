// A parsed path.

import type { Buffer } from 'node:buffer';
import type { JsonText } from '../json-text.js';
import type { Patterns } from '../regex/patterns.js';

export interface Path {
  readonly steps: readonly Step[];
  /** It does not begin with `$`. A command then answers with one value or an error. */
  readonly isLegacy: boolean;
  /** For errors: as a JSONPath, and not too long. */
  readonly shown: string;
}

export type Step =
  /** Tokens, as `nameToken` makes them. */
  | { readonly kind: 'names'; readonly names: readonly Buffer[] }
  | { readonly kind: 'indexes'; readonly indexes: readonly number[] }
  | { readonly kind: 'slice'; readonly start: number; readonly end: number; readonly step: number }
  | { readonly kind: 'wildcard' }
  /** `..`: the value itself, and all arrays and objects within it. */
  | { readonly kind: 'descent' }
  | { readonly kind: 'filter'; readonly condition: Condition };

export const operators = ['==', '!=', '<=', '>=', '<', '>', '=~'] as const;
export type Operator = (typeof operators)[number];

export type Condition =
  | { readonly kind: 'or' | 'and'; readonly parts: readonly Condition[] }
  | { readonly kind: 'exists'; readonly term: Term }
  | {
      readonly kind: 'comparison';
      readonly operator: Exclude<Operator, '=~'>;
      readonly left: Term;
      readonly right: Term;
    }
  /** `=~` */
  | {
      readonly kind: 'match';
      readonly left: Term;
      readonly right: Term;
      readonly patterns: Patterns;
    };

export type Term =
  | { readonly kind: 'literal'; readonly text: JsonText }
  | { readonly kind: 'current' | 'root'; readonly steps: readonly Step[] };

/** The regular expressions of a path. Undefined stands for one that comes from the document. */
export function patternsOf({ steps }: Path): (Buffer | undefined)[] {
  const found: (Buffer | undefined)[] = [];
  const visitSteps = (each: readonly Step[]): void => {
    for (const step of each) if (step.kind === 'filter') visit(step.condition);
  };
  const visit = (condition: Condition): void => {
    if ('parts' in condition) return condition.parts.forEach(visit);
    const terms = 'term' in condition ? [condition.term] : [condition.left, condition.right];
    for (const term of terms) if (term.kind !== 'literal') visitSteps(term.steps);
    if (condition.kind !== 'match') return;
    const { right } = condition;
    if (right.kind !== 'literal') found.push(undefined);
    else if (right.text.kindAt(0) === 'string') found.push(right.text.stringAt(0));
  };
  visitSteps(steps);
  return found;
}

/** Whether it names one member or element. */
export function isSingle(step: Step): boolean {
  if (step.kind === 'names') return step.names.length === 1;
  return step.kind === 'indexes' && step.indexes.length === 1;
}
