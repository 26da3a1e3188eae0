// Runs a command of a source's replication stream as a Redis replica does: nothing counts as
// expired, because the source sends a deletion for each key and field that expires there. Its
// expiry times must be absolute.

import type { Buffer } from 'node:buffer';
import { errorReply, type Reply } from '../../../resp/internal.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { type Command, findSubcommand } from '../../keyspace/command-api/table.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { definitions } from '../../types/registry.js';
import { sortedSetType } from '../../types/sorted-set/sorted-set.js';

/** In Redis the result depends on the random heights in a skip list. */
export const undefinedLexRange = errorReply(
  'ERR A lexicographical range over different scores has no defined result',
);

export function runReplicated(
  keyspace: Keyspace,
  command: Command,
  db: number,
  args: readonly Buffer[],
): Reply {
  const { stampMs, nowMs } = keyspace;
  keyspace.select(db);
  keyspace.stampMs = 0;
  // Streams record when entries were delivered. Their keys expire by `stampMs`.
  if (command.group !== 'stream') keyspace.nowMs = 0;
  try {
    if (hasUndefinedResult(keyspace, command, args)) return undefinedLexRange;
    const { capture } = keyspace.feeds;
    const run = (): Reply => command.run(keyspace, args);
    return capture === undefined ? run() : capture.record(command, args, run);
  } finally {
    keyspace.stampMs = stampMs;
    keyspace.nowMs = nowMs;
  }
}

export function isLexRangeWrite({ name }: Command, args: readonly Buffer[]): boolean {
  if (name !== 'zrangestore') return name === 'zremrangebylex';
  return args.slice(5).some((option) => isWord(option, 'bylex'));
}

/** Whether the versions of the command's module disagree on its result. */
export function dependsOnModuleVersion(
  { name, module }: Command,
  args: readonly Buffer[],
): boolean {
  if (module === undefined) return false;
  return definitions.some(
    (each) => each.module?.name === module && each.dependsOnServer?.(name, args),
  );
}

function hasUndefinedResult(
  keyspace: Keyspace,
  command: Command,
  args: readonly Buffer[],
): boolean {
  if (!isLexRangeWrite(command, args)) return false;
  if (!keyspace.features.importCopiesLexRanges) return false;
  const set = keyspace.read(args[command.name === 'zrangestore' ? 2 : 1]!, sortedSetType);
  if (!set) return false;
  const [lowest, highest] = [0, set.count - 1].map((rank) => set.slice(rank, rank + 1)[0]!.score);
  return lowest !== highest;
}

/** HOLT IMPORT-APPLY and its like. */
export function isOfImporter({ name }: Command): boolean {
  return name.startsWith('holt|import-');
}

/** Whether clients cannot use it during an import. A script fails only when it writes. */
export function changesData(command: Command, args: readonly Buffer[]): boolean {
  const { flags } = findSubcommand(command, args) ?? command;
  return flags.includes('write') && !command.name.startsWith('holt|');
}
