// Keys that a script has chosen to collide.

import assert from 'node:assert/strict';
import { Heap, LuaTable } from '../../lua/index.js';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';

const makeTable = (nodeCount = 0) =>
  new LuaTable(new Heap({ steps: 50_000_000, bytes: 2 ** 30 }), 0, nodeCount);

const halves = new Uint32Array(2);
const double = new Float64Array(halves.buffer);

/** Lua's hash of a number is the sum of its halves. */
function numberWithHash(hash: number, variant: number): number {
  halves[1] = 2 ** 29 + variant;
  halves[0] = hash - halves[1];
  return double[0]!;
}

describe('A Lua table with colliding keys', () => {
  it('has the same contents as a map', () => {
    const random = new SeededRandom(1);
    const [table, model] = [makeTable(), new Map<number | string, number | undefined>()];
    for (let step = 0; step < 30_000; step++) {
      const variant = random.below(10 + step / 50);
      const number = random.pick([numberWithHash(step % 2, variant), -variant, variant / 2]);
      const key = random.below(4) === 0 ? `${number}` : number;
      assert.equal(table.get(key), model.get(key));
      const value = random.below(2) === 0 ? undefined : step;
      table.set(key, value);
      model.set(key, value);
    }
    assert.equal(table.get(Number.NaN), undefined);
  });

  it('moves the nodes of a long chain without walking it', () => {
    const [size, count] = [4096, 2000];
    let reads = 0;
    const { fill } = Array.prototype;
    // The table makes the arrays of its nodes with `fill`.
    Array.prototype.fill = function (value) {
      return new Proxy(fill.call(this, value), {
        get(array, at) {
          reads++;
          return Reflect.get(array, at);
        },
      });
    };
    const table = makeTable(size);
    Array.prototype.fill = fill;
    for (let at = 0; at < count; at++) table.set(numberWithHash(0, at), at);
    // The chain has taken the last nodes, where these keys belong.
    for (let at = 2; at < count; at++) table.set(numberWithHash(size - at, 0), -at);
    assert.equal(table.get(numberWithHash(0, 7)), 7);
    assert.equal(table.get(numberWithHash(size - 7, 0)), -7);
    assert(reads > count && reads < 100 * count, `${reads} reads`);
  });
});
