// A leader whose disk or link is sick hands over, and one whose trouble all share does not.

import assert from 'node:assert/strict';
import { HoldDown } from '../../../raft/node/health/hold-down.js';
import { LinkDelays } from '../../../raft/node/health/link-delays.js';
import { SimCluster, type SimReplica } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';

describe('The health of a leader', () => {
  let cluster: SimCluster;
  let leader: SimReplica;
  let others: SimReplica[];
  let firstTerm: number;

  beforeEach(() => {
    cluster = new SimCluster(new SimWorld(1), { diskMsMax: 1, maxSegmentFileSize: 4 * 1024 ** 2 });
    cluster.boot();
    leader = cluster.untilLeader();
    cluster.settle();
    others = cluster.replicas.filter((replica) => replica !== leader);
    firstTerm = leader.node.term;
  });

  const changes = (): number => cluster.leader!.node.term - firstTerm;

  /** Twenty writes a second. `disturb` is called before each. */
  function write(seconds: number, disturb = (_step: number): void => {}): void {
    for (let step = 0; step < 20 * seconds; step += 1) {
      disturb(step);
      if (cluster.leader !== undefined) cluster.propose(cluster.leader, 10);
      cluster.world.run(50);
    }
  }

  function slowDown(replicas: readonly SimReplica[], slowMs: number): void {
    for (const replica of replicas) Object.assign(replica, { slowPath: '/holt', slowMs });
  }

  /** These directions stand still for 200 ms in every second. */
  function lossy(links: readonly (readonly [SimReplica, SimReplica])[]) {
    return (step: number): void => {
      for (const [from, to] of links) {
        if (step % 20 === 0) cluster.network.stall(from.id, to.id);
        if (step % 20 === 4) cluster.network.flow(from.id, to.id);
      }
    };
  }

  it('hands over when its disk is slow, and says so for as long as that lasts', () => {
    slowDown([leader], 20);
    write(3);
    assert.equal(cluster.leader, leader, 'not after a short time');
    write(5);
    assert.notEqual(cluster.leader, leader);
    assert.match(leader.warnings.join(), /much slower than those of the others/);
    write(80);
    assert.equal(leader.node.ailment, 'slow-disk');
    slowDown([leader], 0.5);
    write(10);
    assert.equal(leader.node.ailment, undefined);
    assert.equal(changes(), 1);
    assert(cluster.commands.every(({ fate }) => fate !== 'unknown'));
  });

  it('stays when all disks are slow', () => {
    slowDown(cluster.replicas, 20);
    write(30);
    assert.equal(changes(), 0);
  });

  it('stays when no majority is left without it', () => {
    others[0]!.kill();
    slowDown([leader], 20);
    write(20);
    assert.equal(changes(), 0);
  });

  it('is not replaced for a second time when a slow disk seems to follow the leadership', () => {
    // All disks have the same limit, and only the leader reaches it.
    write(150, () => {
      slowDown(cluster.replicas, 0.5);
      slowDown([cluster.leader ?? []].flat(), 20);
    });
    assert.equal(changes(), 1);
  });

  for (const isIdle of [false, true]) {
    it(`hands over when its disk stalls in ${isIdle ? 'an empty frame' : 'an entry'}`, () => {
      cluster.propose(leader, 10);
      cluster.world.run(20);
      slowDown([leader], 1e9);
      if (isIdle) cluster.world.run(3000);
      else write(2);
      assert(others.includes(cluster.leader!));
      assert.equal(leader.node.ailment, 'stalled-disk');
    });
  }

  it('stays when all disks stall', () => {
    slowDown(cluster.replicas, 4000);
    write(10);
    assert.equal(changes(), 0);
  });

  for (const direction of ['to', 'from']) {
    it(`hands over when messages ${direction} it are late`, () => {
      const links = others.map((other): [SimReplica, SimReplica] =>
        direction === 'to' ? [other, leader] : [leader, other],
      );
      write(10, lossy(links));
      assert.equal(changes(), 1);
      assert.equal(leader.node.ailment, 'bad-link');
    });
  }

  it('stays when the link of one follower is bad', () => {
    write(
      30,
      lossy([
        [others[0]!, leader],
        [leader, others[0]!],
      ]),
    );
    assert.equal(changes(), 0);
  });

  it('is replaced once when all links are bad', () => {
    const { replicas } = cluster;
    write(150, lossy(replicas.flatMap((from) => replicas.map((to) => [from, to] as const))));
    assert.equal(changes(), 1);
  });

  it('leaves the next election to the others after it has handed over', () => {
    slowDown([leader], 20);
    write(10);
    cluster.settle();
    const successor = cluster.leader!;
    successor.kill();
    assert.equal(
      cluster.untilLeader(),
      others.find((other) => other !== successor),
    );
  });
});

describe('The delays of a link', () => {
  /** A message is sent every 100 ms for 30 s. Returns whether the link was ever found bad. */
  function isBad(link: {
    delayMs: (sentMs: number) => number;
    clockMs?: (sentMs: number) => number;
    isBusy?: true;
    byteLength?: number;
  }): boolean {
    let nowMs = 0;
    const delays = new LinkDelays({
      monotonicMs: () => nowMs,
      idleMs: () => (link.isBusy ? 0 : nowMs),
    });
    for (let sentMs = 0; sentMs < 30_000; sentMs += 100) {
      nowMs = Math.max(nowMs, sentMs + link.delayMs(sentMs));
      delays.onMessage(1e12 + (link.clockMs?.(sentMs) ?? sentMs), link.byteLength ?? 0);
      if (sentMs % 1000 === 900) delays.onSecond(1);
      if (delays.evidence.isConclusive) return true;
    }
    return false;
  }

  const sometimesLate = (sentMs: number): number => (sentMs % 2000 === 500 ? 200 : 1);

  it('show a message that is late every other second', () => {
    assert(isBad({ delayMs: sometimesLate }));
  });

  it('are not those of a long link, a busy receiver, large messages or a clock that is set', () => {
    assert(!isBad({ delayMs: () => 300 }));
    assert(!isBad({ delayMs: sometimesLate, isBusy: true }));
    assert(!isBad({ delayMs: sometimesLate, byteLength: 256 * 1024 }));
    assert(!isBad({ delayMs: () => 1, clockMs: (ms) => (ms < 5000 ? ms : ms - 60_000) }));
  });
});

describe('The hold-down after a handover', () => {
  it('doubles with each relapse, and begins anew after ten healthy minutes', () => {
    const holdDown = new HoldDown();
    const minutesFrom = (minute: number): number => {
      holdDown.begin('bad-link', minute * 60_000);
      let end = minute;
      while (holdDown.ailmentAt(end * 60_000) !== undefined) end += 1;
      return end - minute;
    };
    assert.deepEqual([0, 2, 5, 20].map(minutesFrom), [1, 2, 4, 1]);
  });
});
