import assert from 'node:assert/strict';
import { nodeTimers } from '../../../raft/effects/nodejs.js';

const periodMs = 5;

describe('nodeTimers.every', () => {
  it('calls all who want the same pace in one turn of the loop, in their order', async () => {
    let turn = 0;
    const calls: [string, number][] = [];
    const count = (): void => {
      turn += 1;
      immediate = setImmediate(count);
    };
    let immediate = setImmediate(count);
    const cancels = ['a', 'b', 'c'].map((name) =>
      nodeTimers.every(periodMs, () => calls.push([name, turn])),
    );
    while (calls.length < 9) await new Promise((resolve) => setImmediate(resolve));
    for (const cancel of cancels) cancel();
    clearImmediate(immediate);
    for (let at = 0; at < 9; at += 3) {
      const round = calls.slice(at, at + 3);
      assert.deepEqual(
        round.map(([name]) => name),
        ['a', 'b', 'c'],
      );
      assert.equal(new Set(round.map(([, when]) => when)).size, 1);
    }
  });

  it('calls those with a multiple of a period in a wake-up of that period', async () => {
    let isAwake = false;
    const wereAwake: boolean[] = [];
    const cancelShort = nodeTimers.every(20, () => {
      isAwake = true;
      queueMicrotask(() => {
        isAwake = false;
      });
    });
    await new Promise((resolve) => setTimeout(resolve, 7));
    const cancelLong = nodeTimers.every(40, () => wereAwake.push(isAwake));
    // A call that is late may be alone.
    while (wereAwake.length < 20 && !wereAwake.includes(true)) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    cancelShort();
    cancelLong();
    assert(wereAwake.includes(true));
  });

  it('does not call at once who begins again while it is called', async () => {
    let count = 0;
    let cancel = (): void => {};
    const again = (): void => {
      count += 1;
      cancel();
      if (count < 1000) cancel = nodeTimers.every(periodMs, again);
    };
    cancel = nodeTimers.every(periodMs, again);
    while (count === 0) await new Promise((resolve) => setImmediate(resolve));
    assert.equal(count, 1);
    cancel();
  });

  it('ends for each alone, and begins again for the next', async () => {
    const counts = [0, 0];
    const count = (at: number) => () => {
      counts[at]! += 1;
    };
    const cancels = [nodeTimers.every(periodMs, count(0)), nodeTimers.every(periodMs, count(1))];
    cancels[0]!();
    while (counts[1]! < 2) await new Promise((resolve) => setImmediate(resolve));
    cancels[1]!();
    assert.equal(counts[0], 0);
    const ended = counts[1];
    const cancel = nodeTimers.every(periodMs, count(0));
    while (counts[0]! < 2) await new Promise((resolve) => setImmediate(resolve));
    cancel();
    assert.equal(counts[1], ended);
  });
});
