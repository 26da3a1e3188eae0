import assert from 'node:assert/strict';
import { DiskAccount, type DiskReading } from '../../../../src/group/disk/account.js';
import { ClaimTable } from '../../../../src/group/disk/claim-table.js';
import {
  averageOf,
  logBytesPerSecond,
  needsSnapshot,
  scaledSeconds,
} from '../../../../src/group/disk/log-pace.js';
import { leastAllowanceBytes, leastDiskBytes } from '../../../../src/group/disk/plan.js';

const MiB = 1024 ** 2;
const GiB = 1024 ** 3;

/** A replica with a database and a snapshot of 1 GiB. Its free space follows from its files. */
class Replica {
  readonly account: DiskAccount;
  readonly changes: boolean[] = [];
  minFreeBytes = GiB;
  diskBytes: number;
  /** Space that is taken, and that the replica does not know of. */
  otherBytes = 0;
  nowMs = 0;
  files = {
    dataBytes: 900 * MiB,
    savedDataBytes: undefined as number | undefined,
    liveBytes: GiB,
    snapshotBytes: GiB,
    unfinishedBytes: undefined as number | undefined,
    logBytes: 0,
    spareBytes: 0,
    historyBytes: 0,
    logRate: 0,
    tailBytes: 0,
    snapshotSeconds: 20,
    takingSeconds: undefined as number | undefined,
  };

  constructor(diskBytes: number, table = new ClaimTable(), device = 1) {
    this.diskBytes = diskBytes;
    this.account = new DiskAccount({
      row: table.join(device),
      minFreeBytes: () => this.minFreeBytes,
      onLowChange: (isLow) => this.changes.push(isLow),
    });
    this.update();
    this.update();
  }

  update(change: Partial<Replica['files']> = {}): DiskAccount {
    const files = Object.assign(this.files, change);
    const { liveBytes, snapshotBytes, unfinishedBytes, logBytes, spareBytes, historyBytes } = files;
    const usedBytes =
      liveBytes + snapshotBytes + (unfinishedBytes ?? 0) + logBytes + spareBytes + historyBytes;
    const reading: DiskReading = {
      ...files,
      freeBytes: Math.max(0, this.diskBytes - usedBytes - this.otherBytes),
      totalBytes: this.diskBytes,
      walBytes: 0,
      newestSnapshotBytes: snapshotBytes,
      keptSnapshotBytes: snapshotBytes,
      log: { closedBytes: logBytes, openBytes: 0, unwrittenBytes: 0, spareBytes },
    };
    this.nowMs += 200;
    this.account.update(reading, this.nowMs);
    return this.account;
  }
}

