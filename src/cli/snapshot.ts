// `holt snapshot`: has one replica take a snapshot now, and prints its directory when it is
// complete.

import type { AdminReply } from '../cluster/index.js';
import type { AccessArguments } from '../tooling/access.js';
import { withReplica } from '../tooling/with-replica.js';

export interface SnapshotArguments extends AccessArguments {
  /** `host:port` for clients. */
  readonly connect: string;
  readonly hold: boolean;
}

export async function runSnapshot(args: SnapshotArguments): Promise<void> {
  const words = ['HOLT', 'SNAPSHOT', ...(args.hold ? ['HOLD'] : [])];
  const reply = await withReplica(args, (client) => client.command(...words));
  process.stdout.write(`${snapshotLine(reply, args.hold)}\n`);
}

/** Describes the snapshot of a RESP2 reply, where a map is a list of names and values. */
export function snapshotLine(reply: AdminReply, isHeld: boolean): string {
  const [, index, , bytes, , directory] = reply as readonly AdminReply[];
  const held = isHeld ? ', held' : '';
  return `snapshot of index ${index}, ${bytes} bytes${held}: ${directory}`;
}
