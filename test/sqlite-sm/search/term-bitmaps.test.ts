import assert from 'node:assert/strict';
import { TermBitmap } from '../../../sqlite-sm/search/contents/term-bitmaps.js';
import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import { pick } from '../../fuzz/mutate.js';
import { fill, useEngines } from './requests.js';

describe('Bitmaps of common terms', () => {
  const open = useEngines();

  it('find each document of a full segment, and its position in the list', () => {
    const random = seededRandom(1);
    const all = new Uint16Array(65_536).map((_, at) => at);
    for (const percent of [2, 50, 100]) {
      const list = all.filter(() => randomInteger(random, 1, 100) <= percent);
      const bitmap = new TermBitmap(list, all.length / 32);
      const found = new Int32Array(all.length + 1);
      assert.deepEqual(Uint16Array.from(found.subarray(0, bitmap.find(all, found))), list);
      assert(list.every((document, at) => bitmap.rankOf(document) === at));
    }
  });

  it('give the hits and scores of segments that are too small for them', () => {
    const queries = ['red fox', 'red -sky', '@t:red sky', 'red|fox', '"red sky"', 'red ~fo*'];
    queries.push('red fox sky', '(red|x) foxes', '@u:red fox');
    // The last size leaves the segment open.
    const [small, large, unsealed] = [500, 2001, 3000].map((segmentDocumentsMax) => {
      const random = seededRandom(1);
      const harness = open({ sizes: { segmentDocumentsMax, backlogMax: 9999 } });
      harness.create('i', 'SCHEMA t TEXT WEIGHT 2 u TEXT');
      const word = () => pick(random, ['red', 'fox', 'foxes', 'sky', 'x']);
      const text = () => Array.from({ length: randomInteger(random, 1, 5) }, word).join(' ');
      fill(harness, 2100, () => ['t', text(), 'u', text()]);
      harness.settle();
      const options = 'NOCONTENT WITHSCORES DIALECT 2 LIMIT 0 3000'.split(' ');
      const answers = () =>
        queries.map((each) => harness.query('FT.SEARCH', 'i', each, ...options));
      const before = answers();
      harness.restart();
      return [...before, ...answers()] as [number][];
    });
    assert(small!.every(([total]) => total > 100));
    assert.deepEqual(large, small);
    assert.deepEqual(unsealed, small);
  });
});
