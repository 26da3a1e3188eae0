// What happens when a Redis replica cannot load or execute what Holt has.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { lines, Moving } from './moving/fixture.js';
import { RandomWrites } from './moving/writes.js';
import type { OracleName } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

const libraryOf = (name: string, api: string, body = '1') =>
  `#!lua name=${name}\n${api}.register_function('${name}', function() return ${body} end)`;

describe('A Redis replica', () => {
  const moving = new Moving({ serverCount: 1, groupCount: 3 });
  const follow = (name: OracleName, more = '') =>
    moving.redis(name, `--replicaof 127.0.0.1 ${moving.port} ${more}`);
  const waitForReplicas = () => moving.holt.call('HOLT', 'WAIT-FOLLOWERS', 60_000);
  const infoShows = (port: number, reason: string) =>
    eventually(`INFO shows "${reason}"`, async () =>
      new RegExp(`port=${port},reason=.*${reason}`).test(
        String(await moving.holt.call('INFO', 'replication')),
      ),
    );
  const configure = async (name: string, value: string) => {
    const [, before] = (await moving.holt.call('CONFIG', 'GET', name)) as string[];
    assert.equal(await moving.holt.call('CONFIG', 'SET', name, value), 'OK');
    moving.atEnd(() => moving.holt.call('CONFIG', 'SET', name, before!));
  };
  /** A Redis with data of its own is refused, and keeps that. */
  const assertRefused = async (name: OracleName, reason: string) => {
    const { redis, port, log, kill } = await moving.redis(name);
    await redis.pipeline(lines('SET own 1', `REPLICAOF 127.0.0.1 ${moving.port}`));
    await infoShows(port, reason);
    await eventually('its log has the reason', () => log().includes('Cannot be followed'));
    assert.equal(await redis.call('GET', 'own'), '1');
    await kill();
  };

  it('loses no other write with a command that it lacks, and is not counted', async () => {
    const { holt } = moving;
    const { redis, port } = await follow('Redis 8.8', '--rename-command FLUSHDB hidden');
    await moving.followersAreCurrent();
    const clients = await Promise.all([1, 2, 3, 4].map(() => RespConnection.open(moving.port)));
    moving.atEnd(() => clients.map((client) => client.close()));
    const repeat = async (client: RespConnection, ...commands: string[]) => {
      for (let count = 0; count < 100; count++) await client.pipeline(lines(...commands));
    };
    await Promise.all([
      repeat(clients[0]!, 'SELECT 1', 'SET k v', 'FLUSHDB'),
      ...clients.slice(1).map((client) => repeat(client, 'INCR a', 'INCR b', 'INCR c')),
    ]);
    assert.equal(await waitForReplicas(), 0);
    await infoShows(port, 'cannot execute FLUSHDB');
    await moving.replies('MGET a b c', ['300', '300', '300'], redis);

    assert.match(String(await holt.call('CLIENT', 'LIST', 'TYPE', 'slave')), /^.* flags=S .*\n$/);
    assert.doesNotMatch(String(await holt.call('CLIENT', 'LIST', 'TYPE', 'normal')), /flags=S/);
    assert.equal(await holt.call('CLIENT', 'KILL', 'TYPE', 'replica'), 1);
    await moving.followersAreCurrent();
    assert.deepEqual(await redis.pipeline(lines('SELECT 1', 'DBSIZE')), ['OK', 0]);
  });

  for (const [name, options, reason, ...commands] of [
    ['Redis 7', '--rename-command RESTORE hidden', 'RESTORE', 'SADD a 1', 'SUNIONSTORE b a'],
    [
      'Valkey 9.1',
      '--rename-command LPUSH hidden',
      'LPUSH',
      'MULTI',
      'SET a 1',
      'LPUSH b 1',
      'EXEC',
    ],
    ['Redis 7', '--rename-command MULTI hidden', 'MULTI'],
    ['Valkey 9.1', '--databases 4', 'SELECT 4', 'SELECT 3', 'SET a 1', 'MOVE a 4'],
  ] as const) {
    it(`is not counted with ${options}`, async () => {
      const { port } = await follow(name, options);
      if (commands.length > 0) await moving.followersAreCurrent();
      await moving.holt.pipeline(lines(...commands));
      assert.equal(await waitForReplicas(), 0);
      await infoShows(port, `cannot execute .*${reason}`);
    });
  }

  it('gets the libraries of a payload that is newer than itself', async () => {
    const { redis: newer } = await moving.redis('Redis 8.8');
    await newer.call('FUNCTION', 'LOAD', libraryOf('one', 'redis'));
    const payload = (await newer.callBytes('FUNCTION', 'DUMP')) as Buffer;
    const { redis } = await follow('Redis 7');
    await moving.followersAreCurrent();
    await moving.holt.call('FUNCTION', 'LOAD', libraryOf('one', 'redis', '0'));
    assert.equal(await moving.holt.call('FUNCTION', 'RESTORE', payload, 'REPLACE'), 'OK');
    assert.equal(await waitForReplicas(), 1);
    await redis.call('REPLICAOF', 'NO', 'ONE');
    assert.equal(await redis.call('FCALL', 'one', 0), 1);
  });

  it('gets a library that uses `server` only if it is Valkey [slow]', async () => {
    const [old, valkey] = [await follow('Redis 8.8'), await follow('Valkey 9.1')];
    await moving.followersAreCurrent(2);
    await moving.holt.call('FUNCTION', 'LOAD', libraryOf('mine', 'server'));
    await moving.followersAreCurrent(1);
    await infoShows(old.port, 'the library mine uses `server`');
    assert.match(String(await valkey.redis.call('FUNCTION', 'LIST')), /mine/);
    await assertRefused('Redis 7', 'the library mine');
    const file = join(moving.cluster.directory, 'dump.rdb');
    const line = ['export', '--connect', `127.0.0.1:${moving.port}`, '--to', file];
    assert.match((await runHolt(line)).stderr, /the library mine .*--for valkey-9/);
    assert(!fs.existsSync(file));
    assert.equal((await runHolt([...line, '--for', 'valkey-9'])).code, 0);
    await moving.holt.call('FUNCTION', 'DELETE', 'mine');
    await moving.followersAreCurrent(2);
  });

  it('keeps its data if it could not load the format', async () => {
    await configure('follower-format', 'redis-8.8');
    await assertRefused('Redis 7', 'follower-format is redis-8.8');
    await assertRefused('Valkey 9.1', 'follower-format is redis-8.8');
  });

  it('keeps its data if a stream that goes as commands is too long', async () => {
    await configure('client-output-buffer-limit', 'replica 1mb 0 0');
    await moving.holt.call('XADD', 's', '*', 'f', 'x'.repeat(2_097_146));
    await assertRefused('Redis 7', 'client-output-buffer-limit to 6mb');
  });

  it('is equal for `holt compare` after its promotion [slow]', async () => {
    await configure('follower-format', 'redis-8.8');
    const { redis, url } = await follow('Redis 8.8');
    await moving.followersAreCurrent();
    await moving.holt.pipeline(
      lines('XADD s * f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >'),
    );
    const writes = new RandomWrites(1);
    for (let round = 0; round < 30; round++) await moving.holt.pipeline(writes.next());
    assert.equal(await waitForReplicas(), 1);
    await redis.call('REPLICAOF', 'NO', 'ONE');
    await moving.run(`compare ${url}`, 0, /./);
  });

  it('is dropped with one warning when an import begins', async () => {
    const { port, log } = await follow('Redis 7');
    await moving.followersAreCurrent();
    const source = await moving.redis('Redis 7');
    moving.importer(source.url);
    await infoShows(port, 'an import is in progress');
    await eventually('it has asked again', () => log().split('Cannot be followed').length > 3);
    const { log: own } = moving.cluster.server(1);
    const warnings = own.split('\n').filter((line) => /dropped.*an import/.test(line));
    assert.equal(warnings.filter((line) => line.includes(`"port":${port},`)).length, 1);
  });
});
