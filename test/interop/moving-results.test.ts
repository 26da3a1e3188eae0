// Imports from real servers: results that only the source knows, and keys that cannot or must not
// come.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { assertSameContents } from './moving/contents.js';
import { during, lines, Moving } from './moving/fixture.js';

const following = /^following/m;
const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);

describe('An import', () => {
  const moving = new Moving({ serverCount: 1, groupCount: 3 });

  for (const name of ['Redis 6', 'Redis 8.8'] as const) {
    it(`ends with the results that ${name} has computed`, async () => {
      const options = '--zset-max-ziplist-entries 0 --hll-sparse-max-bytes 0';
      const { redis, url } = await moving.redis(name, options);
      await redis.pipeline([
        ...numbers(40).map((at) => ['GEOADD', 'g', 13, 38, `m${at}`]),
        ...numbers(200).map((at) => ['GEOADD', 'far', 13 + at / 7, 38 + at / 13, `m${at}`]),
        ...numbers(200).map((at) => ['SADD', 's', `m${at}`]),
        ...numbers(200).map((at) => ['SET', `wm${at}`, at % 3]),
        ...numbers(200).map((at) => ['ZADD', 'lex', (at * 7) % 11, `m${at}`]),
      ]);
      const importer = await moving.importer(url).prints(following);
      const writes = lines(
        'GEOSEARCHSTORE c g FROMLONLAT 13 38 BYRADIUS 1 km ASC COUNT 5',
        'GEORADIUS far 13 38 9000 km STOREDIST distances',
        'SORT s BY w* ALPHA LIMIT 0 20 STORE sorted',
        'ZUNIONSTORE sum 3 c distances far WEIGHTS 0.1 0.2 0.3',
        'LMOVE sorted taken LEFT RIGHT',
        'PEXPIRE c 5000000',
        'PFADD sketch a b c',
      );
      await redis.pipeline([...writes, ...lines('ZREMRANGEBYLEX lex [m120 [m50')]);
      if (name === 'Redis 8.8') {
        await redis.pipeline([
          ...numbers(12).map((at) => ['XADD', 'log', at + 1, 'f', 'v']),
          ...lines('XGROUP CREATE log g 0', 'XREADGROUP GROUP g c STREAMS log >', 'XACK log g 2 3'),
          ...lines('XTRIM log MINID ~ 99 ACKED'),
        ]);
        assert.equal(await redis.call('XLEN', 'log'), 10);
      }
      await importer.prints(/lexicographical ranges are read from the source/);
      await moving.run(`compare ${url}`, 0, /no differences/);
      // The stale keys never stop changing until the source refuses writes.
      await during(
        () => redis.pipeline([...writes, ['LTRIM', 'taken', -50, -1], ['WAIT', 9, 5]]),
        () => moving.run(`cutover ${url} --timeout 60`, 0, /accepts writes, after a pause/),
      );
      assert.doesNotMatch(importer.output, /new copy/);
      assert.equal(await moving.holt.call('PFCOUNT', 'sketch'), 3);
      await redis.pipeline(lines('CONFIG SET min-replicas-to-write 0', 'DEL sketch'));
      await moving.holt.call('DEL', 'sketch');
      await assertSameContents(moving.holt, redis, { hasExactTimes: name !== 'Redis 6' });
    });
  }

  it("lowers Valkey's times of fields in a stream, a scan and a file", async () => {
    const { redis, url } = await moving.redis('Valkey 9.1');
    const write = (key: string) =>
      redis.pipeline(lines(`HSET ${key} f v`, `HEXPIREAT ${key} 1798704000000 FIELDS 1 f`));
    const isClamped = (key: string) =>
      moving.replies(`HPEXPIRETIME ${key} FIELDS 1 f`, [2 ** 46 - 1]);
    const importer = await moving.importer(url).prints(following);
    await write('h');
    const payload = (await redis.callBytes('DUMP', 'h')) as Buffer;
    await redis.call('RESTORE', 'restored', 0, payload);
    await isClamped('restored');
    await isClamped('h');
    assert.match(importer.output, /year 4199.*"h"/);
    await moving.run(`compare ${url}`, 0, /no differences/);
    await moving.run('end-import', 0, /accepts/);
    await redis.call('SAVE');
    const [, directory] = (await redis.call('CONFIG', 'GET', 'dir')) as string[];
    for (const from of [url, join(directory!, 'dump.rdb')]) {
      await moving.holt.call('FLUSHALL');
      await moving.run(`import ${from}`, 0, /imported 2 keys.*year 4199/s);
      await isClamped('h');
    }
  });

  it('recommends base-port-cluster no if clients of the source have tried CLUSTER', async () => {
    const { redis, url } = await moving.redis('Redis 8.8');
    await moving.run(`import ${url} --check`, 0, /^no problems/);
    assert.match(String(await redis.call('CLUSTER', 'INFO')), /cluster support disabled/);
    await moving.run(`import ${url} --check`, 0, /^note: .*--base-port-cluster no/);
    await moving.holt.call('CONFIG', 'SET', 'base-port-cluster', 'no');
    await moving.run(`import ${url} --check`, 0, /^no problems/);
    await moving.holt.call('CONFIG', 'SET', 'base-port-cluster', 'yes');
  });

  it('leaves out the keys that match --exclude', async () => {
    const { redis, url } = await moving.redis('Redis 8.8');
    await redis.pipeline(lines('ARSET x:array 0 v', 'ARSET array 0 v', 'SET a 1'));
    await moving.run(`import ${url} --check`, 1, /ARSET.*CONFIG RESETSTAT.*--exclude PATTERN/s);
    const line = `${url} --exclude x:* --exclude array`;
    await moving.run(`import ${line} --check`, 0, /no problems found/);
    await moving.run(`import ${line}`, 0, /imported 1 keys.*left out 2 keys/s);
    await moving.holt.call('SET', 'x:own', 1);
    await moving.run(`compare ${line} --repair`, 0, /no differences/);
    assert.equal(await moving.holt.call('DEL', 'x:own', 'a'), 2);

    await moving.importer(line).prints(/copied 1 keys, and left out 2.*^following/ms);
    await redis.pipeline(
      lines('ARSET x:more 0 v', 'ARSET array 1 v', 'RPUSH x:list 1 2', 'RENAME x:list b'),
    );
    await moving.run(`compare ${url}`, 0, /compared 2 keys: no differences/);
    await moving.run(`import ${url} --follow`, 1, /unfinished import with --exclude 'array'/);
    await moving.run(`cutover ${url}`, 0, /all 2 keys/);
  });

  it('skips a key on the wrong shard, and reconnects to idle shards', async () => {
    const busPorts = await freeBasePorts(2);
    const node = (at: number) =>
      moving.redis('Redis 7', `--cluster-enabled yes --cluster-port ${busPorts[at]}`);
    const [one, two] = [await node(0), await node(1)];
    await one.redis.call('CLUSTER', 'ADDSLOTSRANGE', 0, 7999);
    await two.redis.call('CLUSTER', 'ADDSLOTSRANGE', 8000, 16383);
    await one.redis.call('CLUSTER', 'MEET', '127.0.0.1', two.port, busPorts[1]!);
    await moving.replies('SET b live', 'OK', one.redis);
    await moving.replies('SET a live', 'OK', two.redis);
    // `b` has slot 3300.
    const owner = String(await one.redis.call('CLUSTER', 'MYID'));
    await two.redis.pipeline([
      ['CLUSTER', 'SETSLOT', 3300, 'IMPORTING', owner],
      ...lines('ASKING', 'SET b old', 'ASKING', 'SET {b}2 old', 'CLUSTER SETSLOT 3300 STABLE'),
    ]);
    assert.equal(await two.redis.call('DBSIZE'), 3);

    // Holt holds the import back until both shards have closed its connections.
    await moving.holt.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
    const copied = moving.run(`import ${one.url}`, 0, /imported 2 keys.*abandoned migration/s);
    await eventually('it has read both shards', async () =>
      String(await two.redis.call('INFO', 'commandstats')).includes('cmdstat_dump'),
    );
    for (const { redis } of [one, two]) await redis.call('CLIENT', 'KILL', 'TYPE', 'normal');
    await moving.holt.call('CLIENT', 'UNPAUSE');
    await copied;
    await moving.run(`compare ${one.url}`, 0, /no differences/);
    await moving.run(`import ${one.url} --check`, 0, /no problems/);
    await moving.holt.call('FLUSHALL');

    await moving.importer(one.url).prints(/abandoned migration.*^following/ms);
    await moving.run(`cutover ${one.url}`, 0, /all 2 keys/);
    assert.deepEqual(await moving.holt.call('MGET', 'a', 'b', '{b}2'), ['live', 'live', null]);
  });
});
