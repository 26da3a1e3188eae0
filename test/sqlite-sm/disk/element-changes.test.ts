import assert from 'node:assert/strict';
import { makeElement } from '../../../sqlite-sm/base/element.js';
import { changesOf } from '../../../sqlite-sm/storage/disk/element-changes.js';
import {
  copyElementsKind,
  putElementKind,
  removeElementKind,
  rowHeadBytes,
} from '../../../sqlite-sm/storage/disk/row-codec.js';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { SeededRandom } from '../machine-fixture.js';

const typeCode = 4;

/** The name of each element is one byte. */
type Collections = Map<number, Map<number, number>>;

function elementsOf(collections: Collections, collection: number): Map<number, number> {
  return collections.getOrInsertComputed(collection, () => new Map());
}

function removeRange(elements: Map<number, number>, from: number, to: number): void {
  for (const number of elements.keys()) if (number >= from && number < to) elements.delete(number);
}

function replay(log: ElementLog, collections: Collections): void {
  for (const { kind, slice, offset, collection, number } of changesOf(log.take())) {
    const elements = elementsOf(collections, collection);
    if (kind === putElementKind) elements.set(number, slice.fields.getUint8(offset + rowHeadBytes));
    else if (kind === removeElementKind) elements.delete(number);
    else if (kind === copyElementsKind) {
      collections.set(collection, new Map(elementsOf(collections, number)));
    } else removeRange(elements, number, slice.fields.getFloat64(offset + 40, true));
  }
}

describe('The changes of elements that are read from their rows', () => {
  it('are one for each entry of a stream that came and went, and one for its head', () => {
    const log = new ElementLog();
    for (let number = 2; number < 1002; number++) {
      log.put(typeCode, 7, makeElement(number, Buffer.from('entry')));
      log.put(typeCode, 7, makeElement(1, Buffer.from('head')));
      if (number >= 102) log.remove(typeCode, 7, number - 100);
    }
    const kinds = changesOf(log.take()).map(({ kind }) => kind);
    assert.equal(kinds.length, 1001);
    assert.equal(kinds.filter((kind) => kind === removeElementKind).length, 900);
  });

  it('have the effect of all rows, also around copies and ranges', () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = new SeededRandom(seed);
      const [expected, replayed]: [Collections, Collections] = [new Map(), new Map()];
      const log = new ElementLog();
      let lastCollection = 2;
      for (let step = 0; step < 300; step++) {
        const collection = 1 + random.below(lastCollection);
        const elements = elementsOf(expected, collection);
        // Numbers that differ by 2 ** 16 have the same hash.
        const number = random.below(4) + 2 ** 16 * random.below(2);
        const choice = random.below(40);
        if (choice === 0) {
          log.copy(typeCode, ++lastCollection, collection);
          expected.set(lastCollection, new Map(elements));
        } else if (choice === 1) {
          log.removeRange(typeCode, collection, number, number + 2);
          removeRange(elements, number, number + 2);
        } else if (choice < 14) {
          log.remove(typeCode, collection, number);
          elements.delete(number);
        } else {
          log.put(typeCode, collection, makeElement(number, Buffer.of(step % 256)));
          elements.set(number, step % 256);
        }
        if (step % 60 !== 59) continue;
        replay(log, replayed);
        assert.deepEqual(replayed, expected, `seed ${seed}, step ${step}`);
      }
    }
  });
});
