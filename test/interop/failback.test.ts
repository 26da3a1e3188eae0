// `holt failback`.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { makeDirectory, removeDirectories } from '../sqlite-sm/machine-fixture.js';
import { eventually } from './eventually.js';
import { during, lines, Moving } from './moving/fixture.js';
import { infoMatches, minReplicasOf, replicaOf } from './moving/sources.js';
import { RedisOracle } from './redis-oracle.js';

describe('A failback', () => {
  const serverArguments: string[] = [];
  let files: { ca: string; cert: string; key: string };
  before(() => {
    const directory = makeDirectory();
    const by = makeAuthority(directory, 'authority');
    const { cert, key } = makeCertificate(directory, 'server', { name: 'server', by });
    files = { ca: by.cert, cert, key };
    serverArguments.push(
      '--tls-cert-file',
      cert,
      '--tls-key-file',
      key,
      '--tls-ca-cert-file',
      by.cert,
    );
  });
  const moving = new Moving({ groupCount: 3, serverCount: 1, serverArguments });
  after(removeDirectories);
  const fileWith = (name: string, text: string) => {
    const path = join(moving.cluster.directory, name);
    fs.writeFileSync(path, text);
    return path;
  };
  const cutOver = async (url: string) => {
    await moving.importer(url).prints(/^following/m);
    await moving.run(`cutover ${url} --yes`, 0, /accepts writes/);
  };
  const assertOpen = async () => assert.equal(await moving.holt.call('SET', 'open', 1), 'OK');

  it('loses no acknowledged write, and restores the settings of all servers', async () => {
    const { cluster, holt } = moving;
    const master = await moving.redis('Redis 7', '--min-replicas-max-lag 7 --masterauth own');
    const replica = await replicaOf(moving, master.port, 'Redis 7', '--min-replicas-to-write 2');
    const chained = await replicaOf(moving, replica.port);
    await master.redis.call('SET', 'old', 1);
    await cutOver(master.url);
    await holt.call('ACL', 'SETUSER', 'mover', 'on', '>secret', '~*', '&*', '+@all');
    // Without the user, the Redis cannot follow.
    await holt.call('ACL', 'SETUSER', 'default', '-psync');
    moving.atEnd(() => moving.holt.call('ACL', 'SETUSER', 'default', '+@all'));
    const counts = { a: 0, b: 0, last: 0 };
    let number = 0;
    const write = async () => {
      const sent = lines('INCR a', 'MULTI', 'INCR b', 'INCR c', 'EXEC', `SET last ${++number}`);
      const replies = await holt.pipeline(sent);
      if (typeof replies[0] === 'number') counts.a++;
      if (Array.isArray(replies[4]) && typeof replies[4][0] === 'number') counts.b++;
      if (replies[5] === 'OK') counts.last = number;
    };
    const line = `failback ${master.url} --user mover --password-file ${fileWith('secret', 'secret')}`;
    await during(write, () => moving.run(line, 0, /has all 5 keys and accepts writes/));
    await holt.call('ACL', 'SETUSER', 'default', '+@all');
    const expected = [1, counts.a, counts.b, counts.b, counts.last].map(String);
    for (const { redis } of [master, replica, chained]) {
      assert.deepEqual(await redis.call('MGET', 'old', 'a', 'b', 'c', 'last'), expected);
    }
    assert.deepEqual(await Promise.all([master, replica, chained].map(minReplicasOf)), [0, 2, 0]);
    for (const setting of lines('masterauth own', 'masteruser ', 'min-replicas-max-lag 7')) {
      assert.deepEqual(await master.redis.call('CONFIG', 'GET', setting[0]!), setting);
    }
    assert.equal(await master.redis.call('INCR', 'old'), 2);

    await cluster.server(1).restart();
    await moving.connect();
    await eventually('it is shown', () => moving.run('cluster status', 0, /failback has moved/));
    assert.match(JSON.stringify(await moving.holt.call('SET', 'a', 0)), /READONLY `holt failback`/);
    await moving.run(`${line} --yes`, 0, /promoted by an earlier run/);
    assert.equal(await master.redis.call('GET', 'old'), '2');
    await moving.run(`compare ${master.url}`, 1, /different value: key "old"/);
    await moving.run(`failback ${(await moving.redis()).url}`, 1, /closed Holt already/);
    await moving.run('end-import', 0, /lacks what was written to redis:/);
    await moving.run(line, 1, /has data and no fence/);
  });

  it('refuses while a fenced replica is down, and saves the lifted fence', async () => {
    const master = await moving.redis();
    const settings = `dir ${moving.cluster.directory}\nreplicaof 127.0.0.1 ${master.port}\n`;
    const file = fileWith('redis.conf', settings);
    const oracle = await RedisOracle.start([file]);
    moving.atEnd(() => oracle.stop('SIGKILL'));
    const replica = { redis: await oracle.connect() };
    const gone = await replicaOf(moving, master.port);
    await infoMatches(replica.redis, /master_link_status:up/);
    await cutOver(master.url);
    assert.match(fs.readFileSync(file, 'utf8'), /min-replicas-to-write 1000000/);
    await gone.kill();
    const skip = `--skip-replica 127.0.0.1:${gone.port}`;
    await moving.run(`failback ${master.url}`, 1, new RegExp(`Cannot connect.*${skip}`));
    await assertOpen();
    await moving.run(`failback ${master.url} ${skip}`, 0, /was skipped/);
    assert.doesNotMatch(fs.readFileSync(file, 'utf8'), /1000000/);
    assert.deepEqual(await replica.redis.pipeline(lines('REPLICAOF NO ONE', 'INCR open')), [
      'OK',
      2,
    ]);
  });

  it('erases nothing that Holt lacks, and nothing that cannot follow [slow]', async () => {
    const { redis, url, port } = await moving.redis('Redis 7', '--databases 4');
    await redis.pipeline(lines('SET k 1', 'SELECT 1', 'SET other 1'));
    await moving.importer(`${url}/0`).prints(/^following/m);
    await moving.run(`failback ${url}`, 1, /An import is in progress/);
    await moving.run(`cutover ${url}/0 --yes`, 0, /accepts writes/);
    await moving.run(`failback ${url}`, 1, /has keys in database 1.*--yes/);
    await moving.holt.pipeline(lines('SELECT 5', 'SET k 1', 'SELECT 0'));
    await eventually('it is counted', () => moving.run(`failback ${url}`, 1, /`databases 6`/));
    await moving.run(`failback ${(await moving.redis('Redis 6')).url}`, 1, /needs Redis 7.0/);
    const file = fileWith('sentinel.conf', `sentinel monitor main 127.0.0.1 ${port} 1\n`);
    await moving.redis('Redis 7', `${file} --sentinel`);
    await moving.replies('PUBSUB CHANNELS', ['__sentinel__:hello'], redis);
    await moving.run(`failback ${url} --yes`, 1, /SENTINEL REMOVE/);
    assert.equal(await redis.call('GET', 'other'), '1');
    await assertOpen();
  });

  it('does not erase excluded keys unless that is confirmed [slow]', async () => {
    const { redis, url } = await moving.redis();
    await redis.call('MSET', 'kept', 1, 'left', 1);
    await moving.importer(`${url} --exclude left`).prints(/^following/m);
    await moving.run(`cutover ${url}`, 0, /accepts writes/);
    await moving.run(`failback ${url}`, 1, /--exclude left out.*--yes/);
    await moving.run(`failback ${url} --yes`, 0, /has all 1 keys/);
  });

  it('is undone if the Redis would lose data [slow]', async () => {
    const { holt } = moving;
    await holt.pipeline([
      ['SET', 'large', 'x'.repeat(5e6)],
      ...lines('HSETEX h EX 999 FIELDS 1 f v'),
    ]);
    const old = await moving.redis('Redis 7', '--maxmemory 4mb');
    await moving.run(`failback ${old.url}`, 1, /is undone.*format redis-7.2 lacks/);
    await holt.call('DEL', 'h');
    await moving.run(`failback ${old.url} --yes`, 1, /is undone.*Raise its maxmemory/);
    assert.equal(await minReplicasOf(old), 1_000_000);
    await assertOpen();
  });

  it('gives a Redis that has skipped a write a new copy [slow]', async () => {
    const { url, redis } = await replicaOf(
      moving,
      moving.port,
      'Redis 7',
      '--rename-command INCR x',
    );
    await moving.followersAreCurrent();
    await moving.holt.call('INCR', 'n');
    await infoMatches(moving.holt, /state=diverged/);
    await moving.run(`failback ${url}`, 0, /copying.*has all 1 keys/s);
    assert.equal(await redis.call('GET', 'n'), '1');
  });

  it('opens Holt again if a check fails after closing it [slow]', async () => {
    const { url, redis } = await replicaOf(moving, moving.port, 'Valkey 9.1');
    const readOnly = 'CONFIG SET replica-read-only';
    await redis.pipeline(lines(`${readOnly} no`, 'SET stray 1', `${readOnly} yes`));
    await moving.followersAreCurrent();
    await moving.run(`failback ${url}`, 1, /is undone.*Holt has 0 keys, and .* has 1/);
    await assertOpen();
    await moving.replies('GET open', '1', redis);
  });

  it('completes a run that was killed after closing Holt [slow]', async () => {
    const { url, redis } = await replicaOf(moving, moving.port);
    await moving.followersAreCurrent();
    await assertOpen();
    const [, replicationId] = /master_replid:(\w+)/.exec(String(await redis.call('INFO')))!;
    const closure = JSON.stringify({ source: url, replicationId, cutover: '' });
    const close = ['a', 'b', 'c'].map((key) => [
      'HOLT',
      'IMPORT-OWN',
      key,
      '',
      'failback',
      closure,
    ]);
    await moving.holt.pipeline([['MULTI'], ...close, ['EXEC']]);
    assert.doesNotMatch(await moving.run(`failback ${url}`, 0, /has all 1 keys/), /copying/);
    assert.equal(await redis.call('INCR', 'open'), 2);
  });

  it('leaves a Redis as it was if that cannot connect to Holt [slow]', async () => {
    const { ca, cert, key } = files;
    const other = makeAuthority(moving.cluster.directory, 'other').cert;
    const { url, redis } = await moving.redis(
      'Redis 7',
      `--tls-cert-file ${cert} --tls-key-file ${key} --tls-ca-cert-file ${other}`,
    );
    await redis.call('SET', 'own', 1);
    const line = `failback ${url} --cacert ${ca} --cert ${cert} --key ${key} --yes --timeout 1`;
    await moving.run(line, 1, /is undone.*does not get Holt's data.*Holt's CA/);
    assert.deepEqual(await redis.pipeline(lines('INCR own', 'CONFIG GET tls-replication')), [
      2,
      ['tls-replication', 'no'],
    ]);
    await assertOpen();
  });

  it('repairs a link that lacks TLS, and chooses the format of Redis 8.8 [slow]', async () => {
    const { holt } = moving;
    await holt.pipeline(lines('XADD s IDMP p 1 * f v', 'CONFIG SET tls required'));
    moving.atEnd(() => holt.call('CONFIG', 'SET', 'tls', 'optional'));
    const { url, redis } = await moving.redis('Redis 8.8', `--replicaof 127.0.0.1 ${moving.port}`);
    const { ca, cert, key } = files;
    const line = `failback ${url} --cacert ${ca} --cert ${cert} --key ${key}`;
    await moving.run(line, 1, /is undone.*needs tls-cert-file/);
    await redis.call(
      'CONFIG',
      'SET',
      'tls-cert-file',
      cert,
      'tls-key-file',
      key,
      'tls-ca-cert-file',
      ca,
    );
    await moving.run(line, 0, /has all 1 keys/);
    await redis.call('XADD', 's', 'IDMP', 'p', 1, '*', 'f', 'v');
    assert.equal(await redis.call('XLEN', 's'), 1);
    assert.deepEqual(await holt.call('CONFIG', 'GET', 'follower-format'), [
      'follower-format',
      'auto',
    ]);
  });
});
