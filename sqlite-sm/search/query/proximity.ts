// SLOP and INORDER, and the attributes of the same names: they turn the words of an intersection
// into a `Near`. Its other parts, such as tags and negations, have no positions and stay beside it.

import { unsupported } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Near, Query, TextTerm } from './syntax.js';

export interface Proximity {
  /** Undefined: any. */
  readonly slop: number | undefined;
  readonly isInOrder: boolean;
}

export function near(
  parts: Near['parts'],
  slop: number,
  isInOrder: boolean,
  definition: IndexDefinition,
): Near {
  if (definition.options.includes('NOOFFSETS')) {
    throw unsupported('A phrase, SLOP or INORDER on an index with NOOFFSETS');
  }
  return { kind: 'near', parts, slop, isInOrder };
}

/** For the options of a command, which hold for every intersection. */
export function nearEverywhere(
  query: Query,
  proximity: Proximity,
  definition: IndexDefinition,
): Query {
  if (isUnrestricted(proximity)) return query;
  const inner = (part: Query): Query => nearEverywhere(part, proximity, definition);
  switch (query.kind) {
    case 'and':
      return nearAtTop({ kind: 'and', parts: operands(query).map(inner) }, proximity, definition);
    case 'or':
      return query.isExpansion ? query : { kind: 'or', parts: query.parts.map(inner) };
    case 'not':
    case 'optional':
    case 'weighted':
      return { ...query, part: inner(query.part) };
    default:
      return query;
  }
}

/** For attributes, which hold for one clause. */
export function nearAtTop(query: Query, proximity: Proximity, definition: IndexDefinition): Query {
  if (isUnrestricted(proximity)) return query;
  if (query.kind === 'weighted') {
    return { ...query, part: nearAtTop(query.part, proximity, definition) };
  }
  if (query.kind !== 'and') return query;
  const words: Query[] = [];
  const others: Query[] = [];
  for (const part of operands(query)) (hasPositions(part) ? words : others).push(part);
  if (words.length < 2) return query;
  const { slop = Number.POSITIVE_INFINITY, isInOrder } = proximity;
  const parts = words.map((word) => alternatives(word));
  // The first character of a bigram is not a gap.
  const bigrams = parts.filter(([first], at) => at > 0 && first?.kind === 'stem');
  const found = near(parts, slop + bigrams.length, isInOrder, definition);
  return others.length === 0 ? found : { kind: 'and', parts: [found, ...others] };
}

function isUnrestricted({ slop, isInOrder }: Proximity): boolean {
  return slop === undefined && !isInOrder;
}

/** The parts of an intersection and of those directly in it. */
function operands(query: Query, found: Query[] = []): Query[] {
  if (query.kind !== 'and') found.push(query);
  else for (const part of query.parts) operands(part, found);
  return found;
}

function hasPositions(query: Query): boolean {
  switch (query.kind) {
    case 'word':
    case 'stem':
      return query.text !== '';
    case 'near':
      return true;
    case 'and':
    case 'or':
      return query.parts.some(hasPositions);
    case 'weighted':
      return hasPositions(query.part);
    default:
      return false;
  }
}

/** `isAdded`: an expansion, such as a synonym, which is left out if it has several words. */
function alternatives(query: Query, found: TextTerm[] = [], isAdded = false): TextTerm[] {
  if (query.kind === 'or') {
    for (const [at, part] of query.parts.entries()) {
      alternatives(part, found, isAdded || (at > 0 && query.isExpansion));
    }
  } else if ((query.kind === 'word' || query.kind === 'stem') && query.text !== '')
    found.push(query);
  else if (query.kind !== 'none' && !isAdded) {
    throw unsupported('SLOP or INORDER around anything but words and unions of words');
  }
  return found;
}
