import assert from 'node:assert/strict';
import { Sampler } from '../../../src/statistics/sampler.js';

/** The weights of `count` events, 0 for those that are not picked. */
function period(sampler: Sampler, count: number): number[] {
  const weights = Array.from({ length: count }, () => sampler.pick());
  sampler.endPeriod();
  return weights;
}

const sum = (weights: readonly number[]): number => weights.reduce((a, b) => a + b, 0);
const picks = (weights: readonly number[]): number => weights.filter(Boolean).length;

describe('Sampler', () => {
  it('picks every event while there are few', () => {
    const sampler = new Sampler();
    for (const count of [3, 200, 0, 50]) {
      assert.deepEqual(period(sampler, count), new Array(count).fill(1));
    }
  });

  it('picks few of a burst, and some hundred of each period while it lasts', () => {
    const sampler = new Sampler();
    assert(picks(period(sampler, 500_000)) < 3000);
    const lasting = picks(period(sampler, 500_000));
    assert(lasting > 200 && lasting < 320, `${lasting}`);
  });

  it('has weights that add up to about the events, however the load changes', () => {
    const sampler = new Sampler();
    const counts = [10, 100_000, 70_000, 5, 0, 300_000, 1, 1, 1];
    for (const count of counts) {
      const weight = sum(period(sampler, count));
      assert(Math.abs(weight - count) <= Math.max(10, count / 50), `${weight} for ${count}`);
    }
  });

  it('picks every event again when the load has gone', () => {
    const sampler = new Sampler();
    for (const count of [500_000, 10]) period(sampler, count);
    assert.equal(picks(period(sampler, 10)), 10);
  });

  it('is not fooled by a pipeline that repeats itself', () => {
    const sampler = new Sampler();
    period(sampler, 256 * 16);
    const weights = Array.from({ length: 20 }, () => period(sampler, 256 * 16)).flat();
    const share = sum(weights.filter((_, at) => at % 16 === 0)) / sum(weights);
    assert(Math.abs(share - 1 / 16) < 0.02, `${share}`);
  });
});
