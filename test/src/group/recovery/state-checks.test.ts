import assert from 'node:assert/strict';
import type { SampleOptions } from '../../../../sqlite-sm/index.js';
import { StateChecks, stateCheckMs } from '../../../../src/group/recovery/state-checks.js';

describe('The background checks of a replica', () => {
  function setUp() {
    const seen = { nowMs: 0, scrubs: 0, periods: [] as number[], logged: 0, isDamaged: false };
    let options: SampleOptions | undefined;
    const machine = {
      appliedIndex: 5,
      audit: {
        takeSamples: (given: SampleOptions | undefined) => {
          options = given;
        },
        takeIdleSample: (period: number) => {
          seen.periods.push(period);
          options!.onSample({ index: machine.appliedIndex, period, hash: 'x' });
        },
        scrub: (onDifference: () => void) => {
          seen.scrubs += 1;
          if (seen.isDamaged) onDifference();
        },
      },
    };
    const checks = new StateChecks({
      group: 1,
      replicaId: 'a',
      machine,
      clock: { wallMs: () => seen.nowMs },
      onFileDiffers: () => {
        seen.logged += 1;
      },
    });
    const runMinutes = (minutes: number, entriesPerCheck: number): void => {
      for (let count = 0; count < 6 * minutes; count++) {
        seen.nowMs += stateCheckMs;
        machine.appliedIndex += entriesPerCheck;
        checks.check();
      }
    };
    return { seen, checks, runMinutes };
  }

  it('go on once a minute when no entries come', () => {
    const { seen, runMinutes } = setUp();
    runMinutes(1, 1);
    assert.deepEqual([seen.scrubs, seen.periods], [6, []]);
    runMinutes(2, 0);
    assert.deepEqual([seen.scrubs, seen.periods], [9, [1, 2, 3]]);
  });

  it('report a damaged file with every sample, and log it once', () => {
    const { seen, checks, runMinutes } = setUp();
    runMinutes(1, 0);
    assert.equal(checks.sample!.isFileDifferent, false);
    seen.isDamaged = true;
    runMinutes(3, 0);
    assert.deepEqual([checks.sample!.isFileDifferent, seen.logged], [true, 1]);
  });
});
