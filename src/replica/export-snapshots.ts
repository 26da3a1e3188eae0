// The snapshots that a replica takes for exports. Each follows a confirmed read, so it has every
// write that was acknowledged before. A replica that is cut off takes none.

import type { RaftNode, Snapshot, Timers } from '../../raft/index.js';
import { isErrorReply } from '../../resp/index.js';
import { PendingRead, type ReplyTarget, Session, type SnapshotLeases } from '../client/index.js';
import type { DiskWatch } from '../disk/index.js';
import type { KeptSnapshot, TakeSnapshot } from '../export/index.js';

export interface ExportingReplica {
  readonly node: Pick<
    RaftNode,
    'isServing' | 'servesFollowerReads' | 'requestRead' | 'snapshotStatus' | 'takeSnapshot'
  >;
  readonly leases: SnapshotLeases;
  readonly disk: Pick<DiskWatch, 'isLow'>;
  readonly timers: Pick<Timers, 'after'>;
}

const notConfirmed = 'no leader confirms that it has all writes';
/** A replica that stops does not answer all its reads. */
const confirmMsMax = 30_000;
/** A read that needs no slot. Its reply does not matter. */
const anyRead = [Buffer.from('dbsize')];

export function snapshotsForExports(replica: ExportingReplica): TakeSnapshot {
  const { node } = replica;
  return (done) => {
    const take = (): void =>
      node.takeSnapshot((error, snapshot) =>
        done(snapshot === undefined ? error!.message : keep(replica, snapshot)),
      );
    if (!node.isServing && !node.servesFollowerReads) return done(notConfirmed);
    let isAnswered = false;
    const cancelTimeout = replica.timers.after(confirmMsMax, () => {
      isAnswered = true;
      done(notConfirmed);
    });
    const reader: ReplyTarget = {
      session: new Session({
        id: 0,
        address: '',
        localAddress: '',
        nowMs: 0,
        isAuthenticated: true,
      }),
      isClosed: false,
      // There is nothing to flush.
      isDirty: true,
      flush() {},
      destroy() {},
      settle(_read, reply) {
        if (isAnswered) return;
        isAnswered = true;
        cancelTimeout();
        if (isErrorReply(reply)) done(notConfirmed);
        // A snapshot that is already under way may be older than the read.
        else if (node.snapshotStatus.isTaking) node.takeSnapshot(take);
        else take();
      },
    };
    node.requestRead(new PendingRead(reader, 0, 0, anyRead));
  };
}

function keep({ node, leases, disk }: ExportingReplica, snapshot: Snapshot): KeptSnapshot {
  const { snapshotId } = snapshot.manifest;
  leases.begin(snapshot);
  return {
    directory: snapshot.path,
    renew() {
      if (leases.use(snapshotId) === undefined) return 'the replica has stopped';
      // The newest one is kept anyway. An older one also keeps the log from being cut.
      const isInTheWay = node.snapshotStatus.newest?.manifest.snapshotId !== snapshotId;
      return disk.isLow && isInTheWay ? 'its disk is nearly full' : undefined;
    },
    release: () => void leases.end(snapshotId),
  };
}
