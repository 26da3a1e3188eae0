// What an import and `holt cutover` do to the source, its replicas and its Sentinels.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { during, lines, Moving } from './moving/fixture.js';
import { distantPort, infoMatches, minReplicasOf, replicaOf } from './moving/sources.js';
import { RespConnection } from './resp-connection.js';

const following = /^following/m;

describe('The source of an import', () => {
  const moving = new Moving({ groupCount: 3, serverCount: 1 });
  const fileWith = (name: string, text: string) => {
    const path = join(moving.cluster.directory, name);
    fs.writeFileSync(path, text);
    return path;
  };

  for (const name of ['Redis 7', 'Redis 8.8', 'Valkey 9.1'] as const) {
    it(`${name} fails over to its replica, counts the importer for WAIT, and shuts down`, async () => {
      const master = await moving.redis(name, '--shutdown-timeout 3600');
      await moving.importer(master.url).prints(following);
      const replica = await replicaOf(moving, master.port, name);
      // Redis 7 is idle, with an offset of 0.
      if (name !== 'Redis 7') {
        assert.deepEqual(await master.redis.pipeline(lines('SET k v', 'WAIT 2 0')), ['OK', 2]);
      }
      assert.equal(await master.redis.call('FAILOVER'), 'OK');
      await infoMatches(replica.redis, /role:master/);
      await infoMatches(master.redis, /master_link_status:up/);
      await infoMatches(master.redis, /port=0,state=online/);
      await master.redis.call('SHUTDOWN').catch(() => {});
      await eventually('it has shut down', () => /ready to exit/.test(master.log()));
    });
  }

  it('is not blocked by a FAILOVER when the importer is its only replica', async () => {
    const { redis, url } = await moving.redis();
    const importer = await moving.importer(url).prints(following);
    assert.equal(await redis.call('FAILOVER'), 'OK');
    await importer.prints(/no replica to promote, and was aborted/);
    assert.equal(await redis.call('SET', 'k', 'v'), 'OK');
    await moving.replies('GET k', 'v');
  });

  it('has its replicas checked, and fenced unless they are skipped', async () => {
    const { redis, url, port } = await moving.redis();
    const stranger = await moving.redis();
    const [unused] = await freeBasePorts(1);
    const good = await replicaOf(moving, port);
    const chained = await replicaOf(moving, good.port);
    const locked = await replicaOf(moving, port);
    await locked.redis.call('CONFIG', 'SET', 'requirepass', 'other');
    await replicaOf(moving, port, 'Redis 7', `--replica-announce-port ${unused}`);
    await replicaOf(moving, port, 'Redis 7', `--replica-announce-port ${stranger.port}`);
    await moving.importer(url).prints(following);
    for (const line of [`import ${url} --check`, `cutover ${url}`]) {
      const output = await moving.run(line, 1, /--skip-replica/);
      assert.match(output, new RegExp(`the replica 127.0.0.1:${locked.port} .*NOAUTH`));
      assert.match(output, new RegExp(`Cannot connect to the replica 127.0.0.1:${unused}`));
      assert.match(output, new RegExp(`127.0.0.1:${stranger.port} is not the replica`));
    }
    assert.equal(await redis.call('SET', 'k', 'v'), 'OK');
    const skips = [locked.port, unused, stranger.port]
      .map((each) => `--skip-replica 127.0.0.1:${each}`)
      .join(' ');
    await moving.run(`cutover ${url} ${skips} --skip-replica typo:1`, 1, /typo:1 names no replica/);
    await moving.run(`import ${skips} ${url} --check`, 0, /^no problems/);
    const output = await moving.run(`cutover ${url} ${skips}`, 0, /was skipped/);
    assert.match(output, /restarts with min-replicas-to-write on its command line/);
    assert.deepEqual(
      await Promise.all([{ redis }, good, chained, locked, stranger].map(minReplicasOf)),
      [1_000_000, 1_000_000, 1_000_000, 0, 0],
    );
  });

  const unfenced = 'min-replicas-to-write 0\n';
  const restarts: Record<string, [options: () => string, keepsFence: boolean, said: RegExp]> = {
    'its configuration file': [() => fileWith('plain.conf', unfenced), true, /^(?!.*warning)/s],
    'the setting on its command line [slow]': [
      () => `${fileWith('flag.conf', '')} --min-replicas-to-write 0`,
      false,
      /restarts with min-replicas-to-write on its command line/,
    ],
    'the setting in an included file [slow]': [
      () => fileWith('outer.conf', `${unfenced}include ${fileWith('inner.conf', unfenced)}\n`),
      false,
      /or in an included file/,
    ],
    'no configuration file [slow]': [() => '', false, /warning: .* accepts writes if it restarts/],
  };
  for (const [name, [makeOptions, keepsFence, said]] of Object.entries(restarts)) {
    it(`does what the cut-over says when it restarts with ${name}`, async () => {
      const options = makeOptions();
      const { url, port, kill } = await moving.redis('Redis 8.8', options);
      await moving.importer(url).prints(following);
      await moving.run(`cutover ${url}`, 0, said);
      await kill();
      const restarted = await moving.redis('Redis 8.8', options, port);
      assert.equal(await minReplicasOf(restarted), keepsFence ? 1_000_000 : 0);
    });
  }

  it('is reported by --check if it refuses CONFIG', async () => {
    const { url } = await moving.redis('Redis 7', '--rename-command CONFIG hidden');
    await moving.run(`import ${url} --check`, 1, /cutover` would fail: .* refuses CONFIG/);
  });

  it('is cut over to a distant Holt while it takes writes [slow]', async () => {
    const { redis, url } = await moving.redis();
    await moving.importer(url).prints(following);
    const to = `127.0.0.1:${await distantPort(moving, moving.port, 160)}`;
    let count = 0;
    const write = async () => {
      if (typeof (await redis.call('INCR', 'n')) === 'number') count++;
      await moving.holt.call('GET', 'n');
    };
    const { code, stderr } = await during(write, () => runHolt(['cutover', url, '--to', to]));
    assert.equal(code, 0, stderr);
    assert.equal(await moving.holt.call('INCR', 'n'), count + 1);
  });

  it('may be named by a Sentinel that has its own password [slow]', async () => {
    const master = await moving.redis('Redis 7', '--requirepass of-master');
    const settings = [
      `sentinel monitor main 127.0.0.1 ${master.port} 1`,
      'sentinel auth-pass main of-master',
      'requirepass of-sentinel',
    ];
    const file = fileWith('sentinel.conf', `${settings.join('\n')}\n`);
    const { port } = await moving.redis('Redis 7', `${file} --sentinel`);
    const url = (password: string) => `redis://:${password}@127.0.0.1:${port}`;
    for (const password of ['of-master', 'of-sentinel']) {
      await moving.run(`import ${url(password)} --check`, 1, /WRONGPASS.*--sentinel-password-file/);
    }
    const source = `${url('of-master')} --sentinel-password-file ${fileWith('secret', 'of-sentinel')}`;
    await moving.importer(source).prints(following);
    await moving.run(`cutover ${source}`, 0, /accepts writes.*SENTINEL RESET/s);
    const redis = await RespConnection.open(master.port);
    moving.atEnd(() => redis.close());
    await redis.call('AUTH', 'of-master');
    assert.equal(await minReplicasOf({ redis }), 1_000_000);
  });
});
