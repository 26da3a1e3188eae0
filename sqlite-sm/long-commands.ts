// Which entries may take long to execute, as far as their commands' names tell.

import type { Buffer } from 'node:buffer';
import { peekRecord } from './command-codec.js';
import { findCommand } from './commands/index.js';
import { roundCommands } from './commands/internal/rounds.js';
import type { Command } from './commands/table.js';

const stepBytesMax = 64 * 1024;

/**
 * False when the entry only has commands that take some microseconds each, as most commands of most
 * applications do.
 */
export function mayTakeLong(payload: Buffer): boolean {
  let shortName: Buffer | undefined;
  for (let offset = 0; offset < payload.length; ) {
    const { name, end } = peekRecord(payload, offset);
    const byteLength = end - offset;
    offset = end;
    if (name === undefined) return true;
    if (name === shortName) continue;
    const command = findCommand(name);
    if (command !== undefined && isShort(command)) shortName = name;
    else if (!isShortStep(name, byteLength)) return true;
  }
  return false;
}

/** Redis does not flag SET as fast, because it takes longer with a longer value. */
function isShort({ flags, group, isWrite }: Command): boolean {
  return flags.includes('fast') || (isWrite && group === 'string');
}

/**
 * Whether this is a small `hold`, `decide` or `release`. Only a release executes commands, and the
 * budget of a round limits them (`roundShare`). A large one may also store many keys.
 */
function isShortStep(name: Buffer, byteLength: number): boolean {
  const text = name.toString('latin1');
  return byteLength <= stepBytesMax && roundCommands.some((command) => command.name === text);
}
