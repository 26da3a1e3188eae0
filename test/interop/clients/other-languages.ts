// Clients of other languages, as Debian packages them: redis-py, redis-rb, phpredis and hiredis.
//
// Each has a program in programs/ that does a step and exits with 0, or says what was not as it
// should be. The programs are the same for a real Redis. Plain clients are told of a proxy, cluster
// clients of any replica.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterUnderTest, type ServerUnderTest } from '../cluster-under-test.js';
import { runProgram } from '../run-program.js';
import { leaderAndProxy } from '../uninterrupted.js';
import { sharedCluster, untilAllAreShown } from './shared-cluster.js';

const password = 'correct horse battery';
/** The programs are no TypeScript: they stay where they are when this is compiled. */
const programs = fileURLToPath(new URL('../../../../test/interop/programs/', import.meta.url));

interface Client {
  readonly name: string;
  readonly command: readonly [program: string, ...args: string[]];
  readonly isCluster: boolean;
  readonly hasTransactions: boolean;
  readonly readsFromReplicas?: boolean;
}

const scripted = [
  { name: 'redis-py', runtime: '/usr/bin/python3', file: 'redis_py.py' },
  { name: 'redis-rb', runtime: '/usr/bin/ruby', file: 'redis_rb.rb' },
  { name: 'phpredis', runtime: '/usr/bin/php', file: 'phpredis.php' },
] as const;

const buildDirectory = join(os.tmpdir(), `holt-hiredis-${process.pid}`);
const hiredisProgram = join(buildDirectory, 'hiredis_client');

const clients: readonly Client[] = [
  ...scripted.flatMap(({ name, runtime, file }) =>
    (['plain', 'cluster'] as const).map((mode) => ({
      name: `${name}, ${mode}`,
      command: [runtime, join(programs, file), mode] as const,
      isCluster: mode === 'cluster',
      // RedisCluster of redis-py 4 has none.
      hasTransactions: !(name === 'redis-py' && mode === 'cluster'),
      readsFromReplicas: name === 'redis-py' && mode === 'cluster',
    })),
  ),
  { name: 'hiredis', command: [hiredisProgram], isCluster: false, hasTransactions: true },
];

describe('Clients of other languages', () => {
  let cluster: ClusterUnderTest;
  let guarded: ClusterUnderTest;

  before(async () => {
    await compileHiredisProgram();
    cluster = await sharedCluster();
    guarded = await ClusterUnderTest.start({
      serverCount: 1,
      environment: { HOLT_REQUIREPASS: password },
      password,
    });
  });
  // A test that failed may have left a server killed, and the next one would kill the majority.
  beforeEach(async () => {
    if (cluster.servers.some(({ isRunning }) => !isRunning)) await sharedCluster();
  });
  after(() => {
    fs.rmSync(buildDirectory, { recursive: true });
    guarded?.dispose();
  });

  async function run(client: Client, step: string, ...args: (string | number)[]): Promise<void> {
    const [program, ...first] = client.command;
    const { code, stdout, stderr } = await runProgram(program, [
      ...first,
      step,
      ...args.map(String),
    ]);
    assert.equal(code, 0, `${client.name}, ${step}: ${stdout}${stderr}`);
  }

  function portOf(client: Client, server: ServerUnderTest): number {
    return client.isCluster ? server.clientPort : server.basePort;
  }

  for (const client of clients) {
    describe(client.name, () => {
      it('reads, writes, counts, expires, pipelines and scans', async () => {
        await run(client, 'data', portOf(client, cluster.server(1)));
      });

      it('does so with a password, and is refused without', async () => {
        const port = portOf(client, guarded.server(1));
        await run(client, 'refused', port);
        await run(client, 'data', port, password);
      });

      if (client.hasTransactions) {
        it('has transactions and WATCH', async () => {
          await run(client, 'transactions', portOf(client, cluster.server(2)));
        });
      }

      if (client.readsFromReplicas) {
        it('reads from replicas what was just written', async () => {
          await run(client, 'replicas', portOf(client, cluster.server(3)));
        });
      }

      it('goes on when a leader is killed [slow]', async () => {
        const { leader, proxy } = await leaderAndProxy(cluster, 2);
        await run(client, 'survive', portOf(client, proxy), leader.pid);
        await leader.exited();
        await leader.start();
        await cluster.converged();
        await untilAllAreShown(cluster);
      });
    });
  }

  it('they come back to a server that was stopped and started', async () => {
    const leader = await guarded.leader();
    await leader.restart();
    await guarded.leader();
    for (const client of clients) {
      await run(client, 'data', portOf(client, guarded.server(1)), password);
    }
  });
});

async function compileHiredisProgram(): Promise<void> {
  fs.mkdirSync(buildDirectory);
  const source = join(programs, 'hiredis_client.c');
  const flags = ['-std=c11', '-D_DEFAULT_SOURCE', '-Wall', '-Wextra', '-Werror'];
  const { code, stderr } = await runProgram('gcc', [
    ...flags,
    '-o',
    hiredisProgram,
    source,
    '-lhiredis',
  ]);
  assert.equal(code, 0, stderr);
}
