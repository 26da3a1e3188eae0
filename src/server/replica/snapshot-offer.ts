// What a replica offers to backups and exports.

import type { RaftNode, Snapshot } from '../../../raft/internal.js';
import type { SnapshotOffer } from '../../backup/schedule/index.js';
import type { SnapshotPins } from '../../frontend/index.js';
import { confirmState, type TwoPhaseCommit } from '../../group/index.js';

export function snapshotOffer(
  node: RaftNode,
  pins: SnapshotPins,
  twoPhase: Pick<TwoPhaseCommit, 'takeAtCut'>,
): SnapshotOffer {
  const take = (): Promise<Snapshot> =>
    new Promise((resolve, reject) =>
      node.takeSnapshot((error, snapshot) => {
        if (snapshot === undefined) return reject(error);
        pins.begin(snapshot);
        resolve(snapshot);
      }),
    );
  return {
    pins,
    confirmState: () => confirmState(node),
    async pinSnapshot(cut) {
      // A snapshot that is already under way may lack the last writes.
      if (node.snapshotStatus.isTaking) await new Promise((done) => node.takeSnapshot(done));
      if (cut === undefined) return take();
      // Before it joins, while another replica can still stand in.
      if (!(await confirmState(node))) {
        throw new Error('the replica is behind, or its group has no leader');
      }
      return twoPhase.takeAtCut(cut, {
        take: () => (node.snapshotStatus.isTaking ? undefined : take()),
        discard: ({ manifest }) => pins.end(manifest.snapshotId),
      });
    },
  };
}
