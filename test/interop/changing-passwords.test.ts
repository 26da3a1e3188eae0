// docs/security.md, "Rotating secrets without downtime", step by step under load.

import assert from 'node:assert/strict';
import { Cluster, Redis } from 'ioredis';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';

describe('A password that is changed as docs/security.md says', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start();
  });
  after(() => cluster.dispose());

  it('is never refused to a client that has the old one or the new one in time', async () => {
    const { basePort } = cluster.server(1);
    const admin = new Redis(basePort);
    const setUser = (...rules: string[]) => admin.call('ACL', 'SETUSER', 'reports', ...rules);
    assert.equal(await setUser('on', '>old', '~report:*', '+@all'), 'OK');
    /** What the clients are given. */
    let password = 'old';
    let isOver = false;
    const counts = new Map<string, number>();
    /** The password of each client. */
    const inUse = new Map<number, string>();
    /** Each client connects anew all the time, to a base port or as a cluster client. */
    const work = async (number: number): Promise<void> => {
      while (!isOver) {
        const login = { username: 'reports', password };
        inUse.set(number, password);
        const server = cluster.servers[number % 3]!;
        const client =
          number % 2 === 0
            ? new Redis(server.basePort, { ...login, maxRetriesPerRequest: 0 })
            : new Cluster([{ host: '127.0.0.1', port: server.clientPort }], {
                redisOptions: login,
                clusterRetryStrategy: () => null,
                // By default the client gives up after a second, which a busy machine may need.
                slotsRefreshTimeout: 60_000,
              });
        client.on('error', () => {});
        for (let at = 0; at < 5; at += 1) {
          assert.equal(await client.set(`report:${number}`, at), 'OK');
          assert.equal(await client.get(`report:${number}`), `${at}`);
        }
        client.disconnect();
        counts.set(login.password, (counts.get(login.password) ?? 0) + 1);
      }
    };
    await eventually('the user is known everywhere', async () => {
      const known = cluster.servers.map((server) => server.call('ACL', 'GETUSER', 'reports'));
      return (await Promise.all(known)).every((user) => user !== null);
    });
    const clients = Promise.all(Array.from({ length: 6 }, (_, number) => work(number)));
    clients.catch(() => {});
    try {
      const served = (given: string, more: number) => {
        const before = counts.get(given) ?? 0;
        return eventually(`clients with the ${given} password are served`, () => {
          return (counts.get(given) ?? 0) >= before + more;
        });
      };
      await served('old', 10);
      assert.equal(await setUser('>new'), 'OK');
      await served('old', 10);
      for (const server of cluster.servers) {
        await eventually(`server ${server.number} has the new password`, async () => {
          return (await server.call('AUTH', 'reports', 'new')) === 'OK';
        });
      }
      password = 'new';
      await eventually('all clients have the new one', () => {
        return [...inUse.values()].every((given) => given === 'new');
      });
      // Those who connected with the old one stay.
      const open = new Redis(basePort, { username: 'reports', password: 'old' });
      assert.equal(await open.set('report:open', 1), 'OK');
      assert.equal(await setUser('<old'), 'OK');
      assert.equal(await open.get('report:open'), '1');
      open.disconnect();
      await served('new', 10);
    } finally {
      isOver = true;
    }
    await clients;
    const late = new Redis(basePort, {
      username: 'reports',
      password: 'old',
      retryStrategy: () => null,
    });
    late.on('error', () => {});
    await assert.rejects(late.get('report:1'));
    late.disconnect();
    admin.disconnect();
  });
}).timeout(120_000);
