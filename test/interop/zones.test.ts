// Servers tell their zone, and leaders keep to the preferred one.

import assert from 'node:assert/strict';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('Zones', () => {
  let cluster: ClusterUnderTest;
  const zones = ['north', 'south', 'south'];
  const start = (server: ServerUnderTest) =>
    server.start(['--zone', zones[server.number - 1]!, '--leader-zone', 'south']);

  before(async () => {
    const options = { groupCount: 2, hasElections: true, balancesLeaders: true };
    cluster = await ClusterUnderTest.create({ ...options, serverArguments: ['--threads', '2'] });
    await Promise.all(cluster.servers.map(start));
  });

  after(() => cluster.dispose());

  async function call(port: number, ...args: string[]): Promise<unknown> {
    const connection = await RespConnection.open(port);
    return connection.call(...args).finally(() => connection.close());
  }

  function untilLeaders(ofGroups: readonly number[], ofMetadata: readonly number[]) {
    return eventually(`servers ${ofGroups} lead`, async () => {
      const text = await call(cluster.server(1).basePort, 'HOLT', 'CLUSTER', 'STATUS');
      const { groups, directory } = JSON.parse(String(text)) as ClusterStatus;
      assert.deepEqual(groups.map(({ leader }) => leader).sort(), ofGroups);
      return ofMetadata.includes(directory[0]!);
    });
  }

  it('are in INFO and HELLO at every port', async () => {
    for (const server of cluster.servers) {
      const zone = zones[server.number - 1];
      for (const port of [0, 1, 2].map((offset) => server.basePort + offset)) {
        const info = String(await call(port, 'INFO', 'server'));
        assert(info.includes(`\r\navailability_zone:${zone}\r\n`));
        const hello = (await call(port, 'HELLO')) as unknown[];
        assert.deepEqual(hello.slice(-2), ['availability_zone', zone]);
      }
    }
  });

  it('keep the leaders, while one of their servers is down and after it has returned', async () => {
    await untilLeaders([2, 3], [2, 3]);
    await cluster.server(2).stop();
    await untilLeaders([3, 3], [3]);
    await start(cluster.server(2));
    await untilLeaders([2, 3], [2, 3]);
  });

  it('can be changed while the servers run', async () => {
    for (const { basePort } of cluster.servers) {
      assert.equal(await call(basePort, 'CONFIG', 'SET', 'leader-zone', 'north'), 'OK');
    }
    await untilLeaders([1, 1], [1, 2, 3]);
  });
});
