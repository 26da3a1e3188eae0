// Data comes from a real Redis: as a file of redis-cli, and by MIGRATE.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { recordedFile } from '../sqlite-sm/rdb/recorded.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const keyCount = 5000;
const reads = [
  ['GET', 'large'],
  ['LRANGE', 'list', '0', '-1'],
  ['ZRANGE', 'scores', '0', '-1', 'WITHSCORES'],
  ['HGETALL', 'hash'],
  ['XRANGE', 'stream', '-', '+'],
  ['XINFO', 'GROUPS', 'stream'],
  ['PEXPIRETIME', 'timed'],
  ['GET', 'key:4999'],
  ['DBSIZE'],
];

describe('Data of a Redis', () => {
  let redis: RedisOracle;
  let source: RespConnection;
  let cluster: ClusterUnderTest;
  let target: RespConnection;
  let directory: string;
  let file: string;

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-import-'));
    file = join(directory, 'dump.rdb');
    redis = await RedisOracle.start();
    source = await redis.connect();
    const commands = Array.from({ length: keyCount }, (_, n) => ['SET', `key:${n}`, `value ${n}`]);
    await source.pipeline([
      ...commands,
      // Longer than what is read of the file at a time.
      ['SET', 'large', 'abcdefgh'.repeat(400_000)],
      ['RPUSH', 'list', ...Array.from({ length: 3000 }, (_, n) => `item ${n}`)],
      ['ZADD', 'scores', '1', 'a', '2.5', 'b'],
      ['HSET', 'hash', 'field', 'value', 'number', '12'],
      ['XADD', 'stream', '1-1', 'a', '1'],
      ['XGROUP', 'CREATE', 'stream', 'group', '0'],
      ['SET', 'timed', 'v', 'PXAT', '33177117420000'],
      ['SELECT', '3'],
      ['SADD', 'set', 'a', 'b', 'c'],
      ['SELECT', '0'],
    ]);
    const saved = await runProgram('redis-cli', ['-p', `${redis.port}`, '--rdb', file]);
    assert.equal(saved.code, 0, saved.stderr);
    cluster = await ClusterUnderTest.start();
    target = await RespConnection.open(cluster.servers[0]!.basePort);
  });
  after(async () => {
    source?.socket.destroy();
    target?.socket.destroy();
    await redis?.stop();
    cluster?.dispose();
    fs.rmSync(directory, { recursive: true, force: true });
  });

  function runImport(path: string, ...more: string[]) {
    return runHolt(['import', path, '--to', `127.0.0.1:${cluster.servers[0]!.basePort}`, ...more]);
  }

  it('a damaged file is refused before a key is sent [slow]', async () => {
    const whole = fs.readFileSync(file);
    const altered = Buffer.from(whole);
    altered[altered.length - 1]! ^= 1;
    for (const [bytes, reason] of [
      [whole.subarray(0, whole.length / 2), /ends too early/],
      [altered, /its checksum is wrong/],
      [Buffer.from('no such file at all'), /It is no RDB file/],
      [Buffer.from('REDIS0099'), /has version 99 of the format, which is too new/],
    ] as const) {
      const path = join(directory, 'damaged.rdb');
      fs.writeFileSync(path, bytes);
      const result = await runImport(path);
      assert.equal(result.code, 1);
      assert.match(result.stderr, reason);
    }
    const missing = await runImport(join(directory, 'missing.rdb'));
    assert.match(missing.stderr, /Cannot read ".*missing.rdb": .*ENOENT/);
    assert.equal(await target.call('DBSIZE'), 0);
  });

  it('a file of redis-cli is imported whole, and a second time changes nothing', async () => {
    const result = await runImport(file);
    assert.equal(result.code, 0, result.stderr);
    assert.match(result.stdout, new RegExp(`^imported ${keyCount + 7} keys`));
    for (const read of reads) {
      assert.deepEqual(await target.call(...read), await source.call(...read));
    }
    await target.call('SELECT', '3');
    assert.equal(await target.call('SCARD', 'set'), 3);
    await target.call('SELECT', '0');

    await target.call('SET', 'key:1', 'changed since');
    const again = await runImport(file);
    assert.match(again.stdout, new RegExp(`^imported 0 keys.*\\nleft ${keyCount + 7} keys`));
    assert.equal(String(await target.call('GET', 'key:1')), 'changed since');
    const replacing = await runImport(file, '--replace');
    assert.match(replacing.stdout, new RegExp(`^imported ${keyCount + 7} keys`));
    assert.equal(String(await target.call('GET', 'key:1')), 'value 1');
  });

  it('a file of Redis 8.8 is imported, and the keys that Holt cannot store are listed', async () => {
    const result = await runImport(recordedFile('redis-8.8'), '--database', '7');
    assert.equal(result.code, 1, result.stderr);
    assert.match(result.stdout, /^imported 12 keys.*\nloaded 1 libraries/);
    const leftOut = [...result.stdout.matchAll(/key "(\w+)" .* not supported/g)];
    assert.deepEqual(leftOut.map(([, name]) => name).sort(), ['array']);
    await target.call('SELECT', '7');
    assert.equal(await target.call('XLEN', 'stream'), 2);
    assert.equal(await target.call('TYPE', 'vectors'), 'vectorset');
  });

  it('MIGRATE moves keys from Redis to Holt', async () => {
    const port = String(cluster.servers[1]!.basePort);
    await source.call('RPUSH', 'moved', 'a', 'b');
    const keys = ['moved', 'timed'];
    const answer = await source.call(
      'MIGRATE',
      '127.0.0.1',
      port,
      '',
      '5',
      '10000',
      'REPLACE',
      'KEYS',
      ...keys,
    );
    assert.equal(answer, 'OK');
    assert.equal(await source.call('EXISTS', ...keys), 0);
    await target.call('SELECT', '5');
    assert.equal(await target.call('LLEN', 'moved'), 2);
    assert.equal(await target.call('DBSIZE'), 2);
  });
});
