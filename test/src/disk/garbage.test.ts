import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const garbageUrl = new URL('../../../src/disk/garbage.js', import.meta.url);

describe('A gradual collection', () => {
  it('frees garbage with incremental marking, and prints no warning', async () => {
    const program = `
      import { collectGarbageGradually } from '${garbageUrl}';
      import { constants, PerformanceObserver } from 'node:perf_hooks';
      const kinds = [];
      const observer = new PerformanceObserver((list) =>
        kinds.push(...list.getEntries().map(({ detail }) => detail.kind)));
      observer.observe({ entryTypes: ['gc'] });
      const reference = new WeakRef({});
      const alive = setInterval(() => {}, 10);
      await new Promise(setImmediate);
      await collectGarbageGradually();
      while (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) await new Promise(setImmediate);
      clearInterval(alive);
      console.log(reference.deref(), kinds.includes(constants.NODE_PERFORMANCE_GC_INCREMENTAL));`;
    const output = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      program,
    ]);
    assert.deepEqual({ ...output }, { stdout: 'undefined true\n', stderr: '' });
  });
});
