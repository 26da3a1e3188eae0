import assert from 'node:assert/strict';
import { ClaimTable } from '../../../../src/group/disk/claim-table.js';
import { DiskKeeper } from '../../../../src/group/disk/disk-keeper.js';

const GiB = 1024 ** 3;

/** A replica with 1 GiB each of database, snapshot and log, on a disk of 7 GiB. */
function keeperOf(): DiskKeeper {
  let nowMs = 0;
  const snapshot = { manifest: { index: 1, files: [{ byteLength: GiB }] } };
  const sizes = { freeBytes: 4 * GiB, totalBytes: 7 * GiB, liveBytes: GiB, walBytes: 0 };
  const keeper = new DiskKeeper({
    measure: (_: boolean, done: (found: object) => void) => done(sizes),
    row: new ClaimTable().join(1),
    minFreeBytes: () => GiB,
    journal: {
      lastIndex: 1,
      closedIndex: 1,
      byteLength: GiB,
      diskUse: { closedBytes: GiB, openBytes: 0, unwrittenBytes: 0, spareBytes: 0 },
      bytesBehind: () => 0,
      trimSpares: () => {},
    },
    store: { all: [snapshot], newest: snapshot, superseded: [] },
    machine: { dataBytes: 1.1 * GiB },
    history: { byteLength: 0, limitTo: () => {} },
    clock: { monotonicMs: () => (nowMs += 200) },
    onLowChange: () => {},
  } as never);
  const node = { proposedBytes: 0, snapshotStatus: { isTaking: false }, compactLog: () => {} };
  keeper.start({ node, followers: { transferSeconds: 0 } } as never);
  return keeper;
}

describe('The rate that the disk keeper allows', () => {
  function rateAfter(keeper: DiskKeeper, snapshotBytes: number): number {
    keeper.onSnapshotTaken(snapshotBytes, 20_000);
    keeper.measure();
    assert(keeper.bytesPerSecond > 0 && Number.isFinite(keeper.bytesPerSecond));
    return keeper.bytesPerSecond;
  }

  it('stays the same while snapshots take the same time', () => {
    const keeper = keeperOf();
    const rates = Array.from({ length: 50 }, () => rateAfter(keeper, GiB));
    assert.equal(rates.at(-1), rates[0]);
  });

  it('is lower if the database has grown since the last snapshot', () => {
    assert(rateAfter(keeperOf(), 0.7 * GiB) < 0.8 * rateAfter(keeperOf(), GiB));
  });
});
