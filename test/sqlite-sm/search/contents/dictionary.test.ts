import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { bufferOf, bytesOfText } from '../../../../sqlite-sm/search/base/bytes.js';
import { Dictionary, spaces } from '../../../../sqlite-sm/search/contents/dictionary.js';
import { FuzzyPattern } from '../../../../sqlite-sm/search/query/fuzzy.js';
import { affixPattern, wildcardPattern } from '../../../../sqlite-sm/search/query/patterns.js';
import { randomInteger, seededRandom } from '../../../faults/seeded-random.js';
import { pick } from '../../../fuzz/mutate.js';

describe('A large dictionary', () => {
  it('grows with pauses, during which it finds its terms', () => {
    const dictionary = new Dictionary(1);
    let count = 0;
    while (!dictionary.shouldGrow && count < 20_000) dictionary.addText(spaces.word, `w${count++}`);
    assert(count < 20_000);
    const found = Array.from(dictionary.grow(), () => dictionary.find(spaces.word, 'w7'));
    assert.deepEqual([found, dictionary.shouldGrow], [[7, 7], false]);
    for (let at = 0; at < count; at++) assert.equal(dictionary.find(spaces.word, `w${at}`), at);
  });
});

describe('A pattern in a dictionary', () => {
  const random = seededRandom(1);
  const textOf = (letters: readonly string[], least: number, most: number) =>
    Array.from({ length: randomInteger(random, least, most) }, () => pick(random, letters)).join(
      '',
    );

  it('finds what a scan finds, also in invalid UTF-8 and while terms are added', () => {
    const letters = [...[...'aaabbc\0\x7féÿ数😀'].map(bytesOfText), '\x80', '\xc3'];
    const dictionary = new Dictionary(1);
    const add = () => dictionary.addText(spaces.word, textOf(letters, 0, 6));
    for (let left = 3000; left > 0; left--) add();
    const texts = Array.from({ length: dictionary.terms.count }, (_, at) =>
      bufferOf(dictionary.terms.at(at)),
    );
    for (let run = 0; run < 300; run++) {
      const fuzzy = new FuzzyPattern(textOf(letters, 0, 6), pick(random, [1, 1, 2, 2, 3, 4]));
      const prefix = affixPattern(textOf(letters, 0, 3), false, true);
      const pattern = pick(random, [
        fuzzy,
        fuzzy,
        prefix,
        wildcardPattern(textOf([...letters, ...'***?'], 1, 4)),
      ]);
      const work = dictionary.select(spaces.word, pattern);
      let step = work.next();
      for (; !step.done; step = work.next()) {
        add();
        // Another query sorts the new term in.
        dictionary.select(spaces.word, prefix).next();
      }
      const expected = [...texts.keys()].filter((at) =>
        pattern.matches(texts[at]!, 0, texts[at]!.length),
      );
      assert.deepEqual(
        step.value.filter((term) => term < texts.length).sort((a, b) => a - b),
        expected,
        pattern.source,
      );
    }
  });

  it('looks at few of the terms', () => {
    const dictionary = new Dictionary(1);
    for (let at = 0; at < 20_000; at++) dictionary.addText(spaces.word, `${100_000 + at}`);
    for (const [pattern, matchCount] of [
      [affixPattern('11234', false, true), 10],
      [new FuzzyPattern('112345', 1), 38],
    ] as const) {
      let count = 0;
      const matches = pattern.matches.bind(pattern);
      pattern.matches = (...args) => ++count > 0 && matches(...args);
      assert.equal(finish(dictionary.select(spaces.word, pattern)).length, matchCount);
      assert(count < 5 * matchCount, `${count} terms`);
    }
  });
});
