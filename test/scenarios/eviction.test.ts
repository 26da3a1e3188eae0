// A cache that is full, while its leader changes.

import assert from 'node:assert/strict';
import type { SimServer } from '../simulation/sim-server.js';
import { playing, type Scenario } from './scenario.js';

const dataBytesMax = 20_000;
const memory = { memoryBytes: 2 ** 30, dataBytesMax, evictionPolicy: 'allkeys-lru' } as const;

function write(cluster: Scenario, from: number, to: number): void {
  for (let i = from; i < to; i += 1) {
    assert.equal(cluster.command('SET', `k${i}`, `${cluster.value()}${'.'.repeat(400)}`), 'OK');
  }
}

function dataOf({ process }: SimServer): number {
  return process.machine.dataBytes;
}

describe('A full cache [slow]', () => {
  it(
    'takes writes and stays within its limit when the leader is lost',
    playing({ memory }, (cluster) => {
      write(cluster, 0, 150);
      const first = cluster.untilLeader();
      assert(cluster.evictions.count > 50, `${cluster.evictions.count} keys were evicted`);
      cluster.crash(first);
      const second = cluster.untilLeader();
      assert.notEqual(second, first);
      const before = cluster.evictions.count;
      write(cluster, 150, 300);
      assert(cluster.evictions.count > before + 100);
      for (const server of cluster.majority) {
        assert(dataOf(server) < 1.1 * dataBytesMax, `${server.name} has ${dataOf(server)} bytes`);
      }
      cluster.restart(first);
    }),
  );

  it(
    'a new leader does not evict what is read all the time',
    playing({ memory }, (cluster) => {
      write(cluster, 0, 30);
      const read = (): unknown => cluster.command('GET', 'k0');
      for (let i = 30; i < 60; i += 1) {
        cluster.run(1000);
        assert.notEqual(read(), null, `after ${i} writes`);
        write(cluster, i, i + 1);
      }
      const first = cluster.untilLeader();
      // As a follower the next one saw that it was written, and nothing else.
      cluster.crash(first);
      cluster.untilLeader();
      for (let i = 60; i < 120; i += 1) {
        assert.notEqual(read(), null, `after ${i} writes`);
        cluster.run(1000);
        write(cluster, i, i + 1);
      }
      cluster.restart(first);
    }),
  );
});
