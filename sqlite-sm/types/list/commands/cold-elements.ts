// Predicts which segments of a list a command will read, so that they are fetched before it is
// applied. A wrong prediction costs a needless fetch or a blocking read, and changes no result.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../../base/cold-data.js';
import { parseInteger } from '../../../base/integers.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { segmentLimits } from '../../../keyspace/containers/segment-cache.js';
import type { List } from '../list.js';
import type { Quicklist } from '../quicklist.js';
import { fromStart, parsePositionOptions, rangeOf } from './arguments.js';

/** In pages: for pops that were predicted earlier and come first, and the beginning of a search. */
const popMargin = 2;
const searchedPages = 16;

/** How far from each end the pops reach that were predicted since the last command. */
const predicted = new WeakMap<Quicklist, { command: number; left: number; right: number }>();

type Indexes = readonly [first: number, end: number];

interface Question {
  readonly list: List;
  readonly elements: Quicklist;
  readonly args: readonly Buffer[];
  readonly key: Buffer;
}

/** `args` are not validated yet. `key` is the name of the list. */
export function coldElements(list: List, args: readonly Buffer[], key: Buffer): Iterable<ColdData> {
  const elements = list.quicklist;
  if (elements === undefined) return [];
  const ranges = indexesOf({ list, elements, args, key });
  return ranges.length === 0 ? [] : coldDataOf(elements, ranges);
}

function* coldDataOf({ reader }: Quicklist, ranges: readonly Indexes[]): Generator<ColdData> {
  for (const [first, end] of ranges) yield* reader.coldData(first, end);
}

function indexesOf(question: Question): Indexes[] {
  const { elements, args, key } = question;
  const { length } = elements;
  const name = args[0]!.toString('latin1').toLowerCase();
  switch (name) {
    case 'lpop':
    case 'rpop':
      return ofPop(question, name === 'lpop', numberOf(args[2], 1));
    case 'blpop':
    case 'brpop':
      return ofPop(question, name === 'blpop', 1);
    case 'lmove':
    case 'blmove':
      return key.equals(args[1]!) ? ofPop(question, isWord(args[3]!, 'left'), 1) : [];
    case 'lmovem':
    case 'blmovem': {
      const count = numberOf(args[name === 'lmovem' ? 6 : 7], 1);
      return key.equals(args[1]!) ? ofPop(question, isWord(args[3]!, 'left'), count) : [];
    }
    case 'rpoplpush':
    case 'brpoplpush':
      return key.equals(args[1]!) ? ofPop(question, false, 1) : [];
    case 'lmpop':
    case 'blmpop':
      return ofMultiplePop(question, args.slice(name === 'lmpop' ? 1 : 2));
    case 'lindex':
    case 'lset': {
      const index = fromStart(numberOf(args[2], 0), length);
      return [[index, index + 1]];
    }
    case 'lrange':
    case 'ltrim':
      return ofRange(question, name === 'ltrim');
    case 'linsert':
      return ofSearch(elements, true);
    case 'lrem':
      return ofSearch(elements, numberOf(args[2], 0) >= 0);
    case 'lpos': {
      const options = parsePositionOptions(args);
      return 'kind' in options ? [] : ofSearch(elements, options.rank > 0);
    }
    case 'dump':
    case 'sort':
    case 'sort_ro':
      return key.equals(args[1]!) ? [[0, length]] : [];
    default:
      return [];
  }
}

function ofPop({ list, elements }: Question, isLeft: boolean, count: number): Indexes[] {
  const command = list.data.owner.undo.commandNumber;
  let reach = predicted.get(elements);
  if (reach?.command !== command) {
    reach = { command, left: 0, right: 0 };
    predicted.set(elements, reach);
  }
  const end = isLeft ? 'left' : 'right';
  const from = reach[end];
  reach[end] = (from || countOfPages(elements, popMargin)) + Math.max(0, count);
  return [nearEnd(elements, isLeft, from, reach[end])];
}

/** `numkeys key … LEFT|RIGHT [COUNT count]`. */
function ofMultiplePop(question: Question, args: readonly Buffer[]): Indexes[] {
  const [end, , count] = args.slice(1 + numberOf(args[0], 0));
  return end === undefined ? [] : ofPop(question, isWord(end, 'left'), numberOf(count, 1));
}

function ofRange({ elements, args }: Question, isTrim: boolean): Indexes[] {
  const { first, length } = rangeOf(numberOf(args[2], 0), numberOf(args[3], 0), elements.length);
  const end = first + length;
  if (!isTrim) return [[first, end]];
  // A trim reads only where it cuts, and pushes before it move that place.
  const margin = countOfPages(elements, 1);
  const cuts = [first, end].filter((index) => index > 0 && index < elements.length + margin);
  return cuts.map((index) => [index - margin, index + margin]);
}

function ofSearch(elements: Quicklist, isFromLeft: boolean): Indexes[] {
  return [nearEnd(elements, isFromLeft, 0, countOfPages(elements, searchedPages))];
}

/** `from` and `to` are counted from that end. */
function nearEnd({ length }: Quicklist, isLeft: boolean, from: number, to: number): Indexes {
  return isLeft ? [from, to] : [length - to, length - from];
}

/** How many elements of the average size fill so many pages. */
function countOfPages({ length, byteLength }: Quicklist, pageCount: number): number {
  return Math.ceil((pageCount * segmentLimits.pageBytes * length) / byteLength);
}

function numberOf(text: Buffer | undefined, usual: number): number {
  return Number((text && parseInteger(text)) ?? usual);
}
