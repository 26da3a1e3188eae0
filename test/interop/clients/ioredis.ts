// ioredis, unchanged and with its defaults: a plain client at a proxy, and a Cluster client that is
// told of any one server.

import assert from 'node:assert/strict';
import { Cluster, Redis } from 'ioredis';
import type { ClusterUnderTest } from '../cluster-under-test.js';
import { eventually } from '../eventually.js';
import { countsDuring, leaderAndProxy } from '../uninterrupted.js';
import { sharedCluster } from './shared-cluster.js';

const host = '127.0.0.1';
const binary = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
/** Their keys are in all groups. */
const names = Array.from({ length: 100 }, (_, at) => `io:name:${at}`);

describe('ioredis', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await sharedCluster();
  });

  for (const protocol of [2, 3] as const) {
    describe(`Redis at a proxy, RESP${protocol}`, () => {
      let client: Redis;

      before(() => {
        client = new Redis({ host, port: cluster.server(protocol).basePort, protocol });
      });
      after(() => client.disconnect());

      it('reads, writes, counts and deletes', async () => {
        assert.equal(await client.set('io', 'value'), 'OK');
        assert.equal(await client.get('io'), 'value');
        assert.equal(await client.get('io:none'), null);
        assert.equal(await client.incrby('io:count', 5), 5);
        assert.equal(await client.append('io', '!'), 6);
        assert.equal(await client.exists('io'), 1);
        assert.equal(await client.del('io', 'io:count'), 2);
      });

      it('expires', async () => {
        await client.set('io:brief', 'x', 'EX', 100);
        const seconds = await client.ttl('io:brief');
        assert(seconds > 90 && seconds <= 100);
        assert.equal(await client.persist('io:brief'), 1);
        assert.equal(await client.ttl('io:brief'), -1);
      });

      it('pipelines, with an error in its place', async () => {
        const results = await client
          .pipeline()
          .set('io:pipe', 'text')
          .incr('io:pipe')
          .get('io:pipe')
          .exec();
        const [set, incr, get] = results!;
        assert.deepEqual(set, [null, 'OK']);
        assert.match(String(incr![0]), /value is not an integer/);
        assert.deepEqual(get, [null, 'text']);
      });

      it('keeps binary keys and values', async () => {
        await client.set(binary, binary);
        assert.deepEqual(await client.getBuffer(binary), binary);
      });

      it('runs 2,000 commands at once', async () => {
        const answers = await Promise.all(
          Array.from({ length: 2000 }, () => client.incr('io:many')),
        );
        assert.deepEqual(
          answers.toSorted((a, b) => a - b),
          answers,
        );
        assert.equal(await client.del('io:many'), 1);
      });

      it('writes, reads, scans and deletes keys of all groups in one command', async () => {
        await client.flushall();
        assert.equal(await client.mset(names.flatMap((name) => [name, `${name}!`])), 'OK');
        assert.deepEqual(await client.mget([...names, 'io:none']), [
          ...names.map((name) => `${name}!`),
          null,
        ]);
        const found: string[] = [];
        for await (const some of client.scanStream({ count: 10 })) found.push(...some);
        assert.deepEqual(found.toSorted(), names.toSorted());
        assert.equal(await client.dbsize(), names.length);
        assert.equal(await client.del(names), names.length);
      });

      it('has transactions on one slot, and WATCH', async () => {
        await client.watch('{io}:a');
        const results = await client.multi().set('{io}:a', 1).incr('{io}:a').get('{io}:b').exec();
        assert.deepEqual(results, [
          [null, 'OK'],
          [null, 2],
          [null, null],
        ]);
        await client.watch('{io}:a');
        await client.set('{io}:a', 'changed');
        assert.equal(await client.multi().get('{io}:a').exec(), null);
      });

      it('sees a Redis that stands alone', async () => {
        assert.match(await client.info(), /redis_mode:standalone/);
      });
    });
  }

  it('Redis sees nothing but a pause when a leader is killed', async () => {
    const { leader, proxy } = await leaderAndProxy(cluster, 2);
    const client = new Redis({ host, port: proxy.basePort });
    try {
      await countsDuring(
        () => leader.kill9().then(() => undefined),
        'io:pause',
        (key) => client.incr(key),
      );
    } finally {
      client.disconnect();
    }
    await leader.start();
    await cluster.converged();
  });

  describe('Cluster', () => {
    it('finds all from any replica and any proxy', async () => {
      const ports = cluster.servers.flatMap(({ basePort, number }) => [
        basePort,
        basePort + number,
      ]);
      for (const port of ports) {
        const client = new Cluster([{ host, port }]);
        try {
          assert.equal(await client.set(`seed:${port}`, 'x'), 'OK');
          assert.equal(await client.get(`seed:${port}`), 'x');
          assert.equal(client.nodes('master').length, 3);
          assert.equal(client.nodes('slave').length, 6);
        } finally {
          client.disconnect();
        }
      }
    });

    for (const protocol of [2, 3] as const) {
      it(`reads from replicas what was just written, RESP${protocol}`, async () => {
        const client = new Cluster([{ host, port: cluster.server(1).clientPort }], {
          scaleReads: 'slave',
          redisOptions: { protocol },
        });
        try {
          for (const round of ['1', '2', '3']) {
            const writeAndRead = async (name: string): Promise<string | null> => {
              await client.set(name, round);
              return client.get(name);
            };
            const values = await Promise.all(names.map(writeAndRead));
            assert(values.every((value) => value === round));
          }
        } finally {
          client.disconnect();
        }
      });
    }

    it('goes on when a server is killed', async () => {
      const seeds = cluster.servers.map(({ clientPort }) => ({ host, port: clientPort }));
      const client = new Cluster(seeds);
      // What it has to say of the server that is gone.
      client.on('error', () => undefined);
      try {
        const keys = names.map((name) => `${name}:survives`);
        const before = await Promise.all(keys.map((key) => client.incr(key)));
        assert(before.every((value) => value === 1));
        const { leader } = await leaderAndProxy(cluster, 3);
        await leader.kill9();
        const goOn = async (key: string): Promise<void> => {
          const value = await eventually('writes go on', () => client.incr(key));
          // It sends a command again whose connection broke: at least once, as with any Redis.
          assert(value > 1);
          assert.equal(await client.get(key), String(value));
        };
        await Promise.all(keys.map(goOn));
        await leader.start();
        await cluster.converged();
      } finally {
        client.disconnect();
      }
    });
  });
});
