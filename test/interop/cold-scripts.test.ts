// A script that reads cold keys without declaring them, on three servers with slow disks.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { removeDirectories } from '../sqlite-sm/machine-fixture.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { faultyReadsLibrary } from './faulty-reads.js';

const count = 60_000;
/** No two of these keys share a page of live.db. */
const step = 50;
const addsUp = `local sum = 0
  for number = 0, ${count - 1}, ${step} do sum = sum + #redis.call('GET', 'key:' .. number) end
  return redis.call('INCRBY', KEYS[1], sum)`;

async function numberOf(server: ServerUnderTest, section: string, field: string): Promise<number> {
  return Number((await server.info(section)).get(field));
}

describe('A script with very many unforeseen cold reads', function () {
  this.timeout(120_000);
  let cluster: ClusterUnderTest;

  after(() => {
    cluster?.dispose();
    removeDirectories();
  });

  it('completes, is counted and logged, and causes no election', async () => {
    cluster = await ClusterUnderTest.start({
      serverArguments: ['--value-memory', '2mb'],
      environment: { LD_PRELOAD: faultyReadsLibrary() },
    });
    const leader = await cluster.leader();
    const client = await leader.connect();
    for (let first = 0; first < count; first += 1000) {
      const numbers = Array.from({ length: 1000 }, (_, at) => first + at);
      await client.pipeline(numbers.map((number) => ['SET', `key:${number}`, 'v'.repeat(100)]));
    }
    // After a start, SQLite has none of the pages in its own cache.
    client.close();
    for (const server of cluster.servers) await server.stop();
    for (const server of cluster.servers) await server.start();
    await cluster.converged();
    const next = await cluster.leader();
    const term = await numberOf(next, 'raft', 'raft_term');
    for (const server of cluster.servers) {
      fs.writeFileSync(join(server.groupDirectory, 'live.db.slow'), '');
    }

    assert.equal(await next.call('EVAL', addsUp, 1, 'sum'), (100 * count) / step);

    for (const server of cluster.servers) {
      await eventually('the wait is logged', () =>
        server.log.includes('not be fetched in advance'),
      );
      assert((await numberOf(server, 'memory', 'cold_blocking_reads')) > count / step / 2);
      assert.equal(await numberOf(server, 'raft', 'raft_term'), term);
    }
  });
});
