import assert from 'node:assert/strict';
import { BatchPace } from '../../../raft/node/batch-pace.js';
import { Rotation } from '../../../raft/node/rotation.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

describe('BatchPace', () => {
  let timers: ManualTimers;
  let pace: BatchPace;
  let wakeUps: number;

  beforeEach(() => {
    timers = new ManualTimers();
    wakeUps = 0;
    pace = new BatchPace(timers, () => (wakeUps += 1));
  });

  it('never delays a single client, whatever the sizes of its pipelines', () => {
    for (const count of [1, 1000, 1, 16, 3]) {
      assert(!pace.waits(count, 0));
      pace.onClosed(count);
    }
    assert(!timers.isPending);
  });

  it('never delays a few clients', () => {
    for (let pending = 0; pending < 7; pending++) assert(!pace.waits(1, pending));
  });

  it('waits for half of the commands that overlap, also after the others were answered', () => {
    assert(pace.waits(10, 90));
    assert(pace.waits(49, 0));
    assert(!pace.waits(50, 0));
    pace.onClosed(50);
    assert(!timers.isPending);
    assert.equal(wakeUps, 0);
  });

  it('waits for more of them on a contended thread', () => {
    const rotation = new Rotation(timers, () => true);
    rotation.onFollowed();
    pace = new BatchPace(timers, () => {}, rotation);
    assert(!pace.keepsWaiting(10, 90, 0));
    assert(pace.waits(10, 90));
    assert(pace.keepsWaiting(79, 0, 0));
    assert(!pace.keepsWaiting(80, 0, 0));
  });

  it('waits only once when the other clients have left', () => {
    assert(pace.waits(1, 99));
    timers.fire();
    assert.equal(wakeUps, 1);
    assert(!pace.waits(1, 0));
    pace.onClosed(1);
    assert(!pace.waits(1, 0));
  });

  it('does not delay an entry without commands', () => {
    assert(!pace.waits(0, 100));
  });
});
