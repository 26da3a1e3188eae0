// HOTKEYS beside Redis 8.8, and HIMPORT and the expiry of set members on real servers.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

describe('HOTKEYS, HIMPORT and SEXPIRE', function () {
  this.timeout(120_000);
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const line = (text: string, to = client) => to.call(...text.split(' '));

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 2 });
    client = await RespConnection.open(cluster.server(1).basePort);
    await eventually('all groups serve', async () => (await client.call('DBSIZE')) === 0);
  });

  after(() => {
    client?.close();
    cluster?.dispose();
  });

  async function hotKeys(of: RespConnection): Promise<Map<string, unknown>> {
    const [fields] = (await line('HOTKEYS GET', of)) as unknown[][];
    const names = fields!.filter((_, at) => at % 2 === 0);
    return new Map(names.map((name, at) => [String(name), fields![2 * at + 1]]));
  }

  it('HOTKEYS has the errors, the fields and the bytes of Redis', async () => {
    const oracle = await RedisOracle.start([], 'Redis 8.8');
    const redis = await oracle.connect();
    try {
      const options = ['', 'METRICS 0', 'METRICS 2 CPU', 'METRICS 2 NET NET', 'METRICS 1 DISK'];
      for (const more of ['COUNT 65', 'COUNT', 'DURATION 0', 'SAMPLE 0', 'SOON 1'])
        options.push(`METRICS 1 CPU ${more}`);
      for (const command of [
        ...['GET', 'STOP', 'RESET', ...options.map((each) => `START ${each}`.trim())].map(
          (each) => `HOTKEYS ${each}`,
        ),
        'HOTKEYS START METRICS 2 CPU NET COUNT 3',
        'HOTKEYS START METRICS 1 CPU',
        'HOTKEYS RESET',
        `SET large ${'x'.repeat(5000)}`,
        'MSET a 12345 b 12345',
        ...Array.from({ length: 50 }, () => 'GET a'),
        'GET large',
        'HOTKEYS STOP',
        'HOTKEYS STOP',
        'GET a',
      ]) {
        assert.deepEqual(await line(command), await line(command, redis), command);
      }
      const [ours, theirs] = [await hotKeys(client), await hotKeys(redis)];
      assert.deepEqual([...ours.keys()], [...theirs.keys()]);
      for (const field of ['tracking-active', 'selected-slots', 'by-net-bytes'])
        assert.deepEqual(ours.get(field), theirs.get(field), field);
      const byTime = ours.get('by-cpu-time-us') as unknown[];
      assert(Number(byTime[byTime.indexOf('a') + 1]) > 0, `${byTime}`);
      assert.deepEqual([await line('HOTKEYS RESET'), await line('HOTKEYS GET')], ['OK', null]);
    } finally {
      redis.close();
      await oracle.stop();
    }
  });

  it('HOTKEYS keeps to the slots that it is given', async () => {
    assert.match(String(await line('HOTKEYS START METRICS 1 NET SLOTS 2 5 5')), /duplicate slot/);
    assert.equal(await line('HOTKEYS START METRICS 1 NET SLOTS 3 6 5 15495'), 'OK');
    for (const key of ['a', 'b']) await line(`SET ${key} 1`);
    const report = await hotKeys(client);
    assert.deepEqual(report.get('selected-slots'), [[5, 6], [15495]]);
    assert.deepEqual(report.get('by-net-bytes'), ['a', 32]);
    assert.equal(report.get('net-bytes-all-commands-all-slots'), 64);
    assert.equal(await line('HOTKEYS STOP'), 'OK');
  });

  it('HIMPORT SET needs the right to write its key, and RESET forgets the fieldsets', async () => {
    await line('ACL SETUSER loader on >secret ~user:* +@hash');
    const loader = await RespConnection.open(cluster.server(2).basePort);
    try {
      await eventually('the user is known', async () => {
        return (await line('AUTH loader secret', loader)) === 'OK';
      });
      assert.equal(await line('HIMPORT PREPARE u name', loader), 'OK');
      assert.match(String(await line('HIMPORT SET other u ada', loader)), /^-NOPERM/);
      assert.equal(await line('HIMPORT SET user:1 u ada', loader), 'OK');
      assert.equal(await line('HGET user:1 name'), 'ada');
      assert.equal(await line('RESET', loader), 'RESET');
      assert.equal(await line('HIMPORT DISCARD u', loader), 0);
    } finally {
      loader.close();
    }
  });

  it('members of sets expire unasked, and their times outlast a restart of all servers', async () => {
    await line('SADDEX {a}online PX 200 MEMBERS 2 ada bob');
    await line('SADDEX {a}online EXAT 4000000000 MEMBERS 1 cy');
    await line('SADD {b}admins ada cy');
    await eventually('the leader has deleted them', async () => {
      return /expired_subkeys:2\r/.test(String(await line('INFO stats')));
    });
    assert.deepEqual(await line('SINTER {a}online {b}admins'), ['cy']);
    client.close();
    for (const server of cluster.servers) assert.equal(await server.stop(), 0);
    await Promise.all(cluster.servers.map((server) => server.start()));
    client = await RespConnection.open(cluster.server(1).basePort);
    await eventually('the group serves', async () => (await line('SCARD {a}online')) === 1);
    assert.deepEqual(await line('SEXPIRETIME {a}online MEMBERS 2 ada cy'), [-2, 4_000_000_000]);
  });
});
