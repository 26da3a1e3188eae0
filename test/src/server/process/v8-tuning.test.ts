import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const tuning = new URL('../../../../src/server/process/v8-tuning.js', import.meta.url);

/** V8's memory reducer begins at once, and the heap is too large for any other full collection. */
const eagerReducer = [
  '--gc-memory-reducer-start-delay-ms=100',
  '--memory-reducer-delay-ms=100',
  '--initial-old-space-size=256',
  '--trace-memory-reducer',
];

const tunesBetweenTwoCollections = `
  import { constants, PerformanceObserver } from 'node:perf_hooks';
  import { tuneV8 } from '${tuning}';

  const keepsAlive = setInterval(() => {}, 50);
  let collections = 0;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      if (++collections === 1) tuneV8();
      else clearInterval(keepsAlive);
    }
  }).observe({ entryTypes: ['gc'] });
  Array.from({ length: 300_000 }, (_, number) => ({ number }));
`;

describe('The settings of V8 for a server under load', () => {
  it("can be made between two collections of V8's memory reducer", async () => {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [...eagerReducer, '--input-type=module', '--eval', tunesBetweenTwoCollections],
      { timeout: 30_000 },
    );
    assert.match(stdout, /finished GC #1 .*finished GC #2/s);
  });
});
