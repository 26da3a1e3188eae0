import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { keySlot } from '../../../sqlite-sm/index.js';
import { elementsApplyVersion } from '../apply-versions.js';
import {
  copyTrustedAsAfterKill,
  makeDirectory,
  removeDirectories,
  SeededRandom,
  trustAsAfterKill,
} from '../machine-fixture.js';
import {
  change,
  executeSql,
  ManualTimers,
  openDisk,
  querySql,
  StateModel,
  unpackRows,
} from './disk-fixture.js';

describe('SqliteDisk', () => {
  afterEach(removeDirectories);

  for (let seed = 1; seed <= 6; seed++) {
    it(`holds the state as of the last write-back, after a kill and a clean stop (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const model = new StateModel();
      const timers = new ManualTimers();
      let directory = makeDirectory();
      let opened = openDisk(directory, { timers });
      for (let round = 0; round < 16; round++) {
        change(model, random);
        // Until then, a server of release 0.1.0 may go on with the file.
        if (round === seed) model.applyVersion = elementsApplyVersion;
        model.writeBack(opened.disk, random);
        for (let i = random.below(10); i > 0 && timers.pending > 0; i--) timers.fire();
        if (random.below(3) !== 0) continue;
        change(model, random);
        if (random.below(2) === 0) opened.disk.close();
        else {
          directory = copyTrustedAsAfterKill(directory);
          opened.disk.close();
        }
        model.forget();
        opened = openDisk(directory, { timers });
        assert.equal(opened.startedFrom, 'live');
        model.assertStored(opened.state, opened.disk);
      }
      timers.fireAll();
      opened.disk.close();
      const dead = `SELECT name FROM sqlite_schema WHERE name GLOB 'dead_[0-9]*'`;
      assert.deepEqual(querySql(directory, dead), []);
      assert.deepEqual(querySql(directory, 'SELECT * FROM dead_spaces'), []);
      assert.deepEqual(querySql(directory, 'SELECT count(*) FROM keys'), [[model.storedCount]]);
    });
  }

  it('leaves no WAL of a large write-back for the start after a kill', () => {
    const directory = makeDirectory();
    const model = new StateModel();
    const { disk } = openDisk(directory);
    for (let i = 0; i < 2500; i++) model.set(`key:${i}`, Buffer.alloc(4096, `${i} `));
    model.writeBack(disk, new SeededRandom(1));
    assert.equal(fs.statSync(`${directory}/live.db-wal`).size, 0);
    const again = openDisk(copyTrustedAsAfterKill(directory));
    disk.close();
    assert.equal(again.startedFrom, 'live');
    model.assertStored(again.state, again.disk);
    again.disk.close();
  });

  it('rolls a write-back that did not come to its end back', () => {
    const directory = makeDirectory();
    const model = new StateModel();
    const { disk } = openDisk(directory);
    model.set('a', Buffer.from('1'));
    model.writeBack(disk, new SeededRandom(1));
    const head = { index: 99, term: 1, stamp: 1, counter: 99, applyVersion: 1, ownedSlots: [] };
    const nothing = { generation: 50, deleted: [], sessions: [] };
    const noRows = { closedSessions: [], scripts: [], removedScripts: [] };
    disk.begin({ ...head, ...nothing, spaces: model.spaces, ...noRows });
    disk.close();
    const again = openDisk(directory);
    model.assertStored(again.state, again.disk);
    again.disk.close();
  });

  it('calls back when the caller is through, and not at all when it was closed', async () => {
    const { disk } = openDisk(makeDirectory());
    const model = new StateModel();
    const calls: string[] = [];
    model.writeBack(disk, new SeededRandom(1), () => calls.push('committed'));
    assert.equal(calls.length, 0);
    await Promise.resolve();
    assert.equal(calls.length, 1);
    model.writeBack(disk, new SeededRandom(1), () => calls.push('committed'));
    disk.close(() => calls.push('closed'));
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(calls, ['committed', 'closed']);
  });

  it('leaves values in the file when there is no room for them, and reads them one by one', () => {
    const { disk } = openDisk(makeDirectory());
    const model = new StateModel();
    for (let i = 0; i < 10; i++) model.set(`key:${i}`, Buffer.alloc(100_000, `${i}`));
    model.set('empty', Buffer.alloc(0));
    model.set('collection', null);
    model.writeBack(disk, new SeededRandom(1));
    const rows: ReturnType<typeof unpackRows> = [];
    disk.loadNow(0, (slice) => rows.push(...unpackRows(slice)));
    const lengths = rows.map(({ value }) => value as unknown);
    assert.deepEqual(lengths, [...new Array(10).fill(100_000), Buffer.alloc(0), null]);
    for (const { id } of rows) assert.deepEqual(disk.readValue(id), model.rows.get(id)?.value);
    disk.close();
  });

  it('loads in slices, a turn for each', () => {
    const timers = new ManualTimers();
    const { disk } = openDisk(makeDirectory(), { timers });
    const model = new StateModel();
    for (let i = 0; i < 60; i++) model.set(`key:${i}`, Buffer.alloc(100_000, `${i}`));
    model.writeBack(disk, new SeededRandom(1));
    const slices: number[] = [];
    let isDone = false;
    disk.load(
      Number.POSITIVE_INFINITY,
      (slice) => slices.push(unpackRows(slice).length),
      (error) => {
        assert.equal(error, undefined);
        isDone = true;
      },
    );
    assert.deepEqual(slices, []);
    for (let turn = 1; !isDone; turn++) {
      timers.fire();
      assert(slices.length <= turn);
    }
    assert.deepEqual(slices, [10, 10, 10, 10, 10, 10]);
    disk.close();
  });

  it('replaces the indexes of release 0.1.0 when no such server can open the file', () => {
    const directory = makeDirectory();
    const model = new StateModel();
    const indexesAfterWriteBack = (): unknown => {
      const { disk } = openDisk(directory);
      model.writeBack(disk, new SeededRandom(1));
      disk.close();
      const ofKeys = `SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'keys'`;
      const found = querySql(directory, `${ofKeys} ORDER BY name`).flat();
      trustAsAfterKill(directory);
      return found;
    };
    const old = ['keys_by_expiry_0', 'keys_by_name_0'];
    for (let i = 0; i <= 1000; i++) model.set(`key:${i}`, null);
    assert.deepEqual(indexesAfterWriteBack(), old);
    model.applyVersion = elementsApplyVersion;
    assert.deepEqual(indexesAfterWriteBack(), old, 'With many rows it would take long');
    model.delete('key:1');
    assert.deepEqual(indexesAfterWriteBack(), ['keys_by_space_0']);
    model.flushAll();
    model.set('new', null);
    assert.deepEqual(indexesAfterWriteBack(), [`keys_by_space_${model.counter - 1}`]);
  });

  it('reads tables as release 0.1.0 leaves them, and goes on in them', () => {
    const directory = makeDirectory();
    openDisk(directory).disk.close();
    const name = (text: string): string => `${keySlot(Buffer.from(text))}, CAST('${text}' AS BLOB)`;
    executeSql(
      directory,
      `INSERT INTO keys VALUES (1, 0, ${name('a')}, 1, NULL, 1, x'31');
       INSERT INTO keys VALUES (2, 3, ${name('b')}, 1, NULL, 2, x'32');
       INSERT INTO databases VALUES (3, 19);
       INSERT INTO dead_spaces VALUES (3);
       INSERT INTO keys VALUES (4, 19, ${name('c')}, 1, 5000, 4, x'33');
       UPDATE meta SET applied_index = 4, applied_term = 1, stamp = 1000004, counter = 4`,
    );
    const timers = new ManualTimers();
    const { disk, state } = openDisk(directory, { timers });
    const model = new StateModel();
    const row = { type: 1, expiresMs: null };
    const a = { ...row, id: 1, space: 0, version: 1, ...named('a'), value: Buffer.from('1') };
    const c = { ...row, id: 4, space: 19, version: 4, ...named('c'), value: Buffer.from('3') };
    model.begin([a, { ...c, expiresMs: 5000 }], { index: 4, counter: 4, flushed: [3, 19] });
    model.assertStored(state, disk);

    timers.fireAll();
    model.set('a', Buffer.from('4'));
    model.delete('c', 3);
    model.set('d', null, 6000, 3);
    model.writeBack(disk, new SeededRandom(1));
    disk.close();
    assert.deepEqual(querySql(directory, 'SELECT * FROM keys ORDER BY id'), [
      [1, 0, keySlot(Buffer.from('a')), Buffer.from('a'), 1, null, 5, Buffer.from('4')],
      [6, 19, keySlot(Buffer.from('d')), Buffer.from('d'), 1, 6000, 6, null],
    ]);
    assert.deepEqual(querySql(directory, 'SELECT * FROM databases'), [[3, 19]]);
    assert.deepEqual(querySql(directory, 'SELECT * FROM dead_spaces'), []);
    assert.deepEqual(querySql(directory, 'SELECT * FROM meta'), [
      [1, 3, 1, model.index, 1, 1_000_000 + model.index, 6],
    ]);
  });
});

function named(text: string): { readonly name: Buffer; readonly slot: number } {
  const name = Buffer.from(text);
  return { name, slot: keySlot(name) };
}
