import assert from 'node:assert/strict';
import { PacedSender, SharedPace } from '../../../raft/internal.js';
import { FlushSchedule } from '../../../src/link/flush-schedule.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

describe('FlushSchedule', () => {
  it('makes other links wait only for commands that were really sent', () => {
    const holdsUpOthers = (newCount: number, isOpen: boolean): boolean => {
      const pace = new SharedPace(new ManualTimers(), () => true);
      const other = new PacedSender(() => {});
      assert(!pace.waits(other, 4, 100, 4));
      new FlushSchedule({
        timers: { atTurnEnd: (callback) => callback() },
        pace,
        sent: { confirmed: 0, count: newCount, newCount, newBytes: 0 },
        isUrgent: () => true,
        isOpen: () => isOpen,
        flush: () => {},
      }).request();
      return pace.waits(other, 4, 100, 4);
    };
    assert(holdsUpOthers(1, true));
    assert(!holdsUpOthers(0, true));
    assert(!holdsUpOthers(1, false));
  });
});
