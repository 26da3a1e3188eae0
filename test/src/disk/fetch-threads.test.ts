import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { checkpointPages, Database } from '../../../sqlite-sm/storage/database.js';
import { createSchema } from '../../../sqlite-sm/storage/schema.js';
import { slotBytes } from '../../../src/disk/fetch-slots.js';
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

  it('return the right bytes of short and long values to many fetches at once', async () => {
    threads = new FetchThreads(() => 4);
    const lengths = [0, 1, 4096, slotBytes - 1, slotBytes, slotBytes + 1, 300_000];
    const values = lengths.map((length) => randomBytes(length));
    for (const [at, value] of values.entries()) put(at + 1, value);
    const fetchAll = (first: number) =>
      new Promise<void>((resolve) => {
        const chosen = Array.from({ length: 50 }, (_, at) => (first + at) % values.length);
        const wanted = chosen.map((at) => ({ rows: at + 1, byteLength: lengths[at]! }));
        const got = new Map<number, Buffer | undefined>();
        const onRows = (at: number, bytes: Buffer | undefined) => {
          assert(!got.has(at));
          if (got.set(at, bytes).size < wanted.length) return;
          // Only now, because the bytes must outlive the next use of their slot.
          for (const [place, kept] of got) assert(kept?.equals(values[chosen[place]!]!));
          resolve();
        };
        threads.fetch(path, { wanted, isUrgent: first % 5 === 0, onRows });
      });
    await Promise.all(Array.from({ length: 20 }, (_, first) => fetchAll(first)));
  });

  it('report a short result before the long ones that follow it', async () => {
    put(1, Buffer.alloc(slotBytes + 1));
    const order: number[] = [];
    // The first read opens the file, and a result that has taken so long is reported anyway.
    await Promise.all([1, 2, 1, 1, 1].map((id) => fetch([id]).then(() => order.push(id))));
    assert.deepEqual(order.slice(2), [1, 1, 1]);
  });

  it('drop the reads of a cancelled fetch, and free their slots', async () => {
    const wanted = Array.from({ length: 100 }, () => ({ rows: 1, byteLength: 1 }));
    const onRows = () => assert.fail('It was cancelled');
    // No thread has started yet, so none has begun a read.
    for (let round = 0; round < 10; round++) {
      const cancel = threads.fetch(path, { wanted, isUrgent: false, onRows });
      await Promise.resolve();
      cancel();
    }
    assert.deepEqual(await fetch([5]), ['5']);
  });

  it('close a file while a thread is starting, and open it again', async () => {
    void fetch([1]);
    await Promise.resolve();
    await new Promise<void>((resolve) => threads.close(path, resolve));
    assert.deepEqual(await fetch([2]), ['2']);
  });

  it('give back a read that fails, and go on', async () => {
    const existing = path;
    path = `${existing}.missing`;
    const failed = fetch([1]);
    path = existing;
    assert.deepEqual(await Promise.all([failed, fetch([2])]), [[undefined], ['2']]);
  });

  it('close a file while a thread hangs on another one', async () => {
    const slots = new URL('../../../src/disk/fetch-slots.js', import.meta.url);
    const hanging = `
      import { BroadcastChannel, workerData } from 'node:worker_threads';
      import { FetchSlots } from '${slots}';
      new FetchSlots(workerData.memory).take(workerData.thread);
      const channel = new BroadcastChannel('hanging');
      channel.onmessage = () => process.exit();
      channel.postMessage('taken');`;
    const channel = new BroadcastChannel('hanging');
    threads = new FetchThreads(() => 1, new URL(`data:text/javascript,${encodeURI(hanging)}`));
    const hung = fetch([1]);
    await once(channel, 'message');
    const closed: string[] = [];
    threads.close(path, () => closed.push('its file'));
    await new Promise<void>((resolve) => threads.close(`${path}.other`, resolve));
    assert.deepEqual(closed, []);
    channel.postMessage('end');
    assert.deepEqual(await hung, [undefined]);
    channel.close();
  });

  it('give back the read of a thread that dies, and start another', async () => {
    const slots = new URL('../../../src/disk/fetch-slots.js', import.meta.url);
    const dying = `
      import { parentPort, workerData } from 'node:worker_threads';
      import { FetchSlots } from '${slots}';
      parentPort.postMessage('look');
      new FetchSlots(workerData.memory).take(workerData.thread);`;
    threads = new FetchThreads(() => 1, new URL(`data:text/javascript,${encodeURI(dying)}`));
    assert.deepEqual(await fetch([1, 2]), [undefined, undefined]);
  });

  it('are only three for the segments of a collection', async () => {
    const hanging = `
      import { parentPort } from 'node:worker_threads';
      parentPort.on('message', () => {});
      parentPort.postMessage('look');`;
    const workers: Worker[] = [];
    const onWorker = (worker: Worker) => workers.push(worker);
    process.on('worker', onWorker);
    threads = new FetchThreads(() => 8, new URL(`data:text/javascript,${encodeURI(hanging)}`));
    const wanted = Array.from({ length: 16 }, (_, at) => ({
      rows: { typeCode: 3, collection: 1, from: 100 * at, to: 100 * at + 100 },
      byteLength: 65_536,
    }));
    const cancel = threads.fetch(path, { wanted, isUrgent: false, onRows: () => {} });
    // Each thread that has started makes the owner consider another one.
    for (let started = 0; started === 0 || started < workers.length; started++) {
      while (workers.length === started) await setImmediate();
      await once(workers[started]!, 'message');
      await setImmediate();
    }
    process.off('worker', onWorker);
    cancel();
    await Promise.all(workers.map((worker) => worker.terminate()));
    assert.equal(workers.length, 3);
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
