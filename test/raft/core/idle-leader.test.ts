// A leader that only sends heartbeats.

import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

const electionTicks = 12;
/** A third of the shortest election timeout. */
const idleHeartbeatTicks = 4;
const three = ['1', '2', '3'];

/** Replica 1 leads, and had no proposal or read for longer than an election timeout. */
function idleCluster(): CoreCluster {
  const cluster = new CoreCluster({ voters: three, electionTicks, heartbeatTicks: 1 });
  cluster.elect('1');
  cluster.settle();
  pass(cluster, 2 * electionTicks);
  return cluster;
}

function pass(cluster: CoreCluster, ticks: number): void {
  for (let tick = 0; tick < ticks; tick += 1) {
    cluster.tickAll();
    cluster.settle();
  }
}

/** In how many of the next ticks replica 1 sends heartbeats. */
function heartbeatsIn(cluster: CoreCluster, ticks: number): number {
  let count = 0;
  for (let tick = 0; tick < ticks; tick += 1) {
    cluster.tickAll();
    if (cluster.network.some(({ kind }) => kind === 'heartbeat')) count += 1;
    cluster.settle();
  }
  return count;
}

describe('An idle leader', () => {
  it('brings a restarted follower up to date whose last reply came after the link broke', () => {
    const cluster = idleCluster();
    const index = cluster.propose('1');
    cluster.deliverFrom('1', '2');
    cluster.crash('2');
    cluster.linkLost('1', '2');
    cluster.settle();
    assert.equal(cluster.core('1').progressOf('2')?.state.kind, 'replicate');
    cluster.restart('2');
    pass(cluster, electionTicks);
    assert.equal(cluster.core('2').commitIndex, index);
  });

  it('sends three heartbeats in the shortest election timeout, and stays the leader', () => {
    const cluster = idleCluster();
    assert.equal(
      heartbeatsIn(cluster, 10 * electionTicks),
      (10 * electionTicks) / idleHeartbeatTicks,
    );
    assert.deepEqual([cluster.core('1').role, cluster.core('1').term], ['leader', 1]);
  });

  it('has its usual pace again from the first command on, for an election timeout', () => {
    const cluster = idleCluster();
    cluster.propose('1');
    // It does not wait for a heartbeat.
    assert.equal(cluster.network.filter(({ kind }) => kind === 'append').length, 2);
    cluster.settle();
    assert.equal(heartbeatsIn(cluster, electionTicks - 1), electionTicks - 1);
    pass(cluster, electionTicks);
    assert.equal(heartbeatsIn(cluster, electionTicks), electionTicks / idleHeartbeatTicks);
  });

  for (const [reader, read] of [
    ['its own', (cluster: CoreCluster) => cluster.read('1')],
    ["a follower's", (cluster: CoreCluster) => cluster.ask('2', false)],
  ] as const) {
    it(`has its usual pace again when a round for ${reader} read got lost`, () => {
      const cluster = idleCluster();
      read(cluster);
      if (cluster.network[0]?.kind === 'readIndex') cluster.deliver();
      assert.equal(cluster.network.filter(({ kind }) => kind === 'heartbeat').length, 2);
      while (cluster.network.length > 0) cluster.drop(0);
      const before = cluster.history.coverage.reads + cluster.history.coverage.followerReads;
      assert.equal(heartbeatsIn(cluster, 1), 1);
      const { reads, followerReads } = cluster.history.coverage;
      assert.equal(reads + followerReads, before + 1);
    });
  }

  it('sends its heartbeat sooner when the leaders of other groups send theirs', () => {
    const core = idleCluster().core('1');
    core.tick(true);
    assert.equal(core.ready().messages.length, 2);
    core.tick();
    assert.equal(core.ready().messages.length, 0);
    assert(!core.isNextTickIdle(true));
    assert(core.isNextTickIdle());
    core.tick(true);
    assert.equal(core.ready().messages.length, 2);
  });

  it('steps down within two election timeouts when no replica hears it any more', () => {
    const cluster = idleCluster();
    cluster.isolate('1');
    cluster.tick('1', 2 * electionTicks);
    assert.equal(cluster.core('1').role, 'follower');
  });

  it('is replaced as soon as any other: followers do not know that it was idle', () => {
    const cluster = idleCluster();
    cluster.crash('1');
    let ticks = 0;
    while (cluster.leaderId === undefined) {
      cluster.tickAll();
      cluster.settle();
      ticks += 1;
      assert(ticks <= 2 * electionTicks + 1, 'no new leader after two election timeouts');
    }
  });
});

describe('An idle tick', () => {
  it('is most of them: a follower needs none while it hears from its leader', () => {
    const cluster = idleCluster();
    for (let tick = 0; tick < 3 * electionTicks; tick += 1) {
      for (const id of ['2', '3']) assert(cluster.core(id).isNextTickIdle());
      cluster.tickAll();
      cluster.settle();
    }
  });

  it('is none when a heartbeat, a campaign or a repeated question comes of it', () => {
    const cluster = idleCluster();
    while (cluster.core('1').isNextTickIdle()) cluster.tick('1');
    cluster.tick('1');
    assert(cluster.network.some(({ kind }) => kind === 'heartbeat'));
    cluster.settle();

    cluster.isolate('2');
    while (cluster.core('2').isNextTickIdle()) cluster.tick('2');
    assert.equal(cluster.core('2').role, 'follower');
    cluster.tick('2');
    assert.equal(cluster.core('2').role, 'preCandidate');

    cluster.ask('3', false);
    assert(!cluster.core('3').isNextTickIdle());
  });
});
