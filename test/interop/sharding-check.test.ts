// The sharding check is compared with what really happens after a group is added.

import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import type { ShardingReport } from '../../src/cluster/index.js';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, runHolt } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';
import { atBasePort, atReplicaPort, type Words } from './sharding-check/cases.js';

let cluster: ClusterUnderTest;

async function send(port: number, ...commands: Words[]): Promise<unknown[]> {
  const client = await RespConnection.open(port);
  const replies: unknown[] = [];
  for (const words of commands) replies.push(...(await client.pipeline([words])));
  client.close();
  return replies;
}

const checkWords = ['HOLT', 'CLUSTER', 'CHECK-SHARDING'];
const running = () => cluster.servers.find(({ isRunning }) => isRunning)!;
const holt = (...words: string[]) =>
  runHolt(['cluster', ...words, '--connect', running().baseAddress]);

async function check(...more: string[]): Promise<ShardingReport> {
  return JSON.parse(String(await send(running().basePort, [...checkWords, ...more])));
}

async function reset(): Promise<void> {
  await check('RESET');
  // It also covers the requests of the same millisecond.
  await pause(2);
}

const reasons = async () => [...new Set((await check()).findings.map(({ reason }) => reason))];

describe('The sharding check', () => {
  const cases = [...atBasePort, ...atReplicaPort];

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
  });
  after(() => cluster?.dispose());

  async function errorsOf(each: (typeof cases)[number]): Promise<unknown[]> {
    const { basePort, clientPort } = running();
    await send(basePort, ['FLUSHALL']);
    const replies = await send(atBasePort.includes(each) ? basePort : clientPort, ...each.commands);
    return replies.flat().filter((reply) => /^-[A-Z]/.test(String(reply)));
  }

  function bullmq(database: number, prefix: string) {
    const path = resolve(import.meta.dirname, '../../../test/interop/programs/bullmq_job.mjs');
    return runProgram(process.execPath, [path, `${running().basePort}`, `${database}`, prefix]);
  }

  async function runRemedies(): Promise<void> {
    for (const { code, stderr } of [await bullmq(0, '{bull}'), await bullmq(16, 'bull')]) {
      assert.equal(code, 0, stderr);
    }
  }

  for (const each of cases) {
    it(`reports ${each.reason ?? 'nothing'} for ${each.title}`, async () => {
      await reset();
      assert.deepEqual(await errorsOf(each), []);
      assert.deepEqual(await reasons(), each.reason === undefined ? [] : [each.reason]);
    });
  }

  it('does not report BullMQ with either remedy', async () => {
    await reset();
    await runRemedies();
    const { code, stdout } = await holt('check-sharding');
    assert.match(stdout, /^No request seen since \S+ would fail/);
    assert.equal(code, 0);
    assert.equal((await holt('add-group', '--dry-run')).stderr, '');
  });

  it('reports BullMQ with its defaults, without values or whole keys', async () => {
    assert.equal((await bullmq(0, 'bull')).code, 0);
    const { code, stdout } = await holt('check-sharding');
    assert.match(stdout, /database 0, keys bull:\*\n {4}script \w{40}, last at[\s\S]*"\{bull\}"/);
    assert.equal(code, 1);
    assert.doesNotMatch(JSON.stringify(await check()), /hunter2|mail|welcome/);
  });

  it('needs a permission, and another one for key prefixes', async () => {
    const as = async (...rules: string[]) => {
      const user = ['ACL', 'SETUSER', 'u', 'reset', 'on', '>p', ...rules];
      return String((await send(running().basePort, user, ['AUTH', 'u', 'p'], checkWords))[2]);
    };
    assert.match(await as('+@all', '-@admin'), /^-NOPERM/);
    assert.equal(JSON.parse(await as('+holt')).findings[0].keyPrefix, undefined);
    assert.equal(JSON.parse(await as('+holt', '+slowlog')).findings[0].keyPrefix, 'bull:');
  });

  it('only warns when a group is added', async () => {
    assert.match((await holt('add-group', '--dry-run')).stderr, /^holt: warning: These requests/);
    const { code, stdout, stderr } = await holt('add-group', '--json');
    assert.equal(code, 0, stderr);
    assert.match(stderr, /^holt: warning: These requests/);
    JSON.parse(stdout);
    assert.match(running().log, /recent requests can fail with several groups/);
    assert.equal((await check()).isSharded, true);
  });

  it('was right about BullMQ and the remedies', async () => {
    assert.match((await bullmq(0, 'bull')).stderr, /can only use the keys that it declares/);
    await runRemedies();
  });

  for (const each of cases) {
    it(`was right that this ${each.reason ? 'fails' : 'works'}: ${each.title}`, async () => {
      const errors = await errorsOf(each);
      if (each.reason === undefined) assert.deepEqual(errors, []);
      else assert.match(String(errors), /group|cluster(?!down)|than 5000000 steps/i);
    });
  }
});

describe('The sharding check of three servers', () => {
  afterEach(() => cluster?.dispose());
  const script = ['EVAL', "return redis.call('INCR', 'a')", 1, 'b'];
  const isComplete = async () => (await check()).unknownServers.length === 0;

  it('has reads at followers, and survives a lost leader and restarts', async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    assert.deepEqual(await send(leader.basePort, script), [1]);
    await eventually('the follower answers', async () => {
      const replies = await send(follower!.clientPort, ['READONLY'], ['SORT_RO', 'l', 'BY', '*']);
      return Array.isArray(replies[1]);
    });
    await cluster.converged();
    await leader.kill9();
    assert.deepEqual(await reasons(), ['sort-pattern', 'undeclared-key']);
    const before = await check();
    assert.deepEqual(before.unknownServers, [{ server: leader.number, why: 'silent' }]);

    for (const server of cluster.servers) if (server !== leader) await server.restart();
    await eventually('both answer', async () => (await check()).unknownServers.length === 1);
    assert.deepEqual(await check(), before);

    // The old leader misses the reset, and then executes the script again from its log.
    await reset();
    await leader.start();
    await cluster.converged();
    await eventually('all answer', isComplete);
    assert.deepEqual(await reasons(), []);
  });

  it('says that servers of an older release cannot tell', async () => {
    cluster = await ClusterUnderTest.start({
      program: join(releasedBuild('0.14.3'), 'src/holt.cjs'),
    });
    const refused = await holt('check-sharding');
    assert.match(refused.stderr, /cannot tell/);
    assert.equal(refused.code, 1);
    const warned = await holt('add-group', '--dry-run');
    assert.match(warned.stderr, /warning: This server .* cannot tell/);
    assert.equal(warned.code, 0);

    cluster.server(1).program = mainPath;
    await cluster.server(1).restart();
    await eventually('the versions are known', async () => {
      const { code, stdout } = await holt('check-sharding');
      assert.equal(code, 1);
      return /Server 2 .* cannot tell.*\nServer 3 .* cannot tell/.test(stdout);
    });
    await send(cluster.server(2).basePort, script);
    await cluster.converged();
    assert.deepEqual(await reasons(), ['undeclared-key']);
    const stats = await send(running().basePort, ['CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', 0, 1]);
    assert.match(String(stats), /^-ERR Server 2 runs an older release/);
  });
});
