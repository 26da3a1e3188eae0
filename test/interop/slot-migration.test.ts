// CLUSTER MIGRATION, and the commands of redis-cli 8.8 that move slots.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { programOf } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

type Task = Record<string, unknown>;

describe('Moving slots with the tools of Redis 8', () => {
  let cluster: ClusterUnderTest;
  let base: RespConnection;
  /** The replica ports of groups 1 and 2. */
  let source: RespConnection;
  let target: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 2 });
    const server = cluster.server(1);
    const portOf = (group: number) => Number(server.replica(group).address.split(':')[1]);
    base = await RespConnection.open(server.basePort);
    source = await RespConnection.open(portOf(1));
    target = await RespConnection.open(portOf(2));
    for (const each of [source, target]) await each.call('HELLO', 3);
  });
  after(() => cluster?.dispose());

  const migration = (at: RespConnection, ...args: (string | number)[]) =>
    at.call('CLUSTER', 'MIGRATION', ...args);
  const taskAt = async (at: RespConnection, id: string) =>
    ((await migration(at, 'STATUS', 'ID', id)) as Task[])[0]!;

  it('redis-cli --cluster reshard', async () => {
    // The empty key is in slot 0.
    await base.call('SET', '', 'first');
    const [from, to] = [await source.call('CLUSTER', 'MYID'), await target.call('CLUSTER', 'MYID')];
    const { address } = cluster.server(1).replica(1);
    const route = ['--cluster-from', String(from), '--cluster-to', String(to)];
    const { code, stdout, stderr } = await runProgram(
      programOf('Redis 8.8').replace(/server$/, 'cli'),
      ['--cluster', 'reshard', address, ...route, '--cluster-slots', '5', '--cluster-yes'],
      { deadlineMs: 120_000 },
    );
    assert.equal(code, 0, stdout + stderr);
    await eventually('five slots have moved', async () => {
      return / 0-4 8192-16383\n/.test(String(await source.call('CLUSTER', 'NODES')));
    });
    await eventually(
      'the target has the key',
      async () => (await target.call('GET', '')) === 'first',
    );
  });

  it('IMPORT moves slots with their keys, and both groups report the task', async () => {
    // In slot 3300.
    await base.call('SET', 'b', 'kept');
    const id = String(await migration(target, 'IMPORT', 3000, 3400, 100, 100));
    for (const each of [source, target]) {
      await eventually(
        'it is completed',
        async () => (await taskAt(each, id)).state === 'completed',
      );
    }
    assert.equal(await target.call('GET', 'b'), 'kept');
    const { slots, dest, operation } = await taskAt(source, id);
    const expected = ['100-100 3000-3400', await target.call('CLUSTER', 'MYID'), 'migrate'];
    assert.deepEqual([slots, dest, operation], expected);
    assert.equal(await migration(target, 'CANCEL', 'ID', id), 0);
  });

  it('CANCEL leaves the slots where they are', async () => {
    await base.call('HOLT', 'CLUSTER', 'PAUSE-MOVES');
    const id = String(await migration(target, 'IMPORT', 5000, 5009));
    const all = (await migration(target, 'STATUS', 'ALL')) as Task[];
    assert.deepEqual(
      all.map((task) => [task.id, task.state]),
      [[id, 'running']],
    );
    assert.equal(await migration(target, 'CANCEL', 'ALL'), 1);
    assert.equal((await taskAt(source, id)).state, 'canceled');
    await base.call('HOLT', 'CLUSTER', 'RESUME-MOVES');
    assert.deepEqual(await migration(target, 'STATUS', 'ALL'), []);
  });

  it('refuses what it cannot do', async () => {
    const refusals: [args: (string | number)[], error: RegExp][] = [
      [['IMPORT', 9000, 9001], /already owns/],
      [['IMPORT', 8000, 9000], /one group/],
      [['IMPORT', 60, 50], /out of range/],
      [['IMPORT', 50, 16384], /out of range/],
      [['IMPORT', 50], /wrong number of arguments/],
      [['STATUS', 'ID'], /wrong number of arguments/],
      [['PAUSE', 'ALL'], /syntax error/],
    ];
    for (const [args, error] of refusals)
      assert.match(String(await migration(target, ...args)), error);
    assert.match(String(await migration(base, 'STATUS', 'ALL')), /only on replica ports/);
    assert.deepEqual(await migration(target, 'STATUS', 'ID', 'unknown'), []);
  });

  it('INFO adds up the hashes with expiring fields of all groups', async () => {
    for (const key of ['{a}h', '{c}h'])
      await base.call('HSETEX', key, 'FIELDS', 1, 'f', 'v', 'EX', 9000);
    assert.match(String(await base.call('INFO', 'keyspace')), /,subexpiry=2\r/);
  });
});
