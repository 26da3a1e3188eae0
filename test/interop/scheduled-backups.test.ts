// Backups that servers take by themselves, with real processes: what is restored from them, and what
// is left when something goes wrong in the middle.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../certificates.js';
import {
  type ClusterOptions,
  ClusterUnderTest,
  type Info,
  runHolt,
  type ServerUnderTest,
} from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from './small-disk.js';

type Data = ReadonlyMap<string, string>;

describe('Scheduled backups', function () {
  // Each test starts many processes, one after the other.
  this.timeout(300_000);
  let directory: string;
  let backupDir: string;
  let mountPoint: string | undefined;
  const clusters: ClusterUnderTest[] = [];

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-scheduled-'));
    backupDir = join(directory, 'back ups');
  });
  afterEach(async () => {
    const pids = clusters.flatMap(({ servers }) => servers.flatMap(childrenOf));
    for (const pid of pids) signalIfRunning(pid, 'SIGKILL');
    for (const cluster of clusters.splice(0)) cluster.dispose();
    if (mountPoint !== undefined) await unmountDisk(mountPoint);
    mountPoint = undefined;
    fs.rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  const schedule = (everySeconds: number, ...more: readonly string[]): string[] => [
    '--backup-dir',
    backupDir,
    '--backup-every',
    `${everySeconds}`,
    '--min-free-disk',
    '1mb',
    ...more,
  ];

  /** The names of the backups, by the order in which they were taken. */
  function backups(): string[] {
    const names = fs.readdirSync(backupDir).filter((name) => name.startsWith('backup-'));
    const sequenceOf = (name: string): number =>
      JSON.parse(fs.readFileSync(join(backupDir, name, 'backup.json'), 'utf8')).sequence;
    return names.sort((one, other) => sequenceOf(one) - sequenceOf(other));
  }

  function unfinished(): string[] {
    return fs
      .readdirSync(backupDir)
      .filter((name) => name.startsWith('.holt-schedule-'))
      .flatMap((work) => fs.readdirSync(join(backupDir, work)).map((name) => join(work, name)))
      .filter((path) => path.includes('unfinished-'))
      .map((path) => join(backupDir, path));
  }

  async function start(options: ClusterOptions): Promise<ClusterUnderTest> {
    const cluster = await ClusterUnderTest.start({ hasElections: true, ...options });
    clusters.push(cluster);
    return cluster;
  }

  /** Starts a server with the backup, and compares all its keys. Returns a connection to it. */
  async function assertRestores(
    name: string,
    data: Data,
    login: readonly string[] = [],
  ): Promise<RespConnection> {
    const [port] = await freeBasePorts(1, 3);
    const dir = fs.mkdtempSync(join(directory, 'restored-'));
    const from = join(backupDir, name);
    const args = ['restore', '--from', from, '--dir', dir, '--server', `127.0.0.1:${port}`];
    const result = await runHolt(args);
    assert.equal(result.code, 0, result.stderr);
    const cluster = ClusterUnderTest.existing(dir, [port!], {});
    clusters.push(cluster);
    cluster.server(1).launch();
    const connection = await eventually('the new server listens', () => RespConnection.open(port!));
    if (login.length > 0) assert.equal(await connection.call('AUTH', ...login), 'OK');
    const count = await eventually('the new server serves', async () => {
      const reply = await connection.call('DBSIZE');
      return typeof reply === 'number' && reply;
    });
    assert.equal(count, data.size);
    const values = await connection.pipeline([...data.keys()].map((key) => ['GET', key]));
    for (const [at, [key, value]] of [...data].entries()) assert(values[at] === value, key);
    return connection;
  }

  /**
   * Stops the process of a backup when it has copied group 1, and not yet group 2. Returns its id
   * and its directory. One that is too fast is let go, and the next one is tried.
   */
  function caughtInTheMiddle(server: ServerUnderTest): Promise<{ pid: number; path: string }> {
    const midway = (): string | undefined =>
      unfinished().find(
        (path) =>
          fs.readdirSync(path).some((name) => name.startsWith('under-way')) &&
          begunCopyIn(path) !== undefined,
      );
    return eventually('a backup is copying its groups', async () => {
      if (midway() === undefined) return undefined;
      const [pid] = childrenOf(server);
      process.kill(pid!, 'SIGSTOP');
      await eventually('it stands still', () => stateOf(pid!) !== 'running');
      const path = stateOf(pid!) === 'stopped' ? midway() : undefined;
      if (path !== undefined) return { pid: pid!, path };
      signalIfRunning(pid!, 'SIGCONT');
      return undefined;
    });
  }

  function writeHook(body: string): string {
    const path = join(directory, 'hook');
    fs.writeFileSync(path, `#!/bin/sh\ncd '${directory}'\n${body}\n`, { mode: 0o700 });
    return path;
  }

  it('copies all groups and users of a cluster that takes only TLS and client certificates', async () => {
    const authority = makeAuthority(directory, 'authority');
    const other = makeAuthority(directory, 'clients');
    const own = makeCertificate(directory, 'server', { name: 'server', by: authority });
    const client = makeCertificate(directory, 'client', { name: 'client', by: other });
    const ports = await freeBasePorts(3, 3);
    const dir = join(directory, 'cluster');
    const servers = ports.flatMap((port) => ['--server', `127.0.0.1:${port}`]);
    // Each group is on one server only, so most of a backup comes from the others.
    const made = await runHolt([
      'init',
      '--dir',
      dir,
      ...servers,
      '--groups',
      '3',
      '--replicas',
      '1',
    ]);
    assert.equal(made.code, 0, made.stderr);
    const cluster = ClusterUnderTest.existing(dir, ports, {
      environment: { HOLT_REQUIREPASS: 'first' },
      serverArguments: [
        '--tls',
        'required',
        '--tls-cert-file',
        own.cert,
        '--tls-key-file',
        own.key,
        '--tls-ca-cert-file',
        other.cert,
      ],
    });
    clusters.push(cluster);
    const hook = writeHook('env > environment');
    for (const server of cluster.servers) {
      server.launch(server.number === 1 ? schedule(2, '--backup-hook', hook) : []);
    }
    const [ca, cert, key] = [authority.cert, client.cert, client.key].map((path) =>
      fs.readFileSync(path),
    );
    const connection = await eventually('the server listens', () =>
      RespConnection.openTls(ports[0]!, { ca, cert, key }),
    );
    assert.equal(await connection.call('AUTH', 'first'), 'OK');
    const change = (...words: string[]) =>
      eventually(words.join(' '), async () => (await connection.call(...words)) === 'OK');
    await change('ACL', 'SETUSER', 'app', 'on', '>second', '~*', '+@all', '-holt');
    assert.equal(await connection.call('AUTH', 'app', 'second'), 'OK');
    // Nobody is left who may take a backup as a client.
    await change('ACL', 'SETUSER', 'default', 'off');
    await eventually('all groups serve', async () => (await connection.call('DBSIZE')) === 0);
    const data = await fill(connection, 300, 10);
    const writtenMs = Date.now();

    const name = await eventually('a backup that began later', () => {
      const newest = backups().at(-1)!;
      const { begunMs } = JSON.parse(
        fs.readFileSync(join(backupDir, newest, 'backup.json'), 'utf8'),
      );
      return begunMs > writtenMs && newest;
    });
    for (const option of ['dir', 'every', 'keep', 'hook', 'hook-timeout']) {
      const reply = await connection.call('CONFIG', 'SET', `backup-${option}`, '1');
      assert.match(String(reply), /can't set immutable config/);
    }
    connection.close();
    const environment = await eventually('the hook has run', () => {
      const text = fs.readFileSync(join(directory, 'environment'), 'utf8');
      return /^PATH=/m.test(text) && text;
    });
    assert.doesNotMatch(environment, /HOLT_REQUIREPASS/);
    await Promise.all(cluster.servers.map((server) => server.kill9()));

    assert.deepEqual(fs.readdirSync(join(backupDir, name)).sort(), [
      'backup.json',
      'group-1',
      'group-2',
      'group-3',
      'users.json',
    ]);
    const restored = await assertRestores(name, data, ['app', 'second']);
    assert.match(String(await restored.call('AUTH', 'default', 'first')), /WRONGPASS/);
    restored.close();
  });

  it('keeps the good backup through a damaged copy, a stop and kill -9 in the middle [slow]', async () => {
    const server = (await start({ serverCount: 1, groupCount: 2 })).server(1);
    const before = await server.info('persistence');
    assert.equal(before.get('backup_every_seconds'), '0');
    assert.equal(before.has('backup_age_seconds'), false);
    const connection = await RespConnection.open(server.basePort);
    const data = await fill(connection, 200, 50_000);
    connection.close();
    await server.stop();
    const often = schedule(1, '--backup-keep', '1');
    await server.start(often);
    await infoWith(server, (info) => info.get('backup_last_success_time') !== '0');

    const damaged = await caughtInTheMiddle(server);
    const [good] = backups();
    await infoWith(server, (info) => info.get('backup_in_progress') === '1');
    const file = fs.openSync(begunCopyIn(damaged.path)!, 'r+');
    fs.writeSync(file, 'damage', 100_000);
    fs.closeSync(file);
    process.kill(damaged.pid, 'SIGCONT');
    await infoWith(server, (info) => info.get('backup_failures') === '1');
    // A copy that is behind the other group is opened, to apply entries, before its verification.
    assert.match(
      server.log,
      /(its verification.*data\.db.* has changed on the disk|database of group . .* is damaged)/,
    );
    await eventually(
      'the next attempt succeeds',
      () => backups().join() !== good && backups().length === 1,
    );

    const killed = await caughtInTheMiddle(server);
    process.kill(killed.pid, 'SIGKILL');
    await infoWith(server, (info) => info.get('backup_failures') === '2');
    assert.match(server.log, /its process has exited by SIGKILL/);
    await eventually('what it left is removed', () => !fs.existsSync(killed.path));

    const deserted = await caughtInTheMiddle(server);
    const launcher = Number(/\) \S (\d+)/.exec(readOfProcess(deserted.pid, 'stat'))![1]);
    // Starting a process would stop the server for long, if it had much data.
    assert.match(readOfProcess(launcher, 'cmdline'), /launcher-process/);
    process.kill(launcher, 'SIGTERM');
    await infoWith(server, (info) => info.get('backup_failures') === '3');

    // A process that stands still would never end by itself.
    const waiting = await caughtInTheMiddle(server);
    assert.equal(await server.stop(), 0);
    await eventually('its process has ended', () => stateOf(waiting.pid) === 'gone');

    await server.start(often);
    await eventually('what it left is removed', () => !fs.existsSync(waiting.path));
    const orphan = await caughtInTheMiddle(server);
    const kept = backups();
    assert.equal(kept.length, 1);
    await server.kill9();
    await eventually('its process has ended', () => stateOf(orphan.pid) === 'gone');
    assert.deepEqual(backups(), kept);

    await server.start(schedule(3600));
    const after = await server.info('persistence');
    const record = JSON.parse(fs.readFileSync(join(backupDir, kept[0]!, 'backup.json'), 'utf8'));
    assert.equal(after.get('backup_last_success_time'), `${Math.floor(record.begunMs / 1000)}`);
    assert.equal(after.get('backup_last_duration_seconds'), `${record.durationMs / 1000}`);
    assert(Number(after.get('backup_last_bytes')) > 200 * 50_000);
    (await assertRestores(kept[0]!, data)).close();
    assert.deepEqual(backups(), kept, 'a start is no reason for a backup');
  });

  it('takes one backup for servers that share a directory, and none of an old state [slow]', async () => {
    const hook = writeHook('echo "$1" >> given');
    const cluster = await start({ serverArguments: schedule(3600, '--backup-hook', hook) });
    const infos = await Promise.all(
      cluster.servers.map((server) =>
        infoWith(server, (info) => info.get('backup_last_success_time') !== '0'),
      ),
    );
    const [name, ...more] = backups();
    assert.deepEqual(more, []);
    assert.equal(new Set(infos.map((info) => info.get('backup_last_success_time'))).size, 1);
    await eventually('the hook has succeeded', () =>
      /backup hook succeeded/.test(cluster.logText()),
    );
    const given = fs.readFileSync(join(directory, 'given'), 'utf8');
    assert.equal(given, `${join(backupDir, name!)}\n`);

    const [alone, ...others] = cluster.servers;
    await alone!.stop();
    await alone!.start(schedule(1, '--backup-keep', '1'));
    await eventually('it is replaced', () => !backups().includes(name!));
    await Promise.all(others.map((server) => server.kill9()));
    await eventually('a backup fails', () => /or its group has no leader/.test(alone!.log));
    assert.equal((await alone!.info('persistence')).get('backup_last_status'), 'err');
    assert.equal(backups().length, 1);
  });

  it('waits for room, then runs a hook again that fails, hangs or is interrupted [slow]', async () => {
    fs.mkdirSync(backupDir);
    mountPoint = await mountSmallDisk({ directory: backupDir }, '1m');
    const hook = writeHook(`echo >> runs
case $(wc -l < runs) in
  1) echo 'no such bucket' >&2; exit 3 ;;
  2|3) sleep 600 & echo $! >> sleepers; wait ;;
  *) cp -r "$1" copy ;;
esac`);
    const sleepers = (): number[] =>
      fs.readFileSync(join(directory, 'sleepers'), 'utf8').trim().split('\n').map(Number);
    const server = (await start({ serverCount: 1 })).server(1);
    await server.stop();
    const options = (every: number, timeout: number): string[] =>
      schedule(every, '--backup-hook', hook, '--backup-hook-timeout', `${timeout}`);
    await server.start(options(3600, 600));
    const full = await infoWith(server, (info) => info.get('backup_last_status') === 'err');
    assert.equal(full.get('backup_last_success_time'), '0');
    assert.match(server.log, /of which 1\.1 MiB are reserved for the data/);
    assert.deepEqual(backups(), []);

    await resizeDisk(mountPoint, '16m');
    const failed = await infoWith(server, (info) => info.get('backup_hook_last_status') === 'err');
    assert.equal(failed.get('backup_last_status'), 'ok');
    assert.match(server.log, /"reason":"it has ended with code 3","output":"no such bucket"/);

    await server.stop();
    await server.start(options(3600, 600));
    assert.equal((await server.info('persistence')).get('backup_hook_last_status'), 'err');
    const interrupted = await eventually('the hook hangs', () => sleepers()[0] || false);
    await server.kill9();
    await eventually('it has ended with its server', () => stateOf(interrupted) === 'gone');

    await server.start(options(3600, 2));
    await eventually('its time is up', () => /it was killed after 2 s/.test(server.log));
    await eventually('what it started has ended', () => stateOf(sleepers()[1]!) === 'gone');
    await server.stop();
    await server.start(options(3600, 600));
    await infoWith(server, (info) => info.get('backup_hook_last_status') === 'ok');
    const [name, ...more] = backups();
    assert.deepEqual(more, []);
    const records = [join(directory, 'copy'), join(backupDir, name!)].map((path) =>
      fs.readFileSync(join(path, 'backup.json'), 'utf8'),
    );
    assert.equal(records[0], records[1]);

    await server.stop();
    assert.match(await server.refusal(['--backup-every', '60']), /backup-every needs a directory/);
  });
});

