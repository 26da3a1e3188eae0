import assert from 'node:assert/strict';
import { ClaimTable } from '../../../../src/group/disk/claim-table.js';
import { DiskKeeper } from '../../../../src/group/disk/disk-keeper.js';

const MiB = 1024 ** 2;
const GiB = 1024 ** 3;
const stepSeconds = 0.2;
const allowanceBytes = 2 * GiB;
/** The snapshots under way share this speed. */
const snapshotBytesPerSecond = 20 * MiB;

/** A replica with a real keeper, whose log and snapshots are only numbers. */
class Replica {
  readonly keeper: DiskKeeper;
  readonly databaseBytes: number;
  /** Its part of the clients' writes. */
  readonly share: number;
  /** Its snapshots never end, or never begin. */
  fault: 'hangs' | 'refuses' | undefined;
  snapshotCount = 0;
  logBytes = 0;
  stepBytes = 0;
  taking: { seconds: number; leftBytes: number; freedBytes: number } | undefined;

  constructor(server: Server, databaseBytes: number, share: number) {
    this.databaseBytes = databaseBytes;
    this.share = share;
    const replica = this;
    const snapshot = { manifest: { index: 1, files: [{ byteLength: databaseBytes }] } };
    this.keeper = new DiskKeeper({
      measure: (_: boolean, done: (found: object) => void) =>
        done({ freeBytes: server.freeBytes, totalBytes: 0, liveBytes: databaseBytes, walBytes: 0 }),
      row: server.table.join(1),
      minFreeBytes: () => 4 * GiB,
      journal: {
        closedIndex: 2,
        get diskUse() {
          return { closedBytes: replica.logBytes, openBytes: 0, unwrittenBytes: 0, spareBytes: 0 };
        },
        bytesBehind: () => this.stepBytes,
        trimSpares: () => {},
      },
      store: { all: [snapshot], newest: snapshot, superseded: [] },
      machine: { dataBytes: databaseBytes / 1.1, hurrySnapshot: () => {} },
      history: { byteLength: 0, limitTo: () => {} },
      clock: { monotonicMs: () => 1000 * server.seconds },
      onLowChange: () => {},
    } as never);
  }

  start(): void {
    const replica = this;
    const node = {
      proposedBytes: 0,
      get snapshotStatus() {
        const { taking, logBytes } = replica;
        return {
          isTaking: taking !== undefined,
          takingMs: taking && 1000 * taking.seconds,
          logBytes,
        };
      },
      compactLog: () => {},
      takeSnapshotEarly: () => this.begin(),
    };
    this.keeper.start({ node, followers: { transferSeconds: 0 } } as never);
  }

  begin(): void {
    if (this.fault === 'refuses') return;
    this.taking ??= { seconds: 0, leftBytes: this.databaseBytes, freedBytes: this.logBytes };
  }

  copy(bytes: number): void {
    const { taking } = this;
    if (taking === undefined) return;
    taking.seconds += stepSeconds;
    if (this.fault !== 'hangs') taking.leftBytes -= bytes;
    if (taking.leftBytes > 0) return;
    this.logBytes -= taking.freedBytes;
    this.taking = undefined;
    this.snapshotCount += 1;
    this.keeper.onSnapshotTaken(this.databaseBytes, 1000 * taking.seconds);
  }
}

/** Its clients use all groups, so the slowest group decides how fast they write. */
class Server {
  readonly table = new ClaimTable();
  readonly replicas: Replica[];
  seconds = 0;
  offeredRate = 200 * MiB;
  /** Below 1, snapshots yield to other work. */
  speedShare = 1;
  mostAtOnce = 0;

  constructor(...groups: [databaseMiB: number, share: number][]) {
    this.replicas = groups.map(([size, share]) => new Replica(this, size * MiB, share));
    for (const replica of this.replicas) replica.start();
  }

  /** The next snapshots and `min-free-disk`, and what the logs leave of their allowance. */
  get freeBytes(): number {
    const ofReplicas = this.replicas.map((each) => each.databaseBytes - each.logBytes);
    return ofReplicas.reduce((sum, each) => sum + each, 4 * GiB + allowanceBytes);
  }

  /** Returns the rates of the clients, in MiB/s. */
  run(seconds: number): number[] {
    return Array.from({ length: seconds / stepSeconds }, () => this.#step() / MiB);
  }

  #step(): number {
    const { replicas } = this;
    this.seconds += stepSeconds;
    const allowed = replicas.map(({ keeper, share }) => keeper.bytesPerSecond / share);
    const rate = Math.min(this.offeredRate, ...allowed);
    const atOnce = replicas.filter(({ taking }) => taking !== undefined).length;
    this.mostAtOnce = Math.max(this.mostAtOnce, atOnce);
    for (const replica of replicas) {
      replica.stepBytes = replica.share * rate * stepSeconds;
      replica.logBytes += replica.stepBytes;
      replica.copy((this.speedShare * snapshotBytesPerSecond * stepSeconds) / atOnce);
    }
    for (const { keeper } of replicas) keeper.measure();
    const logBytes = replicas.reduce((sum, each) => sum + each.logBytes, 0);
    assert(logBytes <= allowanceBytes, 'The logs have outgrown their allowance');
    return rate;
  }
}

