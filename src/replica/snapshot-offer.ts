// What a replica offers to scheduled backups.

import type { RaftNode, Snapshot } from '../../raft/index.js';
import type { SnapshotLeases } from '../client/index.js';
import { confirmState } from './confirmation.js';

export interface SnapshotOffer {
  readonly leases: Pick<SnapshotLeases, 'use' | 'end'>;
  /** Whether the state has all writes that were acknowledged before the call. */
  confirmState(): Promise<boolean>;
  /** Takes a snapshot of the present state, and begins a lease of it. */
  leaseSnapshot(): Promise<Snapshot>;
}

export function snapshotOffer(node: RaftNode, leases: SnapshotLeases): SnapshotOffer {
  return {
    leases,
    confirmState: () => confirmState(node),
    leaseSnapshot: () =>
      new Promise((resolve, reject) => {
        const take = (): void =>
          node.takeSnapshot((error, snapshot) => {
            if (snapshot === undefined) return reject(error);
            leases.begin(snapshot);
            resolve(snapshot);
          });
        // A snapshot that is already under way may lack the last writes.
        if (node.snapshotStatus.isTaking) node.takeSnapshot(take);
        else take();
      }),
  };
}
