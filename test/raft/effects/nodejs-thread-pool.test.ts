import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ThreadPool } from '../../../raft/effects/nodejs-thread-pool.js';
import { WriterThreads } from '../../../raft/effects/nodejs-writer-threads.js';

/** A pool of eight threads whose operations end when the test says so. */
function poolUnderTest() {
  const running = new Map<string, () => void>();
  const timers: (() => void)[] = [];
  const loop = { idleMs: 0 };
  const writers = {
    hasIdle: false,
    grown: 0,
    positions: [] as number[],
    grow: () => void writers.grown++,
    write({ position }: { position: number }) {
      writers.positions.push(position);
      writers.hasIdle = false;
    },
  };
  const after = (_: number, callback: () => void) => {
    timers.push(callback);
    return () => {};
  };
  const pool = new ThreadPool({ size: 8, timers: { after }, idleMs: () => loop.idleMs, writers });
  return {
    pool,
    loop,
    writers,
    timers,
    running: (kind: string) => [...running.keys()].filter((name) => name.startsWith(kind)),
    begin(kind: 'writes' | 'files' | 'lookups', count: number) {
      for (let at = 0; at < count; at++) {
        const operation = (release: () => void) => void running.set(`${kind} ${at}`, release);
        if (kind !== 'writes') pool.run(kind, operation);
        else pool.write(operation, { descriptor: 0, sources: [], position: at }, () => {});
      }
    },
    end(name: string) {
      const release = running.get(name)!;
      running.delete(name);
      release();
    },
  };
}

describe('the thread pool', () => {
  it('keeps threads for log writes while lookups and other file operations hang', () => {
    const { begin, running } = poolUnderTest();
    begin('lookups', 20);
    begin('files', 20);
    begin('writes', 2);
    assert.deepEqual(
      ['lookups', 'files', 'writes'].map((kind) => running(kind).length),
      [4, 2, 2],
    );
  });

  it('gives a free thread to the log write that has waited longest', () => {
    const { begin, end, running } = poolUnderTest();
    begin('writes', 10);
    end('writes 3');
    assert.equal(running('writes').length, 8);
    assert.equal(running('writes').at(-1), 'writes 8');
  });

  it('does not let log writes starve other operations', () => {
    const { begin, end, running } = poolUnderTest();
    begin('writes', 20);
    begin('files', 7);
    end('files 0');
    assert.equal(running('files').at(-1), 'files 6');
  });

  it('starts an extra thread only when writes wait while the event loop is idle', () => {
    const { pool, begin, loop, writers, timers } = poolUnderTest();
    begin('writes', 9);
    timers.shift()!();
    assert.equal(writers.grown, 0);
    loop.idleMs += 2;
    timers.shift()!();
    assert.equal(writers.grown, 1);
    writers.hasIdle = true;
    pool.dispatch();
    assert.deepEqual(writers.positions, [8]);
    timers.shift()!();
    assert.equal(timers.length, 0);
  });
});

describe('an extra writer thread', () => {
  it('writes the buffers at their position, and reports a failure with its code', async () => {
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-writer-'));
    const path = join(directory, 'file');
    fs.writeFileSync(path, '..........');
    const [writable, readOnly] = [fs.openSync(path, 'r+'), fs.openSync(path, 'r')];
    let onIdle = () => {};
    const writers = new WriterThreads(() => onIdle());
    const sources = [Buffer.from('xabx').subarray(1, 3), Buffer.from('cd')];
    const write = (descriptor: number) =>
      new Promise<NodeJS.ErrnoException | undefined>((done) =>
        writers.write({ descriptor, sources, position: 3 }, done),
      );
    try {
      await new Promise<void>((resolve) => {
        onIdle = resolve;
        writers.grow();
      });
      assert.equal((await write(readOnly))?.code, 'EBADF');
      assert.equal(await write(writable), undefined);
      assert.equal(fs.readFileSync(path, 'latin1'), '...abcd...');
    } finally {
      fs.closeSync(writable);
      fs.closeSync(readOnly);
      fs.rmSync(directory, { recursive: true });
    }
  });
});