const mean = (rates: number[]): number => rates.reduce((sum, each) => sum + each) / rates.length;
const threeGroups = (): Server => new Server([400, 1 / 3], [400, 1 / 3], [400, 1 / 3]);

function steadyRates(server: Server): number[] {
  server.run(600);
  return server.run(600);
}

describe('The snapshots of several groups on one server', () => {
  it('take turns, and every group gets its turn', () => {
    const server = threeGroups();
    server.run(1200);
    const counts = server.replicas.map(({ snapshotCount }) => snapshotCount);
    assert.equal(server.mostAtOnce, 1);
    assert(
      Math.min(...counts) >= 15 && Math.max(...counts) - Math.min(...counts) <= 1,
      `${counts}`,
    );
  });

  it('allow a steady rate, about twice that of one group with the same data', () => {
    const rates = steadyRates(threeGroups());
    const ofOne = mean(steadyRates(new Server([1200, 1])));
    assert(mean(rates) > 1.8 * ofOne, `${mean(rates)} and ${ofOne}`);
    assert(Math.min(...rates) > 0.85 * mean(rates), `${Math.min(...rates)} and ${mean(rates)}`);
  });

  it('do not slow one busy group because quiet groups exist', () => {
    const quiet = Array.from({ length: 15 }, (): [number, number] => [40, 0.001]);
    const beside = mean(steadyRates(new Server([400, 0.985], ...quiet)));
    const alone = mean(steadyRates(new Server([400, 1])));
    assert(beside > 0.85 * alone, `${beside} and ${alone}`);
  });

  it('do not wait for the snapshot of a much larger database', () => {
    const server = new Server([100, 0.999], [4000, 0.001]);
    const [small, large] = server.replicas as [Replica, Replica];
    server.run(300);
    large.begin();
    let idleSeconds = 0;
    for (let second = 0; second < 20; second += 1) {
      server.run(1);
      if (small.taking === undefined) idleSeconds += 1;
    }
    assert(large.taking !== undefined && idleSeconds <= 2, `${idleSeconds}`);
  });

  for (const fault of ['hangs', 'refuses'] as const) {
    it(`go on while the snapshot of the group with the longest log ${fault}`, () => {
      const server = new Server([400, 0.01], [400, 0.495], [400, 0.495]);
      const [faulty, ...others] = server.replicas as [Replica, ...Replica[]];
      faulty.fault = fault;
      faulty.logBytes = 700 * MiB;
      server.run(600);
      assert(others.every(({ snapshotCount }) => snapshotCount >= 4));
    });
  }

  it('do not lower the rate because a command has made all of them run at once', () => {
    const server = threeGroups();
    const usual = mean(steadyRates(server));
    for (let round = 0; round < 5; round += 1) {
      for (const replica of server.replicas) replica.begin();
      server.run(70);
    }
    server.run(60);
    assert(mean(server.run(60)) > 0.9 * usual);
  });
});

describe('A snapshot that has had only a little time to spare', () => {
  it('counts with its whole duration', () => {
    const server = new Server([400, 1]);
    const usual = mean(steadyRates(server));
    // At this rate, the slower snapshots are not urgent.
    Object.assign(server, { offeredRate: 0.55 * usual * MiB, speedShare: 0.75 });
    for (let round = 0; round < 20; round += 1) {
      server.replicas[0]!.begin();
      server.run(28);
    }
    server.offeredRate = 200 * MiB;
    server.replicas[0]!.logBytes = 600 * MiB;
    server.run(0.2);
    const [allowed] = server.run(0.2);
    assert(allowed! < 0.85 * usual, `${allowed} and ${usual}`);
  });
});

describe('A snapshot that has yielded to a light load', () => {
  it('does not lower the rate of a heavy load that follows', () => {
    const server = new Server([400, 1]);
    const usual = mean(steadyRates(server));
    Object.assign(server, { offeredRate: MiB, speedShare: 1 / 4 });
    for (let round = 0; round < 5; round += 1) {
      server.replicas[0]!.begin();
      server.run(90);
    }
    Object.assign(server, { offeredRate: 200 * MiB, speedShare: 1 });
    const lowest = Math.min(...server.run(90));
    assert(lowest > 0.85 * usual, `${lowest} and ${usual}`);
  });
});
