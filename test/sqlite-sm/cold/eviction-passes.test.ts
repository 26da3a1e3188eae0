import assert from 'node:assert/strict';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { MemoryBudget, ValueMemory } from '../../../sqlite-sm/storage/value-memory.js';

/** One key with a value of 2,000 bytes, in a memory of 1,000. */
function fullMemory(leaveToFile: () => boolean, isSaving: boolean) {
  const elements = new ElementLog();
  const due: (() => void)[] = [];
  const counts = { nowMs: 0, saves: 0 };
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
    blocks: { leaveToFile },
  };
  const memory = new ValueMemory({
    budget: new MemoryBudget(1000),
    clock: { monotonicMs: () => counts.nowMs++ },
    timers: {
      after(_, callback) {
        due.push(callback);
        return () => {};
      },
    },
    databases: () => [keys as never],
    collections: () => ({ evict: () => false, recent: { isEmpty: true, clear() {} } }),
    elements: () => elements,
    isSaving: () => isSaving,
    save: () => counts.saves++,
    saveRanges() {},
  });
  const runTimers = () => {
    for (let turn = 0; turn < 100; turn++) due.shift()?.();
  };
  return { memory, keys, counts, due, runTimers };
}

describe('Full memory whose only saved value is read all the time', () => {
  it('begins a write-back, instead of passing over the keys again and again', () => {
    // It was used since the last pass, so it loses only its mark.
    const { memory, counts, due, runTimers } = fullMemory(() => true, false);
    memory.look();
    runTimers();
    assert.deepEqual([counts.saves, due.length], [1, 0]);
  });
});

describe('Full memory whose write-backs follow each other without a pause', () => {
  it('frees what a write-back has saved, although an earlier pass found nothing', () => {
    let isSaved = false;
    const { memory, keys, runTimers } = fullMemory(() => {
      if (isSaved) Object.assign(keys, { usedBytes: 0, coldBytes: 2000 });
      return isSaved;
    }, true);
    memory.look();
    runTimers();
    assert(memory.budget.isFull);
    isSaved = true;
    memory.onSaved();
    runTimers();
    assert(!memory.budget.isFull);
  });
});
