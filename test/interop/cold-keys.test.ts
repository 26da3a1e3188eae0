// Three servers with several times as many small keys as their memory holds.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const count = 60_000;
const nameOf = (number: number) => `key:${String(number).padStart(12, '0')}`;
const valueAt = (number: number) => `${number}`.padEnd(100, `.${number}`);
const numbers = Array.from({ length: count }, (_, number) => number);

async function countOf(server: ServerUnderTest, field: string): Promise<number> {
  return Number((await server.info('memory')).get(field));
}

describe('Small keys beyond memory', function () {
  this.timeout(300_000);
  let cluster: ClusterUnderTest;
  let client: RespConnection;

  async function forAll(commandOf: (number: number) => (string | number)[], some = numbers) {
    const replies: unknown[] = [];
    for (let at = 0; at < some.length; at += 1000) {
      replies.push(...(await client.pipeline(some.slice(at, at + 1000).map(commandOf))));
    }
    return replies;
  }

  async function untilCold(): Promise<void> {
    for (const server of cluster.servers) {
      await eventually('most keys are cold', async () => {
        return (await countOf(server, 'cold_data_bytes')) > 120 * count;
      });
    }
  }

  /** A key can leave memory in the turn between the examination of its entry and the applying. */
  async function assertFetched(): Promise<void> {
    for (const server of cluster.servers) {
      const [blocking, all] = [
        await countOf(server, 'cold_blocking_reads'),
        await countOf(server, 'cold_reads'),
      ];
      assert(blocking < all / 50, `${blocking} of ${all} reads have blocked`);
    }
  }

  async function assertWhole(): Promise<void> {
    const found: string[] = [];
    for (let cursor = '0'; found.length === 0 || cursor !== '0';) {
      const reply = await client.call('SCAN', cursor, 'MATCH', 'key:*', 'COUNT', 2000);
      const [next, names] = reply as [string, string[]];
      found.push(...names);
      cursor = next;
    }
    assert.deepEqual(found.sort(), numbers.map(nameOf));
    const some = numbers.filter((number) => number % 13 === 0);
    assert.deepEqual(await forAll((number) => ['GET', nameOf(number)], some), some.map(valueAt));
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({
      groupCount: 2,
      serverArguments: ['--value-memory', '3mb', '--max-segment-file-size', '1mb'],
    });
    client = await RespConnection.open(cluster.server(1).basePort);
    const replies = await forAll((number) => ['SET', nameOf(number), valueAt(number)]);
    assert.deepEqual(new Set(replies), new Set(['OK']));
    await untilCold();
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  // It comes first, when the oldest keys are certain to be cold on every replica.
  it('are repaired when a bit of a name has flipped, also in a snapshot [slow]', async () => {
    const leader = await cluster.leaderOf(1);
    const server = cluster.servers.find((each) => each !== leader.server)!;
    const path = join(server.groupDirectory, 'live.db');
    const save = () => eventually('a snapshot', async () => (await server.call('SAVE')) === 'OK');
    const owned = (await leader.call('SCAN', 0, 'MATCH', 'key:*', 'COUNT', 5000)) as [
      string,
      string[],
    ];
    const name = owned[1].at(-1)!;
    await untilCold();
    await save();
    const file = fs.openSync(path, 'r+');
    for (const { index } of fs.readFileSync(path, 'latin1').matchAll(RegExp(name, 'g'))) {
      fs.writeSync(file, 'j', index);
    }
    fs.closeSync(file);
    await leader.call('SET', `{${name}}other`, 'makes the next snapshot differ');
    await cluster.converged();
    await save();
    assert.equal(await leader.call('SETNX', name, 'new'), 0);
    await eventually('the replica is rebuilt', () =>
      /the replica rebuilds it.*has a damaged name.*replica started/s.test(server.log),
    );
    await eventually('it has the key', async () => {
      const connection = await server.connect();
      const replies = await connection.pipeline([['READONLY'], ['GET', name]]);
      connection.close();
      return replies[1] === valueAt(Number(name.slice(4)));
    });
  });

  it('are read, scanned, changed and expired by fetches', async () => {
    const extra = numbers.slice(0, 3000);
    await forAll((number) => ['SET', `extra:${number}`, 'x', 'PX', 6000], extra);
    await assertWhole();
    const replaced = await forAll((at) => ['SET', nameOf(7 * at), valueAt(7 * at), 'GET'], extra);
    assert.deepEqual(
      replaced,
      extra.map((at) => valueAt(7 * at)),
    );
    await eventually('the keys have expired', async () => (await client.call('DBSIZE')) === count);
    await assertFetched();
    await cluster.converged();
  });

  it('are all reported by a new change feed [slow]', async () => {
    await client.call('HOLT', 'FEED', 'CREATE', 'feed', 'PREFIX', 'key:000000001', 'INITIAL');
    // One more entry says that the scan is complete.
    await eventually('the scan is done', async () => (await client.call('XLEN', 'feed')) === 1001);
    await client.call('HOLT', 'FEED', 'DROP', 'feed');
    await assertFetched();
  });

  it('move to another group, and are scanned in the order of slots afterwards [slow]', async () => {
    const before = await (await cluster.leaderOf(1)).call('DBSIZE');
    await eventually('the move is recorded', async () =>
      String(await client.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', 2, 0, 4095)).includes('revision'),
    );
    await eventually('they have left', async () => {
      const left = await (await cluster.leaderOf(1)).call('DBSIZE');
      return Number(left) < 0.55 * Number(before);
    });
    await assertWhole();
    await cluster.converged();
  });

  it('survive a restart of all servers, and are in a backup [slow]', async () => {
    client.close();
    for (const server of cluster.servers) await server.stop();
    for (const server of cluster.servers) await server.start();
    for (const group of [1, 2]) await cluster.leaderOf(group);
    client = await RespConnection.open(cluster.server(1).basePort);
    await untilCold();
    await assertWhole();
    const to = join(cluster.directory, 'backup');
    const backup = await runHolt(['backup', '--connect', cluster.server(1).address, '--to', to]);
    assert.equal(backup.code, 0, backup.stderr);
    assert.equal((await runHolt(['verify', to])).code, 0);
  });
});
