// Three groups on three servers, each led by another one: clients see one keyspace, and the end of
// a server concerns only the group that it led.

import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { ClusterUnderTest } from './cluster-under-test.js';
import { WriteLoad } from './insistent-client.js';
import { runProgram } from './run-program.js';

const keyCount = 1000;
/** redis-cli connects anew for nearly each. */
const keyCountOfCli = 100;

describe('Three groups', () => {
  let cluster: ClusterUnderTest;
  let loads: readonly WriteLoad[] = [];

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    await cluster.spreadLeaders();
  });
  afterEach(() => {
    for (const load of loads) load.abort();
    loads = [];
    cluster.dispose();
  });

  it('a cluster client and redis-cli -c reach every key, whichever server they know [slow]', async () => {
    const keys = Array.from({ length: keyCount }, (_, at) => `key:${at}`);
    const client = new Cluster([{ host: '127.0.0.1', port: cluster.server(3).clientPort }]);
    try {
      const answers = await Promise.all(keys.map((key) => client.set(key, `value of ${key}`)));
      assert(answers.every((answer) => answer === 'OK'));
      assert.equal(client.nodes('master').length, 3);
      const found = await Promise.all(keys.map((key) => client.get(key)));
      assert.deepEqual(
        found,
        keys.map((key) => `value of ${key}`),
      );
    } finally {
      client.disconnect();
    }
    for (const group of cluster.groups) {
      const size = (await (await cluster.leaderOf(group)).call('DBSIZE')) as number;
      assert(size > keyCount / 5, `group ${group} has ${size} keys`);
    }
    const some = keys.slice(0, keyCountOfCli);
    for (const server of cluster.servers) {
      const { code, stdout, stderr } = await runProgram(
        'redis-cli',
        ['-c', '-p', String(server.clientPort)],
        { input: some.map((key) => `GET ${key}\n`).join('') },
      );
      assert.equal(code, 0, stderr);
      const values = stdout.split('\n').filter((line) => line.startsWith('value'));
      assert.deepEqual(
        values,
        some.map((key) => `value of ${key}`),
        stderr,
      );
    }
  });

  it('the leader of one is killed: its slots are back, the others go on', async () => {
    const [hit, ...others] = cluster.groups.map((group) => new WriteLoad(cluster, { group }));
    loads = [hit!, ...others];
    await Promise.all(loads.map((load) => load.progresses()));
    const errorsBefore = others.map((load) => [...load.errors]);
    await cluster.server(1).kill9();
    await Promise.all(loads.map((load) => load.progresses()));
    await cluster.server(1).start();
    for (const load of loads) await load.verify();
    assert.deepEqual(
      others.map((load) => [...load.errors]),
      errorsBefore,
    );
    await cluster.converged();
  });
});
