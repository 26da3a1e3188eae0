// Refuses a command or transaction that would read so much cold data that its group stood still for
// long.
//
// The answer depends on what this replica has in memory. So it is given only for a read outside the
// log, and by the leader before it logs a command. A logged command always completes.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { stringType } from '../base/type-codes.js';
import {
  arityFits,
  type Command,
  type CommandTable,
  commandKeys,
} from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { collectionDefinitionOf } from '../types/registry.js';
import { inOneRead } from '../types/shared/cold-members.js';
import { ColdOperands } from './cold-operands.js';

/** As `CollectionDefinition.coldReads` counts them: a few seconds. Only tests change it. */
export const coldLimits = { reads: 65_536 };

export interface Call {
  readonly db: number;
  readonly args: readonly Buffer[];
}

const tooManyReads = errorReply(
  'OOM This needs too many keys or members that are not in memory. Work on them in parts, ' +
    'with a scan or with shorter ranges',
);

/** The number of the arguments must fit the command. */
export function refusalOfColdCommand(
  keyspace: Keyspace,
  command: Command,
  db: number,
  args: readonly Buffer[],
): ErrorReply | undefined {
  return coldReadsOf(keyspace, command, db, args) > coldLimits.reads ? tooManyReads : undefined;
}

/** The reads of all commands count together, because other clients wait for all of them. */
export function refusalOfColdTransaction(
  keyspace: Keyspace,
  commands: CommandTable,
  calls: readonly Call[],
): ErrorReply | undefined {
  if (!keyspace.databases.hasColdNames) return undefined;
  let reads = 0;
  for (const { db, args } of calls) {
    const command = commands.find(args[0]!);
    if (command === undefined || !arityFits(command, args.length)) continue;
    reads += coldReadsOf(keyspace, command, db, args);
    if (reads > coldLimits.reads) return tooManyReads;
  }
  return undefined;
}

function coldReadsOf(
  keyspace: Keyspace,
  command: Command,
  db: number,
  given: readonly Buffer[],
): number {
  const keys = keyspace.databases.all[db];
  if (keys === undefined) return 0;
  if (command.name === 'keys') return keys.paging.cold.count / inOneRead.count;
  if (keys.large.pagedCount === 0) return 0;
  const args = plainArguments(given);
  const names = commandKeys(command, args);
  const operands = ColdOperands.of(keyspace, db, command.name, names);
  if (operands !== undefined) return operands.reads;
  const seen = new Set<number>();
  let reads = 0;
  for (const name of names) {
    const entry = keys.findInMemory(name);
    if (entry < 0 || keys.type(entry) === stringType || seen.has(entry)) continue;
    seen.add(entry);
    if (keys.large.get(keys.collection(entry))?.isPaged !== true) continue;
    const { coldReads } = collectionDefinitionOf(keys.type(entry));
    reads += coldReads?.(keyspace.collections.at(keys, entry), args, name) ?? 0;
  }
  return reads;
}
