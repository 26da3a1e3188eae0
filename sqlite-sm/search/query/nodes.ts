import type { Query } from './syntax.js';

export const all: Query = { kind: 'all' };
export const none: Query = { kind: 'none' };

/** Undefined without parts. That is what remains of stop words, and no operator counts it. */
export function combined(kind: 'and' | 'or', parts: readonly Query[]): Query | undefined {
  return parts.length > 1 ? { kind, parts } : parts[0];
}

/** What the query has, or one of the others that it stands for. */
export function expanded(parts: readonly Query[]): Query {
  return parts.length > 1 ? { kind: 'or', parts, isExpansion: true } : parts[0]!;
}
