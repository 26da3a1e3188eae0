import assert from 'node:assert/strict';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import { noColdData } from '../../../sqlite-sm/base/cold-data.js';
import type { RowLog } from '../../../sqlite-sm/memory/element-block.js';
import {
  type OnElement,
  readElement,
  walkBackwards,
  walkForwards,
} from '../../../sqlite-sm/memory/listpack.js';
import { Undo } from '../../../sqlite-sm/memory/undo.js';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { Quicklist } from '../../../sqlite-sm/types/list/quicklist.js';
import { SearchPrice } from '../../../sqlite-sm/types/list/search-price.js';
import { SeededRandom } from '../machine-fixture.js';
import { randomElement } from './random-element.js';

const noPrice = () => new SearchPrice(new Budget());

/** As `walkBlocks`, one by one. */
function walk(list: Quicklist, index: number, isBackwards: boolean, onElement: OnElement): void {
  const walkBlock = isBackwards ? walkBackwards : walkForwards;
  list.reader.walkBlocks(index, isBackwards, (bytes, start, end) =>
    walkBlock(bytes, start, end, onElement),
  );
}

/** A list, an array that must be the same, and the rows of a file that follows. */
class Fixture implements RowLog {
  readonly undo = new Undo();
  readonly list = new Quicklist({
    owner: {
      undo: this.undo,
      budget: new Budget(),
      cold: noColdData,
      elements: new ElementLog(),
      recount() {},
    },
    typeCode: 3,
    collection: 1,
  });
  model: Buffer[] = [];
  #rows = new Map<number, Buffer>();
  /** Each returns how many rows it changes. */
  #changes: (() => number)[] = [];

  constructor() {
    this.list.rows = this;
  }

  put(position: number, element: Uint8Array): void {
    const value = Buffer.from(element);
    this.#changes.push(() => {
      this.#rows.set(position, value);
      return 1;
    });
  }

  remove(from: number, to: number): void {
    this.#changes.push(() => {
      const gone = [...this.#rows.keys()].filter((position) => position >= from && position < to);
      assert(gone.includes(from) && gone.includes(to - 1), 'There is no row to remove');
      for (const position of gone) this.#rows.delete(position);
      return gone.length;
    });
  }

  /** The command is done. Returns how many rows it has changed. */
  settle(): number {
    const changes = this.#changes;
    this.#changes = [];
    this.undo.settle();
    return changes.reduce((sum, change) => sum + change(), 0);
  }

  rollBack(): void {
    this.#changes = [];
    this.undo.undo();
  }

  check(): void {
    assert.equal(this.list.length, this.model.length);
    const found: Buffer[] = [];
    walk(this.list, 0, false, (bytes, start) => found.push(readElement(bytes, start)) > 0);
    assertSame(found, this.model);
    const rows = [...this.#rows].sort(([a], [b]) => a - b);
    assertSame(
      rows.map(([, value]) => value),
      this.model,
    );
  }
}

function assertSame(found: readonly Buffer[], expected: readonly Buffer[]): void {
  const other = expected.findIndex((value, at) => found[at]?.equals(value) !== true);
  assert.equal(other, -1, `element ${other} is ${found[other]} instead of ${expected[other]}`);
  assert.equal(found.length, expected.length);
}

function change(fixture: Fixture, random: SeededRandom, isGrowing: boolean): void {
  const { list, model } = fixture;
  const index = random.below(model.length);
  const value = randomElement(random);
  const kind = random.below(isGrowing ? 8 : 14);
  if (model.length === 0 || kind < 3) {
    const values = Array.from({ length: 1 + random.below(40) }, () => randomElement(random));
    const isLeft = random.below(2) === 0;
    list.push(values, isLeft);
    if (isLeft) model.unshift(...values.reverse());
    else model.push(...values);
  } else if (kind < 6) {
    list.insert(index, value);
    model.splice(index, 0, value);
  } else if (kind < 8) {
    list.set(index, value);
    model[index] = value;
  } else if (kind < 11) {
    const isLeft = random.below(2) === 0;
    const count = random.below(Math.min(60, model.length + 1));
    list.drop(count, isLeft);
    if (count > 0) model.splice(isLeft ? 0 : -count, count);
  } else {
    const isBackwards = random.below(2) === 0;
    const limit = 1 + random.below(4);
    const sought = model[index]!;
    const equal = model.flatMap((each, at) => (each.equals(sought) ? [at] : []));
    const gone = new Set(isBackwards ? equal.slice(-limit) : equal.slice(0, limit));
    const last = isBackwards ? model.length - Math.min(...gone) : Math.max(...gone) + 1;
    const passed = list.removeEqual(sought, limit, isBackwards, noPrice());
    assert.equal(passed, gone.size < limit ? model.length : last);
    fixture.model = model.filter((_, at) => !gone.has(at));
  }
}

