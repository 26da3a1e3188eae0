// Who gets an entry at once when entries are frequent.

import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

/** Replica 1 leads, and has committed so many entries in the last heartbeat period. */
function clusterAfter(entries: number, voters = ['1', '2', '3']): CoreCluster {
  const cluster = new CoreCluster({ voters, electionTicks: 12, heartbeatTicks: 4 });
  cluster.elect('1');
  passPeriod(cluster);
  receivers(cluster, entries);
  passPeriod(cluster);
  return cluster;
}

function passPeriod(cluster: CoreCluster, ticks = 4): void {
  cluster.settle();
  for (let count = 0; count < ticks; count += 1) {
    cluster.tickAll();
    cluster.settle();
  }
}

/** The appends that are under way, as "receiver:entries", which are then delivered. */
function sent(cluster: CoreCluster): string {
  const appends = cluster.network.flatMap((message) =>
    message.kind === 'append' ? [`${message.to}:${message.entries.length}`] : [],
  );
  cluster.settle();
  return appends.join(' ');
}

function receivers(cluster: CoreCluster, count: number, byteLength?: number): string[] {
  return Array.from({ length: count }, () => {
    cluster.propose('1', byteLength);
    return sent(cluster);
  });
}

function release(cluster: CoreCluster): string {
  assert(cluster.core('1').hasDeferredEntries);
  cluster.core('1').releaseDeferredEntries();
  cluster.drain('1');
  assert(!cluster.core('1').hasDeferredEntries);
  return sent(cluster);
}

describe('The entries of a leader', () => {
  it('go to everyone while they are rare', () => {
    assert.deepEqual(receivers(clusterAfter(9), 2), ['2:1 3:1', '2:1 3:1']);
  });

  it('go to the fastest majority while they are frequent, and later to the others', () => {
    const cluster = clusterAfter(10);
    assert.deepEqual(receivers(cluster, 4), ['2:1 3:1', '2:1', '2:1', '2:1']);
    assert.equal(cluster.core('1').commitIndex, cluster.core('1').lastIndex);
    assert.equal(release(cluster), '3:3');
    assert.deepEqual(receivers(cluster, 2), ['2:1', '2:1']);
    passPeriod(cluster, 3);
    assert.equal(cluster.core('3').lastIndex, cluster.core('1').lastIndex - 2);
    cluster.tick('1');
    assert.equal(sent(cluster), '3:2');
  });

  it('go to two of four followers', () => {
    const cluster = clusterAfter(10, ['1', '2', '3', '4', '5']);
    assert.deepEqual(receivers(cluster, 2), ['2:1 3:1 4:1 5:1', '2:1 3:1']);
  });

  it('are committed by the other follower when the fastest one stalls', () => {
    const cluster = clusterAfter(10);
    receivers(cluster, 8);
    cluster.isolate('2');
    const index = cluster.propose('1')!;
    cluster.settle();
    assert.equal(cluster.core('1').commitIndex, index - 1);
    cluster.core('1').stopDeferring();
    cluster.drain('1');
    cluster.settle();
    assert.equal(cluster.core('1').commitIndex, index);
    receivers(cluster, 3);
    assert.equal(cluster.core('1').commitIndex, index + 3);
  });

  it('are not deferred when they are large', () => {
    const cluster = clusterAfter(10);
    receivers(cluster, 1);
    assert.deepEqual(receivers(cluster, 2, 1024 * 1024), ['2:1 3:1', '2:1 3:1']);
  });

  it('are not deferred for a follower that serves reads', () => {
    const cluster = clusterAfter(10);
    receivers(cluster, 3);
    cluster.ask('3');
    cluster.settle();
    assert.equal(cluster.core('3').lastIndex, cluster.core('1').lastIndex);
    assert.deepEqual(receivers(cluster, 1), ['2:1 3:1']);
  });

  it('reach everyone with the commit of an entry that may take long', () => {
    const cluster = clusterAfter(10);
    receivers(cluster, 3);
    cluster.tellCommit('1');
    cluster.settle();
    assert.equal(cluster.core('3').commitIndex, cluster.core('1').lastIndex);
  });

  it('reach the follower that is to take over', () => {
    const cluster = clusterAfter(10);
    receivers(cluster, 3);
    assert(cluster.transfer('1', '3'));
    cluster.settle();
    assert.equal(cluster.leaderId, '3');
  });
});
