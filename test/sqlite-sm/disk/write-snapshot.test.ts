import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { crc32 } from 'node:zlib';
import { FatalMachineError, type WrittenSnapshot } from '../../../sqlite-sm/index.js';
import { markerPath } from '../../../sqlite-sm/storage/disk/marker.js';
import type { OpenedDisk } from '../../../sqlite-sm/storage/disk/sqlite-disk.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { GatedFiles } from '../gated-files.js';
import { makeDirectory, realFiles, removeDirectories, SeededRandom } from '../machine-fixture.js';
import { ManualTimers, openDisk, StateModel } from './disk-fixture.js';

/** A thousand pages, and the write-back that goes beyond. */
const walBytesMax = 8 * 1024 * 1024;

interface SnapshotResult {
  readonly directory: string;
  error: Error | undefined;
  written: WrittenSnapshot | undefined;
  isDone: boolean;
}

/** A disk with some megabytes of state. */
class SnapshotHarness {
  readonly gate = new GatedFiles();
  readonly timers = new ManualTimers();
  readonly directory = makeDirectory();
  readonly model = new StateModel();
  readonly random: SeededRandom;
  readonly disk: OpenedDisk['disk'];

  readonly #keyCount: number;

  constructor(seed = 1, writeBacks = 4, keyCount = 500) {
    this.random = new SeededRandom(seed);
    this.#keyCount = keyCount;
    const { gate, timers } = this;
    this.disk = openDisk(this.directory, { files: gate.files, timers, clock: timers }).disk;
    for (let i = 0; i < writeBacks; i++) this.writeBack();
  }

  change(): void {
    const { random, model } = this;
    for (let i = 0; i < 120; i++) {
      const name = `key:${random.below(this.#keyCount)}`;
      if (random.below(20) === 0) model.delete(name);
      else model.set(name, makeValue(random, 1000 + random.below(14_000)));
    }
    if (random.below(30) === 0) model.flushDatabase(0);
  }

  writeBack(): void {
    this.change();
    this.model.writeBack(this.disk, this.random);
  }

  start(): SnapshotResult {
    const directory = makeDirectory();
    const result: SnapshotResult = {
      directory,
      error: undefined,
      written: undefined,
      isDone: false,
    };
    this.disk.writeSnapshot(directory, (error, written) => {
      assert(!result.isDone, 'done was called twice');
      assert((error === undefined) !== (written === undefined));
      Object.assign(result, { error, written, isDone: true });
    });
    assert(!result.isDone, 'done was called before writeSnapshot returned');
    return result;
  }

  /** A timer or the end of a sync; whatever comes first. */
  step(): void {
    if (this.gate.pending > 0) this.gate.step();
    else this.timers.fire();
  }

  finish(snapshot: SnapshotResult): void {
    while (!snapshot.isDone) this.step();
  }

  /** Writes back between the steps of the copy, up to so often. */
  finishBeside(snapshot: SnapshotResult, writeBacksMax = 1): void {
    while (!snapshot.isDone) {
      for (let i = this.random.below(writeBacksMax + 1); i > 0; i--) this.writeBack();
      if (!snapshot.isDone) this.step();
    }
  }

  get walBytes(): number {
    return fs.statSync(`${this.directory}/live.db-wal`).size;
  }

  /** The snapshot is the state at the entry that it names, and nothing else. */
  assertHolds({ directory, error, written }: SnapshotResult): void {
    assert.equal(error, undefined);
    assert(written !== undefined);
    assert.deepEqual(fs.readdirSync(directory), [...written.sums.keys()]);
    for (const [name, sum] of written.sums) {
      const bytes = fs.readFileSync(path.join(directory, name));
      assert.deepEqual(sum, { byteLength: bytes.length, crc32: crc32(bytes) });
    }
    const restored = openDisk(makeDirectory(), { restoreFrom: () => directory });
    assert.equal(restored.startedFrom, 'snapshot');
    const { index, term, stamp } = restored.state;
    const { sums: _, ...at } = written;
    assert.deepEqual({ index, term, stamp }, at);
    this.model.assertStored(restored.state, restored.disk, index);
    restored.disk.close();
  }
}

/** None like another. */
function makeValue(random: SeededRandom, byteLength: number): Buffer {
  return Buffer.alloc(byteLength, `${random.below(2 ** 30)} `);
}

