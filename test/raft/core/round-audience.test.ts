// Who is asked when reads are frequent.

import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

const electionTicks = 12;

/** Replica 1 leads, and has confirmed so many rounds in the last tick. */
function clusterAfter(rounds: number, voters = ['1', '2', '3']): CoreCluster {
  const cluster = new CoreCluster({ voters, electionTicks, heartbeatTicks: 4 });
  cluster.elect('1');
  cluster.settle();
  for (let round = 0; round < rounds; round += 1) askedForRead(cluster);
  cluster.tickAll();
  cluster.settle();
  return cluster;
}

/** The receivers of the heartbeats that are under way, which are then delivered. */
function asked(cluster: CoreCluster): string {
  const heartbeats = cluster.network.filter(({ kind }) => kind === 'heartbeat');
  cluster.settle();
  return heartbeats.map(({ to }) => to).join(' ');
}

function askedForRead(cluster: CoreCluster): string {
  cluster.read('1');
  return asked(cluster);
}

function askedForReads(cluster: CoreCluster, count: number): string[] {
  return Array.from({ length: count }, () => askedForRead(cluster));
}

describe('The rounds of a leader', () => {
  it('ask everyone while they are rare', () => {
    assert.deepEqual(askedForReads(clusterAfter(3), 3), ['2 3', '2 3', '2 3']);
  });

  it('ask everyone once in a tick while they are frequent, and then a majority', () => {
    const cluster = clusterAfter(4);
    for (let tick = 0; tick < 3 * electionTicks; tick += 1) {
      assert.deepEqual(askedForReads(cluster, 4), ['2 3', '2', '2', '2']);
      cluster.tickAll();
      cluster.settle();
    }
    for (const id of cluster.ids) assert.equal(cluster.core(id).leaderId, '1');
  });

  it('ask two of four followers', () => {
    const cluster = clusterAfter(4, ['1', '2', '3', '4', '5']);
    assert.deepEqual(askedForReads(cluster, 2), ['2 3 4 5', '2 3']);
  });

  it('turn to the others at the next tick when an answer is missing', () => {
    const cluster = clusterAfter(4);
    askedForReads(cluster, 4);
    cluster.isolate('2');
    askedForRead(cluster);
    // No round begins while one is under way.
    assert.equal(askedForRead(cluster), '');
    cluster.tick('1');
    assert.equal(cluster.messages('1', '3').length, 1);
    cluster.settle();
    assert.equal(askedForRead(cluster), '3');
  });

  it('tell a follower of a commit that its own read needs', () => {
    const cluster = clusterAfter(4);
    askedForReads(cluster, 2);
    const index = cluster.propose('1');
    cluster.settle();
    cluster.ask('3');
    cluster.settle();
    assert.equal(cluster.core('3').commitIndex, index);
  });
});
