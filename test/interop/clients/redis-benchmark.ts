// redis-benchmark ends with an error at the first error reply. That it ends well is the test; how
// fast it was is none. It runs against a proxy, and with --cluster against all groups.

import assert from 'node:assert/strict';
import type { ClusterUnderTest } from '../cluster-under-test.js';
import { eventually } from '../eventually.js';
import { type ProgramResult, runProgram } from '../run-program.js';
import { leaderAndProxy } from '../uninterrupted.js';
import { sharedCluster } from './shared-cluster.js';

describe('redis-benchmark [slow]', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await sharedCluster();
  });

  const runs: [string, readonly string[]][] = [
    [
      'SET, GET and INCR of 4 KiB by 200 clients',
      ['-t', 'set,get,incr', '-d', '4096', '-c', '200', '-r', '100000', '-n', '5000'],
    ],
    ['pipelines of 16', ['-t', 'set,get,incr', '-P', '16', '-r', '10000', '-n', '20000']],
    ['PING, inline and not', ['-t', 'ping_inline,ping_mbulk', '-n', '20000']],
    ['RESP3', ['-3', '-t', 'set,get', '-n', '5000']],
    ['a mixed command line', ['-n', '2000', '-r', '100', 'APPEND', 'key:__rand_int__', 'x']],
  ];
  for (const [what, args] of runs) {
    it(`${what} ends without an error`, () => endsWell(cluster.server(1).basePort, args));
  }

  it('--cluster ends without an error', async () => {
    const args = ['--cluster', '-t', 'set,get', '-r', '10000', '-n', '10000'];
    const { stdout } = await endsWell(cluster.server(1).clientPort, args);
    assert.match(stdout, /Cluster has 3 master nodes/);
  });

  it('leaves equal replicas', () => cluster.converged());

  it('sees no error when a leader stops, or is killed, behind its proxy', async () => {
    for (const how of ['stop', 'kill9'] as const) {
      const { leader, proxy } = await leaderAndProxy(cluster, 2);
      const args = ['-t', 'set', '-r', '10000', '-c', '50', '-n', '15000'];
      const replica = leader.replica(2);
      const applied = async () => Number((await replica.info('raft')).get('raft_applied_index'));
      const before = await applied();
      const running = endsWell(proxy.basePort, args);
      running.catch(() => undefined);
      await eventually('it has begun', async () => (await applied()) > before + 10);
      const code = await leader[how]();
      if (how === 'stop') assert.equal(code, 0);
      await running;
      await leader.start();
      await cluster.converged();
    }
  });
});

async function endsWell(port: number, args: readonly string[]): Promise<ProgramResult> {
  const all = ['-p', String(port), '-q', ...args];
  const result = await runProgram('redis-benchmark', all, { deadlineMs: 50_000 });
  assert.equal(result.code, 0, result.stdout + result.stderr);
  assert.doesNotMatch(result.stdout + result.stderr, /error|warning/i);
  assert.match(result.stdout, /requests per second/);
  return result;
}
