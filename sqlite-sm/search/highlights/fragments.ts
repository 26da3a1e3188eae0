// SUMMARIZE: chooses the passages of a text that have the most words of the query.

import type { Work } from '../../base/work.js';
import { Best } from '../base/sorting.js';
import type { Summary } from './arguments.js';
import type { FoundWords } from './word-finder.js';

/** The words from `first` up to `end`. */
export interface Fragment {
  readonly first: number;
  readonly end: number;
}

interface Candidate extends Fragment {
  readonly distinctCount: number;
  readonly matchCount: number;
}

/** In the order of the text. They do not overlap. None if no word matches. */
export function* fragmentsOf({ terms, count }: FoundWords, summary: Summary): Work<Fragment[]> {
  const { fragmentCount, wordCount } = summary;
  const best = new Best<Candidate>(
    fragmentCount,
    (a, b) => b.distinctCount - a.distinctCount || b.matchCount - a.matchCount || a.first - b.first,
  );
  for (let first = 0; first < count; first++) {
    if (first % 16_384 === 0) yield;
    if (terms[first] === 0) continue;
    const distinct = new Set<number>();
    let [last, matchCount] = [first, 0];
    for (let at = first; at < Math.min(count, first + wordCount); at++) {
      if (terms[at] === 0) continue;
      distinct.add(terms[at]!);
      matchCount++;
      last = at;
    }
    best.offer({ first, end: last + 1, distinctCount: distinct.size, matchCount });
    first = last;
    yield;
  }
  const chosen = best.items.toSorted((a, b) => a.first - b.first);
  const fragments: Fragment[] = [];
  for (const [at, { first, end }] of chosen.entries()) {
    const context = Math.ceil((wordCount - (end - first)) / 2);
    fragments.push({
      first: Math.max(first - context, fragments.at(-1)?.end ?? 0),
      end: Math.min(end + context, chosen[at + 1]?.first ?? count),
    });
  }
  return fragments;
}
