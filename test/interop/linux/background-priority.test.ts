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
        takeBackgroundPriority();
        require('node:worker_threads').parentPort.postMessage(require('node:os').getPriority());
      });`,
      { eval: true },
    );
    const [inThread] = await once(worker, 'message');
    await worker.terminate();
    assert.equal(inThread, Math.min(before + 3, os.constants.priority.PRIORITY_LOW));
    assert.equal(os.getPriority(), before);
  });
});
