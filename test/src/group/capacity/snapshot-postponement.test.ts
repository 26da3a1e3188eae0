import assert from 'node:assert/strict';
import { defaultRaftOptions } from '../../../../raft/index.js';
import type { SnapshotManifest } from '../../../../raft/snapshot/index.js';
import { SnapshotSchedule } from '../../../../raft/snapshot/schedule.js';
import { SnapshotPostponement } from '../../../../src/group/capacity/snapshot-postponement.js';

const MiB = 1024 * 1024;

interface Case {
  readonly longShare?: number;
  readonly dataMiB?: number;
  readonly minLogSize?: number;
  readonly periodSeconds?: number;
  /** How much of the data has reached live.db. */
  readonly savedShare?: number;
  readonly position?: number;
  readonly isImminent?: boolean;
  readonly isRecovering?: boolean;
}

/** A replica with a snapshot of all its data, whose later snapshots take no time. */
class Replica {
  nowMs = 0;
  logMiB = 0;
  isDiskReadingOutdated = false;
  dataMiB: number;
  readonly taken: { logMiB: number; dataMiB: number; hours: number }[] = [];
  readonly #schedule: SnapshotSchedule;
  #newest: SnapshotManifest;

  constructor(given: Case) {
    const { longShare = 1, dataMiB = 100, periodSeconds = 0 } = given;
    this.dataMiB = dataMiB;
    this.#newest = this.#manifest();
    const replica = this;
    const clock = { monotonicMs: () => this.nowMs, wallMs: () => this.nowMs };
    const snapshotMinLogSize = given.minLogSize ?? defaultRaftOptions.snapshotMinLogSize;
    const sizes = {
      get dataBytes() {
        return replica.dataMiB * MiB;
      },
      get isDiskReadingOutdated() {
        return replica.isDiskReadingOutdated;
      },
      get liveBytes() {
        return this.dataBytes * (given.savedShare ?? 1);
      },
      get writeBacks() {
        return {
          position: () => given.position ?? 0,
          isImminent: given.isImminent ?? false,
          longBytesSinceSnapshot: longShare * replica.logMiB * MiB,
        };
      },
    };
    const postponement = new SnapshotPostponement({
      settings: { snapshotMinLogSize, snapshotPeriodSeconds: periodSeconds },
      machine: sizes,
      capacity: sizes,
      clock,
      isRecovering: () => given.isRecovering ?? false,
    });
    this.#schedule = new SnapshotSchedule(
      { snapshotMinLogSize, snapshotPeriodSeconds: periodSeconds || 3600 },
      clock,
      (logBytes, newestBytes) => postponement.whenDueBySize(logBytes, newestBytes),
      (logBytes, ageMs) => postponement.whenDueByAge(logBytes, ageMs),
    );
  }

  /** Each step takes `ms`, and adds to the log and to the data. */
  run(steps: number, ms: number, logMiB = 0, addedMiB = 0): this {
    for (let step = 0; step < steps; step += 1) {
      this.nowMs += ms;
      this.logMiB += logMiB;
      this.dataMiB += addedMiB;
      const state = { newest: this.#newest, appliedIndex: 2, logBytes: this.logMiB * MiB };
      if (this.#schedule.whyDue(state) === undefined) continue;
      this.taken.push({
        logMiB: this.logMiB,
        dataMiB: this.dataMiB,
        hours: this.nowMs / 3_600_000,
      });
      this.#newest = this.#manifest();
      this.logMiB = 0;
    }
    return this;
  }

  #manifest(): SnapshotManifest {
    const files = [{ byteLength: this.dataMiB * MiB }];
    return { index: 1, createdMs: this.nowMs, files } as unknown as SnapshotManifest;
  }
}

/** The size of the log, in MiB, at which the first snapshot begins. */
function begunAt(given: Case, addedShare = 0): number | undefined {
  return new Replica(given).run(10_000, 50, 1, addedShare).taken[0]?.logMiB;
}

