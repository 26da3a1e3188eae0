// redis-cli as people use it: one-off commands, cluster mode, a terminal, its special modes.
// Without -c it is at a proxy, with -c at a replica that does not lead.

import assert from 'node:assert/strict';
import type { ClusterUnderTest, ReplicaUnderTest } from '../cluster-under-test.js';
import { RespConnection } from '../resp-connection.js';
import { type ProgramResult, runProgram } from '../run-program.js';
import { typedSession } from '../typed-session.js';
import { leaderAndProxy } from '../uninterrupted.js';
import { sharedCluster } from './shared-cluster.js';

const slotsOfGroups = [
  [0, 5460],
  [5461, 10_922],
  [10_923, 16_383],
];

interface Port {
  readonly clientPort: number;
}

describe('redis-cli', () => {
  let cluster: ClusterUnderTest;
  let proxy: Port;
  /** The leader of the first group. */
  let leader: ReplicaUnderTest;
  let follower: ReplicaUnderTest;

  before(async () => {
    cluster = await sharedCluster();
    proxy = { clientPort: cluster.server(1).basePort };
    await cluster.spreadLeaders();
    leader = cluster.server(1).replica(1);
    follower = cluster.server(2).replica(1);
  });

  function cli(
    { clientPort }: Port,
    args: readonly string[],
    input?: string | Buffer,
  ): Promise<ProgramResult> {
    return runProgram('redis-cli', ['-p', String(clientPort), ...args], {
      ...(input === undefined ? {} : { input }),
    });
  }

  async function said(port: Port, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await cli(port, args);
    assert.equal(code, 0, stdout + stderr);
    return stdout.trimEnd();
  }

  it('reads and writes at a proxy', async () => {
    assert.equal(await said(proxy, 'SET', 'fruit', 'apple'), 'OK');
    assert.equal(await said(proxy, 'GET', 'fruit'), 'apple');
    assert.equal(await said(proxy, 'GET', 'nothing'), '');
    assert.equal(await said(proxy, 'INCR', 'count'), '1');
    assert.equal(await said(proxy, 'INCRBY', 'count', '41'), '42');
    assert.equal(await said(proxy, 'DEL', 'fruit'), '1');
  });

  it('follows redirections from a follower with -c, and shows them without', async () => {
    assert.equal(await said(follower, '-c', 'SET', 'sent-on', '1'), 'OK');
    assert.equal(await said(follower, '-c', 'INCR', 'sent-on'), '2');
    assert.equal(await said(follower, '-c', 'GET', 'sent-on'), '2');
    assert.equal(await said(follower, '-c', 'DEL', 'sent-on'), '1');
    const plain = await cli(follower, ['SET', 'sent-on', '1']);
    assert.match(plain.stdout, new RegExp(`^MOVED \\d+ ${leader.address}\n`));
  });

  it('speaks RESP3 with -3 and prints JSON with --json', async () => {
    assert.equal(await said(proxy, '-3', 'SET', 'three', '3'), 'OK');
    assert.match(await said(proxy, '-3', 'HELLO'), /"?proto"?.* 3/);
    const config = await said(proxy, '--json', 'CONFIG', 'GET', 'appendonly');
    assert.deepEqual(JSON.parse(config), { appendonly: 'yes' });
    assert.deepEqual(JSON.parse(await said(proxy, '--json', 'GET', 'three')), '3');
  });

  it('works at a terminal, with hints and history', async () => {
    // There it first asks for COMMAND DOCS, to know what to hint at, and is strict about the
    // answer.
    const { code, screen } = await typedSession(`redis-cli -p ${proxy.clientPort}`, /\d> /, [
      'SET typed "by hand"',
      'GET typed',
      'HELLO 3',
      'CONFIG GET save',
      'NOSUCH',
      'quit',
    ]);
    assert.equal(code, 0, screen);
    assert.match(screen, /\nOK/);
    assert.match(screen, /\n"by hand"/);
    assert.match(screen, /1# "save" => ""/);
    assert.match(screen, /\(error\) ERR unknown command 'NOSUCH'/);
  });

  it('follows redirections at a terminal in cluster mode', async () => {
    const command = `redis-cli -c -p ${follower.clientPort}`;
    const { code, screen } = await typedSession(command, /\d> /, [
      'SET sent-on again',
      'GET sent-on',
      'quit',
    ]);
    assert.equal(code, 0, screen);
    assert.match(screen, new RegExp(`Redirected to slot \\[\\d+\\] located at ${leader.address}`));
    assert.match(screen, /\n"again"/);
  });

  it('--scan lists every key once', async () => {
    await said(proxy, 'FLUSHALL');
    const names = Array.from({ length: 2500 }, (_, at) => `scanned:${at}`);
    const connection = await RespConnection.open(proxy.clientPort);
    await connection.pipeline(names.map((name) => ['SET', name, 'x']));
    connection.close();
    const found = (await said(proxy, '--scan')).split('\n');
    assert.deepEqual(found.toSorted(), names.toSorted());
    const some = (await said(proxy, '--scan', '--pattern', 'scanned:1?')).split('\n');
    assert.equal(some.length, 10);
  });

  it('--pipe loads commands in bulk', async () => {
    const count = 5000;
    const lines = Array.from({ length: count }, (_, at) => `SET piped:${at} ${at}\r\n`);
    const { code, stdout } = await cli(proxy, ['--pipe'], lines.join(''));
    assert.equal(code, 0, stdout);
    assert.match(stdout, new RegExp(`errors: 0, replies: ${count}`));
    assert.equal(await said(proxy, 'GET', `piped:${count - 1}`), String(count - 1));
  });

  it('--bigkeys finds the biggest', async () => {
    await said(proxy, 'SET', 'bulky', 'x'.repeat(10_000));
    const { stdout } = await cli(proxy, ['--bigkeys']);
    assert.match(stdout, /Biggest string found.*bulky.* 10000 bytes/);
  });

  it('--stat shows a line of figures', async () => {
    // It goes on for ever, and into a pipe it prints nothing until much has gathered.
    const command = `timeout 1 redis-cli -p ${proxy.clientPort} --stat -i 0.1`;
    const { stdout } = await runProgram('script', ['-qec', command, '/dev/null']);
    assert.match(stdout, /keys\s+mem\s+clients\s+blocked\s+requests\s+connections/);
    assert.match(stdout, /^\d+\s+[\d.]+[KMG]\s+\d+\s+\d+\s+\d+ \(\+\d+\)\s+\d+/m);
  });

  it('--latency measures', async () => {
    // Without a terminal it prints "min max avg samples" once and ends.
    const stdout = await said(proxy, '--latency', '-i', '1');
    assert.match(stdout, /^\d+ \d+ [\d.]+ \d+/);
  });

  it('--cluster check, info and call reach all', async () => {
    const check = await said(follower, '--cluster', 'check', leader.address);
    assert.match(check, /\[OK\] All nodes agree about slots configuration\./);
    assert.match(check, /\[OK\] All 16384 slots covered\./);
    assert.equal(check.match(/2 additional replica\(s\)/g)?.length, 3);
    const info = await said(leader, '--cluster', 'info', follower.address);
    assert.match(info, new RegExp(`${leader.address} .*5461 slots \\| 2 slaves\\.`));
    const call = await said(leader, '--cluster', 'call', follower.address, 'PING');
    assert.equal(call.match(/: PONG/g)?.length, 9);
  });

  it('shows the same map in CLUSTER SLOTS, SHARDS and NODES on every server', async () => {
    const leaders = await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
    for (const server of cluster.servers) {
      const replica = server.replica(1);
      const slots = JSON.parse(await said(replica, '--json', 'CLUSTER', 'SLOTS')) as unknown[][];
      assert.equal(slots.length, 3);
      for (const [at, [first, last, master, ...replicas]] of slots.entries()) {
        assert.deepEqual([first, last], slotsOfGroups[at]);
        const address = (master as unknown[]).slice(0, 2);
        assert.deepEqual(address, ['127.0.0.1', leaders[at]!.clientPort]);
        assert.equal(replicas.length, 2);
      }

      const shards = await said(replica, 'CLUSTER', 'SHARDS');
      const nodes = (await said(replica, 'CLUSTER', 'NODES')).split('\n');
      assert.equal(nodes.length, 9);
      const own = nodes.find((line) => line.includes('myself'))!;
      assert.match(own, new RegExp(`^[0-9a-f]{40} ${replica.address}@${replica.busPort} `));
      assert.equal(nodes.filter((line) => line.includes('master')).length, 3);
      for (const [at, { address, clientPort }] of leaders.entries()) {
        assert(shards.includes(String(clientPort)));
        const line = nodes.find((node) => node.includes(`${address}@`))!;
        assert.match(line, new RegExp(`master .* connected ${slotsOfGroups[at]!.join('-')}$`));
      }
    }
  });

  it('INFO has what tools look for', async () => {
    const info = await said(leader, 'INFO');
    for (const line of [
      /^redis_version:8\.6\.0/m,
      /^redis_mode:cluster/m,
      /^loading:0/m,
      /^maxmemory_policy:noeviction/m,
      /^role:master/m,
      /^connected_slaves:2/m,
      /^cluster_enabled:1/m,
      /^db0:keys=\d+,expires=0,avg_ttl=0/m,
    ]) {
      assert.match(info, line);
    }
    assert.match(await said(follower, 'INFO', 'replication'), /^role:slave/m);
  });

  it('waits at a proxy when a leader is killed, and counts once', async () => {
    const { leader: lost, proxy: open } = await leaderAndProxy(cluster, 2);
    const keys = Array.from({ length: 20 }, (_, at) => `waits:${at}`);
    const port = { clientPort: open.basePort };
    const count = async (): Promise<string> =>
      (await cli(port, [], keys.map((key) => `INCR ${key}\n`).join(''))).stdout;
    assert.equal(await count(), '1\n'.repeat(keys.length));
    await lost.kill9();
    assert.equal(await count(), '2\n'.repeat(keys.length));
    await lost.start();
    await cluster.converged();
  });
});
