// Refuses a command or transaction that would read so much cold data that its group stood still for
// long.
//
// The answer depends on what this replica has in memory. So it is given only for a read outside the
// log, and by the leader before it logs a command. A logged command always completes: if one
// replica refused it and another did not, their states would diverge.
//
// How far a search in a list goes, such as that of LREM, cannot be told from its arguments. So the
// beginning of the search is run to see whether it ends soon. That is called a trial.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { ColdMiss } from '../base/cold-data.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { stringType } from '../base/type-codes.js';
import {
  arityFits,
  type Command,
  type CommandTable,
  commandKeys,
} from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';
import { collectionDefinitionOf } from '../types/registry.js';
import { inOneRead } from '../types/shared/cold-members.js';
import { ColdOperands } from './cold-operands.js';

const MiB = 1024 * 1024;

/** Only tests change them. */
export const coldLimits = {
  /** Scattered reads, as `CollectionDefinition.coldReads` counts them. These take a few seconds. */
  reads: 65_536,
  /** A list with up to this many cold bytes is searched in a few seconds, and needs no trial. */
  searchedBytes: 256 * MiB,
  /** In a longer list, a search must end within this many bytes. The trial blocks the leader. */
  triedBytes: 8 * MiB,
};

/** They look for an element of a list. The leader must see their arguments before it logs them. */
export const searchCommandNames: ReadonlySet<string> = new Set(['linsert', 'lpos', 'lrem']);

export interface Call {
  readonly db: number;
  readonly args: readonly Buffer[];
}

/** Counts the bytes that trials have searched. */
export interface TrialTally {
  triedBytes: number;
}

const tooManyReads = errorReply(
  'OOM This needs too many keys or members that are not in memory. Work on them in parts, ' +
    'with a scan or with shorter ranges',
);

const searchTooLong = errorReply(
  'OOM This searches too far into a list that is not in memory. Read it in ranges, and change ' +
    'an element by its index',
);

/** If this is false, no command or transaction can be refused. */
export function hasColdLimits({ databases }: Keyspace): boolean {
  return databases.hasColdNames || databases.all.some(mayHaveLongColdList);
}

/** The number of the arguments must fit the command. */
export function refusalOfColdCommand(
  keyspace: Keyspace,
  command: Command,
  db: number,
  args: readonly Buffer[],
  tally?: TrialTally,
): ErrorReply | undefined {
  if (triedBytesOf(keyspace, command, db, args, tally) === Infinity) return searchTooLong;
  let reads = coldReadsOf(keyspace, command, db, args);
  // The cold keys of a read do not count: only its own connection waits while they are fetched. A
  // write holds up the whole group, but can name too many keys only if it has that many arguments.
  if (command.isWrite && args.length > coldLimits.reads) {
    reads += coldKeysAmong(keyspace, command, db, args);
  }
  return reads > coldLimits.reads ? tooManyReads : undefined;
}

/** The reads of all commands count together, because other clients wait for all of them. */
export function refusalOfColdTransaction(
  keyspace: Keyspace,
  commands: CommandTable,
  calls: readonly Call[],
  tally?: TrialTally,
): ErrorReply | undefined {
  if (!hasColdLimits(keyspace)) return undefined;
  let reads = 0;
  for (const { db, args } of calls) {
    const command = commands.find(args[0]!);
    if (command === undefined || !arityFits(command, args.length)) continue;
    const triedBytes = triedBytesOf(keyspace, command, db, args, tally);
    if (triedBytes === Infinity) return searchTooLong;
    // Trials count as reads. Otherwise a transaction with thousands of searches, each within the
    // limit, would block the leader with its trials.
    reads += triedBytes / inOneRead.bytes;
    reads += coldReadsOf(keyspace, command, db, args) + coldKeysAmong(keyspace, command, db, args);
    if (reads > coldLimits.reads) return tooManyReads;
  }
  return undefined;
}

function mayHaveLongColdList({ large }: Keys): boolean {
  return large.coldBytes > coldLimits.searchedBytes;
}

/**
 * Runs the trial of a search. Returns the bytes that it has passed, or infinity if the search goes
 * too far. Returns 0 if no trial is needed.
 */
function triedBytesOf(
  keyspace: Keyspace,
  command: Command,
  db: number,
  given: readonly Buffer[],
  tally: TrialTally | undefined,
): number {
  const keys = keyspace.databases.all[db];
  if (keys === undefined || !mayHaveLongColdList(keys)) return 0;
  if (!searchCommandNames.has(command.name)) return 0;
  const args = plainArguments(given);
  const entry = keys.findInMemory(args[1]!);
  if (entry < 0 || keys.type(entry) === stringType) return 0;
  const coldBytes = keys.large.get(keys.collection(entry))?.coldBytes ?? 0;
  if (coldBytes <= coldLimits.searchedBytes) return 0;
  const { searchedBytes } = collectionDefinitionOf(keys.type(entry));
  const value = keyspace.collections.at(keys, entry);
  try {
    const bytes = searchedBytes?.(value, args, coldLimits.triedBytes) ?? 0;
    if (tally !== undefined) tally.triedBytes += Math.min(bytes, coldLimits.triedBytes);
    return bytes;
  } catch (thrown) {
    if (thrown instanceof ColdMiss) throw thrown;
    // The data is damaged. The command will meet the same damage when it runs, and report it.
    return 0;
  }
}

/**
 * Counts the keys of a command whose names have left memory. Even DEL has to read the row of such a
 * key. Returns 0 if the whole database has too few of them to exceed the limit.
 */
function coldKeysAmong(
  keyspace: Keyspace,
  command: Command,
  db: number,
  given: readonly Buffer[],
): number {
  const keys = keyspace.databases.all[db];
  if (keys === undefined || keys.paging.cold.count <= coldLimits.reads) return 0;
  let count = 0;
  for (const name of commandKeys(command, plainArguments(given))) {
    count += keys.coldIdsOfName(name).length;
  }
  return count;
}

/** The estimated number of scattered reads for the members of collections, or for KEYS. */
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
