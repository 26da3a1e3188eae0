// Which entries may take long to execute, as far as their commands' names and sizes tell.

import type { Buffer } from 'node:buffer';
import { peekArgumentCount, peekRecord } from '../base/command-codec.js';
import type { Command } from '../keyspace/command-api/table.js';
import { twoPhaseCommands } from '../sharding/two-phase-commit/commands.js';
import { findCommand } from './commands.js';

/** Redis flags ZADD as fast, also with a million members. */
const shortBytesMax = 64 * 1024;
/** With a count, these may take a whole collection. */
const pops = new Set(['lpop', 'rpop', 'spop', 'zpopmax', 'zpopmin']);
/** Redis does not flag these as fast, although they take a single element. */
const singlePops = new Set(['blpop', 'brpop', 'blmove', 'brpoplpush', 'lmove', 'rpoplpush']);

/**
 * False when the entry only has commands that take some microseconds each, as most commands of most
 * applications do.
 */
export function mayTakeLong(payload: Buffer): boolean {
  let shortName: Buffer | undefined;
  for (let offset = 0; offset < payload.length;) {
    const { name, end } = peekRecord(payload, offset);
    const start = offset;
    offset = end;
    if (name === undefined || end - start > shortBytesMax) return true;
    if (name === shortName) continue;
    const command = findCommand(name);
    if (command === undefined) {
      if (!isStep(name)) return true;
    } else if (pops.has(command.name)) {
      if (peekArgumentCount(payload, start) > 2) return true;
    } else if (isShort(command)) shortName = name;
    else return true;
  }
  return false;
}

/** Redis does not flag SET as fast, because it takes longer with a longer value. */
function isShort({ name, flags, group, isWrite }: Command): boolean {
  return flags.includes('fast') || (isWrite && group === 'string') || singlePops.has(name);
}

/**
 * Whether this is `hold`, `decide` or `release`. Only a release executes commands, and the budget
 * of a two-phase commit limits them (`batchShare`).
 */
function isStep(name: Buffer): boolean {
  const text = name.toString('latin1');
  return twoPhaseCommands.some((command) => command.name === text);
}
