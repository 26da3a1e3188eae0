import assert from 'node:assert/strict';
import { KeyPrefixes } from '../../../../src/frontend/subscriptions/key-prefixes.js';
import { randomInteger, seededRandom } from '../../../faults/seeded-random.js';

describe('KeyPrefixes', () => {
  it('finds what a comparison with each prefix finds, while prefixes come and go', () => {
    const random = seededRandom(1);
    const draw = (): string =>
      Array.from({ length: randomInteger(random, 0, 5) }, () => (random() < 0.5 ? 'a' : 'b')).join(
        '',
      );
    // Each prefix is its own client.
    const prefixes = new KeyPrefixes<string>();
    const present = new Set<string>();
    for (let step = 0; step < 5000; step += 1) {
      const isAdding = step % 200 < 20;
      const prefix = draw();
      if (isAdding) {
        present.add(prefix);
        prefixes.add(prefix, prefix);
      } else if (present.delete(prefix)) prefixes.delete(prefix, prefix);
      const name = draw();
      assert.deepEqual(
        [...prefixes.match([name]).keys()].flatMap((clients) => [...clients]),
        [...present].filter((each) => name.startsWith(each)).sort(),
      );
      assert.equal(prefixes.size, present.size);
    }
  });
});
