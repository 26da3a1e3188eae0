import assert from 'node:assert/strict';
import { stringType } from '../../sqlite-sm/base/type-codes.js';
import type { Keys } from '../../sqlite-sm/memory/keys.js';
import type { Disk } from '../../sqlite-sm/storage/disk/disk.js';
import { unpackRows } from '../../sqlite-sm/storage/disk/row-unpacker.js';
import { makeWrittenKeyspace } from './keyspace-fixture.js';

const keyCount = 100_000;
/** What a write-back may look at before clients get their turn. */
const looksMax = 20_000;

function writeBackTo(disk: Disk) {
  const head = { index: 1, term: 1, stamp: 1, counter: 0, applyVersion: 1 };
  const nothing = { sessions: [], closedSessions: [], scripts: [], removedScripts: [] };
  const { keyspace, changes } = makeWrittenKeyspace(disk, () => {
    return { ...head, ...nothing, spaces: [], ownedSlots: [] };
  });
  const keys = keyspace.databases.all[0] as Keys;
  return { changes, keyspace, keys };
}

describe('A write-back', () => {
  it('passes over keys that were handed over before their turn bit by bit', () => {
    const answers: (() => void)[] = [];
    let isCommitted = false;
    const disk = {
      begin: () => {},
      write: (_rows: Buffer, done: () => void) => answers.push(done),
      commit: (done: () => void) => done(),
    } as unknown as Disk;
    const { changes, keyspace, keys } = writeBackTo(disk);
    const value = Buffer.from('value');
    const entries = Array.from({ length: keyCount }, (_, i) =>
      keys.insert(Buffer.from(`key:${i}`), value, stringType, null, i + 1),
    );
    keyspace.settle();
    changes.begin(() => {
      isCommitted = true;
    });
    for (const entry of entries) keys.setVersion(entry, keyCount + entry + 1);
    keyspace.settle();

    let looks = 0;
    const info = keys.entries.info.bind(keys.entries);
    keys.entries.info = (entry) => {
      looks++;
      return info(entry);
    };
    for (let answer = answers.shift(); answer !== undefined; answer = answers.shift()) {
      looks = 0;
      answer();
      assert.ok(looks < looksMax, `${looks} keys in one turn`);
    }
    assert.ok(isCommitted);
  });

  it('shares few slices with the disk, however many it sends', () => {
    for (const isSynchronous of [true, false]) {
      const sent = new Set<ArrayBufferLike>();
      const answers: (() => void)[] = [];
      let sliceCount = 0;
      const disk = {
        begin: () => {},
        write: ({ buffer }: Buffer, done: () => void) => {
          sliceCount += 1;
          if (buffer instanceof SharedArrayBuffer) sent.add(buffer);
          answers.push(done);
        },
        commit: (done: () => void) => done(),
      } as unknown as Disk;
      const { changes, keyspace, keys } = writeBackTo(disk);
      const value = Buffer.alloc(1000);
      for (let i = 0; i < 20_000; i++) {
        keys.insert(Buffer.from(`key:${i}`), value, stringType, null, i + 1);
      }
      keyspace.settle();
      changes.begin(() => {});
      if (isSynchronous) changes.finish();
      else for (let done = answers.shift(); done !== undefined; done = answers.shift()) done();
      assert(!changes.isUnderWay);
      assert(sliceCount > 50);
      assert(sent.size <= 3, `${sent.size} slices are shared`);
    }
  });

  it('keeps short rows that a large one has to take early until their neighbours are written', () => {
    const answers: (() => void)[] = [];
    const written: { id: number; version: number }[] = [];
    const disk = {
      begin: () => {},
      write: (rows: Buffer, done: () => void) => {
        unpackRows(rows, ({ id, version }) => written.push({ id, version }));
        answers.push(done);
      },
      commitPart: (done: () => void) => answers.push(done),
      commit: (done: () => void) => done(),
    } as unknown as Disk;
    const { changes, keyspace, keys } = writeBackTo(disk);
    const value = Buffer.alloc(200);
    const count = 100_000;
    const entries = Array.from({ length: count }, (_, i) =>
      keys.insert(Buffer.from(`key:${i}`), value, stringType, null, i + 1),
    );
    keyspace.settle();
    changes.begin(() => {});
    for (const entry of entries.slice(-5000)) keys.setVersion(entry, count + entry + 1);
    keyspace.settle();
    while (answers.length > 0) answers.shift()!();

    assert(!changes.isUnderWay);
    assert.equal(new Set(written.map(({ id }) => id)).size, count);
    assert.equal(written.length, count);
    assert(written.every(({ version }) => version <= count));
    const firstEarly = written.findIndex(({ version }) => version > count - 5000);
    assert(firstEarly > 0.9 * count, `An early row was written in place ${firstEarly}`);
  });
});
