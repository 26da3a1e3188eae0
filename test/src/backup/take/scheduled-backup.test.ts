// A job of the schedule, on real files: what counts as a backup, and what is removed.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { SnapshotManifest } from '../../../../raft/index.js';
import { encodeManifest } from '../../../../raft/snapshot/manifest.js';
import { takeSlotsArgs } from '../../../../sqlite-sm/index.js';
import { checkObjects, openBackup } from '../../../../src/backup/remote/index.js';
import type { BackupJob, Report } from '../../../../src/backup/schedule/job.js';
import { workDirectory } from '../../../../src/backup/schedule/kept-backups.js';
import { type JobEffects, runBackupJob } from '../../../../src/backup/take/scheduled-backup.js';
import { lockDirectory } from '../../../../src/disk/index.js';
import {
  MachineHarness,
  makeDirectory,
  removeDirectories,
} from '../../../sqlite-sm/machine-fixture.js';
import { MemoryStore } from '../../object-store/memory-store.js';

const clusterId = 'c'.repeat(32);
const hourMs = 3600_000;

describe('A job of scheduled backups', () => {
  let database: Buffer;
  let directory: string;
  let store: MemoryStore;
  let wallMs: number;
  let knownName: string | undefined;

  before(async () => {
    const harness = new MachineHarness();
    harness.raiseVersion();
    harness.run(...takeSlotsArgs([[0, 16383]]));
    for (let n = 0; n < 500; n += 1) harness.run('SET', `key:${n}`, 'x'.repeat(1000));
    const snapshot = makeDirectory();
    await new Promise((resolve) => harness.machine.writeSnapshot(snapshot, resolve));
    harness.machine.close();
    database = fs.readFileSync(join(snapshot, 'data.db'));
  });
  beforeEach(() => {
    directory = join(makeDirectory(), 'backups');
    wallMs = Date.UTC(2026, 2, 1, 2);
    knownName = undefined;
    store = new MemoryStore();
  });
  afterEach(() => removeDirectories());

  function sourceOf(data: Buffer, onRead = (): void => {}): JobEffects['source'] {
    const voter = { replicaId: 'a'.repeat(40), host: '127.0.0.1', port: 1, attributes: {} };
    const manifest: SnapshotManifest = {
      format: 1,
      snapshotId: 'a'.repeat(32),
      clusterId,
      group: 1,
      index: 1,
      term: 1,
      stamp: 1,
      createdMs: 1,
      membership: { index: 1, voters: [voter], learners: [] },
      files: [{ name: 'data.db', byteLength: data.length, crc32: crc32(data) }],
    };
    return {
      shards: async () => [{ slots: [[0, 16383]], replicas: ['one'] }],
      async withSnapshot(_, use) {
        const read = async (name: string, offset: number): Promise<Buffer> => {
          onRead();
          const bytes = name === 'data.db' ? data : encodeManifest(manifest);
          return bytes.subarray(offset, offset + 256 * 1024);
        };
        await use({ manifest, read });
        return manifest;
      },
    };
  }

  async function run(job: Partial<BackupJob> = {}, effects: Partial<JobEffects> = {}) {
    const reports: Report[] = [];
    await runBackupJob(
      {
        directory,
        clusterId,
        dataDirectory: join(directory, '..'),
        serverId: 'one',
        encryptTo: [],
        minFreeBytes: 0,
        everyMs: hourMs,
        keep: 1,
        hook: '',
        hookTimeoutMs: hourMs,
        knownName,
        isDue: true,
        ...job,
      },
      {
        source: sourceOf(database),
        users: async () => undefined,
        openStore: async () => store,
        clock: { wallMs: () => wallMs, monotonicMs: () => 0 },
        report: (report) => reports.push(report),
        onBytes: async () => {},
        ...effects,
      },
    );
    return reports;
  }

  async function take(job: Partial<BackupJob> = {}): Promise<string> {
    const reports = await run(job);
    const made = reports.find((report) => report.kind === 'made');
    assert(made !== undefined, JSON.stringify(reports));
    knownName = made.backup.name;
    return knownName;
  }

  const visible = (): string[] => fs.readdirSync(directory).filter((name) => name[0] !== '.');
  const work = (): string => workDirectory({ directory, clusterId });
  const unfinished = (): string[] =>
    fs.readdirSync(work()).filter((name) => name.startsWith('unfinished-'));

  /** The only backup stays, although only one is kept, and nothing else is left. */
  async function assertFails(
    reason: RegExp,
    effects: Partial<JobEffects>,
    job: Partial<BackupJob> = {},
  ): Promise<void> {
    const good = await take();
    const last = (await run(job, effects)).at(-1)!;
    assert(last.kind === 'failed', last.kind);
    assert.match(last.reason, reason);
    assert.deepEqual([visible(), unfinished()], [[good], []]);
  }

  it('names a backup by its time, and lets only its owner read it', async () => {
    const name = await take();
    assert.match(name, /^backup-20260301T020000Z-[0-9a-f]{8}$/);
    assert.equal(fs.statSync(join(directory, name)).mode & 0o077, 0);
  });

  it('keeps those that were taken last, also when the clock goes back', async () => {
    const names: string[] = [];
    for (let count = 0; count < 4; count += 1) {
      wallMs -= 24 * hourMs;
      names.push(await take({ keep: 2 }));
    }
    assert.deepEqual(visible(), [names[3], names[2]]);
  });

  it('does not prefer old backups that come back to those that were taken meanwhile', async () => {
    const job = { keep: 3 };
    const takeLater = (): Promise<string> => {
      wallMs += hourMs;
      return take(job);
    };
    const old = [await takeLater(), await takeLater(), await takeLater()];
    // As when a disk is replaced, and filled again from the copies of the hook.
    const away = join(directory, '..', 'away');
    fs.renameSync(directory, away);
    const meanwhile = [await takeLater(), await takeLater()];
    for (const name of old) fs.renameSync(join(away, name), join(directory, name));
    const last = await takeLater();
    assert.deepEqual(visible(), [...meanwhile, last]);
  });

  /** `fs[action]` fails for that path while `use` runs. Permissions would not stop root. */
  async function refusing<Result>(
    action: 'rmSync' | 'renameSync',
    isRefused: (path: string) => boolean,
    use: () => Promise<Result>,
  ): Promise<Result> {
    const real = fs[action] as (path: string, other: unknown) => void;
    const refuse = (path: string, other: unknown): void => {
      if (!isRefused(path)) return real(path, other);
      throw Object.assign(new Error(`EACCES: ${path}`), { code: 'EACCES', syscall: action });
    };
    Object.assign(fs, { [action]: refuse });
    return use().finally(() => Object.assign(fs, { [action]: real }));
  }

  it('takes a backup although a leftover cannot be removed, and tells of that', async () => {
    const first = await take();
    for (const name of ['unfinished-0000', 'unfinished-0001']) fs.mkdirSync(join(work(), name));
    fs.writeFileSync(join(work(), 'unfinished-0000', 'stuck'), '');
    const hasStuck = (path: string): boolean => fs.existsSync(join(path, 'stuck'));
    const reports = await refusing('rmSync', hasStuck, run);
    assert.deepEqual(
      reports.map(({ kind }) => kind),
      ['found', 'begun', 'made', 'removed', 'failed'],
    );
    assert.equal(visible().length, 1);
    assert(!visible().includes(first));
    assert.equal(unfinished().length, 1);
  });

  it('removes the other old backups when one cannot be removed, and tells of that', async () => {
    const [stuck] = [await take({ keep: 2 }), await take({ keep: 2 })];
    const reports = await refusing('renameSync', (path) => path.endsWith(stuck), run);
    const [made, failed] = [reports[2]!, reports.at(-1)!];
    assert(made.kind === 'made' && failed.kind === 'failed');
    assert(failed.reason.includes(stuck), failed.reason);
    assert.deepEqual(visible(), [stuck, made.backup.name].sort());
  });

  it('removes nothing that the schedule of this cluster has not made under that name', async () => {
    const foreign = await take({ clusterId: 'd'.repeat(32) });
    const own = join(directory, await take());
    const like = (digit: number): string => `backup-20200101T000000Z-0000000${digit}`;
    fs.cpSync(own, join(directory, like(1)), { recursive: true });
    fs.cpSync(join(own, 'group-1'), join(directory, like(2), 'group-1'), { recursive: true });
    fs.writeFileSync(join(directory, like(3)), '');
    fs.mkdirSync(join(directory, like(4)));
    fs.writeFileSync(join(directory, like(4), 'backup.json'), '{"format":1,');
    // Moved away, with a link in its place.
    fs.renameSync(own, join(directory, 'before-the-upgrade'));
    fs.symlinkSync('before-the-upgrade', own);
    const before = visible();
    assert(before.includes(foreign));
    await take();
    const last = await take();
    assert.deepEqual(visible(), [...before, last].sort());
  });

  it('does not count a backup that has lost a file', async () => {
    const [first, second] = [await take({ keep: 2 }), await take({ keep: 2 })];
    fs.truncateSync(join(directory, second, 'group-1', 'data.db'), 4096);
    const [found] = await run({ keep: 2, knownName: first, isDue: false });
    assert.equal(found!.kind === 'found' && found!.newest?.name, first);
    knownName = first;
    const third = await take({ keep: 2 });
    assert.deepEqual(visible(), [first, second, third].sort());
  });

  it('refuses a copy that has changed on the disk', async () => {
    const onBytes = async (): Promise<void> => {
      const file = fs.openSync(join(work(), unfinished()[0]!, 'group-1', 'data.db'), 'r+');
      fs.writeSync(file, 'damage', database.length - 10);
      fs.closeSync(file);
    };
    await assertFails(/verification.*"data\.db" has changed on the disk/, { onBytes });
  });

  it('refuses a database that was damaged before it got its checksum', async () => {
    const pageBytes = database.readUInt16BE(16);
    const page = Math.floor(database.lastIndexOf('key:250') / pageBytes) * pageBytes;
    const source = sourceOf(Buffer.from(database).fill(0xff, page, page + 100));
    await assertFails(/database of group 1 at replica one is damaged/, { source });
  });

  it('refuses a copy whose users are lost', async () => {
    await assertFails(/verification.*users/, {
      users: async () => '{"format":1,"users":[]}',
      onBytes: async () => fs.rmSync(join(work(), unfinished()[0]!, 'users.json')),
    });
  });

  it('leaves nothing when the disk fills in the middle', async () => {
    let reads = 0;
    const source = sourceOf(database, () => {
      reads += 1;
      if (reads > 2) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    });
    await assertFails(/its disk is full/, { source });
  });

  it('asks for no snapshot while the data needs the space', async () => {
    const source = sourceOf(database, () => assert.fail('it has read'));
    await assertFails(/are reserved for the data/, { source }, { minFreeBytes: 2 ** 52 });
  });

  it('only looks while another job has the directory, and then removes what that left', async () => {
    const name = await take();
    fs.mkdirSync(join(work(), 'unfinished-0000'));
    const unlock = lockDirectory(work());
    const kinds = (await run()).map(({ kind }) => kind);
    unlock();
    assert.deepEqual([kinds, unfinished()], [['found', 'locked'], ['unfinished-0000']]);
    await run({ isDue: false });
    assert.deepEqual([visible(), unfinished()], [[name], []]);
  });

  it('gives the hook the last good backup when a new one fails, and only until it succeeds', async () => {
    const name = await take();
    const job = { hook: 'echo', minFreeBytes: 2 ** 52 };
    const output = join(directory, name);
    assert.deepEqual((await run(job)).at(-1), { kind: 'hookEnded', outcome: { name }, output });
    assert.equal((await run(job)).at(-1)!.kind, 'failed');
  });

  it('says why a hook cannot be run, and keeps the backup', async () => {
    const last = (await run({ hook: 'echo with arguments' })).at(-1)!;
    assert(last.kind === 'hookEnded');
    assert.match(last.outcome.trouble!, /no such program.*without arguments/);
    assert.deepEqual(visible(), [last.outcome.name]);
  });

  describe('in a bucket', () => {
    const bucket = { directory: 's3://bucket/all' };
    const names = (pattern = /^all\/backup-/) => [
      ...new Set(store.keys(pattern).map((key) => key.split('/')[1]!)),
    ];
    const kindsOf = (reports: Report[]) => reports.map(({ kind }) => kind);

    async function assertRestorable(): Promise<void> {
      const complete = names(/holt-backup\.json$/);
      assert(complete.length > 0);
      for (const name of complete)
        await checkObjects(await openBackup(store, `all/${name}/`), () => {});
    }

    it('removes only old backups and unfinished uploads of its own cluster', async () => {
      const old = await take(bucket);
      const otherId = 'd'.repeat(32);
      const upload = (id: string, n: number) =>
        `all/backup-20200101T000000Z-0000000${n}/data-${id}-${'0'.repeat(16)}/a.gz`;
      await take({ ...bucket, clusterId: otherId });
      for (const key of store.keys(RegExp(old))) {
        for (const name of ['protected', 'backup-20200101T000000Z-00000000']) {
          store.objects.set(key.replace(old, name), store.objects.get(key)!);
        }
      }
      const unreadable = [
        upload(clusterId, 3),
        upload(clusterId, 3).replace(/data-.*/, 'holt-backup.json'),
      ];
      for (const key of [upload(otherId, 1), `all/${old}/notes`, ...unreadable])
        await store.put(key, []);
      const kept = store.keys().filter((key) => !key.includes(old) || key.endsWith('notes'));
      await store.put(upload(clusterId, 2), []);
      store.uploads = [upload(otherId, 1), upload(clusterId, 2)];
      wallMs += hourMs;
      const name = await take(bucket);
      assert.deepEqual(
        store.keys().filter((key) => !key.includes(name)),
        kept,
      );
      assert.deepEqual(store.uploads, [upload(otherId, 1)]);
    });

    it('does not count a backup that has lost an object', async () => {
      const job = { ...bucket, keep: 2 };
      const [good, bad] = [await take(job), await take(job)];
      store.objects.delete(store.keys(RegExp(`${bad}/data-`))[0]!);
      wallMs += hourMs;
      await take(job);
      assert(names().includes(good));
    });

    it('leaves the work to the server that has begun it', async () => {
      const other = { ...bucket, serverId: 'two', knownName: undefined };
      let meanwhile: Report[] = [];
      store.before = async (operation, key) => {
        if (operation === 'put' && key.endsWith('holt-backup.json')) meanwhile = await run(other);
      };
      await take(bucket);
      assert.deepEqual(
        [kindsOf(meanwhile), kindsOf(await run(other))],
        [['found', 'locked'], ['found']],
      );
      await assertRestorable();
    });

    it('keeps the older backup if another server has deleted its overdue upload', async () => {
      const good = await take(bucket);
      store.before = async (operation, key) => {
        if (operation !== 'put' || !key.endsWith('holt-backup.json')) return;
        store.nowMs += hourMs;
        await run({ ...bucket, serverId: 'two', isDue: false });
      };
      assert.deepEqual(kindsOf(await run(bucket)), ['found', 'begun', 'failed']);
      assert.deepEqual(names(), [good]);
      await assertRestorable();
    });

    it('gives the hook the address of the backup, once', async () => {
      const job = { ...bucket, hook: 'echo' };
      const last = (await run(job)).at(-1)!;
      assert.equal(last.kind === 'hookEnded' && last.output, `memory:all/${names()[0]}`);
      assert.deepEqual(kindsOf(await run(job)), ['found']);
    });

    it('has only complete backups if it is cut off at any step [slow]', async function () {
      this.timeout(240_000);
      await take(bucket);
      for (let step = 0, count = 1; count >= step; step += 1) {
        count = 0;
        store.before = () => assert(count++ < step, 'cut off');
        await run(bucket);
        store.before = () => {};
        await assertRestorable();
        wallMs += hourMs;
        assert.deepEqual([await take(bucket)], names());
      }
    });
  });
});
