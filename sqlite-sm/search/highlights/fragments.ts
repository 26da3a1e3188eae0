// SUMMARIZE: chooses the passages of a text that have the most words of the query. Words that are
// in the order of the query and next to each other count most, because they may be its phrase.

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
  readonly followerCount: number;
  readonly distinctCount: number;
  readonly matchCount: number;
}

/** In the order of the text. They do not overlap. None if no word matches. */
export function* fragmentsOf(words: FoundWords, summary: Summary): Work<Fragment[]> {
  const { terms, follows, count } = words;
  const { fragmentCount, wordCount } = summary;
  const best = new Best<Candidate>(
    fragmentCount,
    (a, b) =>
      b.followerCount - a.followerCount ||
      b.distinctCount - a.distinctCount ||
      b.matchCount - a.matchCount ||
      a.first - b.first,
  );
  for (let first = 0; first < count; first++) {
    if (first % 16_384 === 0) yield;
    if (terms[first] === 0) continue;
    const distinct = new Set<number>();
    let [last, matchCount, followerCount] = [first, 0, 0];
    const end = Math.min(count, first + wordCount);
    const cutAt = beginOfSequenceAcross(words, first, end);
    for (let at = first; at < cutAt; at++) {
      if (terms[at] === 0) continue;
      distinct.add(terms[at]!);
      matchCount++;
      if (at > first) followerCount += follows[at]!;
      last = at;
    }
    best.offer({ first, end: last + 1, followerCount, distinctCount: distinct.size, matchCount });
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

/** Stop words that may lie between two words of a phrase, as far as passages are concerned. */
const gapMax = 4;

/** `end`, or the begin of a sequence that crosses it. That is then left to the next passage. */
function beginOfSequenceAcross({ terms, follows, count }: FoundWords, first: number, end: number) {
  let next = end;
  while (next < Math.min(count, end + gapMax) && terms[next] === 0) next++;
  if (next === count || follows[next] !== 1) return end;
  let begin = end - 1;
  while (begin > first && (terms[begin] === 0 || follows[begin] === 1)) begin--;
  return begin > first ? begin : end;
}
