// The directories of a new cluster that does not start empty: each replica has a snapshot from the
// start, and installs it when it first runs, like one from a leader.
//
// Only the state is carried over. Cluster, servers and replicas have new ids, so that servers of
// the old cluster can never talk to the new one.

import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { nodeChance, nodeClock, nodeFiles, SnapshotStore } from '../../../raft/internal.js';
import type { CopyProgress } from '../../../sqlite-sm/internal.js';
import { hostedReplica, type Identity, initialMembership } from '../../datadir/index.js';
import { copyFile } from '../../disk/index.js';
import type { PastState } from './past/state.js';

/**
 * Gives the replica of `group` in the server's group directory its first snapshot, with copies of
 * the `files`. The replica has no log yet.
 */
export async function giveSnapshot(
  groupDirectory: string,
  identity: Identity,
  group: number,
  files: string,
  at: PastState,
  onCopied: CopyProgress,
): Promise<void> {
  const { replicaId } = hostedReplica(identity, group);
  fs.mkdirSync(groupDirectory, { recursive: true });
  const store = SnapshotStore.open({
    directory: join(groupDirectory, 'snapshots'),
    identity: { clusterId: identity.clusterId, group, replicaId },
    files: nodeFiles,
    chance: nodeChance,
    clock: nodeClock,
    onWarning: () => {},
  });
  const temporary = store.begin();
  for (const name of fs.readdirSync(files)) {
    await copyFile(join(files, name), join(temporary, name), onCopied);
  }
  const head = { ...at, membership: initialMembership(identity, group) };
  await promisify(store.publish).call(store, temporary, head);
}
