// live.db over clean stops, moves, power losses and changes of the release.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Database } from '../../sqlite-sm/storage/database.js';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const keys = Array.from({ length: 600 }, (_, at) => `key:${at}`);
const serverArguments = ['--value-memory', '1mb', '--max-segment-file-size', '1mb'];
const isError = (reply: unknown): boolean => String(reply).startsWith('-');

describe('live.db', function () {
  this.timeout(600_000);
  let cluster: ClusterUnderTest;
  let generation = 0;
  afterEach(() => cluster.dispose());

  const released = (): string => join(releasedBuild('0.14.3'), 'src/holt.cjs');
  const valueAt = (key: string): string => `<${key} ${generation}>`.padStart(4096, '.');
  const livePath = (server: ServerUnderTest): string => join(server.groupDirectory, 'live.db');

  async function write(): Promise<void> {
    generation += 1;
    const client = await (await cluster.leader()).connect();
    for (let at = 0; at < keys.length; at += 20) {
      const sets = keys.slice(at, at + 20).map((key) => ['SET', key, valueAt(key)]);
      assert.deepEqual(new Set(await client.pipeline(sets)), new Set(['OK']));
    }
    client.close();
  }

  async function assertValues(expected: unknown[] = keys.map(valueAt)): Promise<void> {
    await cluster.converged();
    for (const server of cluster.servers) {
      const client = await server.connect();
      const replies = await eventually('the keys are loaded', async () => {
        const all = await client.pipeline([['READONLY'], ...keys.map((key) => ['GET', key])]);
        return !all.some(isError) && all;
      });
      client.close();
      assert.deepEqual(replies.slice(1), expected);
    }
  }

  const save = (server: ServerUnderTest) =>
    eventually('a snapshot', async () => (await server.call('SAVE')) === 'OK');

  /** Returns what the state has started from. */
  async function start(server: ServerUnderTest, program = mainPath): Promise<string> {
    server.program = program;
    await server.start();
    await assertValues();
    return [...server.log.matchAll(/"startedFrom":"(\w+)"/g)].at(-1)![1]!;
  }

  async function startAlone(program = mainPath): Promise<ServerUnderTest> {
    cluster = await ClusterUnderTest.start({ serverCount: 1, serverArguments, program });
    await write();
    await save(cluster.server(1));
    await write();
    return cluster.server(1);
  }

  function reboot(server: ServerUnderTest): void {
    const path = `${livePath(server)}.marker`;
    const marker = fs.readFileSync(path, 'latin1');
    fs.writeFileSync(path, marker.replace(/^(boot|file) \S+/m, '$1 earlier'));
  }

  async function move({ directory }: ServerUnderTest): Promise<void> {
    fs.renameSync(directory, `${directory}.old`);
    fs.cpSync(`${directory}.old`, directory, { recursive: true });
    fs.rmSync(`${directory}.old`, { recursive: true });
    assert.equal((await runHolt(['adopt', '--dir', directory])).code, 0);
  }

  it('survives a reboot and a move after a clean stop, but not after a kill', async () => {
    const server = await startAlone();
    for (const event of [reboot, move]) {
      assert.equal(await server.stop(), 0);
      await event(server);
      assert.equal(await start(server), 'live');
      await write();
      await server.kill9();
      await event(server);
      assert.equal(await start(server), 'snapshot');
    }
  });

  it('catches up when it is put back with its marker, also from before the log', async () => {
    const server = await startAlone();
    await server.stop();
    const paths = [livePath(server), `${livePath(server)}.marker`];
    const copies = paths.map((path) => fs.readFileSync(path));
    await start(server);
    for (const snapshotCount of [0, 3]) {
      for (let left = snapshotCount; left > 0; left -= 1) await write().then(() => save(server));
      await write();
      await server.stop();
      for (const [at, path] of paths.entries()) fs.writeFileSync(path, copies[at]!);
      reboot(server);
      assert.equal(await start(server), 'live');
    }
  });

  it('is repaired when a bit of a cold value has flipped during the reboot', async () => {
    const server = await startAlone();
    await server.stop();
    const key = keys.at(-1)!;
    const bytes = fs.readFileSync(livePath(server));
    bytes[bytes.indexOf(`<${key} ${generation}>`)]! ^= 1;
    fs.writeFileSync(livePath(server), bytes);
    reboot(server);
    const verified = await runHolt(['verify', '--dir', server.directory]);
    assert.match(verified.stdout, /live\.db: .*does not match its checksum/);
    await server.start();
    const first = await eventually('a value', async () => {
      const reply = await server.call('GET', key);
      return !isError(reply) && reply;
    });
    assert.equal(first, valueAt(key));
    assert.match(server.log, /does not match its checksum.*the replica rebuilds it/);
    await assertValues();
  });

  it('is rebuilt after an upgrade, a downgrade, a power loss and an upgrade [slow]', async () => {
    const server = await startAlone(released());
    await server.stop();
    assert.equal(await start(server), 'live');
    await write();
    await server.stop();
    const beforeDowngrade = fs.readFileSync(livePath(server));
    assert.equal(await start(server, released()), 'snapshot');
    await write();
    await server.kill9();
    // It has the nonce and the size of the clean stop, but has lost pages.
    fs.writeFileSync(livePath(server), beforeDowngrade.fill(0, 1_000_000));
    fs.rmSync(`${livePath(server)}-wal`);
    reboot(server);
    assert.equal(await start(server), 'snapshot');
    assert.doesNotMatch(server.log, /live\.db is damaged/);
  });

  it('is exchanged with 0.14.3 in both directions, and migrates afterwards [slow]', async () => {
    cluster = await ClusterUnderTest.start({ serverArguments, program: released() });
    await write();
    const [first, second, receiver] = [cluster.server(1), cluster.server(2), cluster.server(3)];
    for (const [from, to] of [
      [released(), mainPath],
      [mainPath, released()],
    ]) {
      for (const sender of [first, second].filter(({ program }) => program !== from)) {
        await sender.stop();
        await start(sender, from);
      }
      await receiver.stop();
      for (let left = 4; left > 0; left -= 1) {
        await write();
        await Promise.all([first, second].map(save));
      }
      const logStart = receiver.log.length;
      await start(receiver, to);
      assert.match(receiver.log.slice(logStart), /installing the snapshot/);
      await write();
      await assertValues();
      await Promise.all(cluster.servers.map(save));
      assert.equal(await (await cluster.leader()).call('FLUSHALL'), 'OK');
      await assertValues(keys.map(() => null));
      await write();
      await assertValues();
      await Promise.all(cluster.servers.map(save));
    }

    await receiver.stop();
    await start(receiver);
    const client = await RespConnection.open(first.basePort);
    await eventually('the end', async () => (await client.call('HOLT', 'FINISH-UPGRADE')) === 'OK');
    client.close();
    await eventually('the migration', () => cluster.servers.every(isMigrated));
    await assertValues();
    const to = join(cluster.directory, 'backup');
    const backup = await runProgram(process.execPath, [
      released(),
      'backup',
      '--connect',
      first.address,
      '--to',
      to,
    ]);
    assert.equal(backup.code, 0, backup.stderr);
    assert.equal((await runHolt(['verify', to])).code, 0);
    assert.doesNotMatch(cluster.logText(), /live\.db is damaged/);
  });

  function isMigrated(server: ServerUnderTest): boolean {
    const database = Database.openReader(livePath(server));
    try {
      return database.prepareColumn('SELECT count(*) FROM string_tails').get() === keys.length;
    } finally {
      database.close();
    }
  }
});
