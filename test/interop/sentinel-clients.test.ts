// Clients of Redis Sentinel, unchanged, while their servers are lost one after another.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { type SentinelClient, startSentinelClients } from './sentinel-clients.js';
import { askBasePort, commonMaster } from './sentinels.js';

const password = 'secret';

describe('Clients of Redis Sentinel', () => {
  let cluster: ClusterUnderTest;
  let clients: readonly SentinelClient[] = [];

  before(async () => {
    const environment = { HOLT_REQUIREPASS: password, HOLT_SENTINEL_AUTH: 'no' };
    cluster = await ClusterUnderTest.start({ hasElections: true, password, environment });
  });
  afterEach(() => {
    for (const client of clients) client.end();
  });
  after(() => cluster?.dispose());

  /** The master comes first, so it is all that ioredis and node-redis are told. */
  async function start(environment: NodeJS.ProcessEnv): Promise<void> {
    const master = await commonMaster(cluster.servers);
    const names = ['ioredis', 'node-redis', 'redis-py', 'Sidekiq'];
    await askBasePort(master, ['AUTH', password], ['DEL', ...names]);
    const servers = [master, ...cluster.servers.filter((server) => server !== master)];
    const ports = servers.map(({ basePort }) => basePort);
    clients = startSentinelClients(ports, { PASSWORD: password, ...environment });
    await allWrite();
  }

  async function allWrite(): Promise<void> {
    await Promise.all(clients.map((client) => client.writes()));
  }

  async function assertNothingIsLost(): Promise<void> {
    const master = await commonMaster(cluster.servers);
    for (const client of clients) {
      const acknowledged = [...client.acknowledged];
      const members = await askBasePort(master, ['AUTH', password], ['SMEMBERS', client.name]);
      const stored = new Set(members as string[]);
      const lost = acknowledged.filter((number) => !stored.has(number));
      assert.deepEqual(lost, [], client.name);
    }
  }

  it('go on with their defaults while one master after another is killed', async () => {
    await start({});
    for (let round = 0; round < 2; round += 1) {
      const master = await commonMaster(cluster.servers);
      await master.kill9();
      await allWrite();
      await master.start();
    }
    await assertNothingIsLost();
  });

  it('leave a master that is frozen, when they have timeouts', async () => {
    await start({ TIMEOUT: '2' });
    const master = await commonMaster(cluster.servers);
    master.pause();
    await allWrite();
    master.resume();
    await assertNothingIsLost();
  });
});
