// How commands run when their keys are in several groups. A test compares these rules with
// src/transactions/division.ts, which needs a cluster map and is too slow for every command.

import type { Buffer } from 'node:buffer';
import { keySlot, singleShardSlot } from '../../base/slot.js';
import { hasHashTag } from '../../generic-commands/sort-patterns.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { type Command, commandKeys } from '../../keyspace/command-api/table.js';

const elementMoves: ReadonlySet<string> = new Set(
  (
    'blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin lmove lmpop rpoplpush smove ' +
    'zmpop'
  ).split(' '),
);
const splitOutsideTransactions: ReadonlySet<string> = new Set(['msetnx', 'xread', 'xreadgroup']);

/** False for most commands. It is asked for each, and so only compares fields. */
export function maySpanSlots({ firstKey, lastKey, hasCountedKeys, name }: Command): boolean {
  return firstKey !== lastKey || hasCountedKeys || name === 'move' || name === 'swapdb';
}

/** Whether each group can run it on its own keys, as with MSET. */
export function isSplitByKey(command: Command, args: readonly Buffer[]): boolean {
  if (command.name !== 'msetex') return command.tips.includes('request_policy:multi_shard');
  const options = args.slice(2 + 2 * commandKeys(command, args).length);
  return !options.some((option) => isWord(option, 'nx') || isWord(option, 'xx'));
}

/** Whether whole values are copied to the coordinator if the keys are in several groups. */
export function copiesKeys(
  command: Command,
  args: readonly Buffer[],
  isInTransaction: boolean,
): boolean {
  if (isSplitByKey(command, args) || elementMoves.has(command.name)) return false;
  return isInTransaction || !splitOutsideTransactions.has(command.name);
}

/** Whether a command without keys is refused in a transaction that copies keys. */
export function isRefusedOnCopies(
  { name, isWrite, concernsDatabase }: Command,
  runsScripts: boolean,
): boolean {
  // The base port has already loaded the script into all groups.
  if (runsScripts && name === 'script|load') return false;
  return isWrite || concernsDatabase === true || name === 'debug|digest';
}

/** Whether it is a SORT with a pattern whose keys may be out of its reach. */
export function hasForeignPattern(
  { name }: Command,
  db: number,
  args: readonly Buffer[],
  areKeysCopied: boolean,
): boolean {
  if (name !== 'sort' && name !== 'sort_ro') return false;
  if (!areKeysCopied && singleShardSlot(db) !== undefined) return false;
  const slot = keySlot(args[1]!);
  for (let at = 2; at + 1 < args.length; at++) {
    const option = args[at]!;
    if (isWord(option, 'store')) at++;
    if (!isWord(option, 'by') && !isWord(option, 'get')) continue;
    const pattern = args[++at]!;
    const star = pattern.indexOf('*');
    if (star < 0) continue;
    const prefix = pattern.subarray(0, star);
    if (areKeysCopied || !hasHashTag(prefix) || keySlot(prefix) !== slot) return true;
  }
  return false;
}
