import assert from 'node:assert/strict';
import type { BacklogReport, FollowerProgress } from '../../../../raft/internal.js';
import { FollowerBacklog } from '../../../../src/group/write-gate/follower-backlog.js';
import { WriteGate } from '../../../../src/group/write-gate/write-gate.js';
import { SimWorld } from '../../../faults/sim-world.js';

const MiB = 1024 * 1024;

function gateWith(bytesPerSecond: number) {
  const world = new SimWorld(1);
  const log = { proposedBytes: 0 };
  const seen = { askedCount: 0, roomBytes: Infinity, lines: [] as string[], limit: {} as unknown };
  const backlog = {
    name: 'log' as const,
    bytesPerSecond,
    roomBytes: () => {
      seen.askedCount += 1;
      return seen.roomBytes - log.proposedBytes;
    },
  };
  /** Writes until the gate closes, and again whenever it opens. */
  const flood = (): void => {
    while (log.proposedBytes < 1024 * MiB && !gate.holdsWrites()) log.proposedBytes += 4096;
  };
  const timers = world.timersFor(() => true);
  const gate: WriteGate = new WriteGate({
    log,
    backlogs: [backlog],
    clock: { monotonicMs: () => world.nowMs },
    timers,
    onOpen: () => writers.onOpen(),
    onKeyLimit: (limit) => Object.assign(seen, { limit }),
    onSlowed: (name) => seen.lines.push(`slowed by ${name}`),
    onRecovered: (name, seconds) => seen.lines.push(`${name} for ${seconds} s`),
  });
  const writers = { onOpen: flood };
  timers.every(200, () => gate.look());
  return { world, log, seen, backlog, gate, flood, writers };
}

describe('The write gate', () => {
  it('asks its backlogs only now and then while they are below their soft limits', () => {
    const { gate, log, seen } = gateWith(Infinity);
    for (let count = 0; count < 1000; count += 1) {
      assert(!gate.holdsWrites());
      log.proposedBytes += 100;
    }
    assert.equal(seen.askedCount, 2);
  });

  it('lets writes in at the rate of the backlog, evenly', () => {
    const { world, log, flood } = gateWith(10 * MiB);
    flood();
    for (let tenth = 0; tenth < 20; tenth += 1) {
      const before = log.proposedBytes;
      world.run(100);
      assert(Math.abs(log.proposedBytes - before - MiB) < MiB / 10);
    }
  });

  it('lets slowed writes in together, so that they do not get an entry each', () => {
    const { world, log, flood, writers } = gateWith(2 * MiB);
    flood();
    const writesAtOnce: number[] = [];
    writers.onOpen = () => {
      const before = log.proposedBytes;
      flood();
      writesAtOnce.push((log.proposedBytes - before) / 4096);
    };
    world.run(1000);
    assert(writesAtOnce.length > 0 && Math.min(...writesAtOnce) >= 10, `${writesAtOnce}`);
  });

  it('stays closed at a hard limit, and opens by itself', () => {
    const { world, log, seen, flood } = gateWith(Infinity);
    seen.roomBytes = MiB;
    flood();
    world.run(1000);
    assert.equal(log.proposedBytes, MiB);
    seen.roomBytes = 2 * MiB;
    world.run(10);
    assert.equal(log.proposedBytes, 2 * MiB);
  });

  it('takes a large command at once, and then waits for its time', () => {
    const { world, log, gate, writers } = gateWith(10 * MiB);
    writers.onOpen = () => {};
    assert(!gate.holdsWrites());
    log.proposedBytes += 20 * MiB;
    assert(gate.holdsWrites() && gate.holdsBatches());
    world.run(1900);
    assert(gate.holdsWrites() && gate.holdsBatches());
    world.run(100);
    assert(!gate.holdsWrites() && !gate.holdsBatches());
  });

  it('does not defer two-phase commits while it only paces writes', () => {
    const { gate, flood } = gateWith(10 * MiB);
    flood();
    assert(gate.holdsWrites() && !gate.holdsBatches());
  });

  it('says by what and for how long writes are slowed, once at the start and once at the end', () => {
    const { world, gate, seen, flood, writers } = gateWith(MiB);
    flood();
    world.run(20_200);
    assert.deepEqual(gate.report.slowed, { by: 'log', forMs: 20_000 });
    assert.equal(gate.report.delayedMs.log, 20_200);
    writers.onOpen = () => {};
    world.run(10_000);
    assert.deepEqual(
      [gate.report.slowed, seen.lines],
      [undefined, ['slowed by log', 'log for 20 s']],
    );
  });

  it('passes the limits of indexes and feeds to the ports, and slows no other keys', () => {
    const { world, gate, seen } = gateWith(Infinity);
    gate.limitKeys('indexing', { keysPerSecond: 50, prefixes: [[0, false, 'a']] });
    gate.limitKeys('feeds', { keysPerSecond: 70, prefixes: [[0, undefined, 'b']] });
    const prefixes = [
      [0, false, 'a'],
      [0, undefined, 'b'],
    ];
    assert.deepEqual([seen.limit, gate.holdsWrites()], [{ keysPerSecond: 50, prefixes }, false]);
    world.run(300);
    gate.limitKeys('indexing', undefined);
    world.run(200);
    gate.limitKeys('feeds', undefined);
    const { indexing, feeds } = gate.report.delayedMs;
    assert.deepEqual([seen.limit, indexing, feeds], [undefined, 300, 500]);
  });
});

