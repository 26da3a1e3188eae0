import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import { noColdData } from '../../../sqlite-sm/base/cold-data.js';
import { SegmentCache } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { Undo } from '../../../sqlite-sm/memory/undo.js';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { makeId } from '../../../sqlite-sm/types/stream/stream-ids.js';
import { StreamPages } from '../../../sqlite-sm/types/stream/stream-pages.js';
import { SeededRandom } from '../machine-fixture.js';

interface Entry {
  readonly number: number;
  readonly id: string;
  readonly value: string;
}

function emptyPages(undo: Undo): StreamPages {
  const owner = {
    undo,
    budget: new Budget(),
    cold: noColdData,
    elements: new ElementLog(),
    recount() {},
  };
  return new StreamPages(new SegmentCache({ owner, typeCode: 6, collection: 1 }));
}

function assertSame(pages: StreamPages, model: readonly Entry[]): void {
  const found: Entry[] = [];
  for (const entry = pages.atRank(0); entry.isAtEntry; entry.next()) {
    found.push({ number: entry.number, id: String(entry.name), value: String(entry.value) });
  }
  assert.deepEqual(found, model);
  assert.equal(pages.length, model.length);
  assert.equal(pages.lastNumber, model.at(-1)?.number ?? 0);
}

describe('StreamPages', () => {
  for (const seed of [1, 2, 3]) {
    it(`have what was added, also in copies, and after an undo (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const undo = new Undo();
      const pairs = [{ pages: emptyPages(undo), model: [] as Entry[] }];
      let time = 1;
      for (let i = 0; i < 4000; i++) {
        const pair = random.pick(pairs);
        const { pages } = pair;
        const before = [...pair.model];
        for (let change = random.below(20); change >= 0; change--) {
          const { model } = pair;
          const rank = random.below(model.length + 1);
          const sought = model[rank] ?? { id: makeId(time + 1, 0), number: 2 ** 52 };
          const name = Buffer.from(sought.id);
          assert.equal(pages.rankOf(name), rank);
          assert.equal(pages.fromNumber(sought.number).isAtEntry, rank < model.length);
          const entry = pages.find(name);
          assert.equal(entry?.number, model[rank]?.number);
          const kind = random.below(12);
          if (entry !== undefined && kind < 3) {
            pages.remove(entry);
            model.splice(rank, 1);
          } else if (kind === 4 && random.below(4) === 0) {
            const chosen = model.filter(() => random.below(3) > 0).map(({ id }) => id);
            const missing = [makeId(0, 1), makeId(time, 1), makeId(time + 1, 0)];
            const removed: Entry[] = [];
            pages.removeNamed([...chosen, ...chosen, ...missing].sort(), (id, number) => {
              removed.push({ ...(model.find((each) => each.id === id) as Entry), number });
            });
            const isChosen = new Set(chosen);
            const expected = model.filter(({ id }) => isChosen.has(id));
            assert.deepEqual(removed, expected);
            model.splice(0, model.length, ...model.filter(({ id }) => !isChosen.has(id)));
          } else if (kind === 3 && rank > 0 && random.below(4) === 0) {
            const [from, to] = pages.drop(rank);
            const gone = model.splice(0, rank);
            assert.equal(from, gone[0]!.number);
            assert(to > gone.at(-1)!.number && to <= (model[0]?.number ?? to));
          } else {
            time += random.pick([1, 1, 1000]);
            const number = pages.lastNumber + random.pick([1, 1, 7, 2 ** 33]);
            const length = random.pick([1, 10, 30, 300, random.below(30) === 0 ? 70_000 : 2]);
            const added = { number, id: makeId(time, 0), value: String(i).padEnd(length, '.') };
            pages.add(number, Buffer.from(added.id), Buffer.from(added.value));
            model.push(added);
          }
        }
        if (random.below(5) > 0) undo.settle();
        else {
          undo.undo();
          pair.model = before;
        }
        if (random.below(500) === 0) pairs.push({ pages: pages.copy(), model: [...pair.model] });
        if (random.below(100) === 0) for (const each of pairs) assertSame(each.pages, each.model);
      }
      for (const each of pairs) assertSame(each.pages, each.model);
      assert(pairs.length > 3);
    });
  }
});
