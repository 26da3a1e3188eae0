// `holt import --follow` and `holt cutover` with other sources, bad input and faults.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { eventually, pause } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { during, library, lines, Moving } from './moving/fixture.js';
import { RespConnection } from './resp-connection.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from './small-disk.js';
import type { StartedProgram } from './started-program.js';

const following = /^following/m;

async function fails(importer: StartedProgram, expected: RegExp): Promise<void> {
  assert.equal(await (await importer.prints(expected)).exited, 1);
}

describe('An import that follows', () => {
  const moving = new Moving({ groupCount: 2, serverCount: 1 });
  const isLinked = (replica: RespConnection) =>
    eventually('it is linked', async () => /link_status:up/.test(`${await replica.call('INFO')}`));

  it('refuses the writes of clients, and expires and evicts nothing itself', async () => {
    const { holt, cluster } = moving;
    const blocked = await RespConnection.open(moving.port);
    moving.atEnd(() => blocked.close());
    const popped = blocked.call('BLPOP', 'list', 0);
    const { redis, url } = await moving.redis('Redis 8.8');
    let importer = await moving.importer(url).prints(following);
    await redis.pipeline(lines('RPUSH list x', 'SET a 1 PX 4000', 'HSETEX b PX 4000 FIELDS 1 f 1'));
    await moving.replies('HGET b f', '1');
    await importer.stop();
    await redis.pipeline(lines('INCR a', 'PERSIST a', 'HINCRBY b f 1', 'HPERSIST b FIELDS 1 f'));
    const writes = [
      ...lines('SET a 5', 'DEL a b', 'RENAME a b', 'FLUSHALL', 'FUNCTION FLUSH', 'LPOP list'),
      ['EVAL', "return redis.call('del', 'b')", '1', 'b'],
    ];
    const refused = [await popped, ...(await holt.pipeline(writes))];
    refused.push((await holt.pipeline(lines('MULTI', 'DEL b', 'EXEC'))).at(-1));
    refused.push(await cluster.server(1).call('SET', 'b', 5));
    for (const reply of refused) assert.match(JSON.stringify(reply), /READONLY An import/);
    await holt.call('CONFIG', 'SET', 'maxmemory', 1, 'maxmemory-policy', 'allkeys-lru');
    await moving.replies('EXISTS a b', 0);
    await moving.run(`cutover ${url} --timeout 1`, 1, /bytes behind. Is it running/);
    await cluster.server(1).restart();
    await moving.connect();
    await eventually('it is shown', () => moving.run('cluster status', 0, /import has stalled/));
    await eventually('INFO', async () =>
      /holt_import:stalled/.test(`${await moving.holt.call('INFO')}`),
    );
    importer = await moving.importer(url).prints(following);
    await moving.replies('HGET b f', '2');
    assert.deepEqual(await moving.holt.pipeline(lines('GET a', 'LLEN list')), ['2', 1]);
    await moving.run('end-import', 0, /may lack the source's latest writes/);
    assert.equal(await importer.exited, 0);
    assert.equal(await redis.call('INCR', 'a'), 3);
  });

  it('refuses a target with keys, a second import, Holt as the source, and a loop', async () => {
    const { redis, url, log } = await moving.redis();
    await moving.holt.call('SET', 'own', 1);
    await fails(moving.importer(url), /needs an empty cluster/);
    assert.equal(await moving.holt.call('DEL', 'own'), 1);
    await fails(moving.importer(`redis://127.0.0.1:${moving.port}`), /The source is Holt/);
    const managed = await moving.redis('Redis 7', '--rename-command PSYNC hidden');
    await fails(moving.importer(managed.url), /refuses replication/);
    await moving.holt.call('ACL', 'SETUSER', 'app', 'on', 'nopass', '~*', '&*', '+@all', '-del');
    await fails(moving.importer(`${url} --user app`), /needs a user with/);
    await redis.call('SET', 'k', 'v');
    const importer = await moving.importer(url).prints(following);
    await fails(moving.importer(url), /another import is running there/);
    await fails(moving.importer(`${url} --spool other`), /Another import is running, from redis/);
    const other = await moving.redis();
    await moving.run(`cutover ${other.url}`, 1, /does not follow this source/);
    await importer.stop();
    await fails(moving.importer(other.url), /unfinished import from/);
    await redis.call('REPLICAOF', '127.0.0.1', moving.port);
    await eventually('it is refused', () => log().includes('an import is in progress'));
    assert.equal(await moving.holt.call('GET', 'k'), 'v');
  });

  it('applies a flush, starts again after an overflow, and keeps the only copy', async () => {
    const { redis, url, port, kill } = await moving.redis('Redis 7', '--repl-backlog-size 16kb');
    await redis.call('MSET', 'a', 1, 'b', 1);
    let importer = await moving.importer(url).prints(following);
    await redis.pipeline(lines('FLUSHALL', 'SET c 1'));
    await moving.replies('KEYS *', ['c']);
    await (await importer.prints(/the source ran FLUSHALL/)).stop();
    await redis.pipeline([['DEL', 'c'], ...Array(5000).fill(['INCR', 'n'])]);
    importer = await moving.importer(url).prints(/backlog has overflowed: starting again/);
    await moving.replies('MGET c n', [null, '5000']);
    await importer.prints(following);
    await kill();
    await importer.prints(/^lost/m);
    await moving.redis('Redis 7', '', port);
    await fails(importer, /has 0 keys, and Holt has 1/);
    assert.equal(await moving.holt.call('GET', 'n'), '5000');
  });

  it('stops at a command, a type or a size that Holt lacks', async () => {
    const { redis, url, port, kill } = await moving.redis('Redis 8.8', '--rdbcompression no');
    await moving.run(`import ${url} --check`, 0, /^no problems found/);
    let importer = await moving.importer(url).prints(following);
    await redis.pipeline(lines('ARSET array 0 v', 'SET later 1'));
    await fails(importer, /The source sent ARSET/);
    assert.equal(await moving.holt.call('DBSIZE'), 0);
    await moving.run(`cutover ${url}`, 1, /no complete copy/);
    await fails(moving.importer(url), /Arrays are not supported \(RESTORE "array" in database 0/);
    await redis.call('SETRANGE', 'large', 2 ** 26, 'x');
    const report = await moving.run(`import ${url} --check`, 1, /has executed ARSET/);
    assert.match(report, /"array" .* type array/);
    assert.match(report, /"large" .* may be too large/);
    await redis.call('DEL', 'array');
    await fails(moving.importer(url), /"large" of database 0 has over/);
    await redis.call('DEL', 'large');
    importer = await moving.importer(url).prints(following);
    await redis.pipeline([
      ['SET', 'a', Buffer.alloc(60 * 2 ** 20)],
      ['SET', 'b', 1],
    ]);
    await moving.replies('EXISTS a b later', 3);
    await redis.call('SET', 'a', Buffer.alloc(2 ** 26));
    await fails(importer, /beyond Holt's limits/);
    await kill();
    await moving.redis('Redis 8.8', '', port);
    await fails(moving.importer(url), /has 0 keys, and Holt has 3/);
  });

  it('waits for memory, and applies its spool even if the source has lost the data', async () => {
    const { redis, url, port, kill } = await moving.redis();
    await redis.call('SET', 'n', 0);
    const importer = await moving.importer(url).prints(following);
    await moving.holt.call('CONFIG', 'SET', 'maxmemory', 1);
    await during(
      () => Promise.all([redis.call('INCR', 'n'), pause(10)]),
      () => importer.prints(/waiting for Holt: OOM/),
    );
    const [count] = await redis.pipeline(lines('INCR n', 'WAIT 1 0'));
    await Promise.all([importer.stop(), kill()]);
    await moving.holt.call('CONFIG', 'SET', 'maxmemory', 0);
    await moving.redis('Redis 7', '', port);
    await fails(moving.importer(url), /seems to have lost data/);
    assert.equal(await moving.holt.call('GET', 'n'), String(count));
  });

  it('stops at a full spool disk, and resumes', async () => {
    const spool = join(moving.cluster.directory, 'small');
    fs.mkdirSync(spool);
    await mountSmallDisk({ directory: spool }, '1m');
    moving.atEnd(() => unmountDisk(spool));
    const { redis, url } = await moving.redis('Redis 7', '--repl-backlog-size 10mb');
    const importer = await moving.importer(`${url} --spool ${spool}`).prints(following);
    await redis.pipeline(Array(2000).fill(['APPEND', 'k', 'x'.repeat(1000)]));
    await fails(importer, /Cannot write the spool .*ENOSPC/);
    await resizeDisk(spool, '8m');
    const resumed = await moving.importer(`${url} --spool ${spool}`).prints(following);
    await moving.replies('STRLEN k', 2_000_000);
    assert.doesNotMatch(resumed.output, /copied/);
  });

  it('undoes a cut-over when the key counts differ, and compare names the key', async () => {
    const { redis, url } = await moving.redis('Redis 6');
    await moving.importer(url).prints(following);
    // Redis does not replicate it.
    await redis.call('DEBUG', 'POPULATE', 1);
    await moving.run(`compare ${url}`, 1, /^missing: key "key:0"/);
    await moving.run(`cutover ${url}`, 1, /undone. The source has 1 keys, and Holt has 0/);
    assert.equal(await redis.call('EVAL', 'return 1', 0), 1);
    assert.equal(await redis.call('EXPIRE', 'key:0', 5000), 1);
    await moving.run(`compare ${url}`, 1, /^missing: key "key:0"/);
    await redis.call('ACL', 'SETUSER', 'default', '-config');
    await moving.run(`cutover ${url}`, 1, /refuses CONFIG/);
    assert.match(JSON.stringify(await moving.holt.call('SET', 'k', 1)), /READONLY/);
  });

  it('takes one database over TLS, as a user with the documented rights', async () => {
    const { directory } = moving.cluster;
    const authority = makeAuthority(directory, 'authority');
    const { cert, key } = makeCertificate(directory, 'source', { name: 'source', by: authority });
    const [port] = await freeBasePorts(1);
    const { redis } = await moving.redis(
      'Redis 7',
      `--tls-port ${port} --tls-cert-file ${cert} --tls-key-file ${key} --tls-auth-clients no`,
    );
    const rights = '%R~* +@read +info +select +function|list +psync +replconf +config';
    await redis.pipeline(
      lines(`ACL SETUSER mover on >secret ${rights}`, 'SET other 1', 'SELECT 2', 'MSET a 1 b 1'),
    );
    const source = `rediss://mover:secret@127.0.0.1:${port}/2 --source-cacert ${authority.cert}`;
    await moving.importer(`${source} --database 16`).prints(following);
    await redis.pipeline(lines('MOVE a 3', 'COPY b c DB 2', 'SELECT 0', 'INCR b'));
    await moving.run(`compare ${source} --database 16`, 0, /2 keys: no differences/);
    await moving.run(`cutover ${source}`, 1, /also refuse writes to database 0/);
    await moving.run(`cutover ${source} --yes`, 0, /all 2 keys/);
    const reads = lines('DBSIZE', 'SELECT 16', 'MGET a b c');
    assert.deepEqual(await moving.holt.pipeline(reads), [0, 'OK', [null, '1', '1']]);
  });

  it("follows a Sentinel's failover, and loses no write at the cut-over", async () => {
    const master = await moving.redis();
    const replica = await moving.redis('Redis 7', `--replicaof 127.0.0.1 ${master.port}`);
    await isLinked(replica.redis);
    const file = join(moving.cluster.directory, 'sentinel.conf');
    fs.writeFileSync(
      file,
      `sentinel monitor main 127.0.0.1 ${master.port} 1\nsentinel down-after-milliseconds main 2000\n`,
    );
    const { url } = await moving.redis('Redis 7', `${file} --sentinel`);
    const importer = await moving.importer(url).prints(following);
    await master.redis.call('SET', 'n', 0);
    await moving.replies('GET n', '0', replica.redis);
    await master.kill();
    await importer.prints(/^resumed at/m);
    const redis = await RespConnection.open(replica.port);
    let count = 0;
    const write = async () => {
      if (typeof (await redis.call('INCR', 'n')) === 'number') count++;
      await pause(1);
    };
    await during(write, () => moving.run(`cutover ${url}`, 0, /accepts writes/));
    assert.match(JSON.stringify(await redis.call('INCR', 'n')), /NOREPLICAS/);
    assert.equal(await moving.holt.call('INCR', 'n'), count + 1);
    assert.doesNotMatch(importer.output, /again/);
  });

  it('follows a cluster through a failover and a flush, and stops when slots move', async () => {
    const busPorts = await freeBasePorts(3);
    const node = (at: number) =>
      moving.redis('Redis 7', `--cluster-enabled yes --cluster-port ${busPorts[at]}`);
    const [one, two, spare] = [await node(0), await node(1), await node(2)];
    const idOf = async (each: typeof one) => String(await each.redis.call('CLUSTER', 'MYID'));
    await one.redis.pipeline(lines('CLUSTER SET-CONFIG-EPOCH 1', 'CLUSTER ADDSLOTSRANGE 0 7999'));
    await two.redis.pipeline(
      lines('CLUSTER SET-CONFIG-EPOCH 2', 'CLUSTER ADDSLOTSRANGE 8000 16383'),
    );
    for (const [from, at] of [
      [one, 1],
      [spare, 0],
      [spare, 1],
    ] as const) {
      await from.redis.call('CLUSTER', 'MEET', '127.0.0.1', [one, two][at]!.port, busPorts[at]!);
    }
    await moving.replies(`CLUSTER REPLICATE ${await idOf(one)}`, 'OK', spare.redis);
    await moving.replies('SET b 1', 'OK', one.redis);
    await moving.replies('SET a 1', 'OK', two.redis);
    await isLinked(spare.redis);
    let importer = await moving.importer(one.url).prints(following);
    for (const { redis } of [one, two])
      await redis.pipeline([library(1), ['FUNCTION', 'DELETE', 'lib']]);
    await eventually('it fails over', async () => {
      await spare.redis.call('CLUSTER', 'FAILOVER');
      await pause(500);
      return (await spare.redis.call('INCR', 'b')) === 2;
    });
    await moving.replies('MGET a b', ['1', '2']);
    assert.doesNotMatch(importer.output, /again/);
    await two.redis.call('FLUSHALL');
    await importer.prints(/was flushed: starting again.*^following/ms);
    await moving.replies('MGET a b', [null, '2']);
    await spare.redis.call('CLUSTER', 'SETSLOT', 1, 'MIGRATING', await idOf(two));
    await fails(importer, /is moving hash slots/);
    await spare.redis.call('CLUSTER', 'SETSLOT', 1, 'STABLE');
    importer = await moving.importer(one.url).prints(following);
    await moving.run(`cutover ${two.url}`, 0, /all 1 keys/);
    for (const { redis } of [one, two, spare]) {
      assert.match(String(await redis.call('CONFIG', 'GET', 'min-replicas-to-write')), /1000000/);
    }
  });
});
