// Lets an importer compute the results of replicated commands, on copies of their keys.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { applyVersionMax } from '../base/versions.js';
import { runReplicated } from '../redis-interop/import/replicated-commands.js';
import { scratchKeyspace } from '../types/scratch-keyspace.js';
import { findCommand } from './commands.js';

/** Returns a function that runs a known command, whose arity fits, on an initially empty state. */
export function scratchReplica(
  random: () => number,
  nowMs: number,
): (db: number, args: readonly Buffer[]) => Reply {
  const keyspace = scratchKeyspace(random);
  keyspace.applyVersion = applyVersionMax;
  return (db, args) => {
    keyspace.enter(db, nowMs, nowMs);
    const reply = runReplicated(keyspace, findCommand(args[0]!)!, db, args);
    keyspace.settle();
    return reply;
  };
}
