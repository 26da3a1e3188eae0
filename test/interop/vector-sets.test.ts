// Vector sets on real servers: across groups, and from and to Redis 8.8.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { vectorSetCases } from '../conformance/cases/vector-sets.js';
import { runCase } from '../conformance/run-case.js';
import { runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { lines, Moving } from './moving/fixture.js';
import { RespConnection } from './resp-connection.js';

/** The keys belong to different groups. */
const kinds = [
  ['a', '', 'Q8'],
  ['b', 'REDUCE 12 ', 'NOQUANT'],
  ['c', '', 'BIN'],
] as const;

function additions(from: number, to: number): string[][] {
  return kinds.flatMap(([key, reduce, option]) =>
    Array.from({ length: to - from }, (_, offset) => {
      const at = from + offset;
      const values = Array.from({ length: 70 }, (_, place) =>
        Math.sin((at + 1) * (place + 1) ** 2),
      );
      const vector = `VALUES 70 ${values.join(' ')}`;
      return `VADD ${key} ${reduce}${vector} e${at} ${option} SETATTR {"n":${at}}`.split(' ');
    }),
  );
}

/** Without TRUTH, so that Redis follows the links. */
async function assertFinds(server: RespConnection, count: number): Promise<void> {
  for (const [key] of kinds) {
    assert.equal(await server.call('VCARD', key), count);
    const names = Array.from({ length: count }, (_, at) => `e${at}`);
    const found = await server.pipeline(
      names.map((name) => ['VSIM', key, 'ELE', name, 'COUNT', '1']),
    );
    assert.deepEqual(found.flat(), names, key);
    assert.deepEqual(await server.call('VSIM', key, 'ELE', 'e1', 'FILTER', '.n == 7'), ['e7']);
  }
}

describe('Vector sets in a cluster', () => {
  const moving = new Moving({ serverCount: 1, groupCount: 3 });
  const address = () => `127.0.0.1:${moving.port}`;

  it('answer the conformance cases as Redis 8.8 does', async () => {
    const { port } = await moving.redis('Redis 8.8');
    for (const each of vectorSetCases)
      for (const at of [port, moving.port]) await runCase(() => RespConnection.open(at), each);
    assert.match(String(await moving.holt.call('MODULE', 'LIST')), /name,vectorset,ver,1,/);
  });

  it('go to other groups with RENAME and with their slot', async () => {
    const { holt } = moving;
    await holt.pipeline(additions(0, 300));
    const renames = lines('RENAME a x', 'RENAME b a', 'RENAME a b', 'RENAME x a');
    assert.deepEqual(await holt.pipeline(renames), Array(4).fill('OK'));
    const slot = String(await holt.call('CLUSTER', 'KEYSLOT', 'a'));
    await moving.run(`cluster move-slots ${slot} --to 1`, 0, /./);
    await assertFinds(holt, 300);
    const [, links] = await holt.pipeline(lines('VREM a e299', 'VLINKS a e0'));
    assert.equal((links as string[][])[0]!.length, 16);
  });

  it('are imported from a running Redis, also in chunks', async () => {
    const { redis, url } = await moving.redis('Redis 8.8');
    await redis.pipeline(additions(0, 100));
    // More than one RESTORE of the first copy.
    for (let at = 0; at < 40; at++) {
      const vector = Float32Array.from({ length: 65_536 }, (_, place) =>
        Math.sin(at + place * place),
      );
      await redis.call('VADD', 'large', 'FP32', Buffer.from(vector.buffer), `e${at}`, 'NOQUANT');
    }
    await moving.importer(url).prints(/^following/m);
    await redis.pipeline([...additions(100, 121), ...kinds.map(([key]) => ['VREM', key, 'e120'])]);
    await redis.pipeline(
      lines('VSETATTR a e3 {}', 'VADD new VALUES 1 1 a', 'VADD new VALUES 1 2 b CAS'),
    );
    await moving.run(`cutover ${url}`, 0, /all 5 keys/);
    await assertFinds(moving.holt, 120);
  });

  it('are exported on request to a file that Redis searches, and imported from its file', async () => {
    await moving.holt.pipeline(additions(0, 300));
    const directory = fs.mkdtempSync(join(moving.cluster.directory, 'file-'));
    const file = join(directory, 'dump.rdb');
    const args = ['export', '--connect', address(), '--to', file];
    assert.match((await runHolt(args)).stderr, /module vectorset.*--with-modules/);
    assert.equal((await runHolt([...args, '--with-modules'])).code, 0);
    const { redis, url } = await moving.redis('Redis 8.8', `--dir ${directory}`);
    await moving.replies('DBSIZE', 3, redis);
    await assertFinds(redis, 300);
    await redis.pipeline([...additions(300, 310), ['SAVE']]);
    await moving.holt.call('FLUSHALL');
    await moving.run(`import ${file}`, 0, /imported 3 keys/);
    await moving.run(`compare ${url}`, 0, /no differences/);
  });

  it('reach a Redis replica only if it is said to have the module', async () => {
    const { holt } = moving;
    await holt.pipeline(additions(0, 100));
    const { redis, port } = await moving.redis('Redis 8.8', `--replicaof 127.0.0.1 ${moving.port}`);
    const reason = new RegExp(`port=${port},reason=.*vectorset.*follower-modules`);
    await eventually('INFO shows the reason', async () =>
      reason.test(String(await holt.call('INFO', 'replication'))),
    );
    await holt.call('CONFIG', 'SET', 'follower-modules', 'yes');
    moving.atEnd(() => holt.call('CONFIG', 'SET', 'follower-modules', 'no'));
    await moving.followersAreCurrent();
    await holt.pipeline([...additions(100, 121), ...kinds.map(([key]) => ['VREM', key, 'e120'])]);
    await holt.pipeline(lines('VSETATTR a e3 {}', 'RENAME b x', 'RENAME x c2', 'RENAME c2 b'));
    assert.equal(await holt.call('COPY', 'a', '{a}copy'), 1);
    await moving.followersAreCurrent();
    await assertFinds(redis, 120);
    assert.equal(await redis.call('VGETATTR', 'a', 'e3'), '{}');
    assert.equal(await redis.call('VCARD', '{a}copy'), 120);
    // Too large for the stream. Its snapshot has keepalives.
    await holt.pipeline(
      Array.from({ length: 9000 }, (_, at) => ['VADD', '{a}large', 'VALUES', '1', '1', `${at}`]),
    );
    await holt.call('COPY', '{a}large', '{a}copy', 'REPLACE');
    await moving.replies('VCARD {a}copy', 9000, redis);
  });
});
