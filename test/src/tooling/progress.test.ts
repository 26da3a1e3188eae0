import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '../../../raft/index.js';
import { Progress, progressText } from '../../../src/tooling/progress.js';

const mebibyte = 1024 * 1024;

class Terminal {
  readonly isTTY: boolean;
  readonly columns = 60;
  text = '';

  constructor(isTTY = true) {
    this.isTTY = isTTY;
  }

  write(text: string): boolean {
    this.text += text;
    return true;
  }

  get lines(): string[] {
    return this.text.split('\r\x1b[K').slice(1);
  }
}

describe('The progress of a command', () => {
  it('has bytes, rate and time left', () => {
    const text = (done: number, total: number, ms: number) =>
      progressText(done * mebibyte, total * mebibyte, ms);
    assert.equal(text(0, 512, 0), '0.0 of 512.0 MiB');
    assert.equal(text(256, 512, 2000), '256.0 of 512.0 MiB, 128.0 MiB/s, 2 s left');
    assert.equal(text(10, 1000, 1000), '10.0 of 1000.0 MiB, 10.0 MiB/s, 1 min 39 s left');
    assert.equal(text(1, 10_000, 1000), '1.0 of 10000.0 MiB, 1.0 MiB/s, 2 h 46 min left');
    assert.equal(text(20, 0, 1000), '20.0 MiB, 20.0 MiB/s');
    // More than was thought.
    assert.equal(text(3, 2, 1000), '3.0 of 2.0 MiB, 3.0 MiB/s, 0 s left');
  });

  it('is one line that is written over, five times a second at most', () => {
    const terminal = new Terminal();
    let nowMs = 0;
    const progress = new Progress(terminal as never, () => nowMs);
    progress.begin('reading', 100 * mebibyte);
    for (; nowMs < 1000; nowMs += 10) progress.add(mebibyte);
    progress.begin('copying a file with a name that is longer than the terminal is wide');
    progress.end();
    assert.deepEqual(terminal.lines, [
      'reading',
      'reading  21.0 of 100.0 MiB, 105.0 MiB/s, 1 s left',
      'reading  41.0 of 100.0 MiB, 102.5 MiB/s, 1 s left',
      'reading  61.0 of 100.0 MiB, 101.7 MiB/s, 1 s left',
      'reading  81.0 of 100.0 MiB, 101.3 MiB/s, 1 s left',
      'copying a file with a name that is longer than the terminal',
      '',
    ]);
  });

  it('is kept from what is no terminal', () => {
    const pipe = new Terminal(false);
    const progress = new Progress(pipe as never);
    progress.begin('reading');
    progress.report(1, 2);
    progress.end();
    assert.equal(pipe.text, '');
  });

  it('counts what is read of files', () => {
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-progress-'));
    const path = join(directory, 'file');
    fs.writeFileSync(path, Buffer.alloc(3 * mebibyte));
    const terminal = new Terminal();
    let nowMs = 0;
    const progress = new Progress(terminal as never, () => nowMs);
    progress.begin('reading', 3 * mebibyte);
    nowMs = 1000;
    const file = progress.reading(nodeFiles).open(path, 'read');
    assert.equal(file.readSync(Buffer.alloc(2 * mebibyte), 0), 2 * mebibyte);
    file.closeSync();
    assert.equal(terminal.lines.at(-1), 'reading  2.0 of 3.0 MiB, 2.0 MiB/s, 1 s left');
    fs.rmSync(directory, { recursive: true });
  });
});