describe('The disk account', () => {
  it('leaves the log what remains after the data, the next snapshot and min-free-disk', () => {
    const replica = new Replica(6 * GiB);
    assert.equal(replica.account.roomBytes, 2 * GiB);
    assert.equal(replica.update({ logBytes: 1.5 * GiB }).roomBytes, GiB / 2);
    // The snapshot uses its reservation, and history and spares only borrow.
    const borrowed = { unfinishedBytes: GiB, historyBytes: 100 * MiB, spareBytes: 64 * MiB };
    assert.equal(replica.update(borrowed).roomBytes, GiB / 2);
  });

  it('never calls the disk low because the log is long', () => {
    const account = new Replica(6 * GiB).update({ logBytes: 3 * GiB });
    assert.deepEqual([account.roomBytes, account.isLow], [-GiB, false]);
    assert.match(account.whyNoRoomFor(GiB)!, /takes about 1073741824 bytes/);
  });

  it('counts data that was applied and is not in live.db yet', () => {
    assert(new Replica(6 * GiB).update({ dataBytes: 1.5 * GiB }).isLow);
  });

  it('estimates the size of live.db only for the data that it does not have yet', () => {
    const replica = new Replica(6 * GiB);
    const databaseMiBAfter = (change: Partial<Replica['files']>): number =>
      Math.round(replica.update(change).balance!.own.databaseBytes / MiB);
    assert.equal(databaseMiBAfter({ dataBytes: 1000 * MiB }), 1100);
    assert.equal(databaseMiBAfter({ savedDataBytes: 1000 * MiB }), 1024);
    assert.equal(databaseMiBAfter({ dataBytes: 1100 * MiB }), 1134);
    // What a write-back under way has added to the file is not counted twice.
    assert.equal(databaseMiBAfter({ savedDataBytes: undefined, liveBytes: 1100 * MiB }), 1134);
    assert.equal(databaseMiBAfter({ savedDataBytes: 1100 * MiB, liveBytes: 1126 * MiB }), 1126);
    // New data after deletes needs no new pages.
    assert.equal(databaseMiBAfter({ savedDataBytes: 0, dataBytes: 500 * MiB }), 1126);
  });

  it('gives up spares before history, and history before the log is slowed', () => {
    const replica = new Replica(6 * GiB);
    const limitsWith = (logBytes: number): number[] => {
      const { balance } = replica.update({ logBytes, historyBytes: GiB, spareBytes: GiB / 2 });
      return [balance!.historyBytesMax / MiB, balance!.spareBytesMax / MiB];
    };
    assert.deepEqual(limitsWith(0), [1792, 1024]);
    assert.deepEqual(limitsWith(768 * MiB), [1024, 256]);
    assert.deepEqual(limitsWith(1792 * MiB), [0, 256]);
  });

  it('is not misled by a file that is still being deleted, but notices if the space stays taken', () => {
    const replica = new Replica(4.5 * GiB);
    replica.update({ unfinishedBytes: GiB });
    replica.otherBytes = GiB;
    assert.equal(replica.update({ unfinishedBytes: undefined }).roomBytes, GiB / 2);
    replica.nowMs += 15_000;
    assert(replica.update().isLow);
  });

  it('notices another program at once, and changes its state only beyond a margin', () => {
    const replica = new Replica(4.5 * GiB);
    for (const otherMiB of [200, 300, 200, 300, 100]) {
      replica.otherBytes = otherMiB * MiB;
      replica.update();
    }
    assert.deepEqual(replica.changes, [true, false]);
  });

  it('accepts writes again after deletes, although live.db keeps its size', () => {
    const replica = new Replica(4.2 * GiB);
    assert(replica.account.isLow);
    assert(!replica.update({ dataBytes: 700 * MiB }).isLow);
    assert(replica.update({ dataBytes: 890 * MiB }).isLow);
  });

  it('has a reserve for deletes, of which a leader uses less than its followers take', () => {
    const replica = new Replica(6 * GiB);
    replica.otherBytes = 3.3 * GiB;
    const states = [0, 100, 200, 300, 0].map((logMiB) => {
      const account = replica.update({ logBytes: logMiB * MiB });
      return [account.isLeaderReserveSpent, account.takesCommands].join();
    });
    assert.deepEqual(states, ['false,true', 'false,true', 'true,true', 'true,false', 'false,true']);
    replica.otherBytes = 4 * GiB;
    assert(replica.update().isFull && !replica.account.takesCommands);
  });

  it('refuses a snapshot of the leader that could not be installed', () => {
    const { account } = new Replica(5 * GiB);
    assert.equal(account.whyNoRoomToReceive(2 * GiB), undefined);
    assert.match(account.whyNoRoomToReceive(2.5 * GiB)!, /no room/);
  });

  it('limits nothing with min-free-disk 0', () => {
    const replica = new Replica(2 * GiB);
    replica.minFreeBytes = 0;
    const { isLow, takesCommands, roomBytes } = replica.update();
    assert.deepEqual([isLow, takesCommands, roomBytes], [false, true, Infinity]);
  });

  it('adds up the replicas on one file system, also on other threads', () => {
    const [table, ofWorker] = [new ClaimTable(), new ClaimTable()];
    ofWorker.share(table.memory);
    const replica = new Replica(10 * GiB, table);
    new Replica(10 * GiB, ofWorker, 2);
    assert.equal(replica.update().roomBytes, 6 * GiB);
    new Replica(10 * GiB, ofWorker).update({ historyBytes: GiB });
    replica.otherBytes = 3 * GiB;
    assert.equal(replica.update().roomBytes, 3 * GiB);
    assert.equal(table.borrowedBytes(1), GiB);
  });

  it('has an allowance on a disk of the size that the manual asks for', () => {
    for (const dataBytes of [MiB, GiB, 30 * GiB, 1000 * GiB]) {
      const replica = new Replica(leastDiskBytes(dataBytes, 1, GiB));
      const account = replica.update({ dataBytes, liveBytes: 0, snapshotBytes: 0 });
      assert(account.roomBytes >= leastAllowanceBytes(GiB) + 128 * MiB, `${dataBytes}`);
    }
  });
});

