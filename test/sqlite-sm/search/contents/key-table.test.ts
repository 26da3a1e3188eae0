import assert from 'node:assert/strict';
import { KeyTable } from '../../../../sqlite-sm/search/base/key-table.js';
import { randomInteger, seededRandom } from '../../../faults/seeded-random.js';

describe('A key table', () => {
  it('agrees with a map while it grows and shrinks', () => {
    const random = seededRandom(1);
    const keysByLocation: string[] = [];
    const table = new KeyTable(7, (location, bytes, length) => {
      return keysByLocation[location] === String.fromCharCode(...bytes.subarray(0, length));
    });
    const model = new Map<string, number>();
    const keyOf = (at: number) => (at === 0 ? '' : String(at).padEnd(at % 100 ? 0 : 300, '\xff'));
    for (const shareOfSets of [0.9, 0.5, 0.1]) {
      for (let step = 0; step < 8000; step++) {
        const key = keyOf(randomInteger(random, 0, 3000));
        const before = model.get(key);
        if (random() < shareOfSets) {
          model.set(key, keysByLocation.push(key) - 1);
          assert.equal(table.set(key, model.get(key)!), before);
        } else {
          model.delete(key);
          assert.equal(table.delete(key), before);
        }
      }
      for (let at = 0; at <= 3000; at++) assert.equal(table.get(keyOf(at)), model.get(keyOf(at)));
    }
  });
});
