// The work budget on real servers: BullMQ's drain(), a failover, and a server of release 0.23.2.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Queue } from 'bullmq';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('The work budget', function () {
  this.timeout(600_000);
  let cluster: ClusterUnderTest;
  let client: RespConnection;

  async function start(options: object = {}): Promise<void> {
    cluster = await ClusterUnderTest.start(options);
    client = await RespConnection.open(cluster.server(1).basePort);
    await eventually('all groups serve', async () => (await client.call('DBSIZE')) === 0);
  }

  afterEach(() => {
    client?.close();
    cluster?.dispose();
  });

  /** The keys that `Queue.addBulk` would write, in a fraction of its time. */
  async function addJobs(first: number, count: number): Promise<void> {
    const script = `for id = tonumber(ARGV[1]), tonumber(ARGV[2]) do
      redis.call('HSET', 'bull:{mail}:' .. id, 'name', 'send', 'data', '{}', 'opts', '{}',
        'timestamp', '1700000000000', 'delay', 0, 'priority', 0)
      redis.call('LPUSH', KEYS[1], id)
    end`;
    for (let from = first; from < first + count; from += 10_000) {
      const reply = await client.call('EVAL', script, 1, 'bull:{mail}:wait', from, from + 9999);
      assert.equal(reply, null);
    }
  }

  async function upgrade(server: ServerUnderTest): Promise<void> {
    assert.equal(await server.stop(), 0);
    server.program = mainPath;
    await server.start();
    await cluster.converged();
  }

  async function termOf(): Promise<number> {
    const term = Number((await (await cluster.leader()).info()).get('raft_term'));
    assert(term > 0);
    return term;
  }

  it('is set in all groups by administrators only, and outlasts a failover', async () => {
    await start({ groupCount: 2 });
    await client.call('ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all', '-@admin');
    assert.equal(await client.call('HOLT', 'SET-WORK-BUDGET', 8), 'OK');
    assert.equal(await client.call('AUTH', 'app', 'secret'), 'OK');
    assert.match(String(await client.call('HOLT', 'SET-WORK-BUDGET', 1)), /^-NOPERM/);
    const inScript = "return redis.call('HOLT', 'SET-WORK-BUDGET', 1)";
    assert.match(String(await client.call('EVAL', inScript, 0)), /^-ERR/);
    client.close();

    const leader = await cluster.leader();
    await leader.kill9();
    client = await RespConnection.open(cluster.servers.find((each) => each !== leader)!.basePort);
    await eventually('the new leaders have it', async () => {
      return String(await client.call('HOLT', 'WORK-BUDGET')) === '8,8';
    });
    assert.equal(await client.call('HOLT', 'SET-WORK-BUDGET', 1), 'OK');
    await leader.start();
    await cluster.converged();
    assert.deepEqual(await client.call('HOLT', 'WORK-BUDGET'), [1, 1]);
  });

  it('is refused with a server of 0.23.2, like the conditions of EXEC [slow]', async () => {
    await start({ program: join(releasedBuild('0.23.2'), 'src/holt.cjs') });
    client.close();
    for (const server of cluster.servers.slice(0, 2)) await upgrade(server);
    client = await RespConnection.open(cluster.server(1).basePort);
    const reason = 'unknown command or database: not all servers of the group know it';
    const cases = [
      // The proxy does not send the transaction to a leader that could not read it.
      { leader: 3, refusal: `-EXECABORT Transaction discarded because of: ${reason}` },
      // An upgraded leader gets it, and refuses it because of server 3.
      { leader: 2, refusal: `-ERR ${reason}` },
    ];
    for (const { leader, refusal } of cases) {
      await cluster.makeLeader(leader);
      // After this write, the proxy is linked to the new leader.
      await eventually('it writes', async () => (await client.call('SET', 'b', 1)) === 'OK');
      assert.match(
        String(await client.call('HOLT', 'SET-WORK-BUDGET', 2)),
        /^-ERR unknown command/,
      );
      const conditional = [['MULTI'], ['SET', 'a', 1], ['EXEC', 'XX', 'b']];
      assert.equal(String((await client.pipeline(conditional)).at(-1)), refusal);
      assert.equal(await client.call('EXISTS', 'a'), 0);
    }
    await upgrade(cluster.server(3));
    await eventually('it is accepted', async () => {
      return (await client.call('HOLT', 'SET-WORK-BUDGET', 2)) === 'OK';
    });
    await cluster.converged();
  });

  it('lets drain() remove 500,000 jobs, and 700,000 once it is doubled [slow]', async () => {
    await start();
    const connection = { host: '127.0.0.1', port: cluster.server(1).basePort };
    const queue = new Queue('{mail}', { connection });
    try {
      const term = await termOf();
      await addJobs(1, 500_000);
      await queue.drain();
      assert.equal(await queue.getWaitingCount(), 0);

      await addJobs(1, 700_000);
      await assert.rejects(queue.drain(), /HOLT SET-WORK-BUDGET/);
      assert.equal(await queue.getWaitingCount(), 700_000);
      assert.equal(await client.call('HOLT', 'SET-WORK-BUDGET', 2), 'OK');
      await queue.drain();
      assert.equal(await queue.getWaitingCount(), 0);
      assert.equal(await client.call('EXISTS', 'bull:{mail}:700000'), 0);
      await cluster.converged();
      assert.equal(await termOf(), term);
    } finally {
      await queue.close();
    }
  });

  it('ends an endless script at its highest value, without an election [slow]', async () => {
    await start();
    const term = await termOf();
    await client.call('HOLT', 'SET-WORK-BUDGET', 8);
    const reply = await client.call('EVAL', 'while true do end', 0);
    assert.match(String(reply), /needs more than 400000000 steps/);
    await cluster.converged();
    assert.equal(await termOf(), term);
  });
});
