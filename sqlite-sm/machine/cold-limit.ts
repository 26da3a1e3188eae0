// Refuses a command that would read so many cold members that its group stood still for long.
//
// The answer depends on what this replica has in memory. So it is given only for a read outside the
// log, and by the leader before it logs a command. A logged command always completes.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { stringType } from '../base/type-codes.js';
import { type Command, commandKeys } from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { collectionDefinitionOf } from '../types/registry.js';

/** As `CollectionDefinition.coldReads` counts them: a few seconds. Only tests change it. */
export const coldLimits = { reads: 65_536 };

const tooManyReads = errorReply(
  'OOM This command needs too many members that are not in memory. Work on the key in parts, ' +
    'with a scan or with shorter ranges',
);

export function refusalOfColdReads(
  { databases, collections }: Keyspace,
  command: Command,
  db: number,
  given: readonly Buffer[],
): ErrorReply | undefined {
  const keys = databases.all[db];
  if (keys === undefined || keys.large.pagedCount === 0) return undefined;
  const args = plainArguments(given);
  const seen = new Set<number>();
  let reads = 0;
  for (const name of commandKeys(command, args)) {
    const entry = keys.findInMemory(name);
    if (entry < 0 || keys.type(entry) === stringType || seen.has(entry)) continue;
    seen.add(entry);
    if (keys.large.get(keys.collection(entry))?.isPaged !== true) continue;
    const { coldReads } = collectionDefinitionOf(keys.type(entry));
    reads += coldReads?.(collections.at(keys, entry), args, name) ?? 0;
  }
  return reads > coldLimits.reads ? tooManyReads : undefined;
}
