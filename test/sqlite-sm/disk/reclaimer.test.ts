import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import { Database, makeSqliteError } from '../../../sqlite-sm/storage/database.js';
import { DeadRows } from '../../../sqlite-sm/storage/disk/dead-rows.js';
import { ElementTables } from '../../../sqlite-sm/storage/disk/element-tables.js';
import { Reclaimer } from '../../../sqlite-sm/storage/disk/reclaimer.js';
import type { SqliteDisk } from '../../../sqlite-sm/storage/disk/sqlite-disk.js';
import { createSchema } from '../../../sqlite-sm/storage/schema.js';
import {
  copyAsAfterKill,
  makeDirectory,
  removeDirectories,
  SeededRandom,
} from '../machine-fixture.js';
import { ManualTimers, openDisk, querySql, StateModel } from './disk-fixture.js';

const MiB = 1024 * 1024;

describe('Free space in live.db', () => {
  const random = new SeededRandom(1);
  let directory: string;
  let timers: ManualTimers;
  let model: StateModel;
  let disk: SqliteDisk;

  /** 24 MiB of values, in few rows. */
  beforeEach(() => {
    directory = makeDirectory();
    timers = new ManualTimers();
    model = new StateModel();
    disk = openDisk(directory, { timers, clock: timers }).disk;
    for (let i = 0; i < 48; i++) model.set(`key:${i}`, Buffer.alloc(MiB / 2, `${i}`));
    model.writeBack(disk, random);
    assert(fileBytes() > 24 * MiB);
  });
  afterEach(() => {
    disk.close();
    removeDirectories();
  });

  /** The WAL included. */
  function fileBytes(): number {
    const names = fs.readdirSync(directory);
    return names.reduce((sum, name) => sum + fs.statSync(`${directory}/${name}`).size, 0);
  }

  function assertStored(): void {
    disk.close();
    const again = openDisk(directory);
    model.assertStored(again.state, again.disk);
    again.disk.close();
  }

  for (const [title, flush] of [
    ['FLUSHALL', () => model.flushAll()],
    ['FLUSHDB of the only database', () => model.flushDatabase(0)],
    [
      'many deletions',
      () => {
        for (let i = 0; i < 47; i++) model.delete(`key:${i}`);
      },
    ],
  ] as const) {
    it(`is given back to the file system after ${title}`, () => {
      flush();
      model.set('later', Buffer.from('1'));
      model.writeBack(disk, random);
      timers.fireAll();
      assert(fileBytes() < 2 * MiB, `${fileBytes()}`);
      model.set('later', Buffer.from('2'));
      model.writeBack(disk, random);
      assertStored();
    });
  }

  it('is used again when more than a little is left in the file', () => {
    for (let i = 0; i < 30; i++) model.delete(`key:${i}`);
    model.writeBack(disk, random);
    timers.fireAll();
    const before = fs.statSync(`${directory}/live.db`).size;
    for (let i = 0; i < 30; i++) model.set(`key:${i}`, Buffer.alloc(MiB / 2, `${i}`));
    model.writeBack(disk, random);
    timers.fireAll();
    const after = fs.statSync(`${directory}/live.db`).size;
    assert(after >= before && after < before + MiB, `${before}, then ${after}`);
    assertStored();
  });

  it('is not in a snapshot that is asked for right after FLUSHALL', async () => {
    model.flushAll();
    model.writeBack(disk, random);
    const snapshot = makeDirectory();
    let result: Error | 'written' | undefined;
    disk.writeSnapshot(snapshot, (error) => {
      result = error ?? 'written';
    });
    while (result === undefined) {
      if (timers.pending > 0) timers.fire();
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.equal(result, 'written');
    assert(fs.statSync(`${snapshot}/data.db`).size < MiB);
  });

  it('that was used again is not won back during a snapshot', async () => {
    for (let i = 0; i < 47; i++) model.delete(`key:${i}`);
    model.writeBack(disk, random);
    for (let i = 0; i < 47; i++) model.set(`key:${i}`, Buffer.alloc(MiB / 2, `${i}`));
    model.writeBack(disk, random);
    const snapshot = makeDirectory();
    let result: Error | 'written' | undefined;
    disk.writeSnapshot(snapshot, (error) => {
      result = error ?? 'written';
    });
    while (result === undefined) {
      // The timer that the deletions have set fires only after the copy has begun.
      if (timers.pending > 0 && fs.existsSync(`${snapshot}/data.db`)) timers.fire();
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.equal(result, 'written');
  });

  it('is won back although one write-back follows another', () => {
    model.flushAll();
    model.writeBack(disk, random);
    for (let i = 0; i < 300 && fileBytes() > 2 * MiB; i++) {
      model.set('later', Buffer.from(`${i}`));
      const watched: Pick<SqliteDisk, 'begin' | 'write' | 'commit'> = {
        begin: (head) => disk.begin(head),
        write(rows) {
          // Whatever is due comes in the middle of a write-back.
          timers.fireAll();
          disk.write(rows);
        },
        commit: (done) => disk.commit(done),
      };
      model.writeBack(watched as SqliteDisk, random);
    }
    assert(fileBytes() < 2 * MiB, `${fileBytes()}`);
    assertStored();
  });

  it('stays with the file while the disk has none for a new one, and is tried again', () => {
    disk.close();
    const path = `${makeDirectory()}/live.db`;
    const database = Database.open(path);
    createSchema(database);
    database.execute(`INSERT INTO keys VALUES (1, 0, 0, x'61', 1, NULL, 1, zeroblob(20000000))`);
    database.execute('DELETE FROM keys');
    let isFull = true;
    let attempts = 0;
    const execute = database.execute.bind(database);
    database.execute = (sql) => {
      if (sql !== 'VACUUM') return execute(sql);
      attempts += 1;
      if (isFull) throw makeSqliteError('database or disk is full', 'SQLITE_FULL');
      execute(sql);
    };
    const reclaimer = new Reclaimer({
      timers,
      clock: timers,
      database,
      dead: new DeadRows(database, new ElementTables(database, 1)),
      isIdle: () => true,
      isCopying: () => false,
      attempt: (work) => work(),
      onCommit: () => {},
    });
    assert(reclaimer.isShrinking);
    timers.fire();
    assert(!reclaimer.isShrinking);
    reclaimer.start();
    const beginMs = timers.nowMs;
    timers.fire();
    assert(timers.nowMs >= beginMs + 5000);
    isFull = false;
    timers.fireAll();
    assert.equal(attempts, 2);
    assert(!reclaimer.isShrinking);
    database.close();
    assert(fs.statSync(path).size < MiB);
  });

  it('of a database that shares the file is won back row by row', () => {
    model.set('other', Buffer.from('1'), null, 1);
    model.writeBack(disk, random);
    model.flushDatabase(0);
    model.writeBack(disk, random);
    const copy = copyAsAfterKill(directory);
    assert.deepEqual(querySql(copy, 'SELECT space FROM dead_spaces'), [[0]]);
    timers.fireAll();
    assertStored();
    assert.deepEqual(querySql(directory, 'SELECT count(*) FROM keys'), [[1]]);
  });
});
