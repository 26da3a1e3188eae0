import assert from 'node:assert/strict';
import { ChurnMap } from '../../../sqlite-sm/internal.js';
import { collectGarbage, collectYoungGarbage } from '../../../src/disk/garbage.js';

describe('ChurnMap', () => {
  it('keeps its entries and their order while others come and go', () => {
    const map = new ChurnMap<number, string>();
    for (let key = 0; key < 1000; key++) {
      map.set(key, `value ${key}`);
      if (key % 300 !== 0) assert.equal(map.delete(key), true);
    }
    assert.deepEqual([...map.keys()], [0, 300, 600, 900]);
    assert.deepEqual([map.size, map.get(300), map.has(301)], [4, 'value 300', false]);
    assert.equal(map.delete(301), false);
  });

  it('lets minor collections free deleted entries', () => {
    const map = new ChurnMap<number, number[]>();
    collectGarbage();
    collectGarbage();
    const before = process.memoryUsage().heapUsed;
    // Together they take 40 MB, of which a `Map` keeps most.
    for (let key = 0; key < 10_000; key++) {
      map.set(key, new Array(500).fill(key));
      map.delete(key - 3);
      if (key % 200 === 199) collectYoungGarbage();
    }
    const keptBytes = process.memoryUsage().heapUsed - before;
    assert(keptBytes < 4e6, `${keptBytes} bytes are kept`);
    assert.equal(map.size, 3);
  });
});
