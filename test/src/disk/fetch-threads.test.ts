import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { checkpointPages, Database } from '../../../sqlite-sm/storage/database.js';
import { createSchema } from '../../../sqlite-sm/storage/schema.js';
import { FetchThreads } from '../../../src/disk/index.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';

describe('The threads that fetch cold data', function () {
  this.timeout(60_000);
  let path: string;
  let database: Database;
  let threads: FetchThreads;

  beforeEach(() => {
    path = `${makeDirectory()}/live.db`;
    database = Database.open(path, { isShared: true });
    createSchema(database);
    for (let id = 1; id <= 100; id++) put(id, Buffer.from(`${id}`));
    threads = new FetchThreads(() => 1);
  });

  afterEach(async () => {
    await new Promise<void>((resolve) => threads.close(path, resolve));
    database.close();
    assert(!fs.existsSync(`${path}-wal`), 'The writer was the last connection');
    removeDirectories();
  });

  function put(id: number, value: Buffer): void {
    const sql = 'REPLACE INTO keys VALUES (?, 0, 0, ?, 1, NULL, 1, ?)';
    database.prepareWrite(sql).run(id, Buffer.from(`${id}`), value);
  }

  function fetch(ids: readonly number[], isUrgent = false) {
    const values: (string | undefined)[] = [];
    let left = ids.length;
    return new Promise<typeof values>((resolve) => {
      const onRows = (at: number, bytes: Buffer | undefined) => {
        values[at] = bytes?.toString('latin1', 0, 10);
        if (--left === 0) resolve(values);
      };
      threads.fetch(path, {
        wanted: ids.map((rows) => ({ rows, byteLength: 1 })),
        isUrgent,
        onRows,
      });
    });
  }

  it('serve an entry first, and a small fetch before the end of a large one', async () => {
    const all = Array.from({ length: 100 }, (_, at) => at + 1);
    const results: unknown[] = [];
    const fetches = [fetch(all), fetch([7, 999]), fetch([8], true)];
    await Promise.all(fetches.map((each) => each.then((values) => results.push(values))));
    assert.deepEqual(results, [['8'], ['7', ''], all.map(String)]);
  });

  it('give their reads back when they cannot start', async () => {
    threads = new FetchThreads(() => 4, new URL('./missing.js', import.meta.url));
    assert.deepEqual(await fetch([1, 2]), [undefined, undefined]);
    assert.deepEqual(await fetch([3]), [undefined]);
  });

  it('do not let the WAL grow while their reads overlap [slow]', async () => {
    threads = new FetchThreads(() => 4);
    put(1, Buffer.alloc(16 << 20));
    database.finishCheckpoint();
    await fetch(new Array(8).fill(1));
    let isWriting = true;
    const readers = Array.from({ length: 8 }, async () => {
      while (isWriting) await fetch([1]);
    });
    try {
      for (let round = 0; round < 60; round++) {
        put(2, Buffer.alloc(1 << 20, round));
        database.finishCheckpoint();
        assert(database.checkpoint('NOOP').frames < checkpointPages + 600);
        await setImmediate();
      }
      database.emptyWal();
    } finally {
      isWriting = false;
      await Promise.all(readers);
    }
  });
});