describe('Quicklist', () => {
  for (let seed = 1; seed <= 5; seed++) {
    it(`is what an array is, undoes commands, and its rows follow (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const fixture = new Fixture();
      for (let step = 0; step < 200; step++) {
        const before = [...fixture.model];
        const isGrowing = step % 100 < 60;
        for (let i = random.below(4); i >= 0; i--) change(fixture, random, isGrowing);
        if (random.below(4) === 0) {
          fixture.rollBack();
          fixture.model = before;
        } else fixture.settle();
        fixture.check();
      }
      fixture.list.drop(fixture.list.length, true);
      fixture.settle();
      assert.equal(fixture.list.usedBytes, 0);
    });
  }

  it('shares its memory with a copy, until one of the two changes', () => {
    const fixture = new Fixture();
    const { list } = fixture;
    const elements = Array.from({ length: 5000 }, (_, at) => Buffer.from(`element ${at}`));
    list.push(elements, false);
    fixture.settle();
    const copy = list.copy();
    list.push([Buffer.from('new')], false);
    copy.push([Buffer.from('other')], false);
    copy.set(100, Buffer.from('set'));
    list.drop(10, true);
    fixture.settle();
    assert.deepEqual([list.length, copy.length], [4991, 5001]);
    const ends = [
      list.reader.read(4990),
      copy.reader.read(5000),
      copy.reader.read(0),
      copy.reader.read(100),
      list.reader.read(90),
    ];
    assert.deepEqual(ends.map(String), ['new', 'other', 'element 0', 'set', 'element 100']);
  });

  it('finds, and walks from, any element', () => {
    const fixture = new Fixture();
    const { list } = fixture;
    const texts = Array.from({ length: 30_000 }, (_, at) => `element ${at}`);
    list.push(texts.map(Buffer.from as (text: string) => Buffer), false);
    fixture.settle();
    for (let index = 0; index < texts.length; index += 97) {
      assert.equal(list.reader.read(index).toString(), texts[index]);
      const found: string[] = [];
      const collect = (bytes: Buffer, start: number): boolean =>
        found.push(readElement(bytes, start).toString()) < 300;
      walk(list, index, true, collect);
      assert.deepEqual(found, texts.slice(Math.max(0, index - 299), index + 1).reverse());
    }
  });

  it('writes one row for a push or a pop, and few for a change in the middle', () => {
    const fixture = new Fixture();
    const { list } = fixture;
    list.push(
      Array.from({ length: 10_000 }, (_, at) => Buffer.from(`element ${at}`)),
      false,
    );
    assert.equal(fixture.settle(), 10_000);
    const rowsOf = (run: () => void): number => {
      run();
      return fixture.settle();
    };
    const value = [Buffer.from('another one')];
    assert.equal(
      rowsOf(() => list.push(value, true)),
      1,
    );
    assert.equal(
      rowsOf(() => list.push(value, false)),
      1,
    );
    assert.equal(
      rowsOf(() => list.drop(1, true)),
      1,
    );
    assert.equal(
      rowsOf(() => list.drop(1, false)),
      1,
    );
    assert(rowsOf(() => list.set(5000, value[0]!)) <= 100);
    assert(rowsOf(() => list.insert(5000, value[0]!)) <= 300);
    assert(rowsOf(() => list.removeEqual(value[0]!, 1, false, noPrice())) <= 100);
  });

  it('writes few rows in all when thousands are inserted at one place', () => {
    const fixture = new Fixture();
    const { list } = fixture;
    list.push(
      Array.from({ length: 5000 }, (_, at) => Buffer.from(`element ${at}`)),
      false,
    );
    fixture.settle();
    let rowCount = 0;
    for (let i = 0; i < 3000; i++) {
      list.insert(2500 + (i % 2), Buffer.from(`between ${i}`));
      rowCount += fixture.settle();
    }
    assert(rowCount < 3000 * 150, `${rowCount} rows`);
  });

  it('keeps little free memory, whatever the length of its elements [slow]', () => {
    const slabBytes = 1024 * 1024;
    for (const length of [10, 100, 700, 1030, 3000, 70_000]) {
      const fixture = new Fixture();
      const { list } = fixture;
      const count = Math.ceil((4 * slabBytes) / length);
      for (let i = 0; i < count; i++) {
        list.push([Buffer.alloc(length, 'x')], i % 2 === 0);
        fixture.settle();
      }
      const bytes = count * (length + 2);
      assert(list.usedBytes < 1.25 * bytes + slabBytes, `${list.usedBytes} for ${bytes} bytes`);
    }
  });
});
