// Publish, subscribe and CLIENT TRACKING while one server is still of release 0.1.0.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('Messages beside a server of release 0.1.0', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ program: join(releasedBuild(), 'src/holt.cjs') });
    for (const server of [cluster.server(1), cluster.server(2)]) {
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
    }
  });
  after(() => cluster.dispose());

  function connect(server: number): Promise<RespConnection> {
    return eventually('the base port is open', () =>
      RespConnection.open(cluster.server(server).basePort),
    );
  }

  it('reach the other new server, and do not bother the old one', async () => {
    const [subscriber, publisher] = [await connect(1), await connect(2)];
    const before = cluster.server(3).log.length;
    await subscriber.call('SUBSCRIBE', 'news');
    // A count waits only a second for a server, and the first one also has to connect.
    await eventually('the subscriber is counted', async () => {
      return String(await publisher.call('PUBSUB', 'NUMSUB', 'news')) === 'news,1';
    });
    for (let count = 0; count < 100; count += 1) {
      assert.equal(await publisher.call('PUBLISH', 'news', count), 1);
      assert.equal(String(((await subscriber.next()) as unknown[])[2]), String(count));
    }
    assert.doesNotMatch(cluster.server(3).log.slice(before), /"level":(40|50|60)/);
    subscriber.close();
    publisher.close();
  });

  it('leave no client with values that an old leader does not tell about', async () => {
    await eventually('the old server leads', async () => {
      const { server } = await cluster.leaderOf(1);
      if (server.number === 3) return true;
      await server.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', 3);
      return false;
    });
    const client = await connect(1);
    await client.call('HELLO', 3);
    assert.equal(await client.call('CLIENT', 'TRACKING', 'ON'), 'OK');
    assert.equal(await client.call('SET', 'kept', 'value'), 'OK');
    assert.equal(await client.call('GET', 'kept'), 'value');
    // It is told at once to forget the value.
    assert.deepEqual(String(await client.next()), 'invalidate,kept');
    client.close();
  });
});