describe('SqliteDisk.writeSnapshot', () => {
  let harness: SnapshotHarness | undefined;
  const open = (...args: ConstructorParameters<typeof SnapshotHarness>): SnapshotHarness => {
    harness = new SnapshotHarness(...args);
    return harness;
  };
  afterEach(() => {
    harness?.disk.close();
    harness?.gate.finish();
    harness = undefined;
    removeDirectories();
  });

  for (let seed = 1; seed <= 3; seed++) {
    it(`holds the state as of one commit, whatever is written meanwhile (seed ${seed})`, () => {
      const test = open(seed);
      const before = test.model.index;
      const snapshot = test.start();
      test.finishBeside(snapshot, 5);
      const at = snapshot.written?.index ?? 0;
      assert(at >= before);
      // Or the test has not met what it is about.
      assert(test.model.index > at, `${test.model.index}`);
      const { counts } = test.gate;
      const writes = (counts.get('writeSync data.db') ?? 0) + (counts.get('write data.db') ?? 0);
      const { size } = fs.statSync(`${snapshot.directory}/data.db`);
      assert(writes > size / 2 ** 20 + 1, `${writes} writes: none was kept`);
      assert(test.walBytes < walBytesMax, `The WAL has ${test.walBytes} bytes`);
      test.assertHolds(snapshot);
      // live.db itself has not suffered either.
      test.disk.close();
      const again = openDisk(test.directory);
      test.model.assertStored(again.state, again.disk);
      again.disk.close();
    });
  }

  it('begins with the end of the write-back that is under way', () => {
    const test = open(1, 2);
    const { disk, model } = test;
    let snapshot: SnapshotResult | undefined;
    test.change();
    const watched: Pick<typeof disk, 'begin' | 'write' | 'writeLong' | 'commit'> = {
      begin: (head) => disk.begin(head),
      write(rows) {
        disk.write(rows);
        snapshot ??= test.start();
        if (test.gate.pending > 0) test.step();
      },
      writeLong: (row, value) => disk.writeLong(row, value),
      commit: (done) => disk.commit(done),
    };
    model.writeBack(watched as typeof disk, test.random);
    test.finish(snapshot!);
    assert.equal(snapshot?.written?.index, model.index);
    test.assertHolds(snapshot!);
  });

  it('holds the state from before a FLUSHALL, whose rows are deleted meanwhile', () => {
    const test = open();
    test.model.set('long', Buffer.alloc(17_000_000));
    test.writeBack();
    const before = test.model.index;
    const snapshot = test.start();
    while ((test.gate.counts.get('write data.db') ?? 0) === 0) test.step();
    test.model.flushAll();
    test.model.set('later', Buffer.from('1'));
    test.model.writeBack(test.disk, test.random);
    assert(!snapshot.isDone);
    test.finish(snapshot);
    assert.equal(snapshot.written?.index, before);
    test.assertHolds(snapshot);
    test.timers.fireAll();
    const next = test.start();
    test.finish(next);
    test.assertHolds(next);
    const bytesOf = ({ written }: SnapshotResult): number => {
      return written?.sums.get('data.db')?.byteLength ?? 0;
    };
    assert(bytesOf(next) < bytesOf(snapshot));
  });

  it('leaves the disk to clients while entries are applied', () => {
    const test = open();
    const snapshot = test.start();
    test.step();
    const beginMs = test.timers.nowMs;
    let appliedBytes = 0;
    while (!snapshot.isDone) {
      test.disk.noteApplied(1000);
      appliedBytes += 1000;
      test.step();
    }
    const { size } = fs.statSync(`${snapshot.directory}/data.db`);
    const slowestMs = ((size - 2 * appliedBytes) / (32 * 1024 * 1024)) * 1000;
    const tookMs = test.timers.nowMs - beginMs;
    assert(tookMs > slowestMs - 50 && tookMs < slowestMs + 50, `${tookMs} ms, not ${slowestMs}`);
    test.assertHolds(snapshot);
  });

  it('holds its state when a long WAL is emptied meanwhile', () => {
    const test = open();
    const snapshot = test.start();
    while ((test.gate.counts.get('write data.db') ?? 0) === 0) test.step();
    test.model.set('long', Buffer.alloc(17_000_000));
    test.writeBack();
    assert.equal(test.walBytes, 0);
    test.finishBeside(snapshot, 5);
    test.assertHolds(snapshot);
  });

  it('holds an empty state, and one that nothing happens to', () => {
    const test = open(1, 0);
    const empty = test.start();
    test.finish(empty);
    assert.equal(empty.written?.index, 0);
    test.assertHolds(empty);
    test.writeBack();
    const idle = test.start();
    test.finish(idle);
    assert.equal(idle.written?.index, test.model.index);
    test.assertHolds(idle);
  });

  it('leaves a plain database, which is read without a trace', () => {
    const test = open();
    const snapshot = test.start();
    test.finish(snapshot);
    const data = `${snapshot.directory}/data.db`;
    const bytes = fs.readFileSync(data);
    const file = new Sqlite(data, { readonly: true });
    assert.equal(file.pragma('journal_mode', { simple: true }), 'delete');
    assert.equal(file.pragma('integrity_check', { simple: true }), 'ok');
    assert.deepEqual(fs.readdirSync(snapshot.directory), ['data.db']);
    file.close();
    assert.deepEqual(fs.readdirSync(snapshot.directory), ['data.db']);
    assert(fs.readFileSync(data).equals(bytes));
  });

  it('is one at a time', () => {
    const test = open(1, 1);
    const first = test.start();
    assert.throws(() => test.start(), /One snapshot/);
    test.finish(first);
    const second = test.start();
    test.finish(second);
    test.assertHolds(second);
  });

  /** Starts a snapshot, and returns when it waits for a clone. `endClone` makes that. */
  function startCloning(test: SnapshotHarness) {
    let endClone: ((isCloned: boolean) => void) | undefined;
    test.gate.files.clone = (source, target, done) => {
      endClone = (isCloned) => {
        fs.writeFileSync(target, isCloned ? fs.readFileSync(source) : 'half a clone');
        done(isCloned);
      };
    };
    const snapshot = test.start();
    while (endClone === undefined) test.step();
    return { snapshot, endClone };
  }

  for (const isCloned of [true, false]) {
    it(`holds one state although a clone ${isCloned ? 'succeeds' : 'fails'} late`, () => {
      const test = open();
      const { snapshot, endClone } = startCloning(test);
      for (let i = 0; i < 8; i++) test.writeBack();
      assert(test.walBytes > walBytesMax / 2, 'No checkpoint was due');
      endClone(isCloned);
      test.finishBeside(snapshot, 2);
      test.assertHolds(snapshot);
      const { counts } = test.gate;
      const writes = (counts.get('writeSync data.db') ?? 0) + (counts.get('write data.db') ?? 0);
      assert.equal(writes === 1, isCloned, `${writes} writes`);
    });
  }

  it('waits for the clone before it gives up', () => {
    const test = open();
    const { snapshot, endClone } = startCloning(test);
    test.disk.close();
    assert(!snapshot.isDone);
    endClone(true);
    assert.match(String(snapshot.error), /live.db was closed/);
  });

  it('leaves the lock on live.db with the process', () => {
    const test = open();
    const snapshot = test.start();
    test.step();
    assertLocked(test.directory);
    test.finishBeside(snapshot);
    assertLocked(test.directory);
  });

  const noSpace = new Error('ENOSPC: no space left on device');
  const ioError = new Error('EIO: i/o error');
  for (const [title, operation, name, error] of [
    ['the copy cannot be created', 'open', 'data.db', noSpace],
    ['the WAL cannot be opened', 'open', 'live.db-wal', ioError],
    ['live.db cannot be read', 'readSync', 'live.db', ioError],
    ['the disk is full for a slice', 'write', 'data.db', noSpace],
    ['the disk is full for a page that is kept', 'writeSync', 'data.db', noSpace],
    ['the copy cannot be read again', 'readSync', 'data.db', ioError],
    ['the copy cannot be synced', 'sync', 'data.db', ioError],
  ] as const) {
    it(`fails and leaves live.db as it was: ${title}`, () => {
      const test = open();
      // So much that the copy is synced on its way.
      if (operation === 'sync') test.model.set('long', Buffer.alloc(17_000_000));
      test.writeBack();
      let isFaulty = true;
      test.gate.fault = (actual, actualName) => {
        return isFaulty && actual === operation && actualName === name ? error : undefined;
      };
      const failed = test.start();
      // Slices with pages that were kept are written with `writeSync`.
      if (operation === 'write') test.finish(failed);
      else test.finishBeside(failed, name === 'data.db' ? 5 : 1);
      assert.equal(failed.error?.message, `Cannot write the snapshot: ${error.message}`);
      assert.equal(failed.error?.cause, error);
      assert.equal(test.gate.pending, 0);
      isFaulty = false;
      assertAsBefore(test);
    });
  }

  it('fails when another program has written live.db [slow]', () => {
    for (const moment of ['before a checkpoint', 'before the end']) {
      const test = open();
      const snapshot = test.start();
      for (let i = 0; i < 3; i++) test.step();
      fs.utimesSync(`${test.directory}/live.db`, 1, 1);
      if (moment === 'before a checkpoint') {
        while (!snapshot.isDone) {
          test.writeBack();
          if (snapshot.error === undefined) test.step();
        }
      } else test.finish(snapshot);
      assert.match(snapshot.error?.message ?? '', /live\.db was written to while it was copied/);
      assertAsBefore(test);
      test.disk.close();
    }
  });

  it('discards live.db when it cannot be synced: the next start begins with a snapshot', () => {
    const test = open();
    const good = test.start();
    test.finish(good);
    test.writeBack();
    test.gate.fault = (operation) => (operation === 'sync' ? ioError : undefined);
    const failed = test.start();
    test.finish(failed);
    assert(failed.error instanceof FatalMachineError);
    assert.equal(failed.error.code, 'resource');
    assert.match(failed.error.message, /^Cannot trust live\.db: Error: EIO/);
    assert(!fs.existsSync(markerPath(`${test.directory}/live.db`)));
    assert.throws(
      () => test.writeBack(),
      (error) => error instanceof FatalMachineError && error.code === 'failed',
    );
    assert.deepEqual(fs.readdirSync(failed.directory), []);
    test.disk.close();

    const again = openDisk(test.directory, { restoreFrom: () => good.directory });
    assert.equal(again.startedFrom, 'snapshot');
    assert.equal(again.startReason, 'there is no marker');
    assert.equal(again.state.index, good.written?.index);
    again.disk.close();
  });

  for (const steps of [0, 1, 2, 4]) {
    it(`ends when it is stopped, or live.db closed, after ${steps} steps`, () => {
      const test = open();
      const stopped = test.start();
      for (let i = 0; i < steps; i++) test.step();
      test.disk.stopSnapshot(new Error('it is not wanted'));
      assert(!stopped.isDone);
      test.finish(stopped);
      assert.match(stopped.error?.message ?? '', /it is not wanted/);
      assertAsBefore(test);

      const closed = test.start();
      for (let i = 0; i < steps; i++) test.step();
      let isClosed = false;
      test.disk.close(() => {
        assert(closed.isDone);
        isClosed = true;
      });
      test.finish(closed);
      assert(isClosed);
      assert.match(closed.error?.message ?? '', /live\.db was closed/);
      const again = openDisk(test.directory, { files: realFiles });
      assert.equal(again.startedFrom, 'live');
      test.model.assertStored(again.state, again.disk);
      again.disk.close();
    });
  }
});

/** Checkpoints are SQLite's again, and the next snapshot is good. */
function assertAsBefore(test: SnapshotHarness): void {
  for (let i = 0; i < 20; i++) test.writeBack();
  assert(test.walBytes < walBytesMax, `The WAL has ${test.walBytes} bytes`);
  const next = test.start();
  test.finish(next);
  test.assertHolds(next);
}

/** Another process is refused the database. */
function assertLocked(directory: string): void {
  const script = `
    const Database = require('better-sqlite3');
    try {
      new Database(process.argv[1], { timeout: 0 }).prepare('SELECT * FROM meta').get();
      console.log('opened');
    } catch (error) {
      console.log(error.code);
    }`;
  const { stdout } = spawnSync(process.execPath, ['-e', script, `${directory}/live.db`], {
    encoding: 'utf8',
  });
  assert.equal(stdout.trim(), 'SQLITE_BUSY');
}
