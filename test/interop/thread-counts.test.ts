import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { callAt, TransferLoad } from '../released/transfer-load.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';

describe('Numbers of threads', function () {
  this.timeout(400_000);

  let cluster: ClusterUnderTest;
  let load: TransferLoad | undefined;

  afterEach(() => {
    load?.close();
    load = undefined;
    cluster?.dispose();
  });

  it('may differ between servers, also beside release 0.5.0', async () => {
    const program = join(releasedBuild('0.5.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ program, groupCount: 3 });
    const accounts = ['b', 'c', 'a'];
    // A new cluster refuses this until it knows that all members support two-phase commit.
    for (const server of cluster.servers) {
      await callAt(server, ['MULTI'], ...accounts.map((key) => ['PERSIST', key]), ['EXEC']);
    }
    load = new TransferLoad(cluster.servers, accounts);
    await load.start();
    for (const [at, threads] of [5, 2, 1].entries()) {
      const server = cluster.servers[at]!;
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start(['--threads', `${threads}`]);
      await cluster.spreadLeaders();
      await load.progress();
    }
    await load.finish();
  });

  it('share the leaders of their server', async () => {
    const environment = { HOLT_THREADS: '2' };
    cluster = await ClusterUnderTest.start({
      balancesLeaders: true,
      serverCount: 2,
      groupCount: 4,
      environment,
    });
    // Odd groups run on thread 1 and even ones on thread 0, so this is the worst distribution.
    const worst = [1, 2, 1, 2];
    const leaders = () => Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
    await eventually('each server leads on one thread', async () => {
      const now = await leaders();
      const wrong = now.filter(({ server }, at) => server.number !== worst[at]);
      for (const each of wrong) {
        await each.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', worst[now.indexOf(each)]!);
      }
      return wrong.length === 0;
    });
    await eventually('each thread has a leader', async () => {
      const threads = (await leaders()).map(({ server }, at) => `${server.number}/${at % 2}`);
      return new Set(threads).size === 4;
    });
  });

  it('share 99 replicas evenly, and may change at a crash', async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1, groupCount: 99 });
    const server = cluster.server(1);
    const keys = Array.from({ length: 2000 }, (_, at) => `key:${at}`);
    const start = async (threads: number): Promise<void> => {
      server.launch(['--threads', `${threads}`]);
      await within(120_000, 'the last replica runs', () => server.replica(99).infoIfUp('server'));
      await eventually('each thread has its share', async () => {
        const lists = String(await callAt(server, ['INFO', 'cpu'])).match(/(?<=groups=)[^,]*/g)!;
        const counts = lists.map((list) => list.match(/\d+/g)?.length);
        assert.deepEqual(counts, Array(threads).fill(99 / threads));
        return true;
      });
    };
    await start(3);
    await callAt(server, ...keys.map((key) => ['SET', key, key]));
    await server.kill9();
    await start(9);
    assert.deepEqual(await callAt(server, ['MGET', ...keys]), keys);
    assert.equal(await server.stop(60_000), 0);
  });
});
