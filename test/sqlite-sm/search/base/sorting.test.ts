import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { Best, sortInSlices } from '../../../../sqlite-sm/search/base/sorting.js';
import { randomInteger, seededRandom } from '../../../faults/seeded-random.js';

const ascending = (a: number, b: number) => a - b;

function numbers(length: number): number[] {
  const random = seededRandom(length);
  return Array.from({ length }, () => randomInteger(random, 0, 30));
}

describe('sortInSlices', () => {
  it('sorts arrays of any length, and keeps the order of equal items', () => {
    for (let length = 0; length < 70; length++) {
      const items = numbers(length).map((value, at) => ({ value, at }));
      const compare = (a: { value: number }, b: { value: number }) => a.value - b.value;
      const expected = items.toSorted(compare);
      assert.deepEqual(finish(sortInSlices(items, compare)), expected);
    }
  });

  it('pauses after a few comparisons', () => {
    let comparisons = 0;
    const work = sortInSlices(numbers(5000), (a, b) => {
      assert(++comparisons <= 64);
      return a - b;
    });
    for (const _ of work) comparisons = 0;
  });
});

describe('Best', () => {
  it('keeps the items that sort first', () => {
    for (const count of [0, 1, 2, 7, 64, 100, Number.POSITIVE_INFINITY]) {
      const best = new Best(count, ascending);
      for (const item of numbers(100)) best.offer(item);
      assert.deepEqual(finish(best.sorted()), numbers(100).sort(ascending).slice(0, count));
    }
  });

  it('has a worst item once it is full', () => {
    const best = new Best(2, ascending);
    const worst = [5, 9, 10, 1].map((item) => {
      best.offer(item);
      return best.worst;
    });
    assert.deepEqual(worst, [undefined, 9, 9, 5]);
  });
});
