import assert from 'node:assert/strict';
import { once } from 'node:events';
import os from 'node:os';
import { Worker } from 'node:worker_threads';

describe('The priority of a background thread', () => {
  it('is lowered for that thread alone', async () => {
    const before = os.getPriority();
    const module = new URL('../../../src/disk/background-priority.js', import.meta.url);
    const worker = new Worker(
      `import(${JSON.stringify(module)}).then(({ takeBackgroundPriority }) => {
        const priorities = ['usual', 'unhurried', 'unhurried', 'usual'].map((kind) => {
          takeBackgroundPriority(kind);
          return require('node:os').getPriority();
        });
        require('node:worker_threads').parentPort.postMessage(priorities);
      });`,
      { eval: true },
    );
    const [inThread] = await once(worker, 'message');
    await worker.terminate();
    const lowered = (by: number) => Math.min(before + by, os.constants.priority.PRIORITY_LOW);
    assert.deepEqual(inThread, [3, 12, 12, 12].map(lowered));
    assert.equal(os.getPriority(), before);
  });
});
