// What /readyz of a real server says while replicas are placed on it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { httpArguments, httpGet, httpPortOf } from './http-client.js';

describe('Readiness', () => {
  it('does not count a replica that is being moved here and waits for its port', async () => {
    const cluster = await ClusterUnderTest.start({ serverCount: 1 });
    const squatter = net.createServer();
    try {
      const first = cluster.server(1);
      const server = await cluster.newServer();
      await once(squatter.listen(server.clientPort, '127.0.0.1'), 'listening');
      server.launch([...server.joinArguments(first), ...httpArguments(server)]);
      const word = async () => (await httpGet(httpPortOf(server), '/readyz')).body;
      await eventually('it has joined', async () => (await word()) === 'ready\n');
      const add = ['cluster', 'add-replica', '1', '2', '--no-wait', '--connect', first.baseAddress];
      assert.equal((await runHolt(add)).code, 0);
      await eventually('it waits', async () => server.log.includes('until its port is free'));
      assert.equal(await word(), 'ready\n');
    } finally {
      squatter.close();
      cluster.dispose();
    }
  });
});
