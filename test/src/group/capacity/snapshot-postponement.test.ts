import assert from 'node:assert/strict';
import { defaultRaftOptions } from '../../../../raft/index.js';
import { postponesSnapshot } from '../../../../src/group/capacity/snapshot-postponement.js';

const MiB = 1024 * 1024;

interface Case {
  readonly longShare?: number;
  readonly dataMiB?: number;
  /** Above `min-free-disk`, before the log grows. */
  readonly freeMiB?: number;
  readonly minLogSize?: number;
  readonly position?: number;
  readonly isImminent?: boolean;
  readonly isRecovering?: boolean;
}

/** The size of the log, in MiB, at which a snapshot that is due at 512 MiB begins. */
function begunAt(given: Case): number {
  const { longShare = 1, dataMiB = 100, freeMiB = 100_000, position = 0 } = given;
  for (let logMiB = 513; ; logMiB += 1) {
    const isPostponed = postponesSnapshot({
      logBytes: logMiB * MiB,
      databaseBytes: dataMiB * MiB,
      dataBytes: dataMiB * MiB,
      snapshotMinLogSize: given.minLogSize ?? defaultRaftOptions.snapshotMinLogSize,
      spareDiskBytes: (freeMiB - logMiB) * MiB,
      isRecovering: given.isRecovering ?? false,
      writeBacks: {
        position: () => position,
        isImminent: given.isImminent ?? false,
        longBytesSinceSnapshot: longShare * logMiB * MiB,
      },
    });
    if (!isPostponed) return logMiB;
  }
}

describe('The postponement of snapshots', () => {
  it('grows with the share of long values in the log', () => {
    const sizes = [0, 0.5, 1].map((longShare) => begunAt({ longShare }));
    assert.deepEqual(sizes, [513, 854, 2560]);
  });

  it('ends when database and log have 3 GiB', () => {
    const sizes = [1024, 2048, 8192].map((dataMiB) => begunAt({ dataMiB }));
    assert.deepEqual(sizes, [2048, 1024, 513]);
  });

  it('ends while the disk still has four times the size of data and log', () => {
    const sizes = [0, 2000, 5400].map((freeMiB) => begunAt({ freeMiB }));
    assert.deepEqual(sizes, [513, 513, 1001]);
  });

  it('does not apply to a size that the operator has chosen', () => {
    assert.equal(begunAt({ minLogSize: 511 * MiB }), 513);
  });

  it('differs between the replicas of a group', () => {
    const sizes = [0, 1 / 3, 2 / 3].map((position) => begunAt({ longShare: 0, position }));
    assert.deepEqual(sizes, [513, 555, 598]);
  });

  it('ends early when a write-back is about to begin anyway', () => {
    assert.equal(begunAt({ isImminent: true }), 1537);
  });

  it('lasts while a start applies the log, if the disk has the space', () => {
    assert.equal(begunAt({ longShare: 0, freeMiB: 20_400, isRecovering: true }), 4001);
  });
});
