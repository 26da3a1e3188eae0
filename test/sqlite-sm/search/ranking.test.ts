import assert from 'node:assert/strict';
import type { ShownReply } from '../machine-fixture.js';
import type { EngineHarness } from './engine-fixture.js';
import { fill, useEngines } from './requests.js';

describe('Scores', () => {
  const open = useEngines();

  /** The documents have 2, 4 and 3 words. Two have "red", and one has "fox". */
  function filled(options = '', weight = 1): EngineHarness {
    const harness = open();
    harness.create('index', `${options}SCHEMA t TEXT NOSTEM WEIGHT ${weight} u TEXT NOSTEM`);
    harness.run('HSET', 'a', 't', 'the red fox');
    harness.run('HSET', 'b', 't', 'red red blue sky', 's', '0.5');
    harness.run('HSET', 'c', 'u', 'blue blue blue');
    return harness;
  }

  function scoresOf(harness: EngineHarness, query: string, scorer = 'BM25STD'): string {
    const hits = harness.keysOf('index', query, 'VERBATIM', 'WITHSCORES', 'SCORER', scorer);
    const rounded = (text: string) => (/^\d/.test(text) ? Number(text).toFixed(4) : text);
    return (hits as string[]).map(rounded).join(' ');
  }

  it('do not depend on a removed document with a much higher weight', () => {
    const harness = filled('', 1e20);
    harness.settle();
    harness.run('DEL', 'a', 'b');
    // ln(4/3) × 6.6 / 4.2
    assert.equal(scoresOf(harness, 'blue'), 'c 0.4521');
  });

  // The IDF is ln(1.6) for "red" and ln(8/3) for "fox". BM25 multiplies it by
  // 2.2 f / (f + 0.3 + 0.3 length), which for "red" is 2.2 / 1.9 in a and 4.4 / 3.5 in b.
  // TFIDF takes log2(2.5), and divides f by the highest frequency or by the length.
  for (const [scorer, query, expected] of [
    ['BM25STD', 'red', 'b 0.5909 a 0.5442'],
    ['BM25', 'red', 'b 0.5909 a 0.5442'],
    ['BM25STD', 'red fox', 'a 1.6799'],
    ['BM25STD', 'red|fox', 'a 1.6799 b 0.5909'],
    ['BM25STD', 'red ~fox', 'a 1.6799 b 0.5909'],
    ['BM25STD', 'red -fox', 'b 0.5909'],
    ['BM25STD', 're*', 'b 0.5909 a 0.5442'],
    ['BM25STD', '(red)=>{$weight:2}', 'b 1.1817 a 1.0884'],
    ['BM25STD', '*', 'a 1.0000 b 1.0000 c 1.0000'],
    ['BM25STD.TANH', 'red', 'b 0.1467 a 0.1352'],
    ['BM25STD.NORM', 'red', 'b 1.0000 a 0.9211'],
    ['TFIDF', 'blue', 'c 1.3219 b 0.6610'],
    ['TFIDF.DOCNORM', 'blue', 'c 1.3219 b 0.3305'],
    ['DISMAX', 'red|blue', 'c 3.0000 b 2.0000 a 1.0000'],
    ['DISMAX', 'red blue', 'b 3.0000'],
    ['DOCSCORE', 'red', 'a 1.0000 b 1.0000'],
  ] as const) {
    it(`of ${scorer} follow its formula for ${query}`, () => {
      assert.equal(scoresOf(filled(), query, scorer), expected);
    });
  }

  it('are multiplied by the score of the document', () => {
    const harness = filled('SCORE 0.8 SCORE_FIELD s ');
    assert.equal(scoresOf(harness, 'red'), 'a 0.4354 b 0.2954');
    assert.equal(scoresOf(harness, 'red', 'DOCSCORE'), 'a 0.8000 b 0.5000');
  });

  it('count a word as often as the weight of its field says', () => {
    assert.equal(scoresOf(filled('', 4), 'blue', 'DISMAX'), 'b 4.0000 c 3.0000');
  });

  it('do not depend on documents that were replaced or deleted', () => {
    const harness = filled();
    harness.run('HSET', 'd', 't', 'red red red');
    harness.run('HSET', 'c', 'u', 'red');
    harness.settle();
    harness.run('DEL', 'd');
    harness.run('HSET', 'c', 'u', 'blue blue blue');
    assert.equal(scoresOf(harness, 'red'), 'b 0.5909 a 0.5442');
  });
});

