import assert from 'node:assert/strict';
import {
  UnappliedBacklog,
  UnsavedBacklog,
} from '../../../../src/group/write-gate/memory-backlogs.js';
import { WriteGate } from '../../../../src/group/write-gate/write-gate.js';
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
  const pendingBytesMax = () => parts.seen.window;
  const gate = new WriteGate({
    log: { proposedBytes: 0 },
    backlogs: [new UnsavedBacklog(parts), new UnappliedBacklog({ ...parts, pendingBytesMax })],
    clock: { monotonicMs: () => (nowMs += 1000) },
    timers: parts.timers,
    onOpen: () => parts.seen.resumptions++,
    onKeyLimit: () => {},
    onSlowed: () => {},
    onRecovered: () => {},
  });
  let nowMs = 0;
  /** As after an applied entry, and after the gate's timer if it was closed. */
  const holdsWrites = (): boolean => {
    if (parts.timers.isPending) parts.timers.fire();
    gate.reconsider();
    return gate.holdsWrites();
  };
  return { ...parts, backpressure: { holdsWrites } };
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

describe('The rate of unsaved values', () => {
  it('makes the room last as long as write-backs have lately taken', () => {
    const machine = { appliedIndex: 1000, savedIndex: 0, awaitsWriteBack: false };
    const budget = { limitBytes: 1000, neededBytes: 0, usedBytes: 1001 };
    const backlog = new UnsavedBacklog({ machine, budget, shares: { unsavedBytes: 6000 } });
    backlog.look(0);
    backlog.look(10_000);
    assert.equal(backlog.bytesPerSecond, 600);
    for (let at = 1; at <= 20; at += 1) {
      machine.savedIndex = at;
      backlog.look(10_000 + 200 * at);
      if (at === 2) assert(backlog.bytesPerSecond < 1000);
    }
    assert.equal(backlog.bytesPerSecond, 6000);
  });
});
