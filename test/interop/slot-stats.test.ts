// CLUSTER SLOT-STATS and HOLT CLUSTER SLOT-USAGE.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readSlotUsage } from '../../src/cli/cluster-report.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

const slots = { a: 15495, b: 3300, c: 7365, d: 11298, database16: 14560 };
let cluster: ClusterUnderTest;

const ask = (client: RespConnection, line: string) => client.call(...line.split(' '));

async function statsOf(client: RespConnection, slot: number) {
  const reply = await ask(client, `CLUSTER SLOT-STATS SLOTSRANGE ${slot} ${slot}`);
  assert(Array.isArray(reply), String(reply));
  const [, keys, , cpuUsec, , bytesIn, , bytesOut] = reply[0][1];
  return { keys, cpuUsec, bytesIn, bytesOut };
}

async function usageAt(port: number, seconds: number) {
  const at = { address: { host: '127.0.0.1', port }, access: { password: '' } };
  return (await readSlotUsage(at, seconds))!;
}

describe('CLUSTER SLOT-STATS, compared with Valkey', () => {
  let oracle: RedisOracle;
  let valkey: RespConnection;
  let ports: RespConnection[];

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    const [port] = await freeBasePorts(1);
    oracle = await RedisOracle.start(['--cluster-enabled', 'yes'], 'Valkey 9.1', port);
    valkey = await oracle.connect();
    await ask(valkey, 'CLUSTER ADDSLOTSRANGE 0 16383');
    await eventually('Valkey serves', async () =>
      /state:ok/.test(String(await ask(valkey, 'CLUSTER INFO'))),
    );
    const server = cluster.server(1);
    ports = [await server.connect(), await RespConnection.open(server.basePort)];
  });
  after(async () => {
    await oracle?.stop();
    cluster?.dispose();
  });

  async function compare(line: string, varying = /(?<="cpu-usec"[,:])\d+/g): Promise<void> {
    const textOf = async (client: RespConnection) =>
      JSON.stringify(await ask(client, line)).replace(varying, '');
    const expected = await textOf(valkey);
    for (const port of ports) assert.equal(await textOf(port), expected, line);
  }

  it('counts the same keys and bytes', async () => {
    await compare('CONFIG SET cluster-slot-stats-enabled yes');
    const lines =
      `SET a ${'x'.repeat(300)};GET a;GET none;LPUSH a 1;MSET {b}1 1 {b}2 2;MGET {b}1 {b}3;PING;` +
      'HSET c f v g w;HGETALL c;ZADD d 1.5 m;ZRANGE d 0 -1 WITHSCORES;ZSCORE d m;INCR n;DEL n;' +
      'SADD s 1 2;SMEMBERS s;XADD x 1-1 f v;XREAD STREAMS x 0;RPUSH l 1 2;BLPOP l 0;DBSIZE';
    for (const [at, line] of lines.split(';').entries()) {
      await ask(valkey, line);
      await ask(ports[at % 2]!, line);
      await compare('CLUSTER SLOT-STATS ORDERBY network-bytes-in LIMIT 12');
    }
    assert((await statsOf(ports[0]!, slots.a)).cpuUsec > 0);
  });

  it('selects, sorts and refuses alike, in both protocols', async () => {
    const ranges = ['0 16383', '3300 3300', '1', '2 1', 'a 1', '0 16384', '-1 1', '01 2', '1 2 3'];
    const options =
      'DESC;asc limit 3;LIMIT 16384;LIMIT;LIMIT 0;LIMIT x;LIMIT 16385;ASC DESC;LIMIT 1 LIMIT 2;' +
      'LIMIT 1 LIMIT 0;other';
    const filters = [
      'x',
      'x y',
      'ORDERBY x',
      'orderby NETWORK-BYTES-OUT LIMIT 20',
      ...ranges.map((range) => `SLOTSRANGE ${range}`),
      ...options.split(';').map((each) => `ORDERBY key-count ${each}`),
    ];
    for (const protocol of [3, 2]) {
      for (const client of [valkey, ...ports]) await client.call('HELLO', protocol);
      for (const filter of filters) await compare(`CLUSTER SLOT-STATS ${filter}`);
    }
  });

  it('is described alike', async () => {
    await compare('COMMAND INFO cluster|slot-stats');
    await compare('COMMAND DOCS cluster|slot-stats', /"(?:summary|since|complexity)","[^"]*"/g);
  });

  it('is reset by CONFIG RESETSTAT', async () => {
    for (const client of [valkey, ports[0]!]) await ask(client, 'CONFIG RESETSTAT');
    await compare('CLUSTER SLOT-STATS ORDERBY key-count LIMIT 9');
    await compare('CLUSTER SLOT-STATS ORDERBY cpu-usec LIMIT 9');
  });

  it('follows ACL rules', async () => {
    for (const client of [valkey, ...ports]) {
      await ask(client, 'ACL SETUSER may on >p +cluster|slot-stats');
      await ask(client, 'ACL SETUSER not on >p +@all -cluster|slot-stats');
    }
    for (const user of ['may', 'not']) {
      await compare(`AUTH ${user} p`);
      await compare('CLUSTER SLOT-STATS SLOTSRANGE 0 1');
    }
  });
});

