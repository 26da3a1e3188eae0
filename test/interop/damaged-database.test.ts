// A live.db that is damaged under a running server: backups stay good, and the replica repairs
// itself while its process keeps running.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { decodeManifest, encodeManifest } from '../../raft/snapshot/manifest.js';
import { checkSnapshotDatabase } from '../../sqlite-sm/index.js';
import { Database } from '../../sqlite-sm/storage/database.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';

const keys = Array.from({ length: 300 }, (_, at) => `key:${at}`);
const valueAt = (key: string): string => `${key};`.padEnd(8000, '.');
const shortValue = 'too short to have a checksum';
const pageBytes = 4096;

describe('A damaged live.db', () => {
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let logStart: number;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      hasElections: true, // The long values are only on the disk, and the log is cut behind a snapshot.
      serverArguments: ['--value-memory', '1mb', '--max-segment-file-size', '1mb'],
    });
    const connection = await (await cluster.leader()).connect();
    await connection.call('SET', 'short', shortValue);
    for (let at = 0; at < keys.length; at += 50) {
      await connection.pipeline(keys.slice(at, at + 50).map((key) => ['SET', key, valueAt(key)]));
    }
    connection.close();
  });
  after(() => cluster.dispose());

  beforeEach(async () => {
    await cluster.converged();
    server = (await cluster.followers())[0]!;
    // It also moves everything from the WAL into the main file.
    await eventually('a snapshot', async () => (await server.call('SAVE')) === 'OK');
    logStart = server.log.length;
  });

  const newLog = (): string => server.log.slice(logStart);
  const livePath = (): string => join(server.groupDirectory, 'live.db');

  function snapshots(): string[] {
    const directory = join(server.groupDirectory, 'snapshots');
    const names = fs.readdirSync(directory).filter((name) => name.startsWith('snapshot-'));
    return names.sort().map((name) => join(directory, name));
  }

  function overwrite(path: string, position: number, byteLength: number): void {
    const file = fs.openSync(path, 'r+');
    fs.writeSync(file, Buffer.alloc(byteLength, 0xa5), 0, byteLength, position);
    fs.closeSync(file);
  }

  function overwriteMiddle(path: string): void {
    overwrite(path, Math.floor(fs.statSync(path).size / 2), 16 * 1024);
  }

  /** No read of a value or sample comes by this page. */
  function overwriteIndex(): void {
    const database = Database.openReadOnly(join(snapshots().at(-1)!, 'data.db'));
    const root = database.prepareColumn<number>(
      "SELECT rootpage FROM sqlite_schema WHERE name GLOB 'keys_by_space_*'",
    );
    overwrite(livePath(), (root.get()! - 1) * pageBytes, pageBytes);
    database.close();
  }

  async function readAll(): Promise<unknown[]> {
    const connection = await server.connect();
    try {
      return (await connection.pipeline([['READONLY'], ...keys.map((key) => ['GET', key])])).slice(
        1,
      );
    } finally {
      connection.close();
    }
  }

  async function assertRepaired(): Promise<void> {
    await eventually('the replica is rebuilt', () =>
      /live\.db is damaged: the replica rebuilds it.*replica started/s.test(newLog()),
    );
    await eventually('it serves every value', async () => {
      assert.deepEqual(await readAll(), keys.map(valueAt));
      return true;
    });
    await eventually('a snapshot', async () => (await server.call('SAVE')) === 'OK');
    assert.deepEqual(checkSnapshotDatabase(snapshots().at(-1)!), []);
  }

  it('is left out of a backup, which takes another replica', async () => {
    // Only the backup may find it, because the replica's port is closed while it rebuilds. So the
    // write, which makes the backup need a new snapshot, adds no key to the index.
    overwriteIndex();
    await (await cluster.leader()).call('SET', 'short', shortValue);
    const to = join(cluster.directory, 'backup');
    const backup = await runHolt(['backup', '--connect', server.address, '--to', to]);
    assert.equal(backup.code, 0, backup.stderr);
    const verified = await runHolt(['verify', to]);
    assert.equal(verified.code, 0, verified.stdout);
    await assertRepaired();
    overwriteMiddle(join(to, 'group-1', 'data.db'));
    assert.equal((await runHolt(['verify', '--dir', to])).code, 1);
  });

  it('is found by a snapshot, which does not replace the good one', async () => {
    const good = snapshots();
    overwriteIndex();
    await server.call('SAVE').catch(() => {});
    await eventually('it is logged', () => /snapshot failed: .*is damaged/.test(newLog()));
    assert.deepEqual(snapshots(), good);
    await assertRepaired();
  });

  it('is found by a write-back', async () => {
    overwriteIndex();
    // SQLite's cache may still have the page, but not after a restart.
    await server.kill9();
    await server.start();
    await (await cluster.leader()).call('SET', 'a new key', 'changes the index');
    await assertRepaired();
    assert.match(newLog(), /Cannot go on with live\.db/);
  });

  it('is found by a read', async () => {
    overwriteMiddle(livePath());
    await readAll().catch(() => {});
    await assertRepaired();
  });

  it('is found at a start, in rows that SQLite can read', async () => {
    await server.kill9();
    const database = Database.open(livePath());
    database.execute('UPDATE key_rows SET space = 12345');
    database.close();
    server.launch();
    await assertRepaired();
  });

  it("is replaced by the leader's state when the snapshot is a copy of it", async () => {
    assert(Number((await server.info()).get('raft_base_index')) > 0);
    await server.kill9();
    // As an earlier release leaves them.
    for (const snapshot of snapshots()) {
      const [data, path] = [join(snapshot, 'data.db'), join(snapshot, 'manifest.json')];
      overwriteMiddle(data);
      const manifest = decodeManifest(fs.readFileSync(path), snapshot);
      const files = [{ ...manifest.files[0]!, crc32: crc32(fs.readFileSync(data)) }];
      fs.writeFileSync(path, encodeManifest({ ...manifest, files }));
    }
    overwriteMiddle(livePath());
    const verified = await runHolt(['verify', server.directory]);
    assert.match(verified.stdout, /damaged {2}snapshots: the database of entry \d+ is damaged/);
    server.launch();
    await assertRepaired();
    assert.match(newLog(), /waiting for one from the leader/);
  });

  it('is found by the comparison of replicas when the damage is inside a value', async () => {
    // Unused parts of pages may have copies of it.
    for (const { index } of fs
      .readFileSync(livePath(), 'latin1')
      .matchAll(RegExp(shortValue, 'g'))) {
      overwrite(livePath(), index + 20, 4);
    }
    const leader = await cluster.leader();
    await eventually('the replicas differ', async () => {
      await leader.call('INCR', 'writes');
      return newLog().includes('DO NOT HAVE THE SAME DATA');
    });
    await eventually('it gives no backup', async () => {
      await leader.call('INCR', 'writes');
      const answer = await server.call('HOLT', 'BACKUP', 'BEGIN', 'no cut');
      return /differs from that of the others/.test(String(answer));
    });
  });
});
