// Three servers as a cache: much more is written than they may hold.

import assert from 'node:assert/strict';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const MiB = 1024 * 1024;
const limitBytes = 10 * MiB;
const valueBytes = 2000;
const batch = 100;
const outOfMemory = "-OOM command not allowed when used memory > 'maxmemory'.";

describe('Holt as a cache', () => {
  let cluster: ClusterUnderTest;
  /** At the base port of the first server. */
  let client: RespConnection;
  let written = 0;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      hasElections: true,
      groupCount: 3,
      serverArguments: ['--maxmemory', '10mb', '--maxmemory-policy', 'allkeys-lfu'],
    });
    await cluster.spreadLeaders();
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  async function configure(servers: readonly ServerUnderTest[], ...words: string[]): Promise<void> {
    for (const { basePort } of servers) {
      const connection = await RespConnection.open(basePort);
      assert.equal(await connection.call('CONFIG', 'SET', ...words), 'OK');
      connection.close();
    }
  }

  async function infoOf({ basePort }: ServerUnderTest): Promise<(name: string) => number> {
    const connection = await RespConnection.open(basePort);
    const text = String(await connection.call('INFO'));
    connection.close();
    return (name) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(text)?.[1]);
  }

  /** Writes new keys, and returns the first error. */
  async function write(bytes: number, ...options: string[]): Promise<string | undefined> {
    const value = 'v'.repeat(valueBytes);
    for (const end = written + bytes / valueBytes; written < end; written += batch) {
      const sets = Array.from({ length: batch }, (_, at) => {
        return ['SET', `key:${written + at}`, value, ...options];
      });
      const answers = (await client.pipeline(sets)).map(String);
      const error = answers.find((answer) => answer !== 'OK');
      if (error !== undefined) return error;
    }
    return undefined;
  }

  /** Returns when the leaders have heard it from all servers. */
  async function liftLimits(): Promise<void> {
    await configure(cluster.servers, 'maxmemory', '0');
    const evictedCount = async (): Promise<number> => {
      await client.call('DBSIZE');
      return (await infoOf(cluster.server(1)))('evicted_keys');
    };
    await eventually('there are no limits', async () => {
      const before = await evictedCount();
      return (await write(limitBytes)) === undefined && (await evictedCount()) === before;
    });
  }

  it('takes five times its limit, stays within it, and keeps what is used', async () => {
    // By frequency, because all keys may be of the same second here.
    await client.call('SET', 'hot', 'value');
    let mostBytes = 0;
    for (let part = 0; part < 50; part += 1) {
      assert.equal(await write(limitBytes / 10), undefined);
      assert.equal(await client.call('GET', 'hot'), 'value', `after ${written} keys`);
      for (const server of cluster.servers) {
        mostBytes = Math.max(mostBytes, (await infoOf(server))('used_memory_dataset'));
      }
    }
    assert(mostBytes < 1.1 * limitBytes, `a server had ${mostBytes} bytes`);
    await eventually('every key is there or was evicted', async () => {
      const info = await infoOf(cluster.server(1));
      assert.equal(info('maxmemory'), limitBytes);
      assert(info('used_memory_dataset') > 0.8 * limitBytes);
      return info('evicted_keys') + Number(await client.call('DBSIZE')) === written + 1;
    });
    await cluster.converged();
  });

  it('goes on when a server is lost, and when it is back [slow]', async () => {
    const lost = cluster.server(3);
    await lost.kill9();
    await eventually('writes are taken again', async () => {
      return (await write(batch * valueBytes)) === undefined;
    });
    assert.equal(await write(2 * limitBytes), undefined);
    await lost.start();
    await cluster.converged(60_000);
    assert.equal(await write(limitBytes), undefined);
    await cluster.converged();
    for (const server of cluster.servers) {
      const bytes = (await infoOf(server))('used_memory_dataset');
      assert(bytes < 1.1 * limitBytes, `server ${server.number} has ${bytes} bytes`);
    }
  });

  it('refuses what needs memory by noeviction, and nothing else', async () => {
    await configure(cluster.servers, 'maxmemory-policy', 'noeviction');
    const areFull = async (): Promise<boolean> => {
      if ((await write(limitBytes)) !== outOfMemory) return false;
      const sets = Array.from({ length: 100 }, (_, at) => ['SET', `{${at}}`, 'v']);
      return (await client.pipeline(sets)).every((answer) => String(answer) === outOfMemory);
    };
    // A leader goes on evicting until it has heard of the policy from all servers, by heartbeats.
    await eventually('all groups are full, and stay so', async () => {
      if (!(await areFull())) return false;
      await pause(1000);
      return await areFull();
    });
    const full = 'full';
    assert.equal(await client.call('GET', full), null);
    assert.equal(await client.call('DEL', full), 0);
    assert.equal(await client.call('EXPIRE', full, '100'), 0);
    const transaction = [['MULTI'], ['SET', full, 'v'], ['EXEC']];
    const answers = (await client.pipeline(transaction)).map(String);
    // The leader of the group finds out, when the proxy passes the transaction on.
    assert.match(answers.join('\n'), /^OK\nQUEUED\n-.*OOM command not allowed when used memory/);
    const release = "return redis.call('DEL', KEYS[1])";
    const grow = "return redis.pcall('SET', KEYS[1], 'v')";
    assert.equal(await client.call('EVAL', release, '1', full), 0);
    assert.equal(await client.call('EVAL', grow, '1', full), outOfMemory);
    const scripts = [['MULTI'], ['EVAL', release, '1', full], ['EVAL', grow, '1', full], ['EXEC']];
    assert.deepEqual((await client.pipeline(scripts)).at(-1), [0, outOfMemory]);
    const slot = Number(await client.call('CLUSTER', 'KEYSLOT', full));
    for (const group of cluster.groups) {
      const leader = await cluster.leaderOf(group);
      const connection = await leader.connect();
      const refusal = String((await connection.pipeline([['MULTI'], ['SET', full, 'v']]))[1]);
      assert(refusal === outOfMemory || refusal.startsWith(`-MOVED ${slot} `), refusal);
      assert.match(String(await connection.call('EXEC')), /^-EXECABORT /);
      connection.close();
    }
    await client.call('FLUSHALL');
    assert.equal(await write(limitBytes / 10), undefined);
  });

  it('evicts only keys with an expiry by a volatile policy [slow]', async () => {
    await configure(cluster.servers, 'maxmemory-policy', 'volatile-ttl');
    await client.call('FLUSHALL');
    const first = written;
    assert.equal(await write(limitBytes / 2), undefined);
    const lasting = written - first;
    assert.equal(await write(2 * limitBytes, 'EX', '1000'), undefined);
    const names = Array.from({ length: lasting }, (_, at) => `key:${first + at}`);
    assert.equal(await client.call('EXISTS', ...names), lasting);
    assert.equal(await write(limitBytes), outOfMemory);
  });

  it('has the limit of a single server for all groups, with the policy there [slow]', async () => {
    await liftLimits();
    await configure([cluster.server(2)], 'maxmemory', '5mb', 'maxmemory-policy', 'allkeys-random');
    assert.equal(await write(2 * limitBytes), undefined);
    await eventually('the other servers have as little', async () => {
      for (const server of cluster.servers) {
        if ((await infoOf(server))('used_memory_dataset') > 5.5 * MiB) return false;
      }
      return true;
    });
  });

  it('knows when a key was used last, whichever way it was', async () => {
    await liftLimits();
    await client.call('FLUSHALL');
    await client.call('SET', 'k', 'v');
    const idle = async (): Promise<number> => Number(await client.call('OBJECT', 'IDLETIME', 'k'));
    await eventually('two seconds pass', async () => (await idle()) >= 2);
    await client.call('CLIENT', 'NO-TOUCH', 'ON');
    assert.equal(await client.call('GET', 'k'), 'v');
    await client.pipeline([
      ['DEL', 'none'],
      ['GET', 'k'],
    ]);
    assert((await idle()) >= 2);
    await client.call('CLIENT', 'NO-TOUCH', 'OFF');
    assert.equal(await client.call('GET', 'k'), 'v');
    assert((await idle()) <= 1);
  });
});
