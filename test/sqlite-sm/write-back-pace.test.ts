import assert from 'node:assert/strict';
import { WriteBackPace } from '../../sqlite-sm/write-back-pace.js';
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

  it('does not let replicas that apply the same entries all begin at once', () => {
    const begunAt = [0, 0.5, 0.999].map((chance) => {
      const timers = new ManualTimers();
      const limits = { unsavedBytesMax: 100_000, waitMsMax: 60_000, lookMs: 1000 };
      let appliedBytes = 0;
      let begunBytes = 0;
      const options = { clock: timers, timers, random: () => chance, limits };
      const pace = new WriteBackPace(options, () => {
        begunBytes = appliedBytes;
        pace.onBegun();
      });
      while (begunBytes === 0) {
        appliedBytes += 1000;
        pace.onApplied(1000 - 256);
      }
      return begunBytes;
    });
    assert.deepEqual(begunAt, [75_000, 88_000, 100_000]);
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
      [73, 175, 73, 73],
    );
    // Half of the bytes are short commands, which count in full.
    assert.equal(
      entriesUntilSaved((entry) => (entry % 2 === 0 ? oneKey() : short)),
      103,
    );
    test.machine.close(() => {});
    removeDirectories();
  });
});
