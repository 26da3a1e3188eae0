// Clients learn which keys have changed, in whichever group, and by whichever client.

import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** They are in all groups. */
const keys = Array.from({ length: 30 }, (_, at) => `kept:${at}`);

describe('Changes of keys', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    // Otherwise the controller does so during a test, and events may be lost when a leader changes.
    await cluster.spreadLeaders();
  });
  after(() => cluster.dispose());

  /** A client that answers GET from its own memory while it is not told of a change. */
  async function cachingClient(server: ServerUnderTest) {
    const client = createClient({
      url: `redis://${server.baseAddress}`,
      RESP: 3,
      clientSideCache: { ttl: 0, maxEntries: 0, evictPolicy: 'LRU' },
    });
    client.on('error', () => undefined);
    await client.connect();
    return client;
  }

  it('reach subscribers at a base port from all groups, once', async () => {
    const port = cluster.server(1).basePort;
    const subscriber = await RespConnection.open(port);
    const writer = await RespConnection.open(cluster.server(2).basePort);
    await subscriber.call('CONFIG', 'SET', 'notify-keyspace-events', 'E$');
    await subscriber.call('SUBSCRIBE', '__keyevent@0__:set');
    // The links to the groups are told within some ticks, each by itself.
    await eventually('events come', async () => {
      for (const key of keys) await writer.call('SET', key, 'early');
      const told = subscriber.unclaimed.map((event) => String((event as unknown[])[2]));
      return new Set(told).size === keys.length;
    });
    /** The keys told of so far. A fence shares the slot of its key, so its event comes later. */
    const toldSoFar = async (): Promise<string[]> => {
      const fences = new Set(keys.map((key) => `{${key}}fence`));
      for (const fence of fences) await writer.call('SET', fence, '');
      const told: string[] = [];
      while (fences.size > 0) {
        const key = String(((await subscriber.next()) as unknown[])[2]);
        if (!fences.delete(key)) told.push(key);
      }
      return told;
    };
    await toldSoFar();
    for (const key of keys) await writer.call('SET', key, 'late');
    assert.deepEqual((await toldSoFar()).toSorted(), keys.toSorted());
    assert.deepEqual(await toldSoFar(), []);
    assert.equal(subscriber.unclaimed.length, 0);
    await writer.call('CONFIG', 'SET', 'notify-keyspace-events', '');
    subscriber.close();
    writer.close();
  });

  it('reach subscribers at every replica, of its own group', async () => {
    // A follower that is behind would tell of earlier writes, too.
    await cluster.converged();
    const follower = (await cluster.leaderOf(1)).server.number === 1 ? 2 : 1;
    const replica = cluster.server(follower).replica(1);
    const subscriber = await replica.connect();
    await replica.call('CONFIG', 'SET', 'notify-keyspace-events', 'KA');
    await subscriber.call('PSUBSCRIBE', '__keyspace@0__:kept:*');
    const writer = await RespConnection.open(cluster.server(3).basePort);
    for (const key of keys) await writer.call('DEL', key);
    const owned: string[] = [];
    const slots = await RespConnection.open(replica.clientPort);
    for (const key of keys) {
      if (!String(await slots.call('SPUBLISH', key, '')).startsWith('-MOVED')) owned.push(key);
    }
    await eventually('all events', () => subscriber.unclaimed.length === owned.length);
    for (const connection of [subscriber, writer, slots]) connection.close();
  });

  it('leave no client with an old value, also when a leader is killed [slow]', async () => {
    const { server: lost } = await cluster.leaderOf(2);
    const [reading, writing] = cluster.servers.filter((server) => server !== lost);
    const reader = await cachingClient(reading!);
    const writer = createClient({ url: `redis://${writing!.baseAddress}` });
    writer.on('error', () => undefined);
    await writer.connect();
    try {
      let isOver = false;
      const read = async (): Promise<void> => {
        while (!isOver) {
          await Promise.all(keys.map((key) => reader.get(key)));
          await pause(1);
        }
      };
      const write = async (): Promise<void> => {
        for (let round = 0; round < 60; round += 1) {
          await Promise.all(keys.map((key) => writer.set(key, String(round))));
          if (round === 30) await lost.kill9();
        }
        isOver = true;
      };
      await Promise.all([read(), write()]);
      let values: unknown[] = [];
      await eventually('all values are the last ones', async () => {
        values = await Promise.all(keys.map((key) => reader.get(key)));
        return values.every((value) => value === '59');
      }).catch(() => assert.deepEqual(values, Array(keys.length).fill('59')));
      const before = reader.clientSideCache!.stats().hitCount;
      await Promise.all(keys.map((key) => reader.get(key)));
      assert(reader.clientSideCache!.stats().hitCount > before, 'The client keeps nothing');
    } finally {
      reader.destroy();
      writer.destroy();
      await lost.start();
    }
  });
});
