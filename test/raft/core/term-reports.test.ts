import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

describe("A voter's report of its term", () => {
  const voters = ['1', '2', '3'];
  const indexBy = (cluster: CoreCluster, replicaId: string) =>
    cluster.core('1').reportedReadIndex({ replicaId, term: cluster.core('1').term });

  it('confirms no read before the leader has committed an entry of its term', () => {
    const cluster = new CoreCluster({ voters });
    cluster.elect('1');
    assert.equal(cluster.core('1').role, 'leader');
    assert.equal(indexBy(cluster, '2'), undefined);
    cluster.settle();
    assert.equal(indexBy(cluster, '2'), cluster.core('1').commitIndex);
  });

  it('confirms no read if the voter has lost what it had acknowledged', () => {
    const cluster = new CoreCluster({ voters });
    cluster.elect('1');
    cluster.propose('1');
    cluster.settle();
    cluster.crash('3');
    cluster.forget('3', 1);
    cluster.restart('3');
    cluster.propose('1');
    cluster.settle();
    assert.deepEqual(cluster.refused, ['3']);
    assert.equal(indexBy(cluster, '3'), undefined);
    assert.equal(indexBy(cluster, '2'), cluster.core('1').commitIndex);
  });
});
