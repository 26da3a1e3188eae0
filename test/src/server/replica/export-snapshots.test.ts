// When a replica takes the snapshot for an export, and how long it keeps it.

import assert from 'node:assert/strict';
import type { RaftNode, Snapshot, SnapshotTaken } from '../../../../raft/index.js';
import { SnapshotPins } from '../../../../src/frontend/snapshot-pins.js';
import { settleConfirmations } from '../../../../src/group/confirmation.js';
import type { KeptSnapshot } from '../../../../src/migration/export/index.js';
import { snapshotsForExports } from '../../../../src/server/replica/export-snapshots.js';
import { snapshotOffer } from '../../../../src/server/replica/snapshot-offer.js';

function setUp({ isTaking = false } = {}) {
  const reads: unknown[] = [];
  const takers: SnapshotTaken[] = [];
  const held = new Set<string>();
  const status = { isTaking, newest: undefined as Snapshot | undefined };
  const disk = { isLow: false };
  const node = {
    isServing: true,
    snapshotStatus: status,
    requestRead: (read: unknown) => reads.push(read),
    takeSnapshot: (done: SnapshotTaken) => takers.push(done),
  } as unknown as RaftNode;
  const acquire = ({ path }: Snapshot) => {
    held.add(path);
    return () => void held.delete(path);
  };
  const pins = new SnapshotPins(acquire, { after: () => () => {} });
  const twoPhase = { takeAtCut: () => assert.fail('there is no cut') };
  const outcomes: (KeptSnapshot | string)[] = [];
  const take = snapshotsForExports({ node, offer: snapshotOffer(node, pins, twoPhase), disk });
  take((outcome) => outcomes.push(outcome));
  return {
    takers,
    held,
    disk,
    pins,
    outcomes,
    confirm(isCurrent: boolean) {
      settleConfirmations(reads, isCurrent);
      return new Promise(setImmediate);
    },
    finish(path: string) {
      status.newest = { path, manifest: { snapshotId: path } } as Snapshot;
      for (const done of takers.splice(0)) done(undefined, status.newest);
      return new Promise(setImmediate);
    },
  };
}

describe('The snapshot for an export', () => {
  it('begins after a confirmed read, and after one that was under way', async () => {
    const { held, outcomes, confirm, finish } = setUp({ isTaking: true });
    await finish('before the read');
    await confirm(true);
    await finish('under way');
    assert.equal(outcomes.length, 0);
    await finish('later');
    assert.deepEqual([...held], ['later']);
    (outcomes[0] as KeptSnapshot).release();
    assert.equal(held.size, 0);
  });

  it('is not taken when no leader confirms', async () => {
    const { takers, outcomes, confirm } = setUp();
    await confirm(false);
    assert.deepEqual([takers, outcomes], [[], ['no leader confirms that it has all writes']]);
  });

  it('says why it has failed', async () => {
    const { takers, outcomes, confirm } = setUp();
    await confirm(true);
    takers[0]!(new Error('there is no room'), undefined);
    await new Promise(setImmediate);
    assert.deepEqual(outcomes, ['there is no room']);
  });

  it('is given up when it takes space on a disk that is nearly full', async () => {
    const { disk, pins, outcomes, confirm, finish } = setUp();
    await confirm(true);
    await finish('kept');
    const kept = outcomes[0] as KeptSnapshot;
    disk.isLow = true;
    assert.equal(kept.renew(), undefined);
    await finish('newer');
    assert.equal(kept.renew(), 'its disk is nearly full');
    disk.isLow = false;
    assert.equal(kept.renew(), undefined);
    pins.stop();
    assert.equal(kept.renew(), 'the replica has stopped, or its disk needs the space');
  });
});
