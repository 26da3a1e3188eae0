import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { RespConnection } from './resp-connection.js';

describe('A pipeline that repeats a command', () => {
  let cluster: ClusterUnderTest;
  let base: RespConnection;
  let replica: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 2 });
    base = await RespConnection.open(cluster.server(1).basePort);
    replica = await RespConnection.open((await cluster.leaderOf(1)).clientPort);
    // Group 1 has b and c, and group 2 has a.
    for (const name of 'abc') assert.equal(await base.call('SET', name, name), 'OK');
  });
  after(() => {
    base?.close();
    replica?.close();
    cluster?.dispose();
  });

  const getAll = (connection: RespConnection, names: readonly string[]) =>
    connection.pipeline(names.map((name) => ['GET', name]));

  it('gets MOVED for exactly the keys of another group', async () => {
    const [b, c, a, again] = await getAll(replica, [...'bcab']);
    assert.deepEqual([b, c, again].map(String), [...'bcb']);
    assert.match(JSON.stringify(a), /MOVED 15495 /);
    assert.deepEqual((await getAll(base, [...'bcab'])).map(String), [...'bcab']);
  });

  it('writes each key in its own group', async () => {
    const increments = [...'bcab'].map((tag) => ['INCR', `{${tag}}count`]);
    const [b, c, a, again] = await replica.pipeline(increments);
    assert.deepEqual([b, c, again], [1, 1, 2]);
    assert.match(JSON.stringify(a), /MOVED 15495 /);
    assert.deepEqual(await base.pipeline(increments), [3, 2, 1, 4]);
  });

  it('has each key checked for a restricted user', async () => {
    await base.call('ACL', 'SETUSER', 'limited', 'on', '>secret', '~own', '+@all');
    const client = await RespConnection.open(cluster.server(1).basePort);
    try {
      await client.call('AUTH', 'limited', 'secret');
      const [own, other] = await client.pipeline(['own', 'other'].map((name) => ['INCR', name]));
      assert.equal(own, 1);
      assert.match(JSON.stringify(other), /NOPERM/);
    } finally {
      client.close();
    }
  });

  it('is counted read by read', async () => {
    await replica.call('CONFIG', 'RESETSTAT');
    await getAll(replica, Array(50).fill('b'));
    const info = String(await replica.call('INFO', 'stats', 'commandstats'));
    assert.match(info, /^cmdstat_get:calls=50,/m);
    assert.match(info, /^keyspace_hits:50\r$/m);
  });

  it('gets values of all sizes intact', async () => {
    const values = [10, 4096, 9000, 300, 20_000, 2_000_000, 7].map((length, at) =>
      String(at).repeat(length),
    );
    const names = values.map((_, at) => `{b}${at}`);
    await base.call('SELECT', 16);
    for (const connection of [replica, base]) {
      for (const [at, name] of names.entries()) await connection.call('SET', name, values[at]!);
      assert.deepEqual((await getAll(connection, names)).map(String), values);
    }
  });
});
