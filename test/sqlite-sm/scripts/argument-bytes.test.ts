import assert from 'node:assert/strict';
import { argumentBytes } from '../../../sqlite-sm/scripts/argument-bytes.js';
import { SeededRandom } from '../machine-fixture.js';

describe("The arguments of a script's calls", () => {
  it('keep their bytes, however similar later ones are', () => {
    const random = new SeededRandom(1);
    const texts = Array.from({ length: 20_000 }, () =>
      Array.from({ length: random.pick([0, 1, 5, 6, 12, 13, 48, 49]) }, () =>
        random.pick(['a', 'a', 'a', '\0', '\xff']),
      ).join(''),
    );
    const buffers = texts.map(argumentBytes);
    assert.deepEqual(
      buffers.map((bytes) => bytes.toString('latin1')),
      texts,
    );
  });
});
