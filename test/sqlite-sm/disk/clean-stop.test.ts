import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import type { FileDone, MachineFiles, SqliteDisk } from '../../../sqlite-sm/index.js';
import { checkMarker } from '../../../sqlite-sm/storage/disk/marker.js';
import type { DiskOptions } from '../../../sqlite-sm/storage/disk/sqlite-disk.js';
import {
  bootId,
  copyAsAfterKill,
  makeDirectory,
  realFiles,
  removeDirectories,
  SeededRandom,
} from '../machine-fixture.js';
import { ManualTimers, openDisk, StateModel } from './disk-fixture.js';

describe("A replica's live.db after a clean stop", () => {
  const changed = 'the database was changed after it was closed';
  const rebooted = { bootId: 'the next boot' };
  let directory: string;
  let model: StateModel;
  const path = (): string => `${directory}/live.db`;
  const marker = (): string => `${path()}.marker`;

  const files: MachineFiles = { ...realFiles, makeDurable() {} };
  const open = (options: Partial<DiskOptions> = {}, where = directory) =>
    openDisk(where, { files, replicaId: 'one', isShared: true, ...options });

  function write(disk: SqliteDisk): SqliteDisk {
    model.set('key', Buffer.alloc(5000, `${model.index}`));
    model.writeBack(disk, new SeededRandom(1));
    return disk;
  }

  beforeEach(() => {
    [directory, model] = [makeDirectory(), new StateModel()];
    write(open().disk).close();
  });
  afterEach(removeDirectories);

  /** Checks the contents if they are trusted. Otherwise returns the reason. */
  function start(options: Partial<DiskOptions> = rebooted, where = directory): string {
    const { disk, state, startedFrom, startReason } = open(options, where);
    if (startedFrom === 'live') model.assertStored(state, disk);
    disk.close();
    return startedFrom === 'live' ? 'trusted' : startReason;
  }

  it('survives new permissions, a reboot and a move', () => {
    fs.chmodSync(path(), 0o660);
    assert.equal(start({}), 'trusted');
    assert.equal(start(), 'trusted');
    assert.equal(start(rebooted, copyAsAfterKill(directory)), 'trusted');
  });

  it('is not used by another replica', () => {
    assert.equal(start({ replicaId: 'two' }), 'the marker is of another replica');
  });

  for (const [name, file] of Object.entries({ database: path, marker })) {
    it(`is rebuilt with an old copy of the ${name}, also one of the same entry`, () => {
      const old = fs.readFileSync(file());
      open().disk.close();
      fs.writeFileSync(file(), old);
      assert.equal(start(), changed);
    });
  }

  it('does not fit the marker of either stop when it was copied between two', () => {
    const markers = [fs.readFileSync(marker())];
    const { disk } = open();
    const copy = fs.readFileSync(path());
    disk.close();
    for (const each of [...markers, fs.readFileSync(marker())]) {
      fs.writeFileSync(path(), copy);
      fs.writeFileSync(marker(), each);
      assert.equal(start(), changed);
    }
  });

  for (const [what, change] of Object.entries({
    'is cut short': () => fs.truncateSync(path(), fs.statSync(path()).size - 4096),
    'has got a WAL': () => fs.writeFileSync(`${path()}-wal`, 'old'),
    'has got a journal': () => fs.writeFileSync(`${path()}-journal`, 'old'),
  })) {
    it(`is rebuilt when it ${what}`, () => {
      change();
      assert.equal(start(), changed);
    });
  }

  it('is rebuilt when another program has written to it in the same boot', () => {
    fs.utimesSync(path(), 1, 1);
    assert.equal(start({}), changed);
  });

  for (const word of ['entry ', 'term ']) {
    it(`is rebuilt when the marker names another ${word}`, () => {
      fs.writeFileSync(marker(), fs.readFileSync(marker(), 'latin1').replace(word, `${word}9`));
      assert.equal(start(), 'the marker is of another entry');
    });
  }

  it('is not trusted with a part of the marker', () => {
    const whole = fs.readFileSync(marker());
    for (let length = 0; length <= whole.length; length++) {
      const cut = { ...files, readFile: () => whole.subarray(0, length) };
      assert.equal(checkMarker(cut, path(), bootId).isTrusted, length === whole.length);
    }
  });

  it('is whole or rebuilt after a power loss at each step of a start and a stop', () => {
    let durable = fs.readFileSync(path());
    const steps: string[] = [];
    // The worst case: of the unsynced pages, only the one with the nonce has reached the disk.
    const losePower = (step: string): void => {
      const copy = makeDirectory();
      const bytes = Buffer.from(durable);
      fs.readFileSync(path()).copy(bytes, 0, 0, 4096);
      fs.writeFileSync(`${copy}/live.db`, bytes);
      fs.copyFileSync(marker(), `${copy}/live.db.marker`);
      steps.push(`${step}: ${start(rebooted, copy) === 'trusted' ? 'trusted' : 'rebuilt'}`);
    };
    const watched: MachineFiles = {
      ...files,
      writeFileDurably(...args) {
        losePower('before the marker');
        files.writeFileDurably(...args);
        losePower('after the marker');
      },
      makeDurable(name) {
        losePower('before the sync');
        durable = fs.readFileSync(name);
      },
    };
    const disk = write(open({ files: watched }).disk);
    losePower('running');
    disk.close();
    assert.deepEqual(steps, [
      'before the marker: trusted',
      'after the marker: rebuilt',
      'before the sync: rebuilt',
      'running: rebuilt',
      'before the sync: rebuilt',
      'before the marker: rebuilt',
      'after the marker: trusted',
    ]);
  });

  it('is rebuilt when the sync of the stop fails, even if another would succeed', () => {
    let syncs = 0;
    const makeDurable = (): void => assert(++syncs !== 2, 'EIO');
    write(open({ files: { ...files, makeDurable } }).disk).close();
    assert.equal(start({}), 'there is no marker');
  });

  it('is rebuilt when the sync of the start fails', () => {
    const failing = { ...files, makeDurable: () => assert.fail('EIO') };
    assert.equal(start({ files: failing }), 'the database cannot be synced');
  });

  /** Files whose syncs in the background end when the test says so. */
  function withHeldSyncs(syncs: FileDone[]): MachineFiles {
    const sync = (done: FileDone): void => void syncs.push(done);
    return { ...files, open: (...args) => Object.assign(files.open(...args), { sync }) };
  }

  it('waits for the sync of a snapshot, which may be the one that learns of a lost write', () => {
    const syncs: FileDone[] = [];
    const timers = new ManualTimers();
    const disk = write(open({ files: withHeldSyncs(syncs), timers }).disk);
    disk.writeSnapshot(makeDirectory(), () => {});
    disk.close();
    assert(!checkMarker(files, path(), rebooted.bootId).isTrusted);
    syncs[0]!(new Error('EIO'));
    timers.fireAll();
    assert.equal(start(), 'there is no marker');
  });

  it('gets no such marker between two parts of a write-back', () => {
    const syncs: FileDone[] = [];
    const { disk } = open({ files: withHeldSyncs(syncs) });
    disk.commit = () => disk.commitAndSync(() => {});
    write(disk).close();
    syncs[0]!(undefined);
    assert.equal(start(), 'the marker is of another boot');
  });
});
