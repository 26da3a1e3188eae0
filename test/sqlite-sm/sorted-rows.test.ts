import assert from 'node:assert/strict';
import { Slabs } from '../../sqlite-sm/memory/slabs.js';
import { SortedRows } from '../../sqlite-sm/memory/sorted-rows.js';
import { SeededRandom } from './machine-fixture.js';

function rowsFrom(list: SortedRows, first = -Infinity, second = -Infinity, limit = Infinity) {
  const rows: number[][] = [];
  list.walk(first, second, (row) => rows.push([...row]) < limit);
  return rows;
}

describe('Sorted rows', () => {
  const numbers: Record<string, (random: SeededRandom, step: number) => number> = {
    rising: (_, step) => step,
    falling: (_, step) => 2 ** 40 - 1000 * step,
    equal: () => 7,
    scattered: (random) => random.below(2 ** 23) * 2 ** 23 + random.below(3),
    'very large and fractional': (random) =>
      random.pick([2 ** 62, -1, 0.5, 2 ** 52 - 1, 1 - 2 ** 52]) * random.pick([1, 1, 3]),
  };

  for (const [name, next] of Object.entries(numbers)) {
    it(`are those of a sorted array, with ${name} numbers`, () => {
      const random = new SeededRandom(1);
      const slabs = new Slabs();
      const list = new SortedRows(slabs, 4);
      const model: number[][] = [];
      const placeOf = (first: number, second: number) => {
        const at = model.findIndex(([a, b]) => a! > first || (a === first && b! >= second));
        return at < 0 ? model.length : at;
      };
      for (let step = 0; step < 3000 || model.length > 0; step++) {
        if (step < 3000 && (model.length === 0 || random.below(6) > 0)) {
          const second = (step * 7919) % 3001;
          const row = [next(random, step), second, next(random, step), random.below(300)] as const;
          list.add(...row);
          model.splice(placeOf(row[0], second), 0, [...row]);
        } else {
          const [row] = model.splice(random.below(model.length), 1);
          list.remove(row![0]!, row![1]!);
        }
        assert.equal(list.length, model.length);
        if (step % 700 === 699) {
          list.fill(3, step);
          for (const row of model) row[3] = step;
        }
        if (step % 250 === 0) assert.deepEqual(rowsFrom(list), model);
        if (model.length === 0) continue;
        const rank = random.below(model.length);
        const [first, second] = model[rank] as [number, number];
        assert.deepEqual([...list.at(rank)], model[rank]);
        assert.deepEqual([...list.last!], model.at(-1));
        assert.deepEqual([...list.find(first)!], model[placeOf(first, -Infinity)]);
        assert.deepEqual(rowsFrom(list, first, second + 1, 3), model.slice(rank + 1, rank + 4));
      }
      assert.equal(slabs.usedBytes, 0);
    });
  }

  it('take two bytes for an id that is close to its neighbours', () => {
    const slabs = new Slabs();
    const list = new SortedRows(slabs, 1);
    for (let at = 0; at < 51_200; at++) list.add(2 ** 45 + 100 * at);
    assert.equal(slabs.usedBytes, 2 * 51_200);
    assert.equal(list.find(2 ** 45 + 150), undefined);
  });

  it('refuse to remove a row that they do not have', () => {
    const list = new SortedRows(new Slabs(), 2);
    list.add(1, 1);
    assert.throws(() => list.remove(1, 2), /not there/);
  });
});
