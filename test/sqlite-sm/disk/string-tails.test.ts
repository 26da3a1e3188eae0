import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { type MachineFiles, SqliteDisk } from '../../../sqlite-sm/index.js';
import { convertToSnapshot } from '../../../sqlite-sm/machine/inspect.js';
import { Database, pageBytes } from '../../../sqlite-sm/storage/database.js';
import { findSnapshotDamage } from '../../../sqlite-sm/storage/disk/integrity.js';
import { Store } from '../../../sqlite-sm/storage/disk/store.js';
import { ValueReader } from '../../../sqlite-sm/storage/disk/value-reader.js';
import { isDamage } from '../../../sqlite-sm/storage/error-kinds.js';
import {
  bootId,
  copyTrustedAsAfterKill,
  makeDirectory,
  realFiles,
  removeDirectories,
  SeededRandom,
  trustAsAfterKill,
} from '../machine-fixture.js';
import {
  change,
  ManualTimers,
  openDisk,
  querySql,
  StateModel,
  unpackRows,
} from './disk-fixture.js';

describe('Long strings in live.db', () => {
  let directory: string;
  let model: StateModel;
  let timers: ManualTimers;
  let disk: SqliteDisk;
  let random: SeededRandom;
  let readBytes = 0;
  let syncError: Error | undefined;

  const files: MachineFiles = {
    ...realFiles,
    writeFileDurably: (path, bytes) => fs.writeFileSync(path, bytes),
    unlinkDurably: (path) => fs.rmSync(path, { force: true }),
    makeDurable() {},
    open(path, mode) {
      const file = realFiles.open(path, mode);
      const readSync = file.readSync.bind(file);
      file.readSync = (target, position) => {
        readBytes += target.length;
        return readSync(target, position);
      };
      file.sync = (done) => void timers.after(1, () => done(syncError));
      return file;
    },
  };
  const options = () => ({ directory, bootId, files, timers, clock: timers, isShared: true });
  const path = (): string => `${directory}/live.db`;

  beforeEach(() => {
    [directory, model, timers] = [makeDirectory(), new StateModel(), new ManualTimers()];
    random = new SeededRandom(1);
    syncError = undefined;
    ({ disk } = openDisk(directory, options()));
  });
  afterEach(() => {
    disk.close();
    removeDirectories();
  });

  function save(applyVersion: number): void {
    model.applyVersion = applyVersion;
    model.writeBack(disk, random);
  }

  function fill(keyCount: number, length: number, text = 'value'): void {
    for (let at = 0; at < keyCount; at++) {
      model.set(`long:${at}`, Buffer.alloc(length, `\0\xff${text} ${at}`, 'latin1'));
      if (at % 10 === 0) model.set(`short:${at}`, Buffer.from('1'));
    }
  }

  const count = (from: string): number =>
    (querySql(directory, `SELECT count(*) FROM ${from}`) as [[number]])[0][0];
  const uncheckedCount = (): number =>
    count('key_rows WHERE length(value) >= 128 AND checksum IS NULL');

  function assertStoredAfterKill(): void {
    const opened = openDisk(copyTrustedAsAfterKill(directory), { files });
    model.assertStored(opened.state, opened.disk);
    opened.disk.close();
  }

  /** For the keys, which all fit into the first slice. */
  function bytesOfStart(): number {
    const next = disk.rowReader(0);
    readBytes = 0;
    assert.equal(unpackRows(next()!).length, model.storedCount);
    return readBytes;
  }

  it('stay in the table of older releases below apply version 17', () => {
    fill(3, 4096);
    save(16);
    assert.equal(count("sqlite_schema WHERE name = 'keys' AND type = 'table'"), 1);
    assert.equal(count("pragma_table_info('keys')"), 8);
  });

  it('are whole in the view after a change from any length to any other', () => {
    const lengths = [0, 127, 128, 255, 256, 4096, 32_768, 32_769];
    for (const step of [0, 1]) {
      for (const pair of lengths.flatMap((a) => lengths.map((b) => [a, b]))) {
        model.set(String(pair), Buffer.alloc(pair[step]!, `\xff\xfe\0${pair}${step}`, 'latin1'));
      }
      save(17);
      const values = [...model.rows.values()].map(({ value }) => [value]);
      assert.deepEqual(querySql(directory, 'SELECT value FROM keys ORDER BY id'), values);
      assert.equal(count('string_tails'), 4 * lengths.length);
      assertStoredAfterKill();
    }
  });

  it('follow random changes and flushes, and leave no tails behind [slow]', () => {
    for (let step = 0; step < 60; step++) {
      change(model, random);
      save(step < 5 ? 16 : 17);
      if (step % 3 === 0 && timers.pending > 0) timers.fire();
      assertStoredAfterKill();
      if (step % 10 !== 9) continue;
      timers.fireAll();
      const long = [...model.rows.values()].filter(({ value }) => (value?.length ?? 0) >= 256);
      assert.equal(count('string_tails'), long.length);
      assert.equal(count("sqlite_schema WHERE name GLOB 'dead_[0-9]*'"), 0);
    }
  });

  for (const length of [512, 1024, 2048, 4096]) {
    it(`fill their pages with ${length} bytes each, and are not read by a start`, () => {
      fill(1000, length);
      save(17);
      assert(bytesOfStart() < 1000 * 150, `${readBytes} bytes`);
      const pages = count("dbstat WHERE name = 'string_tails' AND pagetype != 'internal'");
      assert.equal(pages * pageBytes, 1000 * length);
    });
  }

  for (const [where, length, position] of [
    ['the row', 200, 100],
    ['the first bytes', 4096, 0],
    ['the tail', 4096, 2000],
    ['an overflow page', 50_000, 49_000],
  ] as const) {
    it(`count as damage with a flipped bit in ${where}`, () => {
      const value = Buffer.alloc(length, 'v');
      value.write('needle', position);
      model.set('key', value);
      fill(20, 4096);
      save(17);
      disk.close();
      const bytes = fs.readFileSync(path());
      bytes[bytes.lastIndexOf('needle')]! ^= 1;
      for (const read of [() => disk.readValue(1), () => disk.loadNow(length, () => {})]) {
        fs.writeFileSync(path(), bytes);
        trustAsAfterKill(directory);
        ({ disk } = openDisk(directory, options()));
        assert.throws(read, isDamage);
        assert(!fs.existsSync(`${path()}.marker`));
        disk.close();
      }
      fs.writeFileSync(`${directory}/data.db`, bytes);
      convertToSnapshot(`${directory}/data.db`);
      assert.match(findSnapshotDamage(directory) ?? '', /key 1 does not match its checksum/);
    });
  }

  it('are summed for a comparison from the file, not from cached pages', () => {
    model.set('needle', Buffer.alloc(300));
    save(17);
    bytesOfStart();
    const bytes = fs.readFileSync(path());
    const position = bytes.indexOf('needle');
    for (const sum of [
      (done: (sum: number) => void) => disk.sumKeys(Float64Array.of(1), done),
      (done: (sum: number) => void) => disk.sumRows([[1, 0, 0]], done),
    ]) {
      const sums = new Set<number>();
      sum((each) => sums.add(each));
      bytes[position]! ^= 1;
      fs.writeFileSync(path(), bytes);
      sum((each) => sums.add(each));
      assert.equal(sums.size, 2);
    }
  });

  describe('of an older release', () => {
    it('are verified by a connection that was opened before the migration', () => {
      fill(1, 4096);
      save(16);
      const database = Database.open(path(), { isShared: true });
      const reader = new ValueReader(database);
      const value = reader.read(1);
      save(17);
      timers.fireAll();
      assert.deepEqual(reader.read(1), value);
      database.execute('DELETE FROM string_tails');
      assert.throws(() => reader.read(1), isDamage);
      database.close();
    });

    it('migrate in slices, with a kill after each, and the file does not grow [slow]', () => {
      fill(1000, 4096);
      model.set('exact', Buffer.alloc(200), 2n ** 60n + 1n);
      save(16);
      assert(bytesOfStart() > 1000 * 4096);
      const { size } = fs.statSync(path());
      save(17);
      const left = [uncheckedCount()];
      while (timers.pending > 0) {
        timers.fire();
        const copy = copyTrustedAsAfterKill(directory);
        disk.close();
        directory = copy;
        const opened = openDisk(directory, options());
        ({ disk } = opened);
        model.assertStored(opened.state, disk);
        left.push(uncheckedCount());
      }
      assert.deepEqual(left, [1001, 745, 489, 233, 0, 0]);
      assert(bytesOfStart() < 1000 * 250, `${readBytes} bytes`);
      assert(fs.statSync(path()).size <= size + 4 * pageBytes);
    });

    it('leave no sparse pages when they are overwritten before their turn', () => {
      fill(500, 3000);
      save(16);
      fill(500, 3000, 'other');
      save(17);
      timers.fireAll();
      assert(bytesOfStart() < 500 * 300, `${readBytes} bytes`);
      assertStoredAfterKill();
    });

    it('need no migration after FLUSHALL', () => {
      fill(10, 4096);
      save(16);
      save(17);
      model.flushAll();
      fill(5, 1000);
      save(17);
      assert.equal(count("sqlite_schema WHERE name = 'migration'"), 0);
      timers.fireAll();
      assertStoredAfterKill();
    });

    it('wait while the disk is full', () => {
      fill(300, 3000);
      save(16);
      save(17);
      disk.close();
      trustAsAfterKill(directory);
      const { store, state } = Store.open(files, path(), options());
      const { database } = store.live;
      disk = new SqliteDisk(options(), store, state);
      database.execute(`PRAGMA max_page_count = ${database.pageCount}`);
      model.assertStored(state, disk);
      timers.fire();
      assert.equal(uncheckedCount(), 300);
      model.delete('short:0');
      save(17);
      assertStoredAfterKill();
      database.execute('PRAGMA max_page_count = 100000');
      timers.fireAll();
      assert.equal(uncheckedCount(), 0);
      assertStoredAfterKill();
    });

    it('are synced as they migrate, and a failed sync revokes the marker', () => {
      fill(9, 1024 * 1024);
      save(16);
      save(17);
      syncError = new Error('EIO');
      assert.throws(() => timers.fireAll(), /EIO/);
      assert(!fs.existsSync(`${path()}.marker`));
    });
  });
});
