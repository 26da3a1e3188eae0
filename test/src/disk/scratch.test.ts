// Directories for what is not complete, and commands that end before their time.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { basename, join } from 'node:path';
import { makeScratch, type ScratchOptions } from '../../../src/disk/scratch.js';

const moduleUrl = new URL('../../../src/disk/scratch.js', import.meta.url).href;

describe('A scratch directory', () => {
  let parent: string;
  let options: ScratchOptions;

  beforeEach(() => {
    parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-scratch-'));
    options = { parent, purpose: 'backup', heedsSignals: true };
  });
  afterEach(() => fs.rmSync(parent, { recursive: true }));

  /** A process that has one, and works until it is told to end. Returns what it ended by. */
  async function endedBy(signal: NodeJS.Signals): Promise<string | null> {
    const script = `
      const { makeScratch } = await import(${JSON.stringify(moduleUrl)});
      makeScratch(${JSON.stringify(options)});
      console.log('made');
      setInterval(() => {}, 1000);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
    const ended = once(child, 'exit');
    await once(child.stdout, 'data');
    assert.equal(fs.readdirSync(parent).length, 1);
    child.kill(signal);
    const [, endedWith] = await ended;
    return endedWith;
  }

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`goes with a command that ${signal} ends`, async () => {
      assert.equal(await endedBy(signal), signal);
      assert.deepEqual(fs.readdirSync(parent), []);
    });
  }

  it('is locked before another command can see it', () => {
    const { mkdtempSync } = fs;
    fs.mkdtempSync = ((prefix: string) => {
      const path = mkdtempSync(prefix);
      fs.mkdtempSync = mkdtempSync;
      makeScratch(options).remove();
      return path;
    }) as typeof mkdtempSync;
    const scratch = makeScratch(options);
    assert.deepEqual(fs.readdirSync(parent), [basename(scratch.path)]);
    scratch.remove();
  });

  it('goes with a command that gives up in the middle', async () => {
    const script = `
      const { makeScratch } = await import(${JSON.stringify(moduleUrl)});
      makeScratch(${JSON.stringify(options)});
      process.exit(7);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
    assert.deepEqual(await once(child, 'exit'), [7, null]);
    assert.deepEqual(fs.readdirSync(parent), []);
  });

  it('is removed by the next command when its own was killed, and by none while that runs', async () => {
    // Other tests of the same process may have their own.
    const listenerCount = process.listenerCount('SIGHUP');
    assert.equal(await endedBy('SIGKILL'), 'SIGKILL');
    const ofRelease = '.2026-03-01-0a1b2c3d.partial';
    fs.mkdirSync(join(parent, ofRelease, 'under-way'), { recursive: true });
    fs.mkdirSync(join(parent, '.holt-backup'));
    assert.equal(fs.readdirSync(parent).length, 3);
    const first = makeScratch(options);
    const second = makeScratch({ ...options, purpose: 'restore' });
    assert.equal(fs.readdirSync(parent).length, 3);
    assert(fs.existsSync(first.path) && fs.existsSync(second.path));
    first.remove();
    second.remove();
    assert.deepEqual(fs.readdirSync(parent), ['.holt-backup']);
    assert.equal(process.listenerCount('SIGHUP'), listenerCount);
  });
});
