import assert from 'node:assert/strict';
import { type SlotRange, takeSlotsArgs } from '../../../../sqlite-sm/index.js';
import { SlotProgressMeter } from '../../../../src/group/slots/slot-progress.js';
import { MachineHarness, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';

describe('The progress of moving slots', () => {
  let harness: MachineHarness;
  let nowMs = 0;
  beforeEach(() => {
    harness = new MachineHarness();
    harness.run(...takeSlotsArgs([[0, 8191]]));
    for (let i = 0; i < 1000; i += 1) harness.run('SET', `key${i}`, 'x'.repeat(1000));
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  it('is what was sent, what is left here, and the rate of the last ten seconds', () => {
    const meter = new SlotProgressMeter(harness.machine, () => nowMs);
    const slots: SlotRange[] = [[4096, 16383]];
    meter.look([{ target: 2, slots }]);
    const [first] = meter.progress;
    assert.deepEqual(
      { ...first, leftBytes: 0 },
      {
        target: 2,
        sentBytes: 0,
        leftBytes: 0,
        bytesPerSecond: 0,
      },
    );
    // A quarter of the slots is here and in the task.
    assert(first!.leftBytes > 200_000 && first!.leftBytes < 350_000, String(first!.leftBytes));
    const look = (bytes: number): number => {
      nowMs += 500;
      meter.onSent(2, bytes);
      meter.look([{ target: 2, slots }]);
      return meter.progress[0]!.bytesPerSecond;
    };
    assert.equal(look(1000), 2000);
    assert.equal(look(0), 1000);
    for (let i = 0; i < 20; i += 1) look(0);
    assert.equal(look(0), 0);
    assert.equal(meter.progress[0]!.sentBytes, 1000);
    meter.look([]);
    assert.deepEqual(meter.progress, []);
  });
});
