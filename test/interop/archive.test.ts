// A server that archives to a directory, and is lost. The tests are one story.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { archiveReaches, archiveShows, holtExits } from './archived.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

describe('An archive in a directory', () => {
  const password = 'archive-test-secret';
  let directory: string;
  let archive: string;
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  let connect: string[];

  async function openClient(): Promise<void> {
    client = await RespConnection.open(cluster.server(1).basePort);
    assert.equal(await client.call('AUTH', password), 'OK');
  }

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-archive-'));
    archive = join(directory, 'archive');
    const passwordFile = join(directory, 'password');
    fs.writeFileSync(passwordFile, password);
    const options = '--history-window 0 --max-segment-file-size 1mb --threads 3'.split(' ');
    const serverArguments = ['--archive', archive, '--requirepass-file', passwordFile, ...options];
    cluster = await ClusterUnderTest.start({
      serverCount: 1,
      groupCount: 2,
      serverArguments,
      password,
    });
    connect = ['--connect', cluster.server(1).baseAddress, '--password-file', passwordFile];
    await openClient();
  });
  after(() => {
    client.close();
    cluster.dispose();
    fs.rmSync(directory, { recursive: true, maxRetries: 5 });
  });

  it('undoes a flush that the servers have no history for', async () => {
    await client.call('MSET', 'a', 1, 'b', 2);
    await client.call('FT.CREATE', 'books', 'SCHEMA', 'title', 'TEXT');
    await cluster.moment();
    await client.call('FLUSHALL');
    for (const tag of 'ababab') await client.call('SET', `{${tag}}long`, 'x'.repeat(600_000));
    await archiveReaches(cluster.server(1));
    for (const group of cluster.groups) await cluster.server(1).replica(group).call('SAVE');
    const { from, events } = JSON.parse(await holtExits(0, ['history', '--json', ...connect]));
    assert(events[0].command === 'FLUSHALL' && events[0].time < from);
    await holtExits(0, ['undo', '--until', 'before:last', '--yes', ...connect]);
    assert.deepEqual(await client.call('MGET', 'a', 'b'), ['1', '2']);
    assert.deepEqual(await client.call('FT._LIST'), ['books']);
  });

  it('tells an undo how to find the same state again', async () => {
    // The archive itself may get the second SET in time, and then there is nothing to undo.
    const copy = join(directory, 'copy');
    const undo = ['undo', '--from', copy, '--yes', '--match', 'a', '--replace', ...connect];
    for (const [until, again] of [
      [['--until', '1ms'], /again with --until 20\S+Z instead of --until 1ms$/m],
      [[], /again with --until 20\S+Z$/m],
      [['--until', 'before:last'], /again with --until before:\d\S+ instead of/],
    ] as const) {
      await client.call('SET', 'a', 1);
      await archiveReaches(cluster.server(1));
      fs.rmSync(copy, { recursive: true, force: true });
      cluster.server(1).pause();
      fs.cpSync(archive, copy, { recursive: true });
      cluster.server(1).resume();
      await client.call('SET', 'a', 'changed');
      assert.match(await holtExits(0, [...undo, ...until]), again);
    }
  });

  it('gives a new cluster with the data and the password', async () => {
    const { basePort, baseAddress } = cluster.server(1);
    await archiveReaches(cluster.server(1));
    await cluster.server(1).kill9();
    cluster.dispose();
    assert.match(await holtExits(0, ['verify', archive]), /matching digests: [1-9].*\nwhole\n$/);
    const dir = join(directory, 'restored');
    const restore = ['restore', '--from', archive, '--dir', dir, '--server', baseAddress];
    assert.match(await holtExits(1, [...restore, '--until', '2999-01-01T00:00:00Z']), /future/);
    assert.match(await holtExits(0, restore), /restored to 20/);
    const serverArguments = ['--archive', archive];
    cluster = ClusterUnderTest.existing(dir, [basePort], { serverArguments, password });
    await cluster.server(1).start();
    await openClient();
    assert.deepEqual(await client.call('MGET', 'a', 'b'), ['1', '2']);
  });

  it('keeps the new cluster apart from the old one', async () => {
    assert.equal((await archiveReaches(cluster.server(1))).get('archive_gaps'), '0');
    const text = await holtExits(1, ['history', '--from', archive]);
    assert.match(text, /Several clusters.*(\n.*cluster-\w+\n +Restorable.*){2}/);
    assert.match(await holtExits(0, ['history', ...connect]), /^Archive: .*\nNo flush/m);
  });

  it('stops before it takes the free space that writes need [slow]', async () => {
    const server = cluster.server(1);
    await archiveReaches(server);
    const { bavail, bsize } = fs.statfsSync(directory);
    await client.call('CONFIG', 'SET', 'min-free-disk', Math.floor(0.7 * bavail * bsize));
    await client.call('SET', 'a', 3);
    await archiveShows(server, 'archive_last_error', (text) => /must keep \d+ MiB free/.test(text));
    assert.equal(await client.call('INCR', 'a'), 4);
  });

  it('reads the groups of other servers, also from their worker threads [slow]', async () => {
    cluster.dispose();
    const [dir, path] = [join(directory, 'spread'), join(directory, 'spread-archive')];
    const ports = await freeBasePorts(2, 4);
    const servers = ports.flatMap((port) => ['--server', `127.0.0.1:${port}`]);
    await holtExits(0, ['init', '--dir', dir, ...servers, '--groups', '4', '--replicas', '1']);
    const serverArguments = ['--archive', path, '--archive-keep', '60', '--threads', '3'];
    cluster = ClusterUnderTest.existing(dir, ports, { serverArguments });
    await Promise.all(cluster.servers.map((server) => server.start()));
    await archiveReaches(cluster.server(1));
    client = await RespConnection.open(ports[0]!);
    for (const key of 'abcd') assert.equal(await client.call('SET', key, randomBytes(3e6)), 'OK');
    await eventually('all groups have a base with these values', () => {
      return cluster.logText().match(/"bytes":\d{7},"msg":"base backup archived/g)!.length >= 4;
    });
    assert.equal((await archiveReaches(cluster.server(2))).get('archive_gaps'), '0');
    assert.match(await holtExits(0, ['verify', path]), /(.*matching base backups: [1-9]\n){4}/);
  });

  it('has no gap after a group is removed, and warns of one if it fails [slow]', async () => {
    const path = join(directory, 'spread-archive');
    const scale = (...words: string[]) =>
      holtExits(0, ['cluster', 'scale', ...words, '--connect', cluster.server(1).baseAddress]);
    assert.doesNotMatch(await scale('--groups', '3', '--yes'), /WARNING: the archive/);
    await client.call('SET', 'later', 1);
    assert.equal((await archiveReaches(cluster.server(1))).get('archive_gaps'), '0');
    assert.doesNotMatch(await holtExits(0, ['history', '--from', path]), /gap/i);
    fs.renameSync(path, `${path}-away`);
    fs.writeFileSync(path, '');
    await client.call('SET', 'later', 2);
    await archiveShows(cluster.server(1), 'archive_last_error', (text) => text !== '');
    assert.match(await scale('--groups', '2', '--dry-run'), /WARNING: the archive is failing/);
  });
});
