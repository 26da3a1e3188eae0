// As shared/cold-members.ts, for the commands that choose members by their ranks or scores.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../../base/cold-data.js';
import { parseInteger } from '../../../base/integers.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { PagedElements } from '../../../keyspace/containers/paged/paged-elements.js';
import { coldMembers, commandNameOf } from '../../shared/cold-members.js';
import type { SortedSet } from '../sorted-set.js';
import { predictRanks } from './ranges.js';

/** When a pop comes this close to a cold member, so many more members are fetched. */
const popMargin = { near: 16, far: 256 };

/** The ends that were predicted since the last command. Later pops would predict the same. */
const predicted = new WeakMap<PagedElements, { command: number; ends: Set<string> }>();

/** As `CollectionDefinition.coldData`. */
export function* coldRanks(set: SortedSet, args: readonly Buffer[], key: Buffer) {
  const { large } = set.data;
  if (!(large instanceof PagedElements)) return;
  yield* coldMembers(set, args, key);
  const name = commandNameOf(args);
  if (/^b?zpopm(in|ax)$/.test(name)) {
    const count = name.startsWith('b') ? undefined : args[2];
    yield* ofPop(set, large, name.slice(-3), count);
  } else if (/^b?zmpop$/.test(name)) {
    const hasCount = isWord(args.at(-2)!, 'count');
    const end = isWord(args.at(hasCount ? -3 : -1)!, 'min') ? 'min' : 'max';
    yield* ofPop(set, large, end, hasCount ? args.at(-1) : undefined);
  } else if (/^(eval|fcall)/.test(name)) {
    // Queues of delayed jobs take the lowest scores in their scripts.
    yield* ofPop(set, large, 'min', undefined);
  } else {
    const ranks = predictRanks(set, name, args, key);
    if (ranks !== undefined) yield* large.ranks.coldData(ranks.first, ranks.end);
  }
}

function ofPop(
  { data, count: total }: SortedSet,
  elements: PagedElements,
  end: string,
  countText: Buffer | undefined,
): ColdData[] {
  const command = data.owner.undo.commandNumber;
  const known = predicted.get(elements);
  const ends = known?.command === command ? known.ends : new Set<string>();
  if (ends.has(end)) return [];
  predicted.set(elements, { command, ends: ends.add(end) });
  const count = Math.max(0, Number((countText && parseInteger(countText)) ?? 1));
  const within = (margin: number): ColdData[] => {
    const length = Math.min(total, count + margin);
    const first = end === 'min' ? 0 : total - length;
    return [...elements.ranks.coldData(first, first + length)];
  };
  return within(popMargin.near).length === 0 ? [] : within(popMargin.far);
}
