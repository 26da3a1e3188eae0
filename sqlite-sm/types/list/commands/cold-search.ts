// Finds out before a command is logged whether it would search far into a list that is on disk.
//
// Only the search itself can tell where it ends, so its beginning is tried here. The caller's
// thread waits for that. The command then finds those pages in memory.

import type { Buffer } from 'node:buffer';
import { parseInteger } from '../../../base/integers.js';
import { isElement } from '../../../memory/element-block.js';
import {
  type OnElement,
  packElement,
  walkBackwards,
  walkForwards,
} from '../../../memory/listpack.js';
import { commandNameOf } from '../../shared/cold-members.js';
import type { List } from '../list.js';
import { parsePositionOptions } from './arguments.js';

interface Search {
  readonly element: Buffer;
  readonly isBackwards: boolean;
  /** It ends after so many equal elements, or after so many of any kind. */
  readonly matchesMax: number;
  readonly lengthMax: number;
}

/** As `CollectionDefinition.searchedBytes`. */
export function searchedBytes(list: List, args: readonly Buffer[], bytesMax: number): number {
  const elements = list.quicklist;
  const search = searchOf(args);
  if (elements === undefined || search === undefined) return 0;
  const { isBackwards, matchesMax, lengthMax } = search;
  const isWhole = matchesMax === Infinity && lengthMax === Infinity;
  if (isWhole && elements.byteLength > bytesMax) return Infinity;
  const sought = packElement(search.element);
  const passed = { matches: 0, length: 0, byteLength: 0 };
  const hasEnded = (): boolean => passed.matches >= matchesMax || passed.length >= lengthMax;
  const onElement: OnElement = (bytes, start, end) => {
    if (isElement(bytes, start, end, sought)) passed.matches += 1;
    passed.length += 1;
    passed.byteLength += end - start;
    return !hasEnded() && passed.byteLength <= bytesMax;
  };
  const walk = isBackwards ? walkBackwards : walkForwards;
  const first = isBackwards ? elements.length - 1 : 0;
  elements.reader.walkBlocks(first, isBackwards, (bytes, start, end) =>
    walk(bytes, start, end, onElement),
  );
  return hasEnded() || passed.byteLength <= bytesMax ? passed.byteLength : Infinity;
}

/** Undefined for other commands, and for arguments that the command rejects before it searches. */
function searchOf(args: readonly Buffer[]): Search | undefined {
  const name = commandNameOf(args);
  if (name === 'linsert') {
    return { element: args[3]!, isBackwards: false, matchesMax: 1, lengthMax: Infinity };
  }
  if (name === 'lrem') {
    const count = parseInteger(args[2]!);
    if (count === undefined) return undefined;
    const matchesMax = Math.abs(Number(count)) || Infinity;
    return { element: args[3]!, isBackwards: count < 0, matchesMax, lengthMax: Infinity };
  }
  if (name !== 'lpos') return undefined;
  const options = parsePositionOptions(args);
  if ('kind' in options) return undefined;
  const { rank, count = 1, lengthMax } = options;
  const matchesMax = Math.abs(rank) - 1 + count;
  return { element: args[2]!, isBackwards: rank < 0, matchesMax, lengthMax };
}
