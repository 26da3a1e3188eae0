// As shared/cold-members.ts, for the commands that choose members by their ranks or scores.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../../base/cold-data.js';
import { parseInteger } from '../../../base/integers.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { PagedElements } from '../../../keyspace/containers/paged/paged-elements.js';
import {
  blockingWeight,
  coldAmong,
  coldMembers,
  commandNameOf,
  inOneRead,
  memberReads,
} from '../../shared/cold-members.js';
import type { SortedSet } from '../sorted-set.js';
import type { Ranks } from './bounds.js';
import { predictCandidates } from './geo/searches.js';
import { parseBlockingSelection, parseSelection, type Selection, selectedRanks } from './moves.js';
import { predictRanks } from './ranges.js';

/** When a pop comes this close to a cold member, so many more members are fetched. */
const popMargin = { near: 16, far: 256 };

/** The ends that were predicted since the last command. Later pops would predict the same. */
const predicted = new WeakMap<PagedElements, { command: number; ends: Set<string> }>();

interface Pop {
  readonly end: string;
  readonly count: number;
}

/** As `CollectionDefinition.coldData`. */
export function* coldRanks(set: SortedSet, args: readonly Buffer[], key: Buffer) {
  const { large } = set.data;
  if (!(large instanceof PagedElements)) return;
  const name = commandNameOf(args);
  if (isRemoval(name)) return;
  const ranges = rangesOf(set, large, name, args, key);
  for (const { first, end } of ranges ?? []) yield* large.ranks.coldData(first, end);
  if (ranges !== undefined) return;
  yield* coldMembers(set, args, key);
  // Queues of delayed jobs take the lowest scores in their scripts.
  const pop = /^(eval|fcall)/.test(name) ? { end: 'min', count: 1 } : popOf(name, args, key);
  if (pop !== undefined) yield* ofPop(set, large, pop);
}

/** As `CollectionDefinition.coldReads`. */
export function rankReads(set: SortedSet, args: readonly Buffer[], key: Buffer): number {
  const { large } = set.data;
  if (!(large instanceof PagedElements)) return 0;
  const name = commandNameOf(args);
  const move = selectionOf(name, args);
  // The target of a move reads the members that it has already, which only the source can name.
  if (move !== undefined && !args[1]!.equals(key)) {
    return blockingWeight * coldAmong(large, move.count);
  }
  const ranges = rangesOf(set, large, name, args, key);
  const ofRanges = ranges?.reduce((sum, { first, end }) => sum + end - first, 0);
  const count = ofRanges ?? popOf(name, args, key)?.count;
  if (count === undefined) return memberReads(set, args, key);
  return coldAmong(large, count) / (isRemoval(name) ? inOneRead.count : 1);
}

/** It reads no member, but removing a cold one takes about as long as reading one in order. */
function isRemoval(name: string): boolean {
  return name.startsWith('zremrangeby');
}

/** Undefined if the command does not choose members by their ranks, or these are not known yet. */
function rangesOf(
  set: SortedSet,
  large: PagedElements,
  name: string,
  args: readonly Buffer[],
  key: Buffer,
): readonly Ranks[] | undefined {
  if (name.startsWith('geo')) {
    // A forecast must not wait for the disk, so a cold center is known only once it is fetched.
    const score = (member: Uint8Array): number | undefined =>
      [...large.coldDataOf([member])].length === 0 ? set.score(member) : undefined;
    return predictCandidates(set, { score }, name, args, key);
  }
  const ranks = ranksOf(set, large, name, args, key);
  return ranks && [ranks];
}

function ranksOf(
  set: SortedSet,
  large: PagedElements,
  name: string,
  args: readonly Buffer[],
  key: Buffer,
) {
  const move = args[1]!.equals(key) ? selectionOf(name, args) : undefined;
  if (typeof move?.from === 'function') return movedRanks(set, move);
  if (name === 'dump') return { first: 0, end: set.count };
  if (name !== 'sort' && name !== 'sort_ro') return predictRanks(set, large, name, args, key);
  // With a pattern that sorts nothing, only the members within the limit are read.
  const by = args.findIndex((arg, at) => at > 1 && isWord(arg, 'by'));
  const isPart = by > 0 && !args[by + 1]?.includes('*') && args.some((it) => isWord(it, 'limit'));
  return { first: 0, end: isPart || !args[1]!.equals(key) ? 0 : set.count };
}

/** Undefined for other commands than ZMOVE and BZMOVE, and for invalid arguments. */
function selectionOf(name: string, args: readonly Buffer[]): Selection | undefined {
  if (name !== 'zmove' && name !== 'bzmove') return undefined;
  const selection = name === 'zmove' ? parseSelection(args) : parseBlockingSelection(args);
  return 'kind' in selection ? undefined : selection;
}

function movedRanks(set: SortedSet, selection: Selection): Ranks | undefined {
  let ranks: Ranks | undefined;
  // An entry may be paused, and must not pay for this.
  set.data.owner.budget.free(() => {
    ranks = selectedRanks(set, selection);
  });
  return ranks;
}

function popOf(name: string, args: readonly Buffer[], key: Buffer): Pop | undefined {
  const move = args[1]!.equals(key) ? selectionOf(name, args) : undefined;
  if (typeof move?.from === 'string') return { end: move.from, count: move.count };
  const countOf = (text?: Buffer) => Math.max(0, Number((text && parseInteger(text)) ?? 1));
  if (/^bzpopm(in|ax)$/.test(name)) return { end: name.slice(-3), count: 1 };
  if (/^zpopm(in|ax)$/.test(name)) return { end: name.slice(-3), count: countOf(args[2]) };
  if (!/^b?zmpop$/.test(name)) return undefined;
  const hasCount = isWord(args.at(-2)!, 'count');
  const end = isWord(args.at(hasCount ? -3 : -1)!, 'min') ? 'min' : 'max';
  return { end, count: countOf(hasCount ? args.at(-1) : undefined) };
}

function ofPop(
  { data, count: total }: SortedSet,
  elements: PagedElements,
  { end, count }: Pop,
): ColdData[] {
  const command = data.owner.undo.commandNumber;
  const known = predicted.get(elements);
  const ends = known?.command === command ? known.ends : new Set<string>();
  // A large pop needs several fetches.
  if (ends.has(end) && count <= popMargin.far) return [];
  predicted.set(elements, { command, ends: ends.add(end) });
  const within = (margin: number): ColdData[] => {
    const length = Math.min(total, count + margin);
    const first = end === 'min' ? 0 : total - length;
    return [...elements.ranks.coldData(first, first + length)];
  };
  return within(popMargin.near).length === 0 ? [] : within(popMargin.far);
}
