import assert from 'node:assert/strict';
import { Entries } from '../../../sqlite-sm/memory/entries.js';
import { SeededRandom } from '../machine-fixture.js';

const chunkBytes = 2048 * (32 + 8);

describe('The heads of keys', () => {
  it('release their memory when they are freed, and still read as free', () => {
    const entries = new Entries();
    const all = Array.from({ length: 20_000 }, () => entries.allocate());
    for (const entry of all) {
      entries.setInfo(entry, 1);
      entries.setExpiry(entry, 5);
    }
    assert.equal(entries.byteLength, 10 * chunkBytes);
    for (const entry of all) entries.free(entry);
    assert.equal(entries.byteLength, chunkBytes);
    assert(all.every((entry) => entries.info(entry) === 0));
  });

  it('keep their contents while others come and go', () => {
    const random = new SeededRandom(1);
    const entries = new Entries();
    const ids = new Map<number, number>();
    let id = 0;
    for (let round = 0; round < 20; round++) {
      while (ids.size < 10_000) {
        const entry = entries.allocate();
        assert(!ids.has(entry) && entry < entries.end && entries.info(entry) === 0);
        entries.setInfo(entry, 1);
        entries.setId(entry, ++id);
        ids.set(entry, id);
      }
      const from = random.below(5000);
      for (const entry of ids.keys()) {
        const isInRange = entry >= from && entry < from + 6500;
        if (!isInRange && random.below(3) > 0) continue;
        entries.free(entry);
        ids.delete(entry);
      }
      for (const [entry, expected] of ids) assert.equal(entries.id(entry), expected);
    }
    assert(entries.end <= 5 * 2048, 'free entries are used again');
  });
});
