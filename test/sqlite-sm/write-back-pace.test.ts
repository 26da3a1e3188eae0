import assert from 'node:assert/strict';
import { WriteBackPace } from '../../sqlite-sm/storage/write-back-pace.js';
import { ManualTimers } from './disk/disk-fixture.js';
import { MachineHarness, removeDirectories } from './machine-fixture.js';

describe('The pace of write-backs', () => {
  it('comes back to what was applied while another one was under way', () => {
    const timers = new ManualTimers();
    let isUnderWay = true;
    let begun = 0;
    const pace = new WriteBackPace({ clock: timers, timers, random: Math.random }, () => {
      if (isUnderWay) return;
      begun += 1;
      pace.onBegun();
    });
    pace.onApplied(100);
    for (let look = 0; look < 5; look++) timers.fire();
    assert.equal(begun, 0);
    isUnderWay = false;
    timers.fire();
    assert.equal(begun, 1);
    assert.equal(timers.pending, 0, 'There is nothing more to write');
  });

  it('pauses after a slow part for clients, unless it would fall behind or is awaited', () => {
    const pauseAfter = (partMs: number, appliedBytes: number, isUrgent = false): number => {
      const timers = new ManualTimers();
      const clock = { monotonicMs: () => timers.nowMs };
      const pace = new WriteBackPace({ clock, timers, random: Math.random }, () => {});
      pace.isUrgent = () => isUrgent;
      pace.onBegun();
      if (appliedBytes > 0) pace.onApplied(appliedBytes - 256);
      timers.nowMs = partMs;
      let hasGoneOn = false;
      pace.giveWay(() => {
        hasGoneOn = true;
      });
      while (!hasGoneOn) timers.fire();
      return timers.nowMs - partMs;
    };
    const MiB = 1024 * 1024;
    assert.equal(pauseAfter(200, 1000), 600);
    assert.equal(pauseAfter(200, MiB), 300);
    assert.equal(pauseAfter(200, 2 * MiB), 0);
    assert.equal(pauseAfter(200, 0), 0);
    assert.equal(pauseAfter(20, 1000), 0);
    assert.equal(pauseAfter(200, 1000, true), 0);
  });

  it('begins when changed long strings take their share of memory, counting each once', () => {
    const entriesUntilBegun = (repeatedBytes: number): number => {
      const timers = new ManualTimers();
      const options = { clock: timers, timers, random: () => 1, changedBytesMax: () => 100_000 };
      let hasBegun = false;
      const pace = new WriteBackPace(options, () => {
        hasBegun = true;
      });
      pace.isDiskBusy = () => true;
      let entries = 0;
      for (; !hasBegun; entries++) pace.onApplied(10_000, { bytes: 10_000, repeatedBytes });
      return entries;
    };
    assert.equal(entriesUntilBegun(0), 10);
    assert.equal(entriesUntilBegun(5000), 20);
  });

  it('waits four times as long while a start applies the log, and no longer afterwards', () => {
    const timers = new ManualTimers();
    const limits = { unsavedBytesMax: 10_000, waitMsMax: 60_000, lookMs: 1000 };
    const begun: number[] = [];
    let at = 1;
    const pace = new WriteBackPace({ clock: timers, timers, random: () => 0.999, limits }, () => {
      begun.push(at);
      pace.onBegun();
    });
    pace.isRecovering = () => at < 60;
    for (; at <= 70; at++) pace.onApplied(1000 - 256);
    assert.deepEqual(begun, [40, 60, 70]);
  });

  it('counts anew and waits four times as long while a snapshot is copied', () => {
    const timers = new ManualTimers();
    const limits = { unsavedBytesMax: 10_000, waitMsMax: 60_000, lookMs: 1000 };
    const begun: number[] = [];
    let at = 1;
    const pace = new WriteBackPace({ clock: timers, timers, random: () => 0.999, limits }, () => {
      begun.push(at);
      pace.onBegun();
    });
    for (; at <= 120; at++) {
      if (at === 6) pace.onCopyBegun();
      if (at === 105) pace.onCopyEnded();
      pace.onApplied(1000 - 256);
    }
    assert.deepEqual(begun, [45, 85, 105, 115]);
  });

  describe('of three replicas that apply the same entries', () => {
    const limits = { unsavedBytesMax: 90_000, waitMsMax: 60_000, lookMs: 1000 };

    /** For each replica, the steps at which its write-backs begin. */
    function beginnings(
      steps: number,
      stepMs: number,
      step: (pace: WriteBackPace, timers: ManualTimers, at: number) => void,
    ): number[][] {
      return [0, 1 / 3, 2 / 3].map((position) => {
        const timers = new ManualTimers();
        const begun: number[] = [];
        let at = 1;
        const clock = { monotonicMs: () => stepMs * at };
        const pace = new WriteBackPace({ clock, timers, random: () => 0.999, limits }, () => {
          begun.push(at);
          pace.onBegun();
        });
        pace.position = () => position;
        for (; at <= steps; at++) step(pace, timers, at);
        return begun;
      });
    }

    it('staggers them by size, and again after an idle time', () => {
      const begun = beginnings(300, 1, (pace, timers, at) => {
        if (at !== 200) return pace.onApplied(1000 - 256);
        timers.fire();
        timers.fire();
      });
      assert.deepEqual(begun, [
        [90, 180, 200, 290],
        [60, 150, 200, 260],
        [30, 120, 200, 230],
      ]);
    });

    it('staggers them by time when little is written', () => {
      const begun = beginnings(125, 1000, (pace, timers) => {
        pace.onApplied(10);
        timers.fire();
      });
      assert.deepEqual(begun, [
        [61, 122],
        [41, 102],
        [21, 82],
      ]);
    });

    it('waits for longer than a minute while the same long values are overwritten', () => {
      const begun = beginnings(20, 20_000, (pace, timers) => {
        pace.onApplied(10_000, { bytes: 10_000, repeatedBytes: 10_000 });
        timers.fire();
      });
      assert.deepEqual(begun[0], [15]);
    });
  });

  it('counts long values since the last snapshot, and tells when a write-back is imminent', () => {
    const writeBackLimits = { unsavedBytesMax: 100_000, waitMsMax: 60_000, lookMs: 1000 };
    const test = new MachineHarness({ writeBackLimits, random: () => 0.999 });
    const { writeBacks } = test.machine;
    test.run('SET', 'short', 'x'.repeat(1000));
    test.run('SET', 'a', 'x'.repeat(80_000));
    assert.deepEqual([writeBacks.longBytesSinceSnapshot, writeBacks.isImminent], [80_000, false]);
    test.run('SET', 'b', 'x'.repeat(10_000));
    assert.deepEqual([writeBacks.longBytesSinceSnapshot, writeBacks.isImminent], [90_000, true]);
    test.machine.writeSnapshot(`${test.directory}/missing`, () => {});
    assert.deepEqual([writeBacks.longBytesSinceSnapshot, writeBacks.isImminent], [0, false]);
    test.machine.close(() => {});
    removeDirectories();
  });

  it('waits longer when long values change again and again, and only then', () => {
    const writeBackLimits = { unsavedBytesMax: 1_000_000, waitMsMax: 60_000, lookMs: 1000 };
    const test = new MachineHarness({ writeBackLimits, random: () => 0 });
    /** Entries of about 10,000 bytes until the next write-back. */
    const entriesUntilSaved = (commandsOf: (entry: number) => string[][]): number => {
      const { savedIndex } = test.machine;
      for (let entry = 0; test.machine.savedIndex === savedIndex; entry++) {
        test.runBatch(commandsOf(entry));
      }
      return test.machine.savedIndex - savedIndex;
    };
    const long = 'x'.repeat(10_000);
    const short = Array.from({ length: 10 }, (_, i) => ['SET', `short:${i}`, 'x'.repeat(980)]);
    const eachOnce = (entry: number): string[][] => [['SET', `key:${entry}`, long]];
    const oneKey = (): string[][] => [['SET', 'key:0', long]];
    assert.deepEqual(
      [eachOnce, oneKey, eachOnce, () => short].map(entriesUntilSaved),
      [93, 416, 93, 92],
    );
    // Half of the bytes are short commands, which count in full.
    assert.equal(
      entriesUntilSaved((entry) => (entry % 2 === 0 ? oneKey() : short)),
      150,
    );
    test.machine.close(() => {});
    removeDirectories();
  });
});
