// node-redis, unchanged and with its defaults: a plain client at a proxy, and a cluster client that
// is told of any one server.

import assert from 'node:assert/strict';
import { createClient, createCluster, RESP_TYPES } from 'redis';
import type { ClusterUnderTest, ServerUnderTest } from '../cluster-under-test.js';
import { eventually } from '../eventually.js';
import { RespConnection } from '../resp-connection.js';
import { countsDuring, leaderAndProxy } from '../uninterrupted.js';
import { sharedCluster } from './shared-cluster.js';

const binary = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
/** Their keys are in all groups. */
const names = Array.from({ length: 100 }, (_, at) => `nr:name:${at}`);

describe('node-redis', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await sharedCluster();
  });

  function plainClient({ baseAddress }: ServerUnderTest, protocol: 2 | 3) {
    const client = createClient({ url: `redis://${baseAddress}`, RESP: protocol });
    client.on('error', () => undefined);
    return client;
  }

  for (const protocol of [2, 3] as const) {
    describe(`createClient at a proxy, RESP${protocol}`, () => {
      let client: ReturnType<typeof plainClient>;

      before(async () => {
        client = plainClient(cluster.server(protocol), protocol);
        await client.connect();
      });
      after(() => client.destroy());

      it('reads, writes, counts and deletes', async () => {
        assert.equal(await client.set('nr', 'value'), 'OK');
        assert.equal(await client.get('nr'), 'value');
        assert.equal(await client.get('nr:none'), null);
        assert.equal(await client.incrBy('nr:count', 5), 5);
        assert.equal(await client.append('nr', '!'), 6);
        assert.equal(await client.exists('nr'), 1);
        assert.equal(await client.del(['nr', 'nr:none', 'nr:count']), 2);
      });

      it('expires', async () => {
        await client.set('nr:brief', 'x', { expiration: { type: 'EX', value: 100 } });
        const seconds = await client.ttl('nr:brief');
        assert(seconds > 90 && seconds <= 100);
      });

      it('pipelines, with an error in its place', async () => {
        const results = await Promise.allSettled([
          client.set('nr:pipe', 'text'),
          client.incr('nr:pipe'),
          client.get('nr:pipe'),
        ]);
        const [set, incr, get] = results;
        assert.deepEqual(set, { status: 'fulfilled', value: 'OK' });
        assert.equal(incr!.status, 'rejected');
        assert.deepEqual(get, { status: 'fulfilled', value: 'text' });
      });

      it('keeps binary values', async () => {
        await client.set('nr:binary', binary);
        const buffers = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
        assert.deepEqual(await buffers.get('nr:binary'), binary);
      });

      it('runs 2,000 commands at once', async () => {
        const answers = await Promise.all(
          Array.from({ length: 2000 }, () => client.incr('nr:many')),
        );
        assert.deepEqual(
          answers.toSorted((a, b) => a - b),
          answers,
        );
        assert.equal(await client.del('nr:many'), 1);
      });

      it('selects a database', async () => {
        await client.select(3);
        assert.equal(await client.get('nr:binary'), null);
        await client.select(0);
        assert.notEqual(await client.get('nr:binary'), null);
      });

      it('writes, reads, scans and deletes keys of all groups in one command', async () => {
        await client.flushAll();
        assert.equal(await client.mSet(names.flatMap((name) => [name, `${name}!`])), 'OK');
        assert.deepEqual(await client.mGet([...names, 'nr:none']), [
          ...names.map((name) => `${name}!`),
          null,
        ]);
        const found: string[] = [];
        for await (const some of client.scanIterator({ COUNT: 10 })) found.push(...some);
        assert.deepEqual(found.toSorted(), names.toSorted());
        assert.equal(await client.dbSize(), names.length);
        assert.equal(await client.del(names), names.length);
      });

      it('has transactions on one slot', async () => {
        const results = await client.multi().set('{nr}:a', 1).incr('{nr}:a').get('{nr}:b').exec();
        assert.deepEqual(results, ['OK', 2, null]);
      });
    });
  }

  it('createClient sees nothing but a pause when a leader is killed', async () => {
    const { leader, proxy } = await leaderAndProxy(cluster, 2);
    const client = plainClient(proxy, 3);
    await client.connect();
    try {
      await countsDuring(
        () => leader.kill9().then(() => undefined),
        'nr:pause',
        (key) => client.incr(key),
      );
    } finally {
      client.destroy();
    }
    await leader.start();
    await cluster.converged();
  });

  describe('createCluster', () => {
    it('finds all from any replica and any proxy, and reads from replicas', async () => {
      const addresses = cluster.servers.flatMap(({ baseAddress, address }) => [
        baseAddress,
        address,
      ]);
      for (const address of addresses) {
        // The server that was killed above is listed only when this port knows that it is online.
        await eventually(`${address} lists all replicas`, async () => {
          const port = await RespConnection.open(Number(address.split(':')[1]));
          const ranges = await port.call('CLUSTER', 'SLOTS').finally(() => port.close());
          return (ranges as unknown[][]).every(([, , ...nodes]) => nodes.length === 3);
        });
        const client = createCluster({
          rootNodes: [{ url: `redis://${address}` }],
          useReplicas: true,
        });
        client.on('error', () => undefined);
        await client.connect();
        try {
          const writeAndRead = async (name: string): Promise<string | null> => {
            await client.set(name, address);
            return client.get(name);
          };
          const values = await Promise.all(names.map(writeAndRead));
          assert(values.every((value) => value === address));
          assert.equal(client.masters.length, 3);
          assert.equal(client.replicas.length, 6);
        } finally {
          client.destroy();
        }
      }
    });

    it('goes on when a server is killed', async () => {
      const client = createCluster({
        rootNodes: cluster.servers.map(({ address }) => ({ url: `redis://${address}` })),
      });
      client.on('error', () => undefined);
      await client.connect();
      try {
        const keys = names.map((name) => `${name}:survives`);
        const before = await Promise.all(keys.map((key) => client.incr(key)));
        assert(before.every((value) => value === 1));
        const { leader } = await leaderAndProxy(cluster, 3);
        await leader.kill9();
        // While it knows only the old map a command may fail; then it asks for the new one.
        const goOn = async (key: string): Promise<void> => {
          const value = await eventually('writes go on', () => client.incr(key));
          assert(value > 1);
          assert.equal(await client.get(key), String(value));
        };
        await Promise.all(keys.map(goOn));
        await leader.start();
        await cluster.converged();
      } finally {
        client.destroy();
      }
    });
  });
});
