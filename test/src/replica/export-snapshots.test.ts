// When a replica takes the snapshot for an export, and how long it keeps it.

import assert from 'node:assert/strict';
import type { Snapshot, SnapshotTaken } from '../../../raft/index.js';
import { errorReply, type Reply } from '../../../resp/index.js';
import { type PendingRead, SnapshotLeases } from '../../../src/client/index.js';
import type { KeptSnapshot } from '../../../src/export/index.js';
import {
  type ExportingReplica,
  snapshotsForExports,
} from '../../../src/replica/export-snapshots.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

function setUp({ isServing = true, isTaking = false } = {}) {
  const reads: PendingRead[] = [];
  const takers: SnapshotTaken[] = [];
  const held = new Set<string>();
  const status = { isTaking, newest: undefined as Snapshot | undefined };
  const disk = { isLow: false };
  const node = {
    ...{ isServing, servesFollowerReads: false, snapshotStatus: status },
    requestRead: (read: PendingRead) => reads.push(read),
    takeSnapshot: (done: SnapshotTaken) => takers.push(done),
  } as unknown as ExportingReplica['node'];
  const acquire = ({ path }: Snapshot) => {
    held.add(path);
    return () => void held.delete(path);
  };
  const leases = new SnapshotLeases(acquire, { after: () => () => {} });
  const outcomes: (KeptSnapshot | string)[] = [];
  const timers = new ManualTimers();
  snapshotsForExports({ node, leases, disk, timers })((outcome) => outcomes.push(outcome));
  return {
    ...{ takers, held, disk, leases, outcomes, timers },
    answerRead: (reply: Reply) => reads[0]!.connection.settle(reads[0]!, reply),
    finish(path: string) {
      status.newest = { path, manifest: { snapshotId: path } } as Snapshot;
      for (const done of takers.splice(0)) done(undefined, status.newest);
    },
  };
}

describe('The snapshot for an export', () => {
  it('begins after a confirmed read, and after one that was under way', () => {
    const { takers, held, outcomes, answerRead, finish } = setUp({ isTaking: true });
    assert.equal(takers.length, 0);
    answerRead(0);
    finish('earlier');
    assert.equal(outcomes.length, 0);
    finish('later');
    assert.deepEqual([...held], ['later']);
    (outcomes[0] as KeptSnapshot).release();
    assert.equal(held.size, 0);
  });

  it('is not taken when no leader confirms', () => {
    const deposed = setUp();
    deposed.answerRead(errorReply('MOVED 0 127.0.0.1:7001'));
    const late = setUp();
    late.timers.fire();
    late.answerRead(0);
    for (const { takers, outcomes } of [deposed, late, setUp({ isServing: false })]) {
      assert.deepEqual([takers, outcomes], [[], ['no leader confirms that it has all writes']]);
    }
  });

  it('is given up when it takes room on a disk that is nearly full', () => {
    const { disk, leases, outcomes, answerRead, finish } = setUp();
    answerRead(0);
    finish('kept');
    const kept = outcomes[0] as KeptSnapshot;
    disk.isLow = true;
    assert.equal(kept.renew(), undefined);
    finish('newer');
    assert.equal(kept.renew(), 'its disk is nearly full');
    disk.isLow = false;
    assert.equal(kept.renew(), undefined);
    leases.stop();
    assert.equal(kept.renew(), 'the replica has stopped');
  });
});
