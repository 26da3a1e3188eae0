// Going back in time with the history of a running cluster of two groups. The tests are one story.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import { buildPastCluster, type PastRequest } from '../../src/backup/restore/history/index.js';
import { Progress } from '../../src/tooling/progress.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

describe('History on the servers', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  let connect: string;
  let flushId: string;
  let backup: string;
  /** `a` is in group 2, `b` in group 1. */
  const beforeFlush = { a: '2', b: '2', last: 'write' };

  before(async () => {
    const serverArguments = ['--max-segment-file-size', '1mb', '--min-free-disk', '1mb'];
    cluster = await ClusterUnderTest.start({ serverCount: 2, groupCount: 2, serverArguments });
    connect = cluster.server(1).baseAddress;
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client.close();
    cluster.dispose();
  });

  async function holt(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await runHolt([...args, '--connect', connect]);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function events(): Promise<
    { id: string; command: string; keys: number; dropped: string[] }[]
  > {
    return JSON.parse(await holt('history', '--json')).events;
  }

  /** The short strings of all databases. */
  async function stringsAt(until: string, more: Partial<PastRequest> = {}): Promise<object> {
    const progress = new Progress();
    const scratch = () => cluster.directory;
    const past = await buildPastCluster({
      cluster: { connect },
      until,
      scratch,
      progress,
      ...more,
    });
    const rows = past.groups.flatMap(({ files }) => {
      const database = new Sqlite(join(files, 'data.db'), { readonly: true });
      const sql = `SELECT CAST(name AS TEXT), CAST(value AS TEXT) FROM keys
        WHERE type = 1 AND length(value) < 99 AND space NOT IN (SELECT space FROM dead_spaces)`;
      const found = database.prepare(sql).raw().all() as [string, string][];
      database.close();
      return found;
    });
    return Object.fromEntries(rows);
  }

  /** Fills some segments of each group, and has every replica compact its log. */
  async function compact(): Promise<void> {
    for (const tag of 'ababab') await client.call('SET', `{${tag}}long`, 'x'.repeat(600_000));
    await cluster.converged();
    const replicas = cluster.servers.flatMap((server) => [server.replica(1), server.replica(2)]);
    await Promise.all(replicas.map((replica) => replica.call('SAVE')));
  }

  function keptFiles(server: number, pattern: RegExp): string[] {
    const directory = join(cluster.server(server).directory, 'group-1', 'history');
    const names = fs.readdirSync(directory).filter((name) => pattern.test(name));
    return names.map((name) => join(directory, name));
  }

  it('reaches back before the first snapshot, and up to now in idle groups', async () => {
    await client.call('MSET', 'a', 1, 'b', 1);
    const first = await cluster.moment();
    backup = join(cluster.directory, 'backup');
    await holt('backup', '--to', backup);
    await client.call('MSET', 'a', 2, 'b', 2);
    await compact();
    assert.deepEqual(await stringsAt(first), { a: '1', b: '1' });
    assert.deepEqual(await stringsAt('0s'), { a: '2', b: '2' });
    await assert.rejects(stringsAt('1d'), /Cannot go back that far/);
    await assert.rejects(stringsAt('2999-01-01T00:00:00Z'), /that is in the future/);
    await assert.rejects(stringsAt('before:last'), /no flush, swap or dropped index/);
  });

  it('restores to just before a FLUSHALL, in spite of later snapshots', async () => {
    await client.call('FT.CREATE', 'books', 'SCHEMA', 'title', 'TEXT');
    await client.call('SET', 'last', 'write');
    await cluster.moment();
    assert.equal(await client.call('FLUSHALL'), 'OK');
    await client.call('FLUSHALL');
    await compact();
    await compact();
    const text = await holt('history');
    assert.match(text, /Z +FLUSHALL +all +5 +1, 2 +"books"\n\n/);
    flushId = /--until (before:\S+)/.exec(text)![1]!;

    const ports = await freeBasePorts(1, 2);
    const dir = join(cluster.directory, 'restored');
    const target = ['--dir', dir, '--server', `127.0.0.1:${ports[0]}`];
    assert.match(await holt('restore', '--until', flushId, ...target), /^restored to 2/m);
    const restored = ClusterUnderTest.existing(dir, ports, { groupCount: 2 });
    try {
      await restored.server(1).start();
      await Promise.all([restored.leaderOf(1), restored.leaderOf(2)]);
      const reader = await RespConnection.open(ports[0]!);
      assert.deepEqual(await reader.call('MGET', 'a', 'b', 'last'), ['2', '2', 'write']);
      assert.deepEqual(await reader.call('FT._LIST'), ['books']);
      reader.close();
    } finally {
      restored.dispose();
    }
  });

  it('keeps a write that shares its log entry with the flush', async () => {
    const direct = await (await cluster.leaderOf(1)).connect();
    await Promise.all([direct.call('SET', 'b', 'pipelined'), direct.call('FLUSHDB')]);
    direct.close();
    assert.deepEqual(await stringsAt('before:last'), { b: 'pipelined' });
  });

  it('lists and logs what took effect, also in transactions and scripts', async () => {
    const library = "#!lua name=lib\nredis.register_function('f', function() end)";
    await client.call('FUNCTION', 'LOAD', library);
    const lines = `FUNCTION FLUSH; MULTI; SWAPDB 0 1; EXEC
      WATCH a; SET a 3; MULTI; FLUSHALL; EXEC
      FT.CREATE films SCHEMA title TEXT; FT.DROPINDEX films
      SELECT 16; SET c 1; EVAL redis.call('FLUSHDB') 0; SELECT 0`;
    for (const line of lines.split(/[;\n] */)) await client.call(...line.split(' '));
    assert.deepEqual(
      (await events()).slice(2).map(({ command, keys, dropped }) => [command, keys, ...dropped]),
      [
        ['FUNCTION FLUSH', 0, 'lib'],
        ['SWAPDB', 1],
        ['FT.DROPINDEX', 0, 'films'],
        ['FLUSHDB', 1],
      ],
    );
    const logged = cluster
      .server(1)
      .log.split('\n')
      .filter((line) => line.includes('"audit"'));
    assert.deepEqual(
      logged.slice(-4).map((line) => {
        const { audit, database, within, user, address, outcome } = JSON.parse(line);
        assert.match(`${user} ${address} ${outcome}`, /^default 127\.0\.0\.1:\d+ OK$/);
        return [audit, database, within];
      }),
      [
        ['FUNCTION FLUSH', 0, undefined],
        ['SWAPDB', 0, 'transaction'],
        ['FT.DROPINDEX', 0, undefined],
        ['FLUSHDB', 16, 'script'],
      ],
    );
    assert.equal(logged.filter((line) => line.includes('"FLUSHALL"')).length, 2);
  });

  it('shows its length, and serves only its own files', async () => {
    assert.match(String(await client.call('INFO', 'persistence')), /history_seconds:[1-9]/);
    assert.match(await holt('cluster', 'status'), /History reaches back to 2/);
    const ask = (...words: string[]) =>
      cluster.server(1).call('HOLT', 'BACKUP', 'HISTORY', ...words);
    const { leaseId } = JSON.parse(String(await ask('BEGIN')));
    assert.match(String(await ask('READ', leaseId, '../vote', '0')), /no such file/);
    assert.equal(await ask('END', leaseId), 'OK');
    assert.match(String(await ask('RENEW', leaseId)), /no such lease/);
  });

  it('uses another replica or a backup instead of a damaged snapshot', async () => {
    const damage = (server: number): void => {
      for (const path of keptFiles(server, /^snapshot-/)) fs.truncateSync(join(path, 'data.db'), 9);
    };
    damage(1);
    assert.deepEqual(await stringsAt(flushId), beforeFlush);
    damage(2);
    assert.deepEqual(await stringsAt(flushId, { from: [backup] }), beforeFlush);
  });

  it('is read from a stopped server, and from a group without a leader', async () => {
    await cluster.server(2).stop();
    const from = [cluster.server(2).directory, backup];
    assert.deepEqual(await stringsAt(flushId, { cluster: undefined, from }), beforeFlush);
    assert.deepEqual(await stringsAt(flushId), beforeFlush);
  });

  it('survives a restart, and is deleted when the disk has no room for it', async () => {
    const server = cluster.server(2);
    await server.start();
    assert(Number((await server.info('raft')).get('raft_history_bytes')) > 0);
    const { bavail, bsize } = fs.statfsSync(cluster.directory);
    await server.call('CONFIG', 'SET', 'min-free-disk', 2 * bavail * bsize);
    await eventually('it is deleted', async () => keptFiles(2, /log|packed|snapshot/).length === 0);
    assert.equal((await server.info('persistence')).get('history_cut_short'), '1');
  });
});