/** The hours at which snapshots begin in a day. By default there is one SET of 4 KiB a minute. */
function hoursOfDay(given: Case, logMiBPerMinute = 12 / 1024): number[] {
  const { taken } = new Replica(given).run(24 * 60, 60_000, logMiBPerMinute);
  return taken.map(({ hours }) => Math.round(hours));
}

describe('The postponement of snapshots', () => {
  it('grows with the share of long values in the log', () => {
    const sizes = [0, 0.5, 1].map((longShare) => begunAt({ longShare }));
    assert.deepEqual(sizes, [513, 854, 2560]);
  });

  it('ends when database and log have 3 GiB', () => {
    const sizes = [1024, 2048, 8192].map((dataMiB) => begunAt({ dataMiB }));
    assert.deepEqual(sizes, [2048, 1025, 4097]);
  });

  it('does not apply to a size that the operator has chosen', () => {
    assert.equal(begunAt({ minLogSize: 511 * MiB }), 512);
  });

  it('lasts until the disk was measured after the previous snapshot', () => {
    const replica = new Replica({ minLogSize: 100 * MiB });
    replica.isDiskReadingOutdated = true;
    assert.equal(replica.run(3, 50, 200).taken.length, 0);
    replica.isDiskReadingOutdated = false;
    assert.equal(replica.run(1, 50).taken.length, 1);
  });

  it('differs between the replicas of a group', () => {
    const sizes = [0, 1 / 3, 2 / 3].map((position) => begunAt({ longShare: 0, position }));
    assert.deepEqual(sizes, [513, 555, 598]);
  });

  it('ends early when a write-back is about to begin anyway', () => {
    assert.equal(begunAt({ isImminent: true }), 1537);
  });

  it('lasts while a start applies the log', () => {
    assert.equal(begunAt({ longShare: 0, isRecovering: true }), undefined);
  });

  it('lasts for ten seconds after a start', () => {
    const replica = new Replica({ longShare: 0 }).run(1, 0, 600);
    assert.equal(replica.run(9, 1000).taken.length, 0);
    assert.equal(replica.run(1, 1000).taken.length, 1);
  });

  it('leaves a bulk load of long values with one snapshot, soon after its end', () => {
    const replica = new Replica({ dataMiB: 0 }).run(8192, 20, 1, 1);
    assert.equal(replica.run(9, 1000).taken.length, 0);
    assert.deepEqual(
      replica.run(60, 1000).taken.map(({ dataMiB }) => dataMiB),
      [8192],
    );
  });

  it('recognizes a bulk load although write-backs are behind', () => {
    assert.equal(begunAt({ dataMiB: 0, savedShare: 0.5 }, 1), undefined);
  });

  it('does not take short values, or mostly overwritten ones, for a bulk load', () => {
    assert.equal(begunAt({ dataMiB: 0, longShare: 0 }, 1), 513);
    assert.equal(begunAt({ dataMiB: 0 }, 0.5), 2048);
  });
});

describe('The default period of snapshots', () => {
  it('is an hour for little data', () => {
    assert.equal(hoursOfDay({ dataMiB: 16 }).length, 24);
  });

  it('grows with the data, up to a day', () => {
    const hours = [256, 2900, 50_000].map((dataMiB) => hoursOfDay({ dataMiB }));
    assert.deepEqual(hours, [[11, 22], [24], [24]]);
  });

  it('stays an hour while the log grows by a tenth of the data in that time', () => {
    assert.equal(hoursOfDay({ dataMiB: 3000 }, 5).length, 24);
  });

  it('ends when the data is deleted', () => {
    const replica = new Replica({ dataMiB: 50_000 }).run(120, 60_000, 0.01);
    assert.equal(replica.taken.length, 0);
    assert.equal(replica.run(1, 1000, 0.01, -50_000).taken.length, 1);
  });

  it('does not replace a period that the operator has chosen', () => {
    assert.equal(hoursOfDay({ dataMiB: 50_000, periodSeconds: 3600 }).length, 24);
  });
});
