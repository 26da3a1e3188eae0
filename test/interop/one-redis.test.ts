// Base ports of real servers with three groups answer as one Redis.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** `b`, `c` and `a` are in groups 1, 2 and 3. */
describe('Two base ports of three groups', function () {
  this.timeout(180_000);
  let cluster: ClusterUnderTest;
  let one: RespConnection;
  let other: RespConnection;

  function open(server: number): Promise<RespConnection> {
    return eventually('a base port', () => RespConnection.open(cluster.server(server).basePort));
  }

  async function connect(): Promise<void> {
    [one, other] = [await open(1), await open(2)];
    for (const client of [one, other]) {
      await eventually('all groups take transactions', async () => {
        return Array.isArray(await exec(client, ['DBSIZE'])) || undefined;
      });
    }
  }

  async function exec(client: RespConnection, ...commands: string[][]): Promise<unknown> {
    return (await client.pipeline([['MULTI'], ...commands, ['EXEC']])).at(-1);
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    await connect();
  });
  after(() => {
    one.close();
    other.close();
    cluster.dispose();
  });

  it('know the scripts that EVAL has run at either, also after a flush at the other', async () => {
    const source = 'return 7';
    const sha1 = createHash('sha1').update(source).digest('hex');
    for (let round = 0; round < 2; round += 1) {
      assert.deepEqual(await other.call('SCRIPT', 'EXISTS', sha1), [0]);
      // Sooner than a proxy sends a script again by itself.
      await within(8000, 'all groups know the script', async () => {
        assert.equal(await one.call('EVAL', source, 0), 7);
        return String(await other.call('SCRIPT', 'EXISTS', sha1)) === '1' || undefined;
      });
      for (const key of 'abc') assert.equal(await other.call('EVALSHA', sha1, 1, key), 7);
      assert.equal(await other.call('SCRIPT', 'FLUSH'), 'OK');
    }
  });

  it('flush all groups in a transaction but not in a script, on every replica', async () => {
    await one.pipeline([...'abc'].map((key) => ['HSET', key, 'old', '1']));
    const refusal = await one.call('EVAL', "return redis.call('flushdb')", 0);
    assert.match(String(refusal), /^-ERR FLUSHDB in a script would cover only/);
    assert.deepEqual(await exec(one, ['DBSIZE'], ['FLUSHALL'], ['HSET', 'a', 'new', '1']), [
      3,
      'OK',
      1,
    ]);
    await cluster.converged();
    for (const server of cluster.servers) await server.kill9();
    await Promise.all(cluster.servers.map((server) => server.start()));
    await connect();
    assert.deepEqual(await exec(other, ['KEYS', '*'], ['HKEYS', 'a']), [['a'], ['new']]);
  });
});
