// INFO rounds of real servers, while commands go over two groups.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** Of the first group and of the last. */
const [first, last] = ['b', 'a'];

describe('INFO rounds', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 3 });
    await cluster.spreadLeaders();
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client?.close();
    cluster.dispose();
  });

  const fieldOf = (info: unknown, name: string): number =>
    Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(info))![1]);
  const atProxy = async (name: string) => fieldOf(await client.call('INFO', 'rounds'), name);
  const atReplicas = (group: number, name: string): Promise<number[]> =>
    Promise.all(
      cluster.servers.map(async (server) =>
        fieldOf(await server.replica(group).call('INFO', 'rounds'), name),
      ),
    );

  it('counts commands at the proxy, batches at the coordinator, and locks at participants', async () => {
    assert.equal(await client.call('MSET', first, '1', `{${first}}2`, '2'), 'OK');
    assert.equal(await atProxy('crossing_commands'), 0);
    for (const value of ['1', '2', '3']) {
      assert.equal(await client.call('MSET', first, value, last, value), 'OK');
    }
    assert.equal(await atProxy('crossing_commands'), 3);
    assert.deepEqual(await client.call('MGET', first, last), ['3', '3']);
    assert.equal(await atProxy('crossing_reads'), 1);

    const decided = await atReplicas(1, 'rounds_decided');
    assert(decided.reduce((sum, count) => sum + count) >= 3, String(decided));
    assert.deepEqual(await atReplicas(3, 'rounds_decided'), [0, 0, 0]);
    await eventually('all replicas have the releases', async () => {
      assert((await atReplicas(3, 'rounds_loans')).every((count) => count >= 3));
      assert.deepEqual(await atReplicas(3, 'rounds_held_slots'), [0, 0, 0]);
      return true;
    });
    assert.deepEqual(await atReplicas(3, 'rounds_oldest_loan_ms'), [0, 0, 0]);
    assert.deepEqual(await atReplicas(2, 'rounds_loans'), [0, 0, 0]);
  });

  it('shows the slots that are held now, and for how long', async () => {
    const participant = cluster.server(3).replica(3);
    const heldMs = async () => fieldOf(await participant.call('INFO', 'rounds'), 'rounds_held_ms');
    const before = await heldMs();
    let isSeen = false;
    const write = async (): Promise<void> => {
      while (!isSeen) await client.call('MSET', first, '4', last, '4', `{${last}}2`, '4');
    };
    const look = eventually('a slot is held', async () => {
      const info = await participant.call('INFO', 'rounds');
      const ms = fieldOf(info, 'rounds_oldest_loan_ms');
      return ms > 0 && { ms, slots: fieldOf(info, 'rounds_held_slots') };
    }).finally(() => {
      isSeen = true;
    });
    const [{ ms, slots }] = await Promise.all([look, write()]);
    assert.equal(slots, 1);
    // All three are rounded.
    await eventually('the lock counts', async () => (await heldMs()) >= before + ms - 1);
  });
});
