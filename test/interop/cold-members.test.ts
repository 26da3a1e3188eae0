// Three servers with a hash, a set and a sorted set that are larger than their memory.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const count = 50_000;
/** They are in slot 3300, which the first group has. */
const [hash, set, zset] = ['{b}hash', '{b}set', '{b}zset'] as const;
const nameOf = (number: number) => `member:${number}`.padEnd(60, '.');
const numbers = Array.from({ length: count }, (_, number) => number);
const some = numbers.filter((number) => number % 97 === 0 && number < count - 2000);

async function countOf(server: ServerUnderTest, field: string): Promise<number> {
  return Number((await server.info('memory')).get(field));
}

describe('Large collections beyond memory', function () {
  this.timeout(300_000);
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  /** What each sampled member has got in addition to its number. */
  let added = 0;

  async function untilCold(): Promise<void> {
    for (const server of cluster.servers) {
      await eventually('most members are cold', async () => {
        return (await countOf(server, 'cold_data_bytes')) > 150 * count;
      });
    }
  }

  async function addToSome(): Promise<void> {
    added += 1;
    const replies = await client.pipeline(
      some.flatMap((number) => [
        ['HINCRBY', hash, nameOf(number), 1],
        ['ZINCRBY', zset, 1, nameOf(number)],
      ]),
    );
    assert.deepEqual(
      replies.map(Number),
      some.flatMap((number) => [number + added, number + added]),
    );
  }

  async function assertWhole(): Promise<void> {
    const found: string[] = [];
    for (let cursor = '0'; found.length === 0 || cursor !== '0';) {
      const reply = (await client.call('SSCAN', set, cursor, 'COUNT', 2000)) as [string, string[]];
      found.push(...reply[1]);
      cursor = reply[0];
    }
    assert.deepEqual(found, numbers.map(nameOf));
    const expected = some.map((number) => String(number + added));
    assert.deepEqual(await client.call('HMGET', hash, ...some.map(nameOf)), expected);
    assert.deepEqual(await client.call('ZMSCORE', zset, ...some.map(nameOf)), expected);
    assert.deepEqual(await client.call('ZREVRANGE', zset, 0, 0), [nameOf(count - 1)]);
    assert.deepEqual(
      [await client.call('HLEN', hash), await client.call('ZCARD', zset)],
      [count, count],
    );
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({
      groupCount: 2,
      serverArguments: ['--value-memory', '6mb'],
    });
    client = await RespConnection.open(cluster.server(1).basePort);
    for (const [name, key, wordsOf] of [
      ['HSET', hash, (number: number) => [nameOf(number), number]],
      ['SADD', set, (number: number) => [nameOf(number)]],
      ['ZADD', zset, (number: number) => [number, nameOf(number)]],
    ] as const) {
      for (let at = 0; at < count; at += 1000) {
        const words = numbers.slice(at, at + 1000).flatMap<string | number>(wordsOf);
        assert.equal(await client.call(name, key, ...words), 1000);
      }
    }
    await untilCold();
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('are read, scanned and changed by fetches, and are equal on all replicas', async () => {
    const before = await Promise.all(
      cluster.servers.map((it) => countOf(it, 'cold_blocking_reads')),
    );
    await addToSome();
    await assertWhole();
    for (const [at, server] of cluster.servers.entries()) {
      const blocking = (await countOf(server, 'cold_blocking_reads')) - before[at]!;
      assert(blocking < some.length / 10, `${blocking} reads have blocked`);
    }
    await cluster.converged();
  });

  it('are refused to a command that needs too many of them, before it is logged', async () => {
    await untilCold();
    assert.match(String(await client.call('SPOP', set, count)), /OOM .* in parts/);
    const replies = await client.pipeline([['MULTI'], ['SPOP', set, count], ['EXEC']]);
    assert.match(replies.map(String).join().slice(0, 500), /OOM .* in parts/);
    const overGroups = [['MULTI'], ['SET', 'a', 1], ['SPOP', set, count], ['EXEC']];
    assert.match((await client.pipeline(overGroups)).map(String).join(), /OOM .* in parts/);
    assert.equal(await client.call('EXISTS', 'a'), 0);
    assert.equal(await client.call('SCARD', set), count);
  });

  it('report their changes to a feed, with the old values [slow]', async () => {
    await untilCold();
    await client.call('HOLT', 'FEED', 'CREATE', 'feed', 'PREFIX', hash, 'VALUES', 'BOTH');
    for (const change of [5, -5]) await client.call('HINCRBY', hash, nameOf(1), change);
    await eventually('the events arrive', async () => (await client.call('XLEN', 'feed')) === 2);
    const [[, fields]] = (await client.call('XRANGE', 'feed', '-', '+')) as [[string, string[]]];
    const shown = (name: string) => fields[fields.indexOf(`${name}:${nameOf(1)}`) + 1];
    assert.deepEqual([shown('old'), shown('new')], ['1', '6']);
    await client.call('HOLT', 'FEED', 'DROP', 'feed');
    await client.call('DEL', 'feed');
  });

  it('come back whole from an export, and by an undo [slow]', async () => {
    const { address, baseAddress, directory } = cluster.server(1);
    const file = join(cluster.directory, 'dump.rdb');
    const succeeds = async (...args: string[]) => {
      const { code, stderr } = await runHolt(args);
      assert.equal(code, 0, stderr);
    };
    await untilCold();
    await succeeds('export', '--connect', address, '--to', file);
    await client.call('FLUSHALL');
    await succeeds('undo', '--until', 'before:last', '--yes', '--dir', directory);
    await untilCold();
    await assertWhole();
    await client.call('FLUSHALL');
    await succeeds('import', file, '--to', baseAddress);
    await untilCold();
    await assertWhole();
  });

  it('move to another group while they change [slow]', async () => {
    const source = await cluster.leaderOf(1);
    await eventually('the move is recorded', async () =>
      String(await client.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', 2, 3300, 3300)).includes(
        'revision',
      ),
    );
    do {
      await addToSome();
      // A move leaves most of the time to clients that want all of it.
      await sleep(500);
    } while ((await source.call('DBSIZE')) !== 0);
    assert(added > 2);
    await assertWhole();
    await cluster.converged();
  });

  it('survive a restart of all servers, and are in a backup [slow]', async () => {
    client.close();
    for (const server of cluster.servers) await server.stop();
    for (const server of cluster.servers) await server.start();
    for (const group of [1, 2]) await cluster.leaderOf(group);
    client = await RespConnection.open(cluster.server(1).basePort);
    await untilCold();
    await assertWhole();
    const to = join(cluster.directory, 'backup');
    const backup = await runHolt(['backup', '--connect', cluster.server(1).address, '--to', to]);
    assert.equal(backup.code, 0, backup.stderr);
    assert.equal((await runHolt(['verify', to])).code, 0);
  });
});