describe('The pace of the log', () => {
  /** Writers take what they are allowed, and each snapshot lasts `secondsOf` its number. */
  function run(secondsOf: (snapshot: number) => number, offeredRate: number) {
    const replica = new Replica(6 * GiB);
    const rates: number[] = [];
    let [count, expectedSeconds] = [0, 20];
    let taking: { elapsedSeconds: number; freedBytes: number } | undefined;
    for (let second = 0; second < 600; second += 1) {
      const { balance, roomBytes } = replica.account;
      const elapsedSeconds = taking?.elapsedSeconds ?? 0;
      const timing = { expectedSeconds, elapsedSeconds, transferSeconds: 0 };
      const rate = Math.min(offeredRate, logBytesPerSecond(balance!, roomBytes, timing));
      let { logBytes } = replica.files;
      if (!taking && needsSnapshot(balance!, timing))
        taking = { elapsedSeconds: 0, freedBytes: logBytes };
      if (taking && ++taking.elapsedSeconds >= secondsOf(count)) {
        logBytes -= taking.freedBytes;
        const timed = (seconds: number) => ({ seconds, bytes: GiB, count: 10 });
        expectedSeconds = averageOf(timed(expectedSeconds), timed(secondsOf(count++))).seconds;
        taking = undefined;
      }
      assert(replica.update({ logBytes: logBytes + rate, logRate: rate }).roomBytes > 0);
      rates.push(rate / MiB);
    }
    return { rates: rates.slice(100), count };
  }

  it('is steady when snapshots follow each other', () => {
    const { rates } = run(() => 20, 200 * MiB);
    assert(Math.min(...rates) > 26 && Math.max(...rates) < 27, `${rates}`);
  });

  it('keeps over half of its mean during and after a snapshot that takes twice as long', () => {
    const { rates } = run((snapshot) => (snapshot === 10 ? 40 : 20), 200 * MiB);
    const mean = rates.reduce((sum, rate) => sum + rate) / rates.length;
    assert(Math.min(...rates) > 0.55 * mean, `${rates}`);
  });

  it('never stops writes when a snapshot takes three times as long as expected', () => {
    const { rates } = run((snapshot) => (snapshot % 4 === 3 ? 60 : 20), 200 * MiB);
    assert(Math.min(...rates) > 2, `${rates}`);
  });

  it('slows nobody, and takes no more snapshots than it must, under a load that fits', () => {
    const { rates, count } = run(() => 20, 15 * MiB);
    assert.deepEqual([...new Set(rates)], [15]);
    assert(count <= 7, `${count} snapshots`);
  });
});

describe('The expected time of a snapshot', () => {
  it('grows with the database, and does not shrink with it', () => {
    const seconds = [400, 800, 1500, 2500].map((bytes) =>
      scaledSeconds({ seconds: 10, bytes: 1000 }, bytes),
    );
    assert.deepEqual(seconds, [10, 10, 15, 20]);
  });

  it('is the mean of the first snapshots, and later follows each by an eighth', () => {
    const after = (count: number) =>
      averageOf({ seconds: 10, bytes: 1000, count }, { seconds: 18, bytes: 1000 }).seconds;
    assert.deepEqual([1, 3, 7, 100].map(after), [14, 12, 11, 11]);
  });

  it('is averaged at the size of the newest snapshot', () => {
    const average = averageOf({ seconds: 10, bytes: 1000, count: 9 }, { seconds: 15, bytes: 1500 });
    assert.deepEqual(average, { seconds: 15, bytes: 1500, count: 10 });
  });

  it('rises at once when a disk has turned ten times slower', () => {
    const average = averageOf(
      { seconds: 10, bytes: 1000, count: 9 },
      { seconds: 100, bytes: 1000 },
    );
    assert.equal(average.seconds, 40);
  });
});
