// Refusals that several subcommands of FUNCTION have in common.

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
