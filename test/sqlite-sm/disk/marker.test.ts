import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import type { FileIdentity, MachineFiles } from '../../../sqlite-sm/index.js';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { checkMarker, markerPath, writeMarker } from '../../../sqlite-sm/storage/disk/marker.js';
import type { DiskOptions } from '../../../sqlite-sm/storage/disk/sqlite-disk.js';
import {
  bootId,
  copyAsAfterKill,
  makeDirectory,
  realFiles,
  removeDirectories,
  SeededRandom,
  trustAsAfterKill,
} from '../machine-fixture.js';
import { openDisk, StateModel } from './disk-fixture.js';

describe('The marker beside live.db', () => {
  let directory: string;
  let model: StateModel;

  beforeEach(() => {
    directory = makeDirectory();
    model = new StateModel();
    model.set('key', Buffer.from('value'));
    const { disk } = openDisk(directory);
    model.writeBack(disk, new SeededRandom(1));
    disk.close();
  });
  afterEach(removeDirectories);

  const database = (): string => `${directory}/live.db`;
  const marker = (): string => markerPath(database());

  function assertTrusted(): void {
    const { disk, state, startedFrom } = openDisk(directory);
    assert.equal(startedFrom, 'live');
    model.assertStored(state, disk);
    disk.close();
  }

  function assertDiscarded(reason: string, options: Partial<DiskOptions> = {}): void {
    const { disk, state, startedFrom, startReason } = openDisk(directory, options);
    assert.equal(startReason, reason);
    assert.equal(startedFrom, 'empty');
    assert.equal(state.index, 0);
    disk.loadNow(0, () => assert.fail('It has rows'));
    disk.close();
    // The new database is trusted in turn.
    const again = openDisk(directory, options);
    assert.equal(again.startedFrom, 'live');
    again.disk.close();
  }

  it('is believed after a clean stop', () => assertTrusted());

  it('is believed after a kill', () => {
    const { disk } = openDisk(directory);
    model.set('later', Buffer.from('value'));
    model.writeBack(disk, new SeededRandom(1));
    directory = copyAsAfterKill(directory);
    writeMarker(realFiles, database(), bootId);
    disk.close();
    assertTrusted();
  });

  it('is missing: a fresh directory', () => {
    fs.rmSync(database());
    fs.rmSync(marker());
    assertDiscarded('there is no database yet');
  });

  it('is missing beside a database', () => {
    fs.rmSync(marker());
    assertDiscarded('there is no marker');
  });

  it('stands without a database', () => {
    fs.rmSync(database());
    assertDiscarded('there is a marker but no database');
  });

  it('is of another boot', () => {
    assertDiscarded('the marker is of another boot', { bootId: 'another' });
  });

  const remounted: MachineFiles = { ...realFiles, mountId: () => 'second' };

  it('is of another mount, and the database was not closed', () => {
    writeMarker({ ...realFiles, mountId: () => 'first' }, database(), bootId);
    assertDiscarded('the marker is of another mount', { files: remounted });
  });

  it('gets the mount when an earlier release has left it without one', () => {
    writeMarker({ ...realFiles, mountId: () => undefined }, database(), bootId);
    const { disk, startedFrom } = openDisk(directory, { files: remounted });
    assert.equal(startedFrom, 'live');
    assert.equal(checkMarker(realFiles, database(), bootId).isTrusted, false);
    disk.close();
  });

  it('is believed on another mount once the database is synced and closed', () => {
    const isTrusted = (): boolean => checkMarker(remounted, database(), bootId).isTrusted;
    const synced: [string, boolean][] = [];
    const makeDurable = (path: string): void => void synced.push([path, isTrusted()]);
    const files = { ...realFiles, mountId: () => 'first', makeDurable };
    openDisk(directory, { files }).disk.close();
    assert.deepEqual(synced, [[database(), false]]);
    assert(isTrusted());
  });

  it('is removed when the database cannot be synced at a stop', () => {
    const makeDurable = (): void => assert.fail('EIO');
    openDisk(directory, { files: { ...realFiles, makeDurable } }).disk.close();
    assertDiscarded('there is no marker');
  });

  it('is of another file: the directory was copied', () => {
    directory = copyAsAfterKill(directory);
    assertDiscarded('the marker is of another inode');
  });

  for (const [field, word] of [
    ['device', 'device'],
    ['inode', 'inode'],
    ['birthMs', 'birth time'],
  ] as const) {
    it(`is of another ${word}`, () => {
      assertDiscarded(`the marker is of another ${word}`, { files: changedIdentity(field) });
    });
  }

  it('fits the file, over which an old copy was written since it was closed', () => {
    const old = fs.readFileSync(database());
    const { disk } = openDisk(directory);
    model.set('later', Buffer.from('value'));
    model.writeBack(disk, new SeededRandom(1));
    disk.close();
    const { atime, mtime } = fs.statSync(database());
    fs.writeFileSync(database(), old);
    fs.utimesSync(database(), atime, mtime);
    assertDiscarded('the database was changed after it was closed');
  });

  for (const suffix of ['-wal', '-journal']) {
    it(`fits the file, beside which an old live.db${suffix} was put since it was closed`, () => {
      fs.writeFileSync(database() + suffix, 'SQLite would play it back');
      assertDiscarded('the database was changed after it was closed');
    });
  }

  it('is as after a kill where there was no space for another one', () => {
    const { disk } = openDisk(directory, { files: withoutSpace });
    disk.close();
    assert(!fs.existsSync(marker()));
    assertDiscarded('there is no marker');
    let { writeFileDurably } = realFiles;
    const filling: MachineFiles = {
      ...realFiles,
      writeFileDurably: (...args) => writeFileDurably(...args),
    };
    const opened = openDisk(directory, { files: filling });
    ({ writeFileDurably } = withoutSpace);
    opened.disk.close();
    assert.equal(openDisk(directory).startedFrom, 'live');
  });

  it('is of another format', () => {
    trustAsAfterKill(directory);
    const text = fs.readFileSync(marker(), 'latin1');
    fs.writeFileSync(marker(), text.replace('marker 1', 'marker 2'));
    assertDiscarded('the marker is of another format');
  });

  it('is half-written', () => {
    const whole = fs.readFileSync(marker());
    fs.writeFileSync(marker(), whole.subarray(0, whole.length - 1));
    assertDiscarded('the marker is damaged');
  });

  it('is half-written, at whatever byte', () => {
    const whole = fs.readFileSync(marker());
    let bytes = whole;
    const files: MachineFiles = { ...realFiles, readFile: () => bytes };
    assert(checkMarker(files, database(), bootId).isTrusted);
    for (let length = 0; length < whole.length; length++) {
      bytes = whole.subarray(0, length);
      assert(!checkMarker(files, database(), bootId).isTrusted, `${length} bytes`);
      // A block of which only the beginning reached the disk.
      bytes = Buffer.concat([whole.subarray(0, length), Buffer.alloc(whole.length - length)]);
      assert(!checkMarker(files, database(), bootId).isTrusted, `${length} bytes, then zeros`);
    }
  });

  it('fits a database that SQLite cannot read', () => {
    const bytes = fs.readFileSync(database());
    const descriptor = fs.openSync(database(), 'r+');
    fs.writeSync(descriptor, Buffer.alloc(bytes.length, 0x5a));
    fs.closeSync(descriptor);
    trustAsAfterKill(directory);
    assertDiscarded('the database is damaged');
  });

  it('fits a database whose WAL has lost frames that the main file has', () => {
    const killed = Database.open(database(), { isShared: true });
    killed.execute('UPDATE meta SET applied_index = 10');
    const firstCommitBytes = fs.statSync(`${database()}-wal`).size;
    killed.execute("UPDATE meta SET applied_index = 11; UPDATE keys SET value = x'3131'");
    killed.checkpoint('PASSIVE');
    const [intact, cut] = [makeDirectory(), makeDirectory()];
    for (const copy of [intact, cut]) {
      fs.cpSync(directory, copy, { recursive: true });
      writeMarker(realFiles, `${copy}/live.db`, bootId);
    }
    killed.close();
    const { disk, state } = openDisk(intact, { isShared: true });
    disk.close();
    assert.equal(state.index, 11);
    directory = cut;
    fs.truncateSync(`${database()}-wal`, firstCommitBytes);
    assertDiscarded('the database is damaged', { isShared: true });
  });

  it('fits a database that has lost what it held', () => {
    const executed = (sql: string) => () => {
      const opened = Database.open(database(), { cacheBytes: 64 * 1024 });
      opened.execute(sql);
      opened.close();
    };
    for (const spoil of [
      () => fs.truncateSync(database(), 0),
      executed('DELETE FROM meta'),
      executed('DROP TABLE meta'),
      executed('DROP TABLE keys'),
    ]) {
      spoil();
      trustAsAfterKill(directory);
      assertDiscarded('the database is damaged');
    }
  });

  it('goes before the database is deleted, and comes when the new one is whole', () => {
    const steps: string[] = [];
    fs.writeFileSync(`${database()}-wal`, 'a WAL that must not be played back');
    const files: MachineFiles = {
      ...realFiles,
      unlinkDurably(name) {
        steps.push(`delete ${name.slice(directory.length + 1)}`);
        realFiles.unlinkDurably(name);
      },
      writeFileDurably(name, bytes) {
        steps.push(
          `write ${name.slice(directory.length + 1)}, ${fs.statSync(database()).size > 0}`,
        );
        realFiles.writeFileDurably(name, bytes);
      },
    };
    openDisk(directory, { files, bootId: 'another' }).disk.close();
    assert.deepEqual(steps, [
      'delete live.db.marker',
      'delete live.db-wal',
      'delete live.db-shm',
      'delete live.db-journal',
      'delete live.db',
      'write live.db.marker, true',
      // When it is closed.
      'write live.db.marker, true',
    ]);
  });

  it('is absent when creating the database did not come to its end', () => {
    const files: MachineFiles = {
      ...realFiles,
      writeFileDurably() {
        throw new Error('killed before the marker');
      },
    };
    assert.throws(() => openDisk(directory, { files, bootId: 'another' }), /killed/);
    assert(fs.existsSync(database()));
    assertDiscarded('there is no marker', { bootId: 'another' });
  });
});

const withoutSpace: MachineFiles = {
  ...realFiles,
  writeFileDurably() {
    throw new Error('ENOSPC');
  },
};

/** Files where the database seems to be another one until it is deleted. */
function changedIdentity(field: keyof FileIdentity): MachineFiles {
  let isChanged = true;
  return {
    ...realFiles,
    unlinkDurably(name) {
      isChanged = false;
      realFiles.unlinkDurably(name);
    },
    stat(name) {
      const identity = realFiles.stat(name);
      if (identity === undefined || !isChanged) return identity;
      const value = identity[field];
      return { ...identity, [field]: typeof value === 'bigint' ? value + 1n : value + 1 };
    },
  };
}
