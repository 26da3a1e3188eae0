import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { mapConcurrently, partsOf } from '../../../src/object-store/parts.js';

describe('The parts of an object', () => {
  it('have one size, however the input is divided', async () => {
    const parts: string[] = [];
    const chunks = ['a', 'bcdefgh', '', 'i', 'j'].map((text) => Buffer.from(text));
    for await (const part of partsOf(chunks, 3)) parts.push(String(part));
    assert.deepEqual(parts, ['abc', 'def', 'ghi', 'j']);
  });

  it('are transferred a few at a time, and none is running after a failure', async () => {
    let [running, most] = [0, 0];
    const results: number[] = [];
    const transfers = mapConcurrently([4, 1, 3, 0, 9, 9, 9, 9], 3, async (turns) => {
      most = Math.max(most, ++running);
      for (let turn = 0; turn < turns; turn += 1) await nextTurn();
      running -= 1;
      if (turns === 0) throw new Error('failed');
      return turns;
    });
    await assert.rejects(async () => {
      for await (const result of transfers) results.push(result);
    }, /failed/);
    assert.deepEqual([results, most, running], [[4, 1, 3], 3, 0]);
  });
});
