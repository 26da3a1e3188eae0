// A running cluster of release 0.1.0 gets this build, one server after the other, and goes back, as
// docs/upgrading.md says. Clients go on all the while.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { contentsOf, patientReads } from '../released/contents.js';
import { releasedBuild } from '../released/released-build.js';
import { UpgradeLoad } from '../released/upgrade-load.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { WriteLoad } from './insistent-client.js';

const MiB = 1024 * 1024;
const clientsPerGroup = 3;

describe('An upgrade from release 0.1.0, one server at a time', () => {
  let cluster: ClusterUnderTest;
  let released: string;
  let load: UpgradeLoad | undefined;
  let filling: WriteLoad | undefined;

  before(async () => {
    released = join(releasedBuild(), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({
      program: released,
      groupCount: 2,
      serverArguments: ['--snapshot-min-log-size', String(MiB), ...patientReads],
    });
  });
  afterEach(() => {
    load?.close();
    filling?.abort();
  });
  after(() => cluster.dispose());

  /** What an operator waits for before the next server. */
  async function everyServerIsBack(): Promise<void> {
    await eventually('all servers are up, and no replica is behind', async () => {
      const connect = ['--connect', cluster.server(1).baseAddress];
      const { code, stdout, stderr } = await runHolt(['cluster', 'status', '--json', ...connect]);
      assert.equal(code, 0, stderr);
      const { isCurrent, servers, groups } = JSON.parse(stdout) as ClusterStatus;
      const replicas = groups.flatMap((group) => group.replicas);
      return (
        isCurrent &&
        servers.every(({ state }) => state === 'up') &&
        replicas.every(({ state }) => state === 'leader' || state === 'voter')
      );
    });
  }

  /** `whileAway` ends before it is started again. */
  async function replace(
    server: ServerUnderTest,
    program: string,
    whileAway?: () => Promise<void>,
  ): Promise<void> {
    assert.equal(await server.stop(), 0);
    await whileAway?.();
    server.program = program;
    await server.start();
    await everyServerIsBack();
  }

  /**
   * Writes until the others' logs begin behind `lastIndex`: who has no more than that needs a
   * snapshot.
   */
  async function cutLogs(lastIndex: number): Promise<void> {
    filling = new WriteLoad(cluster, { clientCount: 4, valueBytes: 4 * 1024 });
    await eventually('logs are cut', async () => {
      const info = await (await cluster.leaderOf(1)).info('raft');
      return Number(info.get('raft_base_index')) > lastIndex;
    });
    await filling.stop();
  }

  /** The first one gets a snapshot of the others, which still have the other program. */
  async function replaceAll(program: string): Promise<void> {
    const [first, ...others] = cluster.servers.toReversed() as [ServerUnderTest];
    const lastIndex = Number((await first.info('raft')).get('raft_last_index'));
    const before = installationCount(first);
    await replace(first, program, () => cutLogs(lastIndex));
    assert(installationCount(first) > before, 'it needed no snapshot');
    for (const server of others) await replace(server, program);
  }

  for (const [name, program] of [
    ['there', () => mainPath],
    ['and back', () => released],
  ] as const) {
    it(`${name}: nothing is lost or done twice, and nobody is refused`, async () => {
      load = new UpgradeLoad(cluster, name, clientsPerGroup);
      const client = new RealClient(cluster, name);
      try {
        await replaceAll(program());
        await load.finish(cluster.servers.length);
        await client.finish();
      } finally {
        client.close();
      }
      await cluster.converged();
      const [one, ...others] = await Promise.all(
        cluster.servers.map((server) => contentsOf(server, cluster.groups)),
      );
      for (const other of others) assert.deepEqual(other, one);
    }).timeout(300_000);
  }
});

/** ioredis with its defaults: it learns from servers of both builds where the slots are. */
class RealClient {
  readonly #client: Cluster;
  readonly #running: Promise<void>;
  #isStopping = false;

  constructor(cluster: ClusterUnderTest, name: string) {
    const nodes = cluster.servers.map(({ clientPort: port }) => ({ host: '127.0.0.1', port }));
    this.#client = new Cluster(nodes);
    this.#running = this.#run(name);
    this.#running.catch(() => undefined);
  }

  /** Throws at the first error that ioredis passed on. */
  finish(): Promise<void> {
    this.#isStopping = true;
    return this.#running;
  }

  close(): void {
    this.#isStopping = true;
    this.#client.disconnect();
  }

  async #run(name: string): Promise<void> {
    for (let at = 0; !this.#isStopping; at += 1) {
      const key = `${name}:ioredis:${at % 50}`;
      assert.equal(await this.#client.set(key, at), 'OK');
      assert.equal(await this.#client.get(key), String(at));
    }
  }
}

function installationCount({ log }: ServerUnderTest): number {
  return (
    log.match(/"msg":"(?:loaded|the state is that of) the snapshot of index \d+"/g)?.length ?? 0
  );
}
