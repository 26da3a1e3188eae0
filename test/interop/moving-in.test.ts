// `holt import --follow` under random writes. HOLT_SEED chooses other writes and faults.

import assert from 'node:assert/strict';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { pause } from './eventually.js';
import { assertSameContents } from './moving/contents.js';
import { during, library, lines, Moving, seed } from './moving/fixture.js';
import { counters, RandomWrites } from './moving/writes.js';

const avoided: Record<string, string[]> = {
  // 6.2.6 trims entries above the threshold if their ids are weeks apart, and a failed
  // HINCRBYFLOAT leaves an empty hash.
  'Redis 6': ['MINID', 'inf', '-inf'],
  // Holt lowers the times of fields that are thousands of years ahead.
  'Valkey 9.1': ['70368744177664', '99999999999999'],
};

describe(`Following a running server, seed ${seed}`, () => {
  const moving = new Moving({ hasElections: true, groupCount: 3 });

  for (const name of ['Redis 6', 'Redis 7', 'Redis 8.8', 'Valkey 9.1'] as const) {
    it(`ends equal to ${name}${name === 'Redis 8.8' ? '' : ' [slow]'}`, async () => {
      const { redis, url } = await moving.redis(name);
      const writes = new RandomWrites(seed, avoided[name]);
      const write = async (count: number) => {
        for (let at = 0; at < count; at++)
          await Promise.all([redis.pipeline(writes.next()), pause(2)]);
      };
      await write(60);
      await redis.call(...library(1));
      const importer = await moving.importer(url).prints(/^following/m);
      await write(150);
      await redis.pipeline([
        ...lines('MULTI', 'SWAPDB 0 1', 'SELECT 1', 'RENAME counter:1 moved', 'EXEC', 'SELECT 0'),
        library(2),
      ]);
      await write(30);
      // Comparing all keys again and again would take the processors from the import.
      await redis.call('SET', 'last', 1);
      await moving
        .replies('GET last', '1')
        .finally(() => assert.doesNotMatch(importer.output, /stopped/));
      const detail = { hasExactTimes: name !== 'Redis 6', hasFieldTimes: name.includes('.') };
      await assertSameContents(moving.holt, redis, detail).finally(() =>
        assert.doesNotMatch(importer.output, /stopped|again/),
      );
      await moving.run(`compare ${url}`, 0, /no differences/);
      await moving.run(`cutover ${url}`, 0, /accepts writes, after a pause/);
      assert.equal(await importer.exited, 0);
      for (const reply of await redis.pipeline(lines('SET k v', "EVAL redis.call('incr','k') 0"))) {
        assert.match(String(reply), /NOREPLICAS|NOPERM/);
      }
    });
  }

  it('applies each write once while the importer, leaders and links are killed [slow]', async () => {
    const { redis, port } = await moving.redis('Redis 8.8', '--repl-backlog-size 100mb');
    const { cluster } = moving;
    const relay = await moving.relay(port);
    const url = `redis://127.0.0.1:${relay.port}`;
    const [writes, random] = [new RandomWrites(seed), new SeededRandom(seed)];
    let importer = await moving.importer(url).prints(/^following/m);
    const faults = [
      async () => {
        assert.equal(await importer.stop(), null, importer.output);
        await moving.connect();
        relay.bytesLeft = Number.POSITIVE_INFINITY;
        importer = await moving.importer(url).prints(/^following/m);
      },
      async () => {
        const { server } = await cluster.leaderOf(random.pick(cluster.groups));
        server.killIfRunning();
        await Promise.all([server.exited(), pause(random.below(1500))]);
        await server.start();
      },
      async () => {
        relay.bytesLeft = random.below(20_000);
        await moving.connect();
        await moving.holt.call('CLIENT', 'KILL', 'TYPE', 'normal');
      },
    ];
    await during(
      () => Promise.all([redis.pipeline(writes.next()), pause(15)]),
      async () => {
        for (const fault of [...faults, ...Array.from({ length: 12 }, () => random.pick(faults))]) {
          await pause(random.below(600));
          await fault();
        }
      },
    );
    relay.bytesLeft = Number.POSITIVE_INFINITY;
    await moving.connect();
    await moving.run(`cutover ${url} --timeout 60`, 0, /accepts writes/);
    assert.deepEqual(
      await moving.holt.call('MGET', ...counters),
      counters.map(() => `${writes.increments}`),
    );
    await assertSameContents(moving.holt, redis, { hasExactTimes: true, hasFieldTimes: true });
    assert.match(String(await redis.call('INFO', 'stats')), /^sync_full:1\r/m);
    await cluster.converged();
  });

  it('shows a transaction in all groups at once [slow]', async () => {
    const { redis, url } = await moving.redis();
    await moving.importer(url).prints(/^following/m);
    await during(
      () =>
        Promise.all([
          redis.pipeline(lines('MULTI', 'INCR a', 'INCR b', 'INCR c', 'EXEC')),
          pause(1),
        ]),
      async () => {
        for (const seen = new Set(); seen.size < 30;) {
          const [a, b, c] = (await moving.holt.call('MGET', 'a', 'b', 'c')) as string[];
          assert.deepEqual([b, c], [a, a]);
          seen.add(a);
        }
        await moving.run(`compare ${url}`, 0, /no differences/);
      },
    );
  });
});
