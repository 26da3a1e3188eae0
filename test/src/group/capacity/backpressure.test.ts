import assert from 'node:assert/strict';
import { Backpressure } from '../../../../src/group/capacity/backpressure.js';
import { ManualTimers } from '../../../sqlite-sm/machine-fixture.js';

const MiB = 1024 * 1024;

function leader() {
  const parts = {
    log: { pendingBytes: 0, lagEntries: 0 },
    machine: { appliedIndex: 9, savedIndex: 5, awaitsWriteBack: false },
    budget: { limitBytes: 100, neededBytes: 10, usedBytes: 50 },
    shares: { commandBytes: 8 * MiB, unsavedBytes: 20, valueBytes: 10_000 },
    timers: new ManualTimers(),
    seen: { window: Number.POSITIVE_INFINITY, resumptions: 0 },
  };
  const backpressure = new Backpressure({
    ...parts,
    pendingBytesMax: () => parts.seen.window,
    onSpace: () => parts.seen.resumptions++,
  });
  return { ...parts, backpressure };
}

describe('Writes wait', () => {
  it('while pending commands fill their share, or may exceed maxmemory', () => {
    const { backpressure, log, seen } = leader();
    log.pendingBytes = 8 * MiB;
    assert(!backpressure.holdsWrites());
    log.pendingBytes += 1;
    assert(backpressure.holdsWrites());
    seen.window = 0;
    log.pendingBytes = 1;
    assert(backpressure.holdsWrites());
    log.pendingBytes = 0;
    assert(!backpressure.holdsWrites());
  });

  it('while changed collections are far beyond value-memory, however large the machine is', () => {
    const { backpressure, machine } = leader();
    assert(!backpressure.holdsWrites());
    machine.awaitsWriteBack = true;
    assert(backpressure.holdsWrites());
  });

  it('while much is committed and not applied', () => {
    const { backpressure, log } = leader();
    Object.assign(log, { pendingBytes: 10_000, lagEntries: 100 });
    assert(!backpressure.holdsWrites());
    log.pendingBytes = 2 * MiB;
    assert(backpressure.holdsWrites());
  });

  it('until changed values beyond value-memory are written back', () => {
    const { backpressure, budget, timers, seen } = leader();
    budget.usedBytes = 121;
    assert(backpressure.holdsWrites());
    timers.fire();
    assert.equal(seen.resumptions, 0);
    budget.usedBytes = 120;
    timers.fire();
    assert.deepEqual([seen.resumptions, timers.isPending], [1, false]);
    assert(!backpressure.holdsWrites());
  });

  it('at a quarter more than a low value-memory, but not before 32 MiB more', () => {
    const { backpressure, budget, shares } = leader();
    shares.unsavedBytes = 750 * MiB;
    for (const [limit, most] of [
      [400, 500],
      [10, 42],
    ] as const) {
      Object.assign(budget, { limitBytes: limit * MiB, usedBytes: most * MiB });
      assert(!backpressure.holdsWrites());
      budget.usedBytes += 1;
      assert(backpressure.holdsWrites());
    }
  });

  it('not for memory that no write-back of their group would free', () => {
    const { backpressure, budget, machine } = leader();
    Object.assign(budget, { usedBytes: 500, neededBytes: 490 });
    assert(!backpressure.holdsWrites());
    budget.neededBytes = 10;
    machine.savedIndex = machine.appliedIndex;
    assert(!backpressure.holdsWrites());
  });
});
