// Three servers with a queue that is several times as large as their memory for values.

import assert from 'node:assert/strict';
import { keySlot } from '../../sqlite-sm/index.js';
import { Application } from './application.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { leaderAndProxy } from './uninterrupted.js';

const serverArguments = ['--value-memory', '12mb'];
const coldBytesMin = 30_000_000;

async function untilCold(cluster: ClusterUnderTest): Promise<void> {
  for (const server of cluster.servers) {
    await eventually('most jobs are cold', async () => {
      return Number((await server.info('memory')).get('cold_data_bytes')) > coldBytesMin;
    });
  }
}

describe('A partly cold list', function () {
  this.timeout(300_000);
  const key = 'b';
  const length = 25_000;
  const jobOf = (id: number) => `${id}`.padEnd(2000, `.${id}`);
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  let pushed = 0;
  let popped = 0;
  const push = () => ['LPUSH', key, jobOf(pushed++)];

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 2, serverArguments });
    client = await RespConnection.open(cluster.server(1).basePort);
    while (pushed < length) await client.pipeline(Array.from({ length: 500 }, push));
    await untilCold(cluster);
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('moves to another group while it is pushed to and consumed [slow]', async () => {
    const slot = keySlot(Buffer.from(key));
    const hasArrived = async () => (await (await cluster.leaderOf(2)).call('LLEN', key)) === length;
    assert(!(await hasArrived()));
    await eventually('the move is recorded', async () =>
      String(await client.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', 2, slot, slot)).includes(
        'revision',
      ),
    );
    do {
      assert.equal(await client.call(...push()), length + 1);
      assert.deepEqual(await client.call('BRPOP', key, 1), [key, jobOf(popped++)]);
    } while (!(await hasArrived()));
    assert(popped > 1);
    await cluster.converged();
    await untilCold(cluster);
  });

  it('is drained in order after a restart of all servers', async () => {
    client.close();
    for (const server of cluster.servers) await server.stop();
    for (const server of cluster.servers) await server.start();
    for (const group of [1, 2]) await cluster.leaderOf(group);
    client = await RespConnection.open(cluster.server(1).basePort);
    assert.equal(await client.call('LINDEX', key, length / 2), jobOf(pushed - 1 - length / 2));
    while (popped < pushed) {
      assert.deepEqual(
        await client.pipeline(Array(100).fill(['RPOP', key])),
        Array.from({ length: 100 }, () => jobOf(popped++)),
      );
    }
    assert.equal(await client.call('EXISTS', key), 0);
    await cluster.converged();
  });
});

describe('Sidekiq with a backlog of four times the memory for values [slow]', function () {
  this.timeout(300_000);
  const jobs = 10_000;
  let cluster: ClusterUnderTest;
  let sidekiq: Application | undefined;

  after(() => {
    sidekiq?.stop();
    cluster?.dispose();
  });

  it('does each job once, although the leader is killed', async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, serverArguments });
    const { leader, proxy } = await leaderAndProxy(cluster, 1);
    const ports = cluster.servers.filter((each) => each !== leader).map((each) => each.basePort);
    sidekiq = new Application('/usr/bin/ruby', 'sidekiq_backlog.rb', [jobs, 5000, ...ports]);
    await untilCold(cluster);
    await sidekiq.progresses(10);
    await leader.kill9();
    await cluster.leaderOf(1);
    const client = await RespConnection.open(proxy.basePort);
    const left = await client.call('LLEN', 'queue:default');
    client.close();
    assert(Number(left) > jobs / 4, `only ${left} jobs were left at the failover`);
    await sidekiq.endsWell();
  });
});
