// Clients that wait for keys of three groups, at the base ports of real servers.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** One of each group. */
const [first, second, third] = ['b', 'c', 'a'] as const;

describe('Clients that wait for keys of three groups', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const connections: RespConnection[] = [];

  async function connect(server = 1): Promise<RespConnection> {
    connections.push(await RespConnection.open(cluster.server(server).basePort));
    return connections.at(-1)!;
  }

  const blocked = (count: number) =>
    eventually(`${count} clients are blocked`, async () =>
      String(await client.call('INFO', 'clients')).includes(`blocked_clients:${count}\r\n`),
    );

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    client = await connect();
    await eventually('the groups have two-phase commits', async () => {
      return (await client.call('RPOPLPUSH', first, third)) === null;
    });
  });
  after(() => {
    for (const connection of connections) connection.close();
    cluster?.dispose();
  });

  it('get what a move over two groups brings, and entries of streams', async () => {
    const moved = (await connect()).call('BLMOVE', first, third, 'LEFT', 'LEFT', 0);
    const popped = (await connect()).call('BRPOP', second, third, 0);
    const read = (await connect()).call('XREAD', 'BLOCK', 0, 'STREAMS', '{a}s', '{b}s', 0, '$');
    await blocked(3);
    await client.call('RPUSH', first, 'job');
    assert.deepEqual([await moved, await popped], ['job', [third, 'job']]);
    await client.call('XADD', '{a}s', '1-1', 'f', 'v');
    assert.deepEqual(await read, [['{a}s', [['1-1', ['f', 'v']]]]]);
  });

  it('wait on when a slot moves to another group', async () => {
    // Both are of the third group.
    const popped = (await connect()).call('BLPOP', 'a', 'd', 0);
    await blocked(1);
    await eventually('the move is recorded', async () => {
      const answer = await client.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', 1, 11298, 11298);
      return String(answer).includes('revision');
    });
    await eventually('the first group has the slot', async () => {
      return (await (await cluster.leaderOf(1)).call('RPUSH', 'd', 'job')) === 1;
    });
    assert.deepEqual(await popped, ['d', 'job']);
  });

  it('get each element once while a server is killed', async () => {
    const { server: victim } = await cluster.leaderOf(2);
    const [one, other] = cluster.servers.filter((each) => each !== victim);
    const keys = [first, second, third];
    const taken: number[] = [];
    const work = async (connection: RespConnection): Promise<void> => {
      for (;;) {
        const reply = await connection.call('BRPOP', ...keys, 'end', 0);
        assert(Array.isArray(reply), String(reply));
        if (reply[0] === 'end') return;
        taken.push(Number(reply[1]));
      }
    };
    const workers = await Promise.all([one, other, one, other].map((at) => connect(at!.number)));
    const produce = async (): Promise<void> => {
      const producer = await connect(one!.number);
      for (let job = 0; job < 90; job += 1) {
        assert.equal(typeof (await producer.call('LPUSH', keys[job % 3]!, job)), 'number');
        if (job === 40) await victim.kill9();
      }
      await eventually('all jobs are taken', () => taken.length >= 90);
      await producer.call('LPUSH', 'end', ...workers.map(() => 'now'));
    };
    await Promise.all([produce(), ...workers.map(work)]);
    assert.deepEqual(
      taken.toSorted((a, b) => a - b),
      Array.from({ length: 90 }, (_, job) => job),
    );
  });
});
