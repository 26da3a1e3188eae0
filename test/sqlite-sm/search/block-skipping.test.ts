import assert from 'node:assert/strict';
import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import { pick } from '../../fuzz/mutate.js';
import { fill, useEngines } from './requests.js';

describe('Skipping blocks of matches', () => {
  const open = useEngines();
  const sizes = { segmentDocumentsMax: 600, backlogMax: 9999 };

  for (const weight of ['1', '0.03', '70']) {
    it(`changes neither the total nor the best hits, with the weight ${weight}`, () => {
      const random = seededRandom(1);
      const harness = open({ sizes });
      harness.create('i', `SCORE 0.5 SCHEMA t TEXT WEIGHT ${weight} u TEXT`);
      const text = (least: number) =>
        Array.from({ length: randomInteger(random, least, 12) }, () =>
          pick(random, 'red fox foxes sky x y z x y z'.split(' ')),
        ).join(' ');
      fill(harness, 2000, () => ['t', text(1), 'u', text(0)]);
      harness.settle();
      harness.restart();
      for (const query of [
        'red',
        'red fox',
        '@t:red|(sky=>{$weight:3})',
        '"red sky"',
        'red ~fo*',
      ]) {
        const scorer = pick(random, ['BM25STD', 'BM25STD.NORM']);
        const best = (count: number) =>
          harness.query(
            'FT.SEARCH',
            'i',
            query,
            ...`NOCONTENT WITHSCORES SCORER ${scorer} DIALECT 2 LIMIT 0 ${count}`.split(' '),
          ) as unknown[];
        const all = best(2000);
        for (const count of [1, 3, 10])
          assert.deepEqual(best(count), all.slice(0, 1 + 2 * count), query);
      }
    });
  }

  it('scores only the blocks that can have a better hit, or an equal one with a lesser key', () => {
    const harness = open({ sizes });
    harness.create('i', 'SCHEMA t TEXT');
    harness.settle();
    fill(harness, 1801, (at) => ['t', at === 5 || at === 1000 ? 'red' : 'red x y z']);
    const line = 'FT.PROFILE i SEARCH QUERY red NOCONTENT LIMIT 0 1';
    const [hits, profile] = harness.query(...line.split(' ')) as unknown[];
    assert.deepEqual(hits, [1801, 'doc:1000']);
    assert.match(String(profile), /Type,TEXT,Term,red,Time,0,Counter,1801,/);
    // The first segment, one block, and the open segment.
    assert.match(String(profile), new RegExp(`Type,Scorer,Time,0,Counter,${600 + 256 + 1},`));
  });
});