describe('Slot statistics of two groups on threads', () => {
  let base: RespConnection;

  before(async () => {
    const serverArguments = ['--threads', '3', '--value-memory', '4mb'];
    cluster = await ClusterUnderTest.start({ groupCount: 2, serverArguments });
    await cluster.spreadLeaders();
    base = await RespConnection.open(cluster.server(3).basePort);
  });
  after(() => cluster?.dispose());

  it('add up follower reads and the counts of an earlier leader', async () => {
    await ask(base, 'SET b 1');
    const follower = await cluster.server(3).replica(1).connect();
    await ask(follower, 'READONLY');
    assert.equal(await ask(follower, 'GET b'), '1');
    await cluster.server(1).call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', 2);
    await ask(base, 'SET b 2');
    assert.equal((await statsOf(follower, slots.b)).bytesIn, 20);
    assert.equal((await statsOf(base, slots.b)).bytesIn, 27 + 20 + 27);
    assert.deepEqual(await ask(follower, 'CLUSTER SLOT-STATS SLOTSRANGE 8192 16383'), []);
  });

  it('count transactions, scripts and commands across groups', async () => {
    await ask(base, 'MSET c 1 d 2');
    for (const slot of [slots.c, slots.d]) assert.equal((await statsOf(base, slot)).bytesIn, 28);
    await ask(base, 'MGET c d');
    for (const slot of [slots.c, slots.d]) assert((await statsOf(base, slot)).bytesIn >= 28 + 21);
    for (const line of ['SELECT 16', 'MULTI', 'SET x 1', 'EVAL return 0', 'EXEC', 'SELECT 0']) {
      await ask(base, line);
    }
    const { keys, bytesIn } = await statsOf(base, slots.database16);
    assert.deepEqual([keys, bytesIn], [1, 27 + 33]);
  });

  it('measure only the load of the given seconds', async () => {
    let isDone = false;
    const measuring = usageAt(cluster.server(1).replica(2).clientPort, 1).finally(() => {
      isDone = true;
    });
    while (!isDone) for (const line of ['GET b', 'SET d 1']) await ask(base, line);
    const { reads, writes, unknownGroups, unknownServers } = await measuring;
    const used = (counts: number[]) => counts.flatMap((count, slot) => (count > 0 ? [slot] : []));
    assert.deepEqual([used(reads), used(writes)], [[slots.b], [slots.d]]);
    assert.deepEqual([unknownGroups, unknownServers], [[], []]);
    for (const seconds of ['-1', '301', 'x', '1 2']) {
      assert.match(String(await ask(base, `HOLT CLUSTER SLOT-USAGE ${seconds}`)), /^-ERR/);
    }
  });

  it('have the bytes of cold values, also after their slot has moved', async () => {
    for (let at = 0; at < 60; at++) {
      await base.call('SET', `{a}s${at}`, randomBytes(100_000));
      await base.call('HSET', `{a}h${at}`, 'field', randomBytes(100_000));
    }
    await base.call('MSET', ...Array.from({ length: 20_000 }, (_, at) => [`{a}${at}`, '']).flat());
    await eventually('values are cold', async () => {
      return Number((await cluster.server(2).replica(2).info()).get('cold_data_bytes')) > 6e6;
    });
    const { basePort, baseAddress } = cluster.server(1);
    const assertSize = async () => {
      const { keys, bytes, unknownGroups, unknownServers } = await usageAt(basePort, 0);
      assert.deepEqual([unknownGroups, unknownServers], [[], []]);
      assert.equal(keys[slots.a], 20_120);
      assert(bytes[slots.a]! > 12.7e6 && bytes[slots.a]! < 15e6, String(bytes[slots.a]));
    };
    await assertSize();
    await runHolt(['cluster', 'move-slots', `${slots.a}`, '--to', '1', '--connect', baseAddress]);
    await assertSize();
    assert.equal((await statsOf(base, slots.a)).bytesIn, 0);
  });

  it('are refused without a leader', async () => {
    for (const number of [1, 2]) await cluster.server(number).kill9();
    assert.match(
      String(await ask(base, 'CLUSTER SLOT-STATS SLOTSRANGE 0 1')),
      /^-TRYAGAIN Group 1/,
    );
    assert.deepEqual((await usageAt(cluster.server(3).basePort, 0)).unknownGroups, [1, 2]);
  });
});
