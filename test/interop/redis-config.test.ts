// `holt start redis.conf` against what real servers know and write.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { readRedisConfig } from '../../src/cli/start/redis-config.js';
import { mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

/** The parameters whose default value Holt refuses, because it promises what Holt does not do. */
const refusedDefaults = {
  'Redis 6': ['acl-pubsub-default'],
  'Redis 7': [],
  'Redis 8.8': [],
  'Valkey 9.1': ['hide-user-data-from-log'],
} as const;

for (const name of Object.keys(refusedDefaults) as (keyof typeof refusedDefaults)[]) {
  describe(`The configuration of ${name}`, () => {
    let directory: string;
    let path: string;
    let redis: RedisOracle;
    let connection: RespConnection;

    beforeEach(async () => {
      directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-redis-conf-'));
      path = join(directory, 'redis.conf');
      fs.writeFileSync(path, `dir ${directory}\n`);
      redis = await RedisOracle.start([path], name);
      connection = await redis.connect();
    });
    afterEach(async () => {
      connection.close();
      await redis.stop();
      fs.rmSync(directory, { recursive: true });
    });

    /** Undefined when the line is accepted. */
    function refusalOf(parameter: string, value: string): string | undefined {
      fs.writeFileSync(path, `${parameter} ${value === '' ? '""' : value}\n`);
      try {
        readRedisConfig(path);
        return undefined;
      } catch (error) {
        return (error as Error).message;
      }
    }

    it('has no parameter that is unknown, or refused without its reason', async () => {
      const words = ((await connection.call('CONFIG', 'GET', '*')) as unknown[]).map(String);
      assert(words.length > 300);
      const refused: string[] = [];
      for (let at = 0; at < words.length; at += 2) {
        const parameter = words[at]!;
        if (refusalOf(parameter, words[at + 1]!) !== undefined) refused.push(parameter);
        assert.doesNotMatch(refusalOf(parameter, '1') ?? '', /there is no option/);
      }
      assert.deepEqual(refused, refusedDefaults[name]);
    });

    it('starts Holt after CONFIG REWRITE', async () => {
      assert.equal(await connection.call('CONFIG', 'REWRITE'), 'OK');
      assert.match(fs.readFileSync(path, 'utf8'), /^user default on nopass /m);
      readRedisConfig(path);
      for (const change of [
        ['maxmemory', '100mb'],
        ['client-output-buffer-limit', 'pubsub 64mb 16mb 90'],
        ['notify-keyspace-events', 'KEA'],
        ['requirepass', 'a "b"'],
      ]) {
        assert.equal(await connection.call('CONFIG', 'SET', ...change), 'OK');
      }
      assert.equal(await connection.call('CONFIG', 'REWRITE'), 'OK');
      await redis.stop();
      const [port] = await freeBasePorts(1);
      const args = [mainPath, 'start', path, '--port', `${port}`, '--http-port', '0'];
      const holt = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
      const exited = once(holt, 'exit');
      let said = '';
      holt.stderr.on('data', (text) => {
        said += text;
      });
      try {
        await eventually(
          'Holt runs or exits',
          () => /is running/.test(said) || holt.exitCode !== null,
        );
        assert.match(said, /is running/);
        connection = await RespConnection.open(port!);
        assert.match(String(await connection.call('PING')), /^-NOAUTH/);
        assert.equal(await connection.call('AUTH', 'a "b"'), 'OK');
        const limit = await connection.call('CONFIG', 'GET', 'maxmemory');
        assert.deepEqual(limit, ['maxmemory', '104857600']);
      } finally {
        holt.kill('SIGKILL');
        await exited;
      }
    });
  });
}