describe('Tags in scores', () => {
  const open = useEngines();

  function filled(applyVersion?: number): EngineHarness {
    const harness = open({}, {}, applyVersion);
    harness.create('index', 'SCHEMA t TEXT g TAG');
    harness.run('HSET', 'a', 't', 'lamp', 'g', 'new');
    harness.run('HSET', 'b', 't', 'lamp', 'g', 'new,sale');
    return harness;
  }

  const scoresOf = (harness: EngineHarness, query: string) =>
    String(harness.keysOf('index', query, 'WITHSCORES', 'SCORER', 'TFIDF'));

  for (const [query, expected] of [
    ['lamp @g:{new|sale}', 'a,1,b,1'],
    ['lamp ~@g:{sale}', 'b,2,a,1'],
    ['lamp ~@g:{sale|ne*}=>{$weight:3}', 'b,7,a,4'],
    ['@g:{new}|@g:{sale}=>{$weight:0.5}', 'b,1.5,a,1'],
    ['lamp ~(-@g:{sale})', 'a,1,b,1'],
  ] as const) {
    it(`count as ${query} asks, from apply version 20 on`, () => {
      assert.equal(scoresOf(filled(), query), expected);
      assert.equal(scoresOf(filled(19), query), 'a,1,b,1');
    });
  }

  it('are explained beside the words', () => {
    const options = 'WITHSCORES EXPLAINSCORE LIMIT 0 1'.split(' ');
    const lines = [
      '0.1823 = word lamp: weight 1 * IDF 0.1823 * frequency 1 * 2.2 / ' +
        '(frequency 1 + 1.2 * (0.25 + 0.75 * length 1 / average 1))',
      '1 = weight of the tag sale',
    ];
    assert.deepEqual(filled().keysOf('index', 'lamp ~@g:{sale}', ...options), [
      'b',
      [String(1 + Math.log(1.2)), ['1.182 = BM25STD: (words + tags) * document score 1', lines]],
    ]);
  });
});

describe('The order of hits', () => {
  const open = useEngines();
  const sizes = { segmentDocumentsMax: 2, backlogMax: 100 };

  for (const [type, ascending, descending] of [
    ['NUMERIC', 'b d a c', 'a b d c'],
    ['NUMERIC SORTABLE', 'b d a c', 'a b d c'],
    ['NUMERIC NOINDEX', 'b d a c', 'a b d c'],
    ['TEXT', 'a b d c', 'b d a c'],
    ['TAG SORTABLE', 'a b d c', 'b d a c'],
  ] as const) {
    it(`by ${type} has equal values by key, and missing ones last`, () => {
      const harness = open({ sizes });
      harness.create('index', `SCHEMA f ${type}`);
      for (const line of ['d f 9', 'c other 1', 'b f 9', 'a f 10']) {
        harness.run('HSET', ...line.split(' '));
      }
      assert.deepEqual(harness.keysOf('index', '*', 'SORTBY', 'f'), ascending.split(' '));
      assert.deepEqual(harness.keysOf('index', '*', 'SORTBY', 'f', 'DESC'), descending.split(' '));
    });
  }

  it('ignores case in a sortable field, unless it has UNF', () => {
    const harness = open();
    harness.create('index', 'SCHEMA f TEXT SORTABLE f AS raw TEXT SORTABLE UNF');
    harness.run('HSET', '1', 'f', 'apple');
    harness.run('HSET', '2', 'f', 'Pear');
    const sortedBy = (name: string) => harness.keysOf('index', '*', 'SORTBY', name, 'WITHSORTKEYS');
    assert.deepEqual(sortedBy('f'), ['1', '$apple', '2', '$pear']);
    assert.deepEqual(sortedBy('raw'), ['2', '$Pear', '1', '$apple']);
  });

  it('is divided into pages without gaps, each with the total', () => {
    const harness = open({ sizes });
    harness.create('index', 'SCHEMA n NUMERIC');
    fill(harness, 10, (at) => ['n', String(at % 3)]);
    const pageAt = (offset: number) =>
      harness.query(...`FT.SEARCH index * NOCONTENT SORTBY n LIMIT ${offset} 4`.split(' '));
    const expected = (...numbers: number[]): ShownReply => [10, ...numbers.map((n) => `doc:${n}`)];
    assert.deepEqual([0, 4, 8, 12].map(pageAt), [
      expected(0, 3, 6, 9),
      expected(1, 4, 7, 2),
      expected(5, 8),
      expected(),
    ]);
  });

  it('orders at most 100,000 hits [slow]', () => {
    const harness = open();
    harness.create('index', 'SCHEMA n NUMERIC');
    fill(harness, 100_001);
    const page = (...limit: string[]) => harness.keysOf('index', '*', 'LIMIT', ...limit);
    assert.match(String(page('100000', '1')), /^-A query can order at most 100000 hits/);
    const all = page('0', '100000') as string[];
    assert.deepEqual([all.length, all[0], all.at(-1)], [100_000, 'doc:0', 'doc:99998']);
  });
});