/** A leader with a fast follower and another one. An index of the log is a byte. */
class Group {
  offeredRate = 16 * MiB;
  speed = Infinity;
  isVoter = true;
  isHeard = true;
  isLeading = true;
  reports: (BacklogReport | undefined)[] = [undefined, undefined];
  writtenBytes = 0;
  matchIndex = 0;
  readonly backlog: FollowerBacklog;
  #nowMs = 0;
  #delayedMs = 0;

  constructor() {
    const group = this;
    this.backlog = new FollowerBacklog({
      node: {
        get appliedIndex() {
          return group.writtenBytes;
        },
        get proposedBytes() {
          return group.writtenBytes;
        },
        get followers(): FollowerProgress[] {
          if (!group.isLeading) return [];
          return [group.writtenBytes, group.matchIndex].map((matchIndex, at) => ({
            replicaId: ['fast', 'other'][at]!,
            isVoter: at === 0 || group.isVoter,
            isHeard: at === 0 || group.isHeard,
            matchIndex,
            transfer: undefined,
            backlog: group.reports[at],
          }));
        },
      },
      journal: { bytesBehind: (index) => this.writtenBytes - index },
      clock: { monotonicMs: () => this.#nowMs },
      delayedMs: () => this.#delayedMs,
      onChange: () => {},
    });
    this.run(10);
  }

  get lagSeconds(): number {
    return (this.writtenBytes - this.matchIndex) / this.speed;
  }

  get causes(): string[] {
    return this.backlog.leftBehind.map(({ cause }) => cause);
  }

  /** Returns the share of their rate that clients have had. */
  run(seconds: number): number {
    const before = this.writtenBytes;
    for (let step = 0; step < 5 * seconds; step += 1) {
      const rate = Math.min(this.offeredRate, this.backlog.bytesPerSecond);
      if (rate < this.offeredRate) this.#delayedMs += 200;
      this.writtenBytes += rate / 5;
      this.matchIndex = Math.min(this.writtenBytes, this.matchIndex + this.speed / 5);
      this.#nowMs += 200;
      this.backlog.look();
    }
    return (this.writtenBytes - before) / seconds / this.offeredRate;
  }
}

describe('The backlog of followers', () => {
  it('keeps one with half the speed seconds behind, although it reports nothing', () => {
    const group = Object.assign(new Group(), { speed: 8 * MiB });
    for (let second = 0; second < 700; second += 1) {
      assert(group.run(1) >= 0.25);
      assert(group.lagSeconds < 5, `${group.lagSeconds} s behind after ${second} s`);
    }
    assert.deepEqual(group.causes, []);
  });

  it('leaves one behind that has a twentieth of the speed or hangs, and waits for it again', () => {
    for (const [speed, cause] of [
      [0.8 * MiB, 'slow'],
      [0, 'silent'],
    ] as const) {
      const group = Object.assign(new Group(), { speed });
      assert(group.run(60) > 0.99);
      assert.deepEqual(group.causes, [cause]);
      group.speed = 12 * MiB;
      group.run(300);
      assert(group.lagSeconds < 5 && group.causes.length === 0);
    }
  });

  it('leaves one behind within seconds that it has long waited for, when its disk turns slow', () => {
    const group = Object.assign(new Group(), { speed: 12 * MiB });
    group.run(100);
    group.speed = 0.8 * MiB;
    group.run(7);
    assert(group.run(60) > 0.99);
    assert.deepEqual(group.causes, ['slow']);
  });

  it('goes on waiting for one whose write-backs take its disk for seconds', () => {
    const group = Object.assign(new Group(), { speed: 8 * MiB });
    for (let cycle = 0; cycle < 10; cycle += 1) {
      group.speed = 8 * MiB;
      group.run(20);
      group.speed = 0.8 * MiB;
      assert(group.run(5) < 0.6);
    }
  });

  it('goes on waiting for a slow one whose log waits for seconds behind its snapshot', () => {
    const group = Object.assign(new Group(), { speed: 5 * MiB });
    group.run(30);
    for (let cycle = 0; cycle < 20; cycle += 1) {
      group.speed = 0;
      assert(group.run(4) < 0.35, `clients were let go in cycle ${cycle}`);
      group.speed = 6 * MiB;
      assert(group.run(4) < 0.35, `clients were let go after cycle ${cycle}`);
      assert(group.lagSeconds < 5, `${group.lagSeconds} s behind`);
    }
    group.speed = 0;
    group.run(10.4);
    assert(group.run(60) > 0.99);
    assert.deepEqual(group.causes, ['silent']);
  });

  it('has no such patience with one that seems slow only because it hangs', () => {
    const group = Object.assign(new Group(), { speed: 9 * MiB });
    group.run(100);
    group.speed = 0;
    group.run(3.4);
    assert(group.run(10) > 0.99);
  });

  it('shortens the lag of a slow one whose speed goes on falling', () => {
    const group = Object.assign(new Group(), { speed: 8 * MiB });
    group.run(30);
    for (let second = 0; second < 40; second += 1) {
      group.speed = Math.max(2 * MiB, 0.93 * group.speed);
      group.run(1);
      assert(group.lagSeconds < 8, `${group.lagSeconds} s behind after ${second} s`);
    }
    assert.deepEqual(group.causes, []);
  });

  it('stops the lag from growing soon after one that it waits for has become much slower', () => {
    const group = Object.assign(new Group(), { speed: 14 * MiB });
    group.run(100);
    group.speed = 2.2 * MiB;
    group.run(15);
    const { lagSeconds } = group;
    group.run(15);
    assert(group.lagSeconds < lagSeconds + 1, `from ${lagSeconds} to ${group.lagSeconds} s behind`);
    assert.deepEqual(group.causes, []);
  });

  it('keeps its last decision between a tenth and a fifth', () => {
    const awaited = Object.assign(new Group(), { speed: 8 * MiB });
    const left = Object.assign(new Group(), { speed: MiB });
    for (const group of [awaited, left]) {
      group.run(30);
      group.speed = 2.4 * MiB;
      group.run(100);
    }
    assert.deepEqual([awaited.causes, left.causes], [[], ['slow']]);
  });

  it('notices that clients want more than when a slow follower was judged', () => {
    const group = Object.assign(new Group(), { offeredRate: 0, speed: MiB });
    group.run(60);
    group.matchIndex = 0;
    group.run(10);
    group.offeredRate = 20 * MiB;
    group.run(10);
    assert(group.run(30) > 0.99);
  });

  it('waits for a learner only until it has caught up once', () => {
    const group = new Group();
    Object.assign(group, { isVoter: false, speed: 8 * MiB });
    assert(group.run(30) > 0.999);
  });

  it('follows the disks of a majority however slow, and names one that is too small', () => {
    const group = new Group();
    const report = (disk: BacklogReport['disk'], logBytesPerSecond = Infinity): BacklogReport => {
      return { appliedIndex: undefined, logBytesPerSecond, disk };
    };
    group.reports = [report('ok', MiB), report('ok', MiB / 2)];
    group.run(60);
    assert.equal(group.backlog.bytesPerSecond, MiB);
    const shortOf = (...reports: BacklogReport[]) => {
      group.reports = reports;
      group.run(1);
      return group.backlog.shortVoter;
    };
    assert.equal(shortOf(report('ok'), report('full')), undefined);
    assert.deepEqual(shortOf(report('full'), report('low')), { replicaId: 'other', isFull: false });
    assert.equal(shortOf(report('full'), report('full'))?.isFull, true);
  });

  it('lets the other voters answer a new leader before it depends on a low disk', () => {
    const group = new Group();
    group.isLeading = false;
    group.run(1);
    const low = { appliedIndex: undefined, logBytesPerSecond: Infinity, disk: 'low' };
    Object.assign(group, { isLeading: true, isHeard: false, reports: [low, undefined] });
    group.run(1);
    assert.equal(group.backlog.shortVoter?.replicaId, undefined);
    group.run(2);
    assert.equal(group.backlog.shortVoter?.replicaId, 'fast');
  });
});
