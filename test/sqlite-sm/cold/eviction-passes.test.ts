import assert from 'node:assert/strict';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { MemoryBudget, ValueMemory } from '../../../sqlite-sm/storage/value-memory.js';

describe('Full memory whose only saved value is read all the time', () => {
  it('begins a write-back, instead of passing over the keys again and again', () => {
    const elements = new ElementLog();
    const due: (() => void)[] = [];
    let [nowMs, saves] = [0, 0];
    const keys = {
      usedBytes: 2000,
      neededBytes: 0,
      dataBytes: 2000,
      coldBytes: 0,
      leavableKeyBytes: 0,
      leavableValueBytes: 2000,
      leavableLargeBytes: 0,
      leavableMemberBytes: 0,
      entries: { end: 1 },
      orders: { volatileCount: 0 },
      large: { usedBytes: 0, coldBytes: 0, pagedCount: 0 },
      paging: { cold: { count: 0 }, evictVisitors: () => false },
      type: () => 1,
      // It was used since the last pass, so it loses only its mark.
      blocks: { leaveToFile: () => true },
    };
    new ValueMemory({
      budget: new MemoryBudget(1000),
      clock: { monotonicMs: () => nowMs++ },
      timers: {
        after(_, callback) {
          due.push(callback);
          return () => {};
        },
      },
      databases: () => [keys as never],
      collections: () => ({ evict: () => false, recent: { isEmpty: true, clear() {} } }),
      elements: () => elements,
      isSaving: () => false,
      save: () => saves++,
      saveRanges() {},
    }).look();
    for (let turn = 0; turn < 100; turn++) due.shift()?.();
    assert.deepEqual([saves, due.length], [1, 0]);
  });
});
