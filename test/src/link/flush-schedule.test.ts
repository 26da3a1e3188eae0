import assert from 'node:assert/strict';
import { BatchPace, Rotation } from '../../../raft/internal.js';
import { FlushSchedule } from '../../../src/link/flush-schedule.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

describe('FlushSchedule', () => {
  it('makes other links wait only for commands that were really sent', () => {
    const holdsUpOthers = (newCount: number, isOpen: boolean): boolean => {
      const rotation = new Rotation(new ManualTimers(), () => true);
      const other = new BatchPace(undefined, () => {}, rotation);
      assert(!other.waits(4, 4, 100));
      new FlushSchedule({
        timers: { atTurnEnd: (callback) => callback() },
        rotation,
        sent: { confirmed: 0, count: newCount, newCount, newBytes: 0 },
        isUrgent: () => true,
        isOpen: () => isOpen,
        flush: () => {},
      }).request();
      return other.waits(4, 4, 100);
    };
    assert(holdsUpOthers(1, true));
    assert(!holdsUpOthers(0, true));
    assert(!holdsUpOthers(1, false));
  });
});
