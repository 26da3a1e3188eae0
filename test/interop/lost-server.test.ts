// A server that is killed or frozen, as cluster clients see it: they connect to every node that
// CLUSTER SLOTS names, and one that never answers would keep them waiting for ever.

import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { within } from './eventually.js';

/** Some seconds; more where the machine is busy. */
const noticedMs = 60_000;
/** Their keys are in all groups. */
const names = Array.from({ length: 12 }, (_, at) => `name:${at}`);

describe('A server that is lost', function () {
  this.timeout(300_000);

  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    await cluster.spreadLeaders();
  });
  after(() => cluster?.dispose());

  const portsOf = (server: ServerUnderTest): number[] =>
    cluster.groups.map((group) => server.replica(group).clientPort);

  /** Resolves when every replica of the other servers shows just these servers. */
  async function shown(servers: readonly ServerUnderTest[], lost?: ServerUnderTest): Promise<void> {
    const expected = servers.flatMap(portsOf).toSorted();
    const replicas = servers.flatMap((server) =>
      cluster.groups.map((group) => server.replica(group)),
    );
    await Promise.all(
      replicas.map((replica) =>
        within(noticedMs, `${replica.address} shows who is there`, async () => {
          const slots = (await replica.call('CLUSTER', 'SLOTS')) as unknown[][];
          const nodes = slots.flatMap((range) => range.slice(2)) as [string, number][];
          const shards = JSON.stringify(await replica.call('CLUSTER', 'SHARDS'));
          const lines = String(await replica.call('CLUSTER', 'NODES')).split('\n');
          const failed = lines.filter((line) => / slave,fail .* disconnected$/.test(line));
          const lostPorts = lost === undefined ? [] : portsOf(lost);
          assert.deepEqual(nodes.map(([, port]) => port).toSorted(), expected);
          assert.equal(shards.split('"fail"').length - 1, lostPorts.length);
          assert.deepEqual(
            failed.map((line) => Number(/:(\d+)@/.exec(line)![1])).toSorted(),
            lostPorts,
          );
          return true;
        }),
      ),
    );
  }

  /**
   * Clients that read from replicas connect now, write, and read. They are told of `servers`: one
   * that is frozen takes connections and says nothing, and node-redis would wait for it before it
   * has seen any map.
   */
  async function clientsWork(servers: readonly ServerUnderTest[]): Promise<void> {
    const nodes = servers.map(({ clientPort }) => ({
      host: '127.0.0.1',
      port: clientPort,
    }));
    const ioredis = new Cluster(nodes, { scaleReads: 'slave' });
    ioredis.on('error', () => undefined);
    const rootNodes = nodes.map(({ host, port }) => ({ url: `redis://${host}:${port}` }));
    const nodeRedis = createCluster({ rootNodes, useReplicas: true });
    nodeRedis.on('error', () => undefined);
    try {
      await nodeRedis.connect();
      for (const name of names) {
        assert.equal(await ioredis.set(name, name), 'OK');
        assert.equal(await nodeRedis.get(name), name);
        assert.equal(await ioredis.get(name), name);
      }
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
    }
  }

  for (const [what, lose, bringBack] of [
    ['killed', (server) => server.kill9(), (server) => server.start()],
    ['frozen', (server) => server.pause(), (server) => server.resume()],
  ] as const satisfies readonly (readonly [string, Act, Act])[]) {
    it(`is left out of the map when it is ${what}, and clients of replicas connect`, async () => {
      const [first, second, third] = cluster.servers as [Server, Server, Server];
      await shown(cluster.servers);
      await lose(third);
      await shown([first, second], third);
      await clientsWork([first, second]);
      await bringBack(third);
      await shown(cluster.servers);
      await clientsWork(cluster.servers);
    });
  }
});

type Server = ServerUnderTest;
type Act = (server: Server) => void | Promise<void>;
