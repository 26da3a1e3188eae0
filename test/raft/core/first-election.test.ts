import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

const options = {
  voters: ['1', '2', '3'],
  firstCandidate: '2',
  electionTicks: 100,
  heartbeatTicks: 2,
};

describe('The first candidate of a new group', () => {
  it('leads after one heartbeat period', () => {
    const cluster = new CoreCluster(options);
    cluster.tickAll(2);
    cluster.settle();
    assert.equal(cluster.leaderId, '2');
  });

  it('keeps its term while the others are not there, and leads as soon as one is', () => {
    const cluster = new CoreCluster(options);
    for (const id of ['1', '3']) cluster.crash(id);
    cluster.tick('2', 20);
    cluster.settle();
    assert.equal(cluster.core('2').term, 0);
    cluster.restart('3');
    cluster.tick('2', 2);
    cluster.settle();
    assert.equal(cluster.leaderId, '2');
  });

  it('does not disturb a leader that was elected without it', () => {
    const cluster = new CoreCluster(options);
    cluster.crash('2');
    cluster.elect('1');
    cluster.settle();
    cluster.restart('2');
    cluster.tick('2', 20);
    cluster.settle();
    assert.equal(cluster.leaderId, '1');
    assert.equal(cluster.core('1').term, 1);
  });

  it('waits for an election timeout once it has seen a term', () => {
    const cluster = new CoreCluster(options);
    cluster.elect('2');
    cluster.settle();
    cluster.crash('2');
    cluster.restart('2');
    cluster.tick('2', 99);
    assert.equal(cluster.core('2').role, 'follower');
  });
});
