// A replica that runs out of memory or stack gets the same result as the others, or stops and gets
// that result after a restart.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { atEachAllocation, Pair, protectedCall, runCatchingCommands } from './failing-replica.js';
import { encodeBatch, encodeTransactionRecord, SeededRandom } from './machine-fixture.js';
import { samplesOfTypes } from './types/samples.js';

describe('A replica never gets another result [slow]', function () {
  this.timeout(120_000);
  const withoutMemory = atEachAllocation();

  it('without memory for scripts, documents, patterns and filters', () => {
    runCatchingCommands(withoutMemory);
  });

  it('without stack for them', async () => {
    const module = JSON.stringify(new URL('failing-replica.js', import.meta.url));
    const code = `import(${module}).then((it) => it.runCatchingCommands(it.withGrowingStack))`;
    const worker = new Worker(code, { eval: true, resourceLimits: { stackSizeMb: 0.6 } });
    assert.deepEqual(await once(worker, 'exit'), [0]);
  });

  for (const { type, title = type, commandsOf } of samplesOfTypes) {
    it(`without memory for a ${title}: in runs, scripts, transactions, COPY and RESTORE`, () => {
      const pair = new Pair(withoutMemory);
      const random = new SeededRandom(1);
      const next = commandsOf();
      for (let count = 1; count <= 100; count++) {
        const command = next(random, 'k');
        if (count % 3 === 0) pair.run(['EVAL', protectedCall, '0', ...command]);
        else if (count % 3 === 1) pair.apply(encodeTransactionRecord([encodeBatch([command])]));
        else pair.run(command, command, command);
        if (count % 20 === 0) pair.restoreAndCopy('k');
      }
      assert(pair.stopCount > 0);
      pair.close();
    });
  }
});
