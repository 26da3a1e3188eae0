import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { paced } from '../../../src/monitoring/paced.js';

function pacedRuns(runMs: number, failingRun = 0) {
  const state = { nowMs: 0, runs: 0, sleeps: [] as number[] };
  const ask = paced(
    async () => {
      const run = ++state.runs;
      await nextTurn();
      state.nowMs += runMs;
      if (run === failingRun) throw new Error('failed');
      return run;
    },
    {
      monotonicMs: () => state.nowMs,
      sleep: async (ms) => {
        state.sleeps.push(ms);
        state.nowMs += ms;
      },
    },
  );
  return { state, ask };
}

describe('paced', () => {
  it('runs once for all who ask together, and anew for those who ask meanwhile', async () => {
    const { state, ask } = pacedRuns(2);
    const early = [ask(), ask()];
    while (state.runs === 0) await Promise.resolve();
    assert.deepEqual(await Promise.all([...early, ask(), ask()]), [1, 1, 2, 2]);
    assert.deepEqual(state.sleeps, [38]);
  });

  it('lets nobody wait who asks seldom', async () => {
    const { state, ask } = pacedRuns(2);
    await ask();
    state.nowMs += 1000;
    await ask();
    assert.deepEqual(state.sleeps, []);
  });

  it('rests for half a second at most, and goes on after a failure', async () => {
    const { state, ask } = pacedRuns(5000, 1);
    await assert.rejects(ask(), /failed/);
    assert.equal(await ask(), 2);
    assert.deepEqual(state.sleeps, [500]);
  });
});