async function fill(connection: RespConnection, count: number, length: number): Promise<Data> {
  const data = new Map(
    Array.from({ length: count }, (_, n) => [`key:${n}`, randomBytes(length / 2).toString('hex')]),
  );
  const replies = await connection.pipeline([...data].map((pair) => ['SET', ...pair]));
  assert.deepEqual(new Set(replies), new Set(['OK']));
  return data;
}

function infoWith(server: ServerUnderTest, isWanted: (info: Info) => boolean): Promise<Info> {
  return eventually(`INFO of server ${server.number} has ${isWanted}`, async () => {
    const info = await server.info('persistence');
    return isWanted(info) && info;
  });
}

/** The processes of its backups, newest first, unless they have ended. */
function childrenOf(server: ServerUnderTest): number[] {
  const pids = [...server.log.matchAll(/"childPid":(\d+)/g)].map(([, pid]) => Number(pid));
  return pids.reverse().filter((pid) => readOfProcess(pid, 'cmdline').includes('backup-process'));
}

function stateOf(pid: number): 'running' | 'stopped' | 'gone' {
  const letter = /\) (\S)/.exec(readOfProcess(pid, 'stat'))?.[1] ?? 'Z';
  if (letter === 'Z') return 'gone';
  return letter === 'T' ? 'stopped' : 'running';
}

/** Empty when it has ended. */
function readOfProcess(pid: number, name: string): string {
  try {
    return fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    return '';
  }
}

function signalIfRunning(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** A database of which the beginning is copied. All groups are copied at once. */
function begunCopyIn(backup: string): string | undefined {
  return fs
    .readdirSync(backup)
    .filter((name) => /^(group|under-way)-/.test(name))
    .map((name) => join(backup, name, 'data.db'))
    .find((file) => (fs.statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 200_000);
}
