import assert from 'node:assert/strict';
import { argumentBytes, luaText } from '../../../sqlite-sm/script-compiler/short-texts.js';
import { SeededRandom } from '../machine-fixture.js';

describe('The texts that pass between a script and its commands', () => {
  it('keep their bytes in both directions, however similar later ones are', () => {
    const random = new SeededRandom(1);
    const texts = Array.from({ length: 40_000 }, () =>
      Array.from({ length: random.pick([0, 1, 5, 6, 12, 13, 48, 49]) }, () =>
        random.pick(['a', 'a', 'a', '\0', '\xff']),
      ).join(''),
    );
    const converted = texts.map((text) =>
      random.below(2) === 0
        ? argumentBytes(text)
        : luaText(Buffer.from(`<${text}>`, 'latin1'), 1, text.length + 1),
    );
    assert.deepEqual(
      converted.map((each) => each.toString('latin1')),
      texts,
    );
  });
});
