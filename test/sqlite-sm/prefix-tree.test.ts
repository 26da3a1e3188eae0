import assert from 'node:assert/strict';
import { PrefixTree } from '../../sqlite-sm/base/prefix-tree.js';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import { pick } from '../fuzz/mutate.js';

describe('A prefix tree', () => {
  it('finds each prefix of a key once for each time that it was added', () => {
    const random = seededRandom(1);
    const randomBytes = (): string =>
      Array.from({ length: randomInteger(random, 0, 6) }, () =>
        pick(random, ['a', '\0', '\xff']),
      ).join('');
    for (let round = 0; round < 50; round++) {
      const prefixes = Array.from({ length: round }, randomBytes);
      const tree = new PrefixTree<string>();
      for (const prefix of prefixes) tree.add(prefix, prefix);
      for (const key of Array.from({ length: 30 }, randomBytes)) {
        const found: string[] = [];
        tree.visit(Buffer.from(key, 'latin1'), (prefix) => found.push(prefix));
        assert.deepEqual(found, prefixes.filter((each) => key.startsWith(each)).sort());
      }
    }
  });
});
