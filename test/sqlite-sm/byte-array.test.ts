// A byte array against a plain buffer, and its rows against its elements.

import assert from 'node:assert/strict';
import { Budget } from '../../sqlite-sm/base/budget.js';
import { noColdData } from '../../sqlite-sm/base/cold-data.js';
import { ByteArray } from '../../sqlite-sm/keyspace/containers/byte-array.js';
import { CollectionData } from '../../sqlite-sm/keyspace/containers/collection-data.js';
import type { Large } from '../../sqlite-sm/memory/large-values.js';
import { makeNameHash } from '../../sqlite-sm/memory/name-hash.js';
import { Undo } from '../../sqlite-sm/memory/undo.js';
import {
  removeElementKind,
  rowByteLength,
  rowHeadBytes,
} from '../../sqlite-sm/storage/disk/row-codec.js';
import { ElementLog } from '../../sqlite-sm/storage/element-log.js';
import { SeededRandom } from './machine-fixture.js';

class Key {
  readonly undo = new Undo();
  readonly elements = new ElementLog();
  /** What live.db has, by number. */
  readonly rows = new Map<number, string>();
  #value: Buffer | undefined;
  #large: Large | undefined;

  open(): { data: CollectionData; array: ByteArray } {
    const { undo, elements } = this;
    const facts = {
      applyVersion: () => 14,
      drawNumber: () => 1,
      cold: noColdData,
      recount() {},
      isDue: () => false,
    };
    const owner = {
      hash: makeNameHash(Math.random),
      undo,
      elements,
      budget: new Budget(),
      ...facts,
    };
    const value = this.#value && { bytes: this.#value, start: 0, end: this.#value.length };
    const data = new CollectionData(owner, 7, Buffer.alloc(0), 0, 0, value);
    data.large = this.#large;
    return { data, array: new ByteArray(data) };
  }

  settle(data: CollectionData): void {
    if (data.isChanged) [this.#value, this.#large] = [Buffer.from(data.value), data.large];
    this.undo.settle();
    this.elements.settle();
  }

  /** Returns how many rows it has written. */
  writeBack(): number {
    let count = 0;
    for (const slice of this.elements.take()) {
      for (let at = 0; at < slice.length; count++) {
        const [number, length] = [slice.readDoubleLE(at + 16), slice.readUInt32LE(at + 4)];
        if (slice[at] === removeElementKind) this.rows.delete(number);
        else
          this.rows.set(
            number,
            slice.toString('hex', at + rowHeadBytes, at + rowHeadBytes + length),
          );
        at += rowByteLength(length, 0);
      }
    }
    return count;
  }
}

describe('A byte array', () => {
  for (const seed of [1, 2, 3, 4]) {
    it(`has the bytes of a buffer, and live.db has its elements (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const key = new Key();
      let model = Buffer.alloc(0);
      for (let command = 0; command < 400; command++) {
        const { data, array } = key.open();
        const copy = data.large?.copy();
        let next = Buffer.from(model);
        for (let left = 1 + random.below(4); left > 0; left--) {
          const at = random.below(next.length);
          if (next.length === 0 || random.below(12) === 0) {
            const added = 1 + random.below(random.pick([8, 300, 3000]));
            array.grow(added);
            next = Buffer.concat([next, Buffer.alloc(added)]);
          } else if (random.below(2) === 0) {
            next[at] = random.pick([0, 1, 255]);
            array.setByte(at, next[at]!);
          } else {
            const length = Math.min(random.below(900), next.length - at);
            const piece = Buffer.alloc(length, random.pick([0, 0, 7]));
            piece.copy(next, at);
            array.write(at, piece);
          }
        }
        array.endChanges();
        if (copy !== undefined) {
          const other = key.open().data;
          other.large = copy;
          assert(new ByteArray(other).read(0, model.length).equals(model), 'A copy has changed');
        }
        if (random.below(4) === 0) {
          key.undo.undo();
          key.elements.rollBack();
        } else {
          key.settle(data);
          model = next;
        }
        const stored = key.open().array;
        assert(stored.read(0, stored.length).equals(model));
        if (random.below(10) > 0) continue;
        key.writeBack();
        const pages = new Map<number, string>();
        const loaded = new Key().open().array;
        stored.walk(Number.NEGATIVE_INFINITY, (element) => {
          pages.set(element.number, Buffer.from(element.name).toString('hex'));
          loaded.load(element);
          return true;
        });
        assert.deepEqual(key.rows, pages);
        assert(loaded.read(0, loaded.length).equals(model));
      }
      assert(model.length > 16 * 1024, 'It has never needed two chunks');
    });
  }

  it('writes no page of zeros, and a page once however often it changes', () => {
    const key = new Key();
    const change = (make: (array: ByteArray) => void): void => {
      const { data, array } = key.open();
      make(array);
      array.endChanges();
      key.settle(data);
    };
    change((array) => array.grow(100_000_000));
    assert.equal(key.writeBack(), 1);
    for (let at = 0; at < 512; at++) change((array) => array.setByte(2 ** 25 + at, 1));
    assert.equal(key.writeBack(), 2);
    assert.equal(key.writeBack(), 0);
  });
});
