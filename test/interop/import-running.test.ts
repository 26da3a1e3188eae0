// `holt import` and `holt compare` with running servers.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { NewerCommands } from '../sqlite-sm/newer-commands.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

const lines = (...all: string[]) => all.map((line) => line.split(' '));
const many = Array.from({ length: 600 }, (_, at) => `m${at}`).join(' ');

describe('Moving from a running server', () => {
  let cluster: ClusterUnderTest;
  let target: RespConnection;
  const oracles: RedisOracle[] = [];

  before(async () => {
    const serverArguments = ['--enable-debug-command', 'yes'];
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3, serverArguments });
    target = await RespConnection.open(cluster.server(1).basePort);
  });
  beforeEach(() => target.pipeline(lines('FLUSHALL', 'FUNCTION FLUSH', 'SELECT 0')));
  afterEach(() => Promise.all(oracles.splice(0).map((oracle) => oracle.stop())));
  after(() => cluster.dispose());

  async function start(options = '', name?: 'Redis 8.8' | 'Valkey 9.1') {
    const oracle = await RedisOracle.start(options.split(' ').filter(Boolean), name);
    oracles.push(oracle);
    const { port } = oracle;
    return { source: await oracle.connect(), port, url: `redis://127.0.0.1:${port}` };
  }

  async function holt(line: string, code: number, expected: RegExp): Promise<string> {
    const to = line.includes('--to') ? [] : ['--to', cluster.server(1).baseAddress];
    const { code: actual, stdout, stderr } = await runHolt([...line.split(' '), ...to]);
    assert.equal(actual, code, stdout + stderr);
    assert.match(stdout + stderr, expected);
    return stdout + stderr;
  }

  for (const name of ['Redis 8.8', 'Valkey 9.1'] as const) {
    it(`copies all types from ${name}, and finds and repairs each kind of change`, async () => {
      const { source, url } = await start('', name);
      const library = (result: number) => [
        'FUNCTION',
        'LOAD',
        'REPLACE',
        `#!lua name=lib\nredis.register_function('f', function() return ${result} end)`,
      ];
      await source.pipeline([
        library(1),
        ['SET', Buffer.of(255, 0), 'compressible '.repeat(1_000_000)],
        ...lines('MSET number 1 timed v gone v', 'PEXPIREAT timed 4000000000000', 'RPUSH list a b'),
        ...lines(
          `SADD set ${many}`,
          `HSET hash ${many}`,
          'ZADD scores 1.5 a 2 b',
          'HSET fields a 1',
        ),
        ...lines('HEXPIRE fields 5000 FIELDS 1 a', 'XADD stream 1 f v', 'XGROUP CREATE stream g 0'),
        ...lines('XREADGROUP GROUP g c STREAMS stream >', 'COPY set set DB 5'),
      ]);
      await holt(`import ${url}`, 0, /^imported 11 keys.*\nloaded 1 libraries/);
      await holt(`compare ${url}`, 0, /^compared 11 keys: no differences\n$/);
      await source.pipeline([
        library(2),
        ...lines('INCR number', 'PEXPIREAT timed 4000000000001', 'RENAME gone new', 'SADD set x'),
        ...lines('LMOVE list list LEFT RIGHT', 'HSET hash m0 x', 'ZINCRBY scores 0.1 a'),
        ...lines('HPERSIST fields FIELDS 1 a', 'XACK stream g 1', 'SELECT 5', 'FLUSHDB'),
      ]);
      const report = await holt(`compare ${url}`, 1, /^missing: key "new" of database 0$/m);
      assert.deepEqual(/keys: (.*)/.exec(report)![1]!.split(', ').sort(), [
        '1 different expiry',
        '1 missing',
        '2 extra',
        '8 different value',
      ]);
      await holt(`import ${url}`, 0, /^imported 1 keys.*\nleft 9 keys as they are/);
      assert.deepEqual(await target.call('MGET', 'gone', 'number'), ['v', '1']);
      await target.call('DEL', 'new');
      await holt(`compare ${url} --repair`, 0, /repaired all\n$/);
      await holt(`compare ${url}`, 0, /no differences/);
      const reads = lines('MGET number gone new', 'PEXPIRETIME timed', 'FCALL f 0');
      assert.deepEqual(await target.pipeline(reads), [['2', null, 'v'], 4000000000001, 2]);
    });
  }

  it('ends equal after random writes and a killed server', async () => {
    const { source, url } = await start('--enable-debug-command yes');
    await source.call('DEBUG', 'POPULATE', 20_000);
    const [random, commands] = [new SeededRandom(1), new NewerCommands()];
    const keys = many.split(' ');
    const writes = [
      'INCR|DEL|SPOP|LPOP|PERSIST $key',
      'SADD|RPUSH|APPEND $key $value',
      'ZADD|HSET $key $float $value',
      'XADD $key * f $value',
      'EXPIRE $key 5000',
      'RENAME $key $key',
    ];
    let isCopying = true;
    const copying = holt(`import ${url}`, 0, /^imported/).finally(() => {
      isCopying = false;
    });
    while (isCopying) {
      await source.pipeline(Array.from({ length: 50 }, () => commands.next(random, writes, keys)));
      const hasBegun = Number(await target.call('DBSIZE')) > 0;
      if (hasBegun && cluster.server(2).isRunning) await cluster.server(2).kill9();
    }
    await copying;
    await cluster.server(2).start();
    await holt(`compare ${url} --repair`, 0, /repaired all\n$/);
    const digest = await source.call('DEBUG', 'DIGEST');
    assert.match(String(digest), /^[0-9a-f]{40}$/);
    assert.equal(await target.call('DEBUG', 'DIGEST'), digest);
  });

  it('reads a source with TLS, a read-only user and few commands', async () => {
    const { directory } = cluster;
    const authority = makeAuthority(directory, 'authority');
    const { cert, key } = makeCertificate(directory, 'source', { name: 'source', by: authority });
    const [port] = await freeBasePorts(1);
    const { source } = await start(
      `--tls-port ${port} --tls-cert-file ${cert} --tls-key-file ${key} ` +
        `--tls-ca-cert-file ${authority.cert} --rename-command PEXPIRETIME a ` +
        '--rename-command MEMORY b --rename-command FUNCTION c',
    );
    await source.pipeline(
      lines(
        'ACL SETUSER mover on >se@cret %R~* +@read +info +select',
        'SET k v EX 5000',
        'COPY k c DB 2',
      ),
    );
    const tls = `--source-cacert ${authority.cert} --source-cert ${cert} --source-key ${key}`;
    const url = (password: string) => `rediss://mover:${password}@127.0.0.1:${port}/2`;
    await holt(`import ${url('wrong')} ${tls}`, 1, /Cannot connect to the source .*WRONGPASS/);
    const report = await holt(`import ${url('se%40cret')} ${tls} --database 0`, 0, /^imported 1 /);
    assert.doesNotMatch(report, /cret/);
    assert(Number(await target.call('TTL', 'c')) > 4000);
  });

  it("finds a Sentinel's master", async () => {
    const { source, port } = await start('--requirepass secret');
    await source.pipeline(lines('AUTH secret', 'SET k v'));
    const [file, password] = [
      join(cluster.directory, 'sentinel.conf'),
      join(cluster.directory, 'pw'),
    ];
    fs.writeFileSync(file, `sentinel monitor main 127.0.0.1 ${port} 2\n`);
    fs.writeFileSync(password, 'secret\n');
    const { url } = await start(`${file} --sentinel`);
    await holt(`import ${url} --source-master other`, 1, /--source-master: main$/m);
    await holt(`import ${url} --source-password-file ${password}`, 0, /^imported 1 /);
  });

  it('reads all shards of a cluster, unless a slot is moving', async () => {
    const busPorts = await freeBasePorts(2);
    const node = (at: number) =>
      start(
        `--cluster-enabled yes --cluster-port ${busPorts[at]} ` +
          `--cluster-config-file ${cluster.directory}/nodes-${at}.conf`,
      );
    const [one, two] = [await node(0), await node(1)];
    await two.source.pipeline(
      lines('CLUSTER ADDSLOTSRANGE 8000 16383', 'CLUSTER SET-CONFIG-EPOCH 2'),
    );
    await one.source.pipeline(
      lines('CLUSTER ADDSLOTSRANGE 0 7999', `CLUSTER MEET 127.0.0.1 ${two.port} ${busPorts[1]}`),
    );
    await eventually('one serves', async () => (await one.source.call('SET', 'b', 1)) === 'OK');
    await eventually('two serves', async () => (await two.source.call('SET', 'a', 2)) === 'OK');
    await holt(`import ${one.url}`, 0, /^imported 2 /);
    await target.pipeline(lines('SET extra v', 'COPY a a DB 1'));
    await holt(`compare ${two.url} --repair`, 0, /compared 2 keys: 1 extra\n/);
    const reads = lines('MGET a b extra', 'SELECT 1', 'GET a');
    assert.deepEqual(await target.pipeline(reads), [['2', '1', null], 'OK', '2']);
    const id = String(await two.source.call('CLUSTER', 'MYID'));
    await one.source.call('CLUSTER', 'SETSLOT', 1, 'MIGRATING', id);
    await holt(`compare ${two.url}`, 1, /is moving hash slots/);
  });

  it('keeps the libraries when the source cannot list its own', async () => {
    const { source, url } = await start('--rename-command FUNCTION hidden');
    await source.call('SET', 'k', 'v');
    const code = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
    await target.call('FUNCTION', 'LOAD', code);
    await holt(`compare ${url} --repair`, 0, /keys: 1 missing\n/);
    assert.equal(await target.call('FCALL', 'f', 0), 1);
  });

  it('lists what Holt cannot store', async () => {
    const { source, url } = await start('', 'Redis 8.8');
    await source.pipeline(lines('ARSET array 0 v', `MSET k v ${'x'.repeat(70_000)} v`));
    for (const command of ['import', 'compare --repair']) {
      const report = await holt(`${command} ${url}`, 1, /left out the key "array" .*Arrays/);
      assert.match(report, /left out the key "x+…"/);
    }
    assert.equal(await target.call('GET', 'k'), 'v');
  });

  it('refuses the wrong servers, and deletes nothing', async () => {
    const { url, port } = await start();
    const replica = await start(`--dir ${cluster.directory} --replicaof 127.0.0.1 ${port}`);
    const server = cluster.server(1);
    await target.call('SET', 'k', 'v');
    await holt(`compare ${url} --repair`, 1, /The source has no keys/);
    await holt(`compare ${replica.url} --repair`, 1, /is a replica/);
    await holt(`import redis://${server.baseAddress}`, 1, /The source is Holt/);
    await holt(`compare ${url} --to 127.0.0.1:${port}`, 1, /is not Holt/);
    await holt(`compare ${url} --to ${server.address}`, 1, /Give the base port/);
    await holt(`compare ${url}/x`, 1, /The source must be redis/);
    assert.equal(await target.call('GET', 'k'), 'v');
  });
});
