import assert from 'node:assert/strict';
import { type ClusterOptions, CoreCluster } from './core-cluster.js';

const heartbeatTicks = 2;

/** Replica 1 leads, and all have heard its heartbeat. */
function ledByOne(options: Partial<ClusterOptions> = {}): CoreCluster {
  const cluster = new CoreCluster({ voters: ['1', '2', '3'], electionTicks: 40, ...options });
  cluster.elect('1');
  cluster.settle();
  cluster.tick('1', heartbeatTicks);
  cluster.settle();
  return cluster;
}

const leadersOf = (cluster: CoreCluster) =>
  cluster.upIds.filter((id) => cluster.core(id).role === 'leader');

describe('When followers find that their leader has gone', () => {
  for (const order of [
    ['2', '3'],
    ['3', '2'],
  ]) {
    it(`they elect another one without a tick, if ${order[0]} notices first`, () => {
      const cluster = ledByOne();
      const { term } = cluster.core('1');
      cluster.crash('1');
      for (const id of order) {
        cluster.peerGone(id, '1');
        cluster.settle();
      }
      assert.deepEqual(leadersOf(cluster), ['2']);
      assert.equal(cluster.core('2').term, term + 1);
    });
  }

  it('the one with the longer log does not wait for its turn', () => {
    const cluster = ledByOne();
    cluster.cut('1', '2');
    cluster.propose('1');
    cluster.settle();
    cluster.crash('1');
    for (const id of ['2', '3']) cluster.peerGone(id, '1');
    cluster.settle();
    assert.deepEqual(leadersOf(cluster), ['3']);
  });

  it('the next one takes its turn if the first is down too', () => {
    const cluster = ledByOne({ voters: ['1', '2', '3', '4', '5'] });
    for (const id of ['1', '2']) cluster.crash(id);
    for (const id of cluster.upIds) cluster.peerGone(id, '1');
    cluster.settle();
    assert.deepEqual(leadersOf(cluster), []);
    cluster.tickAll(heartbeatTicks);
    cluster.settle();
    assert.deepEqual(leadersOf(cluster), ['3']);
  });

  it('one of them alone causes no election', () => {
    const cluster = ledByOne();
    const { term } = cluster.core('1');
    for (let round = 0; round < 10; round += 1) {
      cluster.peerGone('2', '1');
      cluster.settle();
      cluster.tickAll(heartbeatTicks);
      cluster.settle();
    }
    assert.deepEqual([leadersOf(cluster), cluster.core('2').term], [['1'], term]);
  });

  it('they keep their promise for a lease', () => {
    const cluster = ledByOne({ usesLease: true });
    cluster.isolate('1');
    for (const id of ['2', '3']) cluster.peerGone(id, '1');
    cluster.tickAll(4 * heartbeatTicks);
    cluster.settle();
    assert.deepEqual(leadersOf(cluster), ['1']);
  });
});
