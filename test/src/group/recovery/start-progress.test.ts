import assert from 'node:assert/strict';
import { reportLoading } from '../../../../src/group/recovery/start-progress.js';

describe('reportLoading', () => {
  it('logs the keys, then the replay while it advances, and then stops', () => {
    const keys = { keyCount: (db: number) => (db < 2 ? 7 : 0) };
    const machine = { appliedIndex: 10, isInstalling: true, keys };
    const lines: unknown[] = [];
    const ticks = new Set<() => void>();
    const every = (_ms: number, tick: () => void) => {
      ticks.add(tick);
      return () => void ticks.delete(tick);
    };
    reportLoading(machine, 30, { info: (...line: unknown[]) => void lines.push(line) }, { every });
    for (const change of [
      {},
      { isInstalling: false },
      { appliedIndex: 20 },
      {},
      { appliedIndex: 30 },
    ]) {
      Object.assign(machine, change);
      for (const tick of ticks) tick();
    }
    assert.deepEqual(lines, [
      [{ keys: 14 }, 'loading the keys'],
      [{ appliedIndex: 20, lastIndex: 30 }, 'replaying the log'],
    ]);
    assert.equal(ticks.size, 0);
  });
});
