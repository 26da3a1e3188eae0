import assert from 'node:assert/strict';
import { ClaimTable } from '../../../../src/group/disk/claim-table.js';
import { DiskKeeper } from '../../../../src/group/disk/disk-keeper.js';

const GiB = 1024 ** 3;

/** A replica with 1 GiB each of database and snapshot, on a disk of 7 GiB. */
function keeperOf({ logBytes = GiB, logRate = 0 } = {}): DiskKeeper {
  let nowMs = 0;
  const snapshot = { manifest: { index: 1, files: [{ byteLength: GiB }] } };
  const sizes = { freeBytes: 5 * GiB - logBytes, totalBytes: 7 * GiB, liveBytes: GiB, walBytes: 0 };
  const keeper = new DiskKeeper({
    measure: (_: boolean, done: (found: object) => void) => {
      nowMs += 200;
      done(sizes);
    },
    row: new ClaimTable().join(1),
    minFreeBytes: () => GiB,
    journal: {
      lastIndex: 1,
      closedIndex: 1,
      byteLength: logBytes,
      diskUse: { closedBytes: logBytes, openBytes: 0, unwrittenBytes: 0, spareBytes: 0 },
      bytesBehind: () => logRate / 5,
      trimSpares: () => {},
    },
    store: { all: [snapshot], newest: snapshot, superseded: [] },
    machine: { dataBytes: 1.1 * GiB },
    history: { byteLength: 0, limitTo: () => {} },
    clock: { monotonicMs: () => nowMs },
    onLowChange: () => {},
  } as never);
  const node = {
    proposedBytes: 0,
    snapshotStatus: { isTaking: false, logBytes },
    compactLog: () => {},
  };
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

describe('The reading of the disk keeper', () => {
  it('is outdated from the end of a snapshot until the next measurement', () => {
    const keeper = keeperOf();
    keeper.onSnapshotTaken(GiB, 20_000);
    assert.equal(keeper.isOutdated, true);
    keeper.measure();
    assert.equal(keeper.isOutdated, false);
  });
});

describe('The check of a snapshot, while the log is still short,', () => {
  function yieldsToClients(logRate: number): boolean {
    const keeper = keeperOf({ logBytes: GiB / 8, logRate });
    for (let look = 0; look < 100; look++) keeper.measure();
    assert.equal(keeper.bytesPerSecond, Number.POSITIVE_INFINITY);
    return keeper.hasTimeToSpare;
  }

  it('yields to clients whose writes would take minutes to fill the room', () => {
    assert.equal(yieldsToClients(3_000_000), true);
  });

  it('does not yield to clients whose writes would fill the room meanwhile', () => {
    assert.equal(yieldsToClients(30_000_000), false);
  });
});
