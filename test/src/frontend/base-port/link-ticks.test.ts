import assert from 'node:assert/strict';
import { startLinkTicks } from '../../../../src/frontend/base-port/link-ticks.js';
import { SimWorld } from '../../../faults/sim-world.js';

describe('The timer of the links of a proxy', () => {
  it('slows down after a quiet second, until there is work again', () => {
    const world = new SimWorld(1);
    const periods: number[] = [];
    let isQuiet = true;
    const timers = world.timersFor(() => true);
    const stop = startLinkTicks(timers, (periodMs) => periods.push(periodMs) > 0 && isQuiet);
    world.run(1_210);
    assert.deepEqual(periods.splice(0), [...Array(20).fill(50), 100, 100]);
    isQuiet = false;
    world.run(200);
    stop();
    world.run(200);
    assert.deepEqual(periods, [100, 50, 50]);
  });
});
