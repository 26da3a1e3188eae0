// Runs a command of a source's replication stream as a Redis replica does: nothing counts as
// expired, because the source sends a deletion for each key and field that expires there. Its
// expiry times must be absolute.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/index.js';
import { type Command, findSubcommand } from '../commands/table.js';
import type { Keyspace } from '../keyspace.js';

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
    return command.run(keyspace, args);
  } finally {
    keyspace.stampMs = stampMs;
    keyspace.nowMs = nowMs;
  }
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
