// Refusals that several subcommands of FUNCTION have in common.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../../resp/internal.js';
import { functionsOf } from '../../keyspace/group-state/library-store.js';
import type { Library } from '../../script-compiler/library.js';

/** An error when a function of new libraries has the name of one that is there. */
export function findDuplicate(
  present: readonly Library[],
  added: readonly Library[],
): ErrorReply | undefined {
  const known = functionsOf(present);
  for (const [key, { name }] of functionsOf(added)) {
    if (known.has(key)) return errorReply(`ERR Function ${name} already exists`);
  }
  return undefined;
}

export function wrongSubcommand(args: readonly Buffer[]): ErrorReply {
  const shown = (args[1] as Buffer).toString('utf8', 0, 128);
  return errorReply(
    `ERR unknown subcommand or wrong number of arguments for '${shown}'. Try FUNCTION HELP.`,
  );
}
