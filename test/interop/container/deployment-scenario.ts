// The life of a cluster from deploy/, under a load that records acknowledged writes. Each test goes
// on from the one before. `container.test.ts` runs this file in an enclosure, for each DEPLOYMENT.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import type { Diagnosis } from '../../../src/monitoring/index.js';
import { eventually, pause } from '../eventually.js';
import { ComposeProject } from './compose.js';
import type { Deployment } from './deployment.js';
import { type Container, Host } from './host.js';
import { HelmRelease } from './release.js';

const isChart = process.env.DEPLOYMENT === 'chart';

describe(isChart ? 'The Helm chart' : 'The Compose file', () => {
  let host: Host;
  let deployment: Deployment;
  const clients = new Map<Container, Redis>();
  const acknowledged: string[] = [];
  let isLoading = true;
  let load: Promise<unknown>;

  before(async () => {
    const [root, parent] = [process.env.IMAGE_ROOT!, process.env.HOST_DIRECTORY!];
    host = await Host.create(root, fs.mkdtempSync(join(parent, 'host-')));
    deployment = isChart ? new HelmRelease(host) : new ComposeProject(host);
  });
  afterEach(function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const { options, log } of deployment.servers) {
      process.stdout.write(`\n${options.name}:\n${log.slice(-6000)}`);
    }
  });
  after(() => {
    isLoading = false;
    for (const client of clients.values()) client.disconnect();
    host.stop();
  });

  function clientOf(server: Container): Redis {
    const known = clients.get(server);
    if (known !== undefined && known.status !== 'end') return known;
    const address = { host: server.options.address, port: 7000 };
    const limits = { commandTimeout: 3000, retryStrategy: () => null };
    const client = new Redis({ ...address, ...limits, ...deployment.access });
    // The command fails, too.
    client.on('error', () => {});
    clients.set(server, client);
    return client;
  }

  /** At all servers in turn, ready or not. */
  async function write(writer: number): Promise<void> {
    for (let count = 0; isLoading; count += 1) {
      const { servers } = deployment;
      const key = `key:${writer}:${count}`;
      const client = clientOf(servers[count % servers.length]!);
      await client.set(key, key).then(
        () => acknowledged.push(key),
        () => {},
      );
      await pause(20);
    }
  }

  async function status(): Promise<Diagnosis> {
    const client = clientOf(deployment.servers[1]!);
    return JSON.parse(String(await client.call('HOLT', 'CLUSTER', 'DIAGNOSE')));
  }

  function untilReady(at: number): Promise<unknown> {
    return eventually(`server ${at} is ready`, () => deployment.isReady(deployment.servers[at]!));
  }

  /** `numbers`: those of the servers that the cluster has to have by now. */
  async function assertWhole(numbers: readonly number[]): Promise<void> {
    for (const at of numbers.keys()) await untilReady(at);
    const { servers, groups, desiredReplicas } = await eventually('it answers', status);
    assert.deepEqual(
      servers.map(({ server }) => server),
      numbers,
    );
    assert(
      servers.every(({ replicas }) => replicas > 0),
      JSON.stringify(servers),
    );
    assert.deepEqual(
      [desiredReplicas, ...groups.map(({ replicas }) => replicas.length)],
      [3, 3, 3],
    );
    const count = acknowledged.length;
    await eventually('more writes are acknowledged', () => acknowledged.length > count + 10);
    const keys = [...acknowledged];
    const read = () => clientOf(deployment.servers[0]!).mget(keys);
    assert.deepEqual(await eventually('the keys are read', read), keys);
  }

  /** Prints how long it took. */
  async function timed(what: string, act: () => Promise<unknown>): Promise<void> {
    const startMs = performance.now();
    await act();
    process.stdout.write(`    ${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
  }

  it('forms a cluster with its groups and with repair', async () => {
    await deployment.install();
    load = Promise.all([0, 1, 2].map(write));
    await timed('from the start of the last server to the first acknowledged write', () =>
      eventually('a write is acknowledged', () => acknowledged.length > 0),
    );
    await assertWhole([1, 2, 3]);
  });

  it('withdraws the permission to found', async () => {
    await deployment.completeInstallation();
    await eventually('the status does not warn of it', async () =>
      (await status()).problems.every(({ id }) => !id.startsWith('founding-permit')),
    );
  });

  it('goes through a rolling restart', async () => {
    for (const at of [2, 1, 0]) {
      assert.equal(await deployment.servers[at]!.stop(), 0);
      await deployment.start(at);
      await untilReady(at);
    }
    await assertWhole([1, 2, 3]);
  });

  it('replaces a server that has lost its volume, which is ready only then', async () => {
    await deployment.loseVolumes(0);
    await timed('from the start with an empty volume to being ready', () => untilReady(0));
    await assertWhole([2, 3, 4]);
  });

  it('grows to five servers', async () => {
    await deployment.scale(5);
    await assertWhole([2, 3, 4, 5, 6]);
  });

  it('shrinks to three', async () => {
    await deployment.scale(3);
    await assertWhole([2, 3, 4]);
  });

  if (isChart) {
    it('grows again with the volumes of the removed servers', async () => {
      await deployment.scale(5);
      await assertWhole([2, 3, 4, 7, 8]);
    });

    it('shrinks without its jobs, as the manual describes', async () => {
      await (deployment as HelmRelease).shrinkByHand();
      await assertWhole([2, 3, 4]);
    });

    it('has taken a backup', async () => {
      await eventually('there is one', () => (deployment as HelmRelease).backups.length > 0);
    });
  }

  it('has archived all writes', async () => {
    isLoading = false;
    await load;
    const now = new Date().toISOString();
    await eventually(
      'they are restorable',
      async () => ((await status()).archive?.until ?? '') > now,
    );
  });

  it('founds no empty cluster when all volumes are lost', async () => {
    await deployment.loseVolumes(...deployment.servers.keys());
    for (const server of deployment.servers) {
      await eventually('it says why', () => /waiting: .*no permission to found/.test(server.log));
      assert.equal(await deployment.isReady(server), false);
    }
  });

  it('starts a new cluster from the archive, with every acknowledged write', async () => {
    await deployment.installFromArchive();
    isLoading = true;
    load = write(3);
    await assertWhole([1, 2, 3]);
  });

  it('has not failed meanwhile', () => {
    for (const { log } of deployment.everStarted) {
      assert.doesNotMatch(log, /"level":60|is not an option/);
    }
  });
});
