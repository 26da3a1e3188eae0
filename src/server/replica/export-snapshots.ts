// The snapshots that a replica takes for exports. Each follows a confirmed read, so it has every
// write that was acknowledged before. A replica that is cut off takes none.

import type { RaftNode, Snapshot } from '../../../raft/internal.js';
import type { SnapshotOffer } from '../../backup/schedule/index.js';
import type { DiskAccount } from '../../group/index.js';
import type { KeptSnapshot, TakeSnapshot } from '../../migration/export/index.js';

export interface ExportingReplica {
  readonly node: Pick<RaftNode, 'snapshotStatus'>;
  readonly offer: SnapshotOffer;
  readonly disk: Pick<DiskAccount, 'isLow'>;
}

export function snapshotsForExports(replica: ExportingReplica): TakeSnapshot {
  const { offer } = replica;
  const take = async (cut: string | undefined): Promise<KeptSnapshot | string> => {
    if (!(await offer.confirmState())) return 'no leader confirms that it has all writes';
    return keep(replica, await offer.pinSnapshot(cut));
  };
  return (done, cut) => {
    take(cut).then(done, ({ message }: Error) => done(message));
  };
}

function keep({ node, offer, disk }: ExportingReplica, snapshot: Snapshot): KeptSnapshot {
  const { snapshotId } = snapshot.manifest;
  return {
    directory: snapshot.path,
    renew() {
      if (offer.pins.use(snapshotId) === undefined)
        return 'the replica has stopped, or its disk needs the space';
      // The newest one is kept anyway. An older one also keeps the log from being cut.
      const isInTheWay = node.snapshotStatus.newest?.manifest.snapshotId !== snapshotId;
      return disk.isLow && isInTheWay ? 'its disk is nearly full' : undefined;
    },
    release: () => void offer.pins.end(snapshotId),
  };
}
