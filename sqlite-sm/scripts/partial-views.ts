// Commands about all keys, in a script that was sent to a base port.
//
// Its client sees the cluster as one Redis, but the script runs in one group. So a command that
// would see or delete only a part of the keys is refused. At the port of a replica it concerns that
// group, as at a node of a Redis Cluster.

import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { singleShardSlot } from '../base/slot.js';
import type { Command } from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';

export const ofAllDatabases: ReadonlySet<string> = new Set(['debug|digest', 'flushall']);

/** Whether the running script must not use commands about all keys of the selected database. */
export function seesPartOfDatabase(keyspace: Keyspace): boolean {
  if (!seesPartOfCluster(keyspace)) return false;
  const slot = singleShardSlot(keyspace.db);
  return slot === undefined || !keyspace.ownedSlots.has(slot);
}

function seesPartOfCluster({ features, isForProxy, ownedSlots, declared }: Keyspace): boolean {
  if (!features.partialViewErrors) return false;
  return declared !== undefined || (isForProxy && !ownedSlots.isAlone);
}

export function refusalOfPartialView(keyspace: Keyspace, command: Command): ErrorReply | undefined {
  const { name, concernsDatabase } = command;
  if (concernsDatabase === true) return seesPartOfDatabase(keyspace) ? partial(name) : undefined;
  if (!ofAllDatabases.has(name) || !seesPartOfCluster(keyspace)) return undefined;
  return errorReply(`${reasonFor(name)} Send it as a command of its own.`);
}

export function partial(name: string): ErrorReply {
  return errorReply(
    `${reasonFor(name)} Send it as a command of its own, or keep the keys in a single-shard ` +
      'database (16 to 31) and select that before the script.',
  );
}

function reasonFor(name: string): string {
  const shown = name.toUpperCase().replace('|', ' ');
  return `ERR ${shown} in a script would cover only the keys of one group.`;
}
