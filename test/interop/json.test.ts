// JSON documents on real servers: with node-redis, across groups, in files, and at a Redis.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { createClient } from 'redis';
import { RequestParser } from '../../resp/index.js';
import { payloadOfText } from '../../sqlite-sm/types/json/rdb.js';
import { runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { lines, Moving } from './moving/fixture.js';
import { encodeRequest } from './resp-connection.js';

describe('JSON documents in a cluster', () => {
  const moving = new Moving({ serverCount: 1, groupCount: 3 });
  const address = () => `127.0.0.1:${moving.port}`;
  const large = JSON.stringify({
    embedding: Array.from({ length: 1536 }, (_, at) => Math.sin(at + 1)),
    items: Array.from({ length: 100_000 }, (_, at) => ({ at })),
  });

  for (const RESP of [2, 3] as const) {
    it(`work with node-redis in RESP${RESP}`, async () => {
      const client = await createClient({ url: `redis://${address()}`, RESP }).connect();
      moving.atEnd(() => client.destroy());
      const { json } = client;
      assert.equal(
        await json.set('k', '$', { n: 1, s: 'é', t: true, a: [1], o: { x: null } }),
        'OK',
      );
      assert.equal(await json.set('k', '$.n', 2, { condition: 'NX' }), null);
      assert.deepEqual(await json.numIncrBy('k', '$.n', 0.5), [1.5]);
      assert.deepEqual(await json.strAppend('k', 'x', { path: '$.s' }), [3]);
      assert.deepEqual(await json.toggle('k', '$.t'), [0]);
      assert.deepEqual(await json.arrAppend('k', '$.a', 2, 3), [3]);
      assert.deepEqual(await json.arrInsert('k', '$.a', 0, 'first'), [4]);
      assert.deepEqual(await json.arrIndex('k', '$.a', 2), [2]);
      assert.deepEqual(await json.arrPop('k', { path: '$.a' }), [3]);
      assert.deepEqual(await json.arrTrim('k', '$.a', 1, -1), [2]);
      assert.deepEqual(await json.type('k', { path: '$.n' }), ['number']);
      assert.deepEqual(await json.objKeys('k', { path: '$.o' }), [['x']]);
      assert.equal(await json.merge('k', '$', { o: null, m: [] }), 'OK');
      assert.equal(await json.del('k', { path: '$.m' }), 1);
      assert.deepEqual(await json.get('k'), { n: 1.5, s: 'éx', t: false, a: [1, 2] });
      assert.equal(await client.type('k'), 'ReJSON-RL');
    });
  }

  it('are found as libraries look for them', async () => {
    const { holt } = moving;
    assert.match(String(await holt.call('MODULE', 'LIST')), /name,ReJSON,ver,80600/);
    assert.match(String(await holt.call('INFO', 'modules')), /^module:name=ReJSON,ver=80600,/m);
    assert.match(String(await holt.call('COMMAND', 'INFO', 'json.set')), /^json.set,-4,.*@json/);
    assert(((await holt.call('ACL', 'CAT', 'json')) as string[]).includes('json.get'));
  });

  it('are read and written atomically over several groups', async () => {
    // The keys a, b and c belong to different groups.
    const replies = await moving.holt.pipeline(
      lines(
        'JSON.MSET a $ {"n":1} b $ {"n":2} c $ {"n":3}',
        'JSON.MSET a $.n 7 b $.no.n 8',
        'MULTI',
        'JSON.NUMINCRBY a $.n -1',
        'JSON.NUMINCRBY c $.n 1',
        'JSON.MGET c a .n',
        'EXEC',
        'JSON.MGET a missing b c $.n',
      ),
    );
    assert.match(JSON.stringify(replies[1]), /does not exist/);
    assert.deepEqual(replies.slice(-2), [
      ['[0]', '[4]', ['4', '0']],
      ['[0]', null, '[2]', '[4]'],
    ]);
  });

  it('move with their slot, and are exported and imported', async () => {
    const { holt } = moving;
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-json-'));
    moving.atEnd(() => fs.rmSync(directory, { recursive: true }));
    const file = join(directory, 'dump.rdb');
    const run = async (...args: string[]) => {
      const { code, stderr } = await runHolt(args);
      assert.equal(code, 0, stderr);
    };
    await holt.call('JSON.SET', 'large', '$', large);
    const slot = String(await holt.call('CLUSTER', 'KEYSLOT', 'large'));
    for (const group of ['1', '2'])
      await run('cluster', 'move-slots', slot, '--to', group, '--connect', address());
    const args = ['export', '--connect', address(), '--to', file];
    assert.match((await runHolt(args)).stderr, /module ReJSON.*--with-modules/);
    await run(...args, '--with-modules');
    await holt.call('FLUSHALL');
    await run('import', file, '--to', address());
    assert((await holt.call('JSON.GET', 'large')) === large);
  });

  it('are compared and repaired by the text that the source answers [slow]', async () => {
    const { holt } = moving;
    const { redis, port } = await moving.redis();
    await redis.call('SET', 'k', '[8192.0]');
    // A relay makes this string a document, whose payload Holt reads as another number.
    const payload = payloadOfText(Buffer.from('[8190.0]'));
    const relay = net.createServer((near) => {
      const far = net.connect(port, '127.0.0.1');
      const parser = new RequestParser();
      near.on('error', () => {}).on('close', () => far.destroy());
      far.on('error', () => near.destroy()).pipe(near);
      near.on('data', (bytes: Buffer) => {
        parser.feed(bytes);
        for (let args = parser.next(); args !== undefined; args = parser.next()) {
          const replaced = { DUMP: ['ECHO', payload], 'JSON.GET': ['GET', 'k'] }[String(args[0])];
          far.write(encodeRequest(replaced ?? args));
        }
      });
    });
    await new Promise<void>((resolve) => relay.listen(0, '127.0.0.1', resolve));
    moving.atEnd(() => relay.close());
    const url = `redis://127.0.0.1:${(relay.address() as net.AddressInfo).port}`;
    await holt.call('RESTORE', 'k', '0', payload);
    await moving.run(`compare ${url} --repair`, 0, /1 different value/);
    assert.equal(await holt.call('JSON.GET', 'k'), '[8192.0]');
    await moving.run(`compare ${url}`, 0, /1 keys: no differences/);
  });

  it('disconnect a Redis without the module, which keeps its data', async () => {
    const { holt } = moving;
    const { redis, port } = await moving.redis('Redis 8.8', `--replicaof 127.0.0.1 ${moving.port}`);
    await holt.call('SET', 'before', '1');
    await moving.followersAreCurrent();
    await holt.call('JSON.SET', 'k', '$', '1');
    const reason = new RegExp(`port=${port},reason=.*ReJSON.*follower-modules`);
    await eventually('INFO shows the reason', async () =>
      reason.test(String(await holt.call('INFO', 'replication'))),
    );
    assert.deepEqual(await redis.pipeline(lines('GET before', 'DBSIZE')), ['1', 1]);
  });
});
