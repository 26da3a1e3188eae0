// Limits that libraries reach without being asked to, at base ports of one group and of three.

import assert from 'node:assert/strict';
import net from 'node:net';
import { join } from 'node:path';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

for (const groupCount of [1, 3]) {
  describe(`A base port of ${groupCount} groups`, function () {
    this.timeout(180_000);
    let cluster: ClusterUnderTest;
    let client: RespConnection;

    async function exec(count: number, commandOf: (at: number) => (string | number)[]) {
      const commands = Array.from({ length: count }, (_, at) => commandOf(at));
      return (await client.pipeline([['MULTI'], ...commands, ['EXEC']])).at(-1);
    }

    /** The last bytes of the replies to a transaction, which is too long for the tests' parser. */
    async function endOfIncrements(count: number): Promise<string> {
      const socket = net.connect(cluster.server(1).basePort, '127.0.0.1');
      socket.write(`MULTI\r\n${'*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n'.repeat(count)}EXEC\r\nPING\r\n`);
      let end = '';
      for await (const chunk of socket) {
        end = (end + chunk).slice(-200);
        if (end.endsWith('+PONG\r\n')) break;
      }
      return end;
    }

    before(async () => {
      cluster = await ClusterUnderTest.start({ groupCount });
      client = await RespConnection.open(cluster.server(1).basePort);
      await eventually('all groups serve', async () =>
        Array.isArray(await exec(1, () => ['DBSIZE'])),
      );
    });
    afterEach(() => client.call('FLUSHALL'));
    after(() => {
      client?.close();
      cluster?.dispose();
    });

    it("runs a transaction of 30,000 SETs, as Keyv's setMany sends it", async () => {
      const replies = await exec(30_000, (at) => ['SET', `key:${at}`, at]);
      assert.deepEqual(replies, Array(30_000).fill('OK'));
      assert.equal(await client.call('DBSIZE'), 30_000);
    });

    it('runs 100,000 PUBLISHes in one transaction, which is what a pipeline of redis-py is', async () => {
      const replies = await exec(100_000, (at) => ['PUBLISH', 'news', at]);
      assert.deepEqual(replies, Array(100_000).fill(0));
    });

    it('runs half a million tiny commands at once, and refuses a million [slow]', async () => {
      assert.match(await endOfIncrements(500_000), /:499999\r\n:500000\r\n/);
      assert.match(await endOfIncrements(1_000_000), /-EXECABORT/);
      assert.equal(await client.call('GET', 'n'), '500000');
      await cluster.converged();
    });

    it('passes a long argument to a script as a key, but does not let it become one', async () => {
      const long = 't'.repeat(70_000);
      const counts = "redis.call('INCRBY', KEYS[1], #KEYS[2]) return #KEYS[2]";
      assert.equal(await client.call('EVAL', counts, 2, 'sum', long), 70_000);
      assert.equal(await client.call('EVAL_RO', 'return #KEYS[1]', 1, long), 70_000);
      const stores = "redis.call('DEL', KEYS[1]) return redis.call('SET', KEYS[2], 1)";
      assert.match(String(await client.call('EVAL', stores, 2, 'sum', long)), /key is longer/);
      assert.deepEqual(await client.call('KEYS', '*'), ['sum']);
    });

    it('takes a declared key of 60 MB [slow]', async () => {
      const long = Buffer.alloc(60_000_000, 't');
      assert.equal(await client.call('EVAL', 'return #KEYS[1]', 1, long), long.length);
      await cluster.converged();
    });

    it('denies being a cluster with base-port-cluster no, and can still be backed up', async () => {
      const server = cluster.server(1);
      assert.match(String(await client.call('CLUSTER', 'INFO')), /cluster_state:ok/);
      await client.call('CONFIG', 'SET', 'base-port-cluster', 'no');
      for (const subcommand of ['INFO', 'SLOTS', 'SHARDS', 'NODES']) {
        assert.match(String(await client.call('CLUSTER', subcommand)), /cluster support disabled/);
      }
      assert.match(String(await server.call('CLUSTER', 'INFO')), /cluster_state:ok/);
      const to = join(cluster.directory, 'backup');
      for (const args of [['backup', '--to', to], ['history']]) {
        const { code, stderr } = await runHolt([...args, '--connect', server.baseAddress]);
        assert.equal(code, 0, stderr);
      }
    });
  });
}
