import assert from 'node:assert/strict';
import { Dictionary, spaces } from '../../../../sqlite-sm/search/contents/dictionary.js';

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
