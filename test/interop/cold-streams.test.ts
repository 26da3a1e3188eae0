// Three servers with a stream that is ten times as large as their memory for values.

import assert from 'node:assert/strict';
import { keySlot } from '../../sqlite-sm/index.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const key = 'b';
const fieldsOf = (id: number) => ['f', `${id}`.padEnd(2000, `.${id}`)];

describe('A partly cold stream [slow]', function () {
  this.timeout(300_000);
  const length = 20_000;
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  let lastId = 0;
  const append = () => ['XADD', key, 'MAXLEN', length, ++lastId, ...fieldsOf(lastId)];

  async function untilCold(): Promise<void> {
    for (const server of cluster.servers) {
      await eventually('most entries are cold', async () => {
        return Number((await server.info('memory')).get('cold_data_bytes')) > 30_000_000;
      });
    }
  }

  async function readAll(): Promise<void> {
    assert.equal(await client.call('XLEN', key), length);
    for (let first = lastId - length + 1; first <= lastId; first += 100) {
      assert.deepEqual(
        await client.call('XRANGE', key, first, '+', 'COUNT', 100),
        Array.from({ length: 100 }, (_, at) => [`${first + at}-0`, fieldsOf(first + at)]),
      );
    }
  }

  before(async () => {
    const serverArguments = ['--value-memory', '4mb'];
    cluster = await ClusterUnderTest.start({ groupCount: 2, serverArguments });
    client = await RespConnection.open(cluster.server(1).basePort);
    while (lastId < length) await client.pipeline(Array.from({ length: 500 }, append));
    await untilCold();
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('ends a script of scattered lookups on all replicas', async () => {
    const script = `redis.call('XADD', KEYS[1], '*', 'f', 'undone')
      for i = 1, 50000 do redis.call('XRANGE', KEYS[1], i * 33 % ${length}, '+', 'COUNT', 1) end`;
    assert.match(String(await client.call('EVAL', script, 1, key)), /more time|steps/);
    await cluster.converged();
    await readAll();
  });

  it('moves to another group while it is appended to, trimmed and consumed', async () => {
    const slot = keySlot(Buffer.from(key));
    const hasArrived = async () => (await (await cluster.leaderOf(2)).call('XLEN', key)) === length;
    assert(!(await hasArrived()));
    await client.call('XGROUP', 'CREATE', key, 'g', length / 2);
    await eventually('the move is recorded', async () =>
      String(await client.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', 2, slot, slot)).includes(
        'revision',
      ),
    );
    let pending = 0;
    do {
      assert.equal(await client.call(...append()), `${lastId}-0`);
      const id = length / 2 + ++pending;
      assert.deepEqual(
        await client.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', key, '>'),
        [[key, [[`${id}-0`, fieldsOf(id)]]]],
      );
    } while (!(await hasArrived()));
    assert(pending > 1);
    await cluster.converged();
    await untilCold();
    client.close();
    for (const server of cluster.servers) await server.stop();
    for (const server of cluster.servers) await server.start();
    await cluster.leaderOf(2);
    client = await RespConnection.open(cluster.server(1).basePort);
    await readAll();
    assert.equal(((await client.call('XPENDING', key, 'g')) as unknown[])[0], pending);
  });
});
