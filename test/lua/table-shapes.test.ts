// A table must behave and cost the same whether or not the cache of shapes knows its keys, because
// each replica has its own cache.

import assert from 'node:assert/strict';
import { BudgetError, Heap, LuaTable } from '../../lua/index.js';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';

const { shapes } = LuaTable;
const ample = { steps: 2 ** 30, bytes: 2 ** 30 };
const names = Array.from({ length: 24 }, (_, at) => `${'field'.repeat(at % 5)}${at}`);
const otherKeys = [1, 2, 3, 0.5, true, '', 'x'.repeat(70), '\xff', '€'];

/** Builds some tables side by side, and returns all that a script could see after each change. */
function trace(seed: number, limits: typeof ample): unknown[] {
  const random = new SeededRandom(seed);
  const heap = new Heap(limits);
  const seen: unknown[] = [];
  heap.measure = () => seen.push('measured');
  try {
    const tables = [0, 0, random.pick([1, 3, 8, 12, 17])].map(
      (size) => new LuaTable(heap, 0, size),
    );
    const counts = tables.map(() => 0);
    for (let step = 0; step < 60; step++) {
      const which = random.below(tables.length);
      const table = tables[which]!;
      const kind = random.below(40);
      if (kind === 0) table.set(random.pick(otherKeys), step);
      else if (kind === 1) table.set(names[random.below(counts[which]! + 1) % 24], undefined);
      else if (kind === 2) table.setList(1, [step]);
      else if (kind < 8) table.set(random.pick(names), step);
      else if (kind < 8 + 8 * (seed % 4)) table.set(names[counts[which]!++ % 24], undefined);
      else table.set(names[counts[which]!++ % 24], step);
      for (const each of tables) {
        for (let at = each.after(-1); at >= 0; at = each.after(at)) {
          seen.push(at, each.keyAt(at), each.valueAt(at), each.get(each.keyAt(at)));
        }
      }
      seen.push(heap.stepsUsed, heap.allocatedBytes, table.byteLength);
    }
  } catch (error) {
    assert(error instanceof BudgetError);
    seen.push(error.resource, heap.stepsUsed);
  }
  return seen;
}

function withoutShapes<Result>(work: () => Result): Result {
  const { addition } = shapes;
  shapes.addition = () => undefined;
  try {
    return work();
  } finally {
    shapes.addition = addition;
  }
}

function firstAddition(key: string) {
  return shapes.empty(0).additions.get(key);
}

describe('The shapes of Lua tables', () => {
  beforeEach(() => shapes.reset());
  after(() => shapes.reset());

  it('change no order, price or limit', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const limits = [ample, { ...ample, steps: 3 * seed }, { ...ample, bytes: 700 + 5 * seed }];
      const limit = limits[seed % 3]!;
      const expected = withoutShapes(() => trace(seed, limit));
      if (seed % 10 === 0) shapes.reset();
      assert.deepEqual(trace(seed, limit), expected, `seed ${seed}, while they are recorded`);
      assert.deepEqual(trace(seed, limit), expected, `seed ${seed}, when they are known`);
    }
    assert.notEqual(firstAddition(names[0]!), undefined);
  });

  it('are limited, and make way for new ones in the end', () => {
    const heap = new Heap(ample);
    for (let at = 0; at < 5000; at++) new LuaTable(heap).set(`job:${at}`, at);
    assert.equal(shapes.empty(0).additions.size, 2048);
    for (let at = 0; at < 210_000; at++) new LuaTable(heap).set('name', at);
    assert.equal(firstAddition('job:0'), undefined);
    assert.notEqual(firstAddition('name'), undefined);
  });
});
