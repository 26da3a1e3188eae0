import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { GroupPart } from '../../../../sqlite-sm/search/aggregate/group-part.js';
import { mergeParts, nearestRows } from '../../../../sqlite-sm/search/aggregate/merge.js';
import { hash, hashIndex, json, jsonIndex } from './documents.js';
import { aggregate, dealt, partOf, requestOf, shownRows } from './run.js';

const documents = [
  hash('a', { n: '10', tag: 'x', heading: 'Pear', note: 'p,q' }),
  hash('b', { n: '3.0', tag: 'y', heading: 'apple', note: 'q' }),
  hash('c', { n: '8', tag: 'x', heading: 'Apple', note: '' }),
  hash('d', { n: '3', tag: 'x' }),
  hash('e', { tag: 'y' }),
  hash('f', { n: '-1' }),
];
const many = Array.from({ length: 2000 }, (_, n) => hash(`k${n}`, { n: `${n}`, tag: `${n % 2}` }));

/** With any number of groups, one of which is empty. */
function gives(line: string, expected: readonly unknown[]): void {
  for (const groups of [
    [documents],
    dealt(documents, 1),
    dealt(documents, 3),
    dealt(documents, 7),
  ]) {
    assert.deepEqual(aggregate(line, groups), expected, `${line} in ${groups.length} groups`);
  }
}

function reduces(reducer: string, expected: unknown): void {
  gives(`LOAD 1 note GROUPBY 0 REDUCE ${reducer} AS r`, [1, { r: expected }]);
}

const keys = (letters: string) => [...letters].map((__key) => ({ __key }));

describe('LOAD', () => {
  const row = (line: string, at = 1) => aggregate(line, [[documents[at]!]])[1] as object;

  it('reads fields by name, in the order given, and leaves out missing ones', () => {
    assert.deepEqual(Object.entries(row('LOAD 7 note @title AS t @__key none n')), [
      ['note', 'q'],
      ['t', 'apple'],
      ['__key', 'b'],
      ['n', '3'],
    ]);
  });

  it('reads all fields of a hash, which steps may use and replace', () => {
    assert.deepEqual(row('LOAD * APPLY upper(@note) AS note APPLY @n+1'), {
      n: '3',
      tag: 'y',
      heading: 'apple',
      note: 'Q',
      '@n+1': '4',
    });
  });

  it('is implied for the schema, with sortable text in lower case', () => {
    assert.deepEqual(row('FILTER @tag=="x" SORTBY 1 @title', 0), { tag: 'x', title: 'pear' });
    assert.deepEqual(row('SORTBY 1 @title LOAD 1 title', 0), { title: 'Pear' });
    assert.throws(() => row('SORTBY 1 @note'), /Property `note` not loaded/);
  });

  it('is not needed for keys, scores and counts', () => {
    const needs = (line: string) => new GroupPart(requestOf(line), hashIndex, []).needsDocuments;
    assert(!needs('ADDSCORES LOAD 1 @__key SORTBY 1 @__score'));
    assert(!needs('LOAD * GROUPBY 0 REDUCE COUNT 0'));
    assert(needs('SORTBY 1 @n'));
  });

  describe('of JSON', () => {
    const members = { n: 1.5, tag: 'Ä"', list: ['b', 'a'], yes: true, no: null };
    const row = (line: string) => aggregate(line, [[json('j', members)]], jsonIndex)[1];

    it('gives the first value of a path', () => {
      assert.deepEqual(row('LOAD 8 tag list $.list $.yes $.no AS no $.none'), {
        tag: '\xc3\x84"',
        list: 'b',
        '$.list': '["b","a"]',
        '$.yes': '1',
        no: null,
      });
    });

    it('gives all values in dialect 3, and steps use the first', () => {
      assert.deepEqual(row('LOAD 2 list n APPLY @n*2 AS twice FILTER @list=="b" DIALECT 3'), {
        list: '["b","a"]',
        n: '[1.5]',
        twice: '3',
      });
      const all = aggregate('LOAD * DIALECT 3', [[json('j', { n: 1 })]], jsonIndex);
      assert.deepEqual(all, [1, { $: '[{"n":1}]' }]);
    });

    it('leaves only sortable fields to expressions after LOAD *', () => {
      assert.throws(() => row('LOAD * FILTER @n>0'), /Property `n` not loaded nor in pipeline/);
      assert.deepEqual(row('LOAD * FILTER exists(@tag) GROUPBY 1 @n'), { n: '1.5' });
    });
  });
});

describe('SORTBY and LIMIT', () => {
  const sortedKeys = (line: string, letters: string) =>
    gives(`${line} GROUPBY 1 @__key SORTBY 1 @__key`, [letters.length, ...keys(letters)]);

  it('put missing values last, and break ties by key', () => {
    const rows = { a: '10', b: '3', c: '8', d: '3', e: undefined, f: '-1' };
    const inOrder = (letters: string) =>
      keys(letters).map(({ __key }) => {
        const n = rows[__key as keyof typeof rows];
        return n === undefined ? { __key } : { __key, n };
      });
    gives('LOAD 1 __key SORTBY 1 @n', [6, ...inOrder('fbdcae')]);
    gives('LOAD 1 __key SORTBY 2 @n DESC LIMIT 0 99', [6, ...inOrder('acbdfe')]);
    gives('SORTBY 4 @n ASC @__key DESC LIMIT 1 2', [6, ...inOrder('db')]);
  });

  it('page the rows that MAX has left', () => {
    gives('SORTBY 1 @__key MAX 3 LIMIT 1 9', [6, ...keys('bc')]);
    gives('SORTBY 4 @__key DESC MAX 2', [6, ...keys('fe')]);
  });

  it('sort before a LIMIT that is written first', () => {
    gives('LIMIT 0 2 SORTBY 2 @__key DESC', [6, ...keys('fe')]);
    gives('SORTBY 1 @__key LIMIT 0 2 SORTBY 2 @__key DESC', [6, ...keys('ba')]);
  });

  it('run in their order with other steps', () => {
    sortedKeys('SORTBY 1 @n MAX 3 FILTER @n>0', 'bd');
    sortedKeys('SORTBY 1 @n FILTER exists(@title) LIMIT 0 2', 'bc');
    sortedKeys('SORTBY 2 @n DESC SORTBY 1 @tag MAX 2', 'ac');
  });

  it('give ten sorted rows unless MAX, LIMIT, GROUPBY or a cursor follows', () => {
    const count = (line: string) =>
      aggregate(`SORTBY 1 @n ${line}`, [many.slice(0, 30)]).length - 1;
    const lines = ['', 'MAX 12', 'LIMIT 0 20', 'GROUPBY 1 @n', 'WITHCURSOR'];
    assert.deepEqual(lines.map(count), [10, 12, 20, 30, 30]);
  });

  it('end the search unless the total is wanted', () => {
    const part = new GroupPart(requestOf('LIMIT 1 2'), hashIndex, []);
    assert.deepEqual(
      ['a', 'b', 'c'].map((key) => part.add(key, 1, [], undefined)),
      [true, true, false],
    );
    gives('LIMIT 1 2', [3, {}, {}]);
    gives('LIMIT 1 2 WITHCOUNT', [6, {}, {}]);
    gives('FILTER exists(@n) LIMIT 0 0', [5]);
    gives('LIMIT 0 4 GROUPBY 0 REDUCE COUNT 0 AS count', [1, { count: '4' }]);
  });
});

describe('GROUPBY', () => {
  it('groups equal values, and missing ones as null', () => {
    gives('GROUPBY 1 @tag REDUCE COUNT 0 AS c SORTBY 2 @c DESC', [
      3,
      { tag: 'x', c: '3' },
      { tag: 'y', c: '2' },
      { tag: null, c: '1' },
    ]);
    gives('GROUPBY 2 @n @tag GROUPBY 1 @n GROUPBY 0 REDUCE COUNT 0 AS c', [1, { c: '5' }]);
    gives('FILTER 0 GROUPBY 0 REDUCE COUNT 0', [0]);
  });

  it('tells long values apart', () => {
    const long = [1, 2, 1].map((last, at) => hash(`${at}`, { tag: `${'x'.repeat(300)}${last}` }));
    assert.equal(aggregate('GROUPBY 1 @tag', dealt(long, 2))[0], 2);
  });

  it('puts a row into the group of each item of a list', () => {
    const split = 'LOAD 1 note FILTER exists(@note) APPLY split(@note) AS w';
    gives(`${split} GROUPBY 1 @w REDUCE TOLIST 1 @__key AS in SORTBY 1 @w`, [
      3,
      { w: 'p', in: ['a'] },
      { w: 'q', in: ['a', 'b'] },
      { w: null, in: ['c'] },
    ]);
    gives(`${split} APPLY @w AS v GROUPBY 2 @w @v LIMIT 0 0`, [5]);
  });

  it('reduces numbers', () => {
    reduces('SUM 1 @n', '23');
    reduces('AVG 1 n', '4.6');
    reduces('MIN 1 @n', '-1');
    reduces('MAX 1 @n', '10');
    reduces('STDDEV 1 @n', '4.3931765273');
    for (const [share, value] of [
      [0, -1],
      [0.5, 3],
      [0.8, 8],
      [1, 10],
    ]) {
      reduces(`QUANTILE 2 @n ${share}`, `${value}`);
    }
    const percent = aggregate('GROUPBY 0 REDUCE QUANTILE 2 @n 0.07 AS q', [many.slice(1, 101)]);
    assert.deepEqual(percent, [1, { q: '7' }]);
  });

  it('reduces no values', () => {
    const reducers = ['SUM', 'MIN', 'MAX'].map((name) => `REDUCE ${name} 1 @n AS ${name}`);
    gives(`FILTER !exists(@n) GROUPBY 0 ${reducers.join(' ')}`, [
      1,
      { SUM: 'nan', MIN: 'inf', MAX: '-inf' },
    ]);
  });

  it('takes the first value in dialect 3 while one Raft group has an older apply version', () => {
    const request = requestOf('GROUPBY 1 @n REDUCE COUNT 0 AS c DIALECT 3');
    const parts = [jsonIndex, { ...jsonIndex, isLegacy: true as const }].map((index, at) =>
      partOf(new GroupPart(request, index, []), [json(`k${at}`, { n: 5 })]),
    );
    const { rows } = finish(mergeParts(request, parts, undefined));
    assert.deepEqual(shownRows(rows), [{ n: '5', c: '2' }]);
  });

  it('reduces strings', () => {
    reduces('SUM 1 @tag', 'nan');
    reduces('AVG 1 @tag', 'nan');
    reduces('MAX 1 @tag', 'y');
    reduces('MIN 1 @title', 'apple');
    reduces('COUNT_DISTINCT 1 @title', '2');
    reduces('COUNT_DISTINCTISH 1 @n', '4');
    reduces('TOLIST 1 @n', ['-1', '3', '8', '10']);
  });

  it('finds the first value by a property, by SORTBY, or by key', () => {
    reduces('FIRST_VALUE 1 @n', '10');
    reduces('FIRST_VALUE 3 @__key BY @title', 'b');
    reduces('FIRST_VALUE 4 @__key BY @tag DESC', 'b');
    reduces('FIRST_VALUE 4 @tag BY @n ASC', null);
    gives('SORTBY 1 @n GROUPBY 0 REDUCE FIRST_VALUE 1 @__key AS r', [1, { r: 'f' }]);
  });

  it('samples evenly', () => {
    const line = 'GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 400 AS r';
    const [, row] = aggregate(line, dealt(many, 3));
    const sample = (row as { r: string[] }).r.map(Number);
    assert.equal(new Set(sample).size, 400);
    for (let quarter = 0; quarter < 4; quarter++) {
      const { length } = sample.filter((n) => Math.floor(n / 500) === quarter);
      assert(length > 70 && length < 130, `${length} of quarter ${quarter}`);
    }
  });

  it('names results as Redis does', () => {
    gives('GROUPBY 0 REDUCE COUNT 0 REDUCE QUANTILE 2 @n 0.5', [
      1,
      { __generated_aliascount: '6', '__generated_aliasquantilen,0.5': '3' },
    ]);
  });
});

describe('Parts of an aggregation', () => {
  it('are small if a step can run in the group', () => {
    const bytes = (line: string) =>
      Buffer.concat(partOf(new GroupPart(requestOf(line), hashIndex, []), many)).length;
    assert(bytes('LOAD 1 n') > 20_000);
    for (const line of [
      'FILTER @n<5',
      'GROUPBY 1 @tag REDUCE AVG 1 @n REDUCE STDDEV 1 @n REDUCE FIRST_VALUE 1 @n',
      'SORTBY 1 @n APPLY @n AS m LIMIT 2 3',
      'LOAD 1 n LIMIT 0 5 WITHCOUNT',
    ]) {
      assert(bytes(line) < 300, line);
    }
  });

  /** A hit is a document's position, and its distance. */
  function nearest(line: string, groups: readonly (readonly [number, number][])[], keeps?: number) {
    const request = requestOf(line);
    const parts = groups.map((hits) => {
      const part = new GroupPart(request, hashIndex, ['dist']);
      if (keeps !== undefined) part.keepAllRows();
      for (const [at, distance] of hits) {
        part.add(documents[at]!.key, at, [distance], part.load(documents[at]!));
      }
      return finish(part.finish());
    });
    const choice = keeps === undefined ? undefined : nearestRows(keeps);
    return shownRows(finish(mergeParts(request, parts, choice)).rows);
  }
  const hits: [number, number][][] = [
    [
      [3, 0.5],
      [0, 0.25],
      [4, 1],
    ],
    [
      [2, 0.5],
      [1, 0.125],
    ],
  ];

  it('let only the nearest of all groups into the pipeline', () => {
    assert.deepEqual(nearest('LOAD 1 __key FILTER @tag=="x" LIMIT 0 9', hits, 3), [
      { dist: '0.25', __key: 'a', tag: 'x' },
      { dist: '0.5', __key: 'c', tag: 'x' },
    ]);
  });

  it("run the pipelines of RedisVL's router and hybrid query", () => {
    const router =
      'SCORER TFIDF DIALECT 2 GROUPBY 1 @tag REDUCE AVG 1 dist AS d SORTBY 1 @d MAX 2 ' +
      "FILTER (@tag=='x'&&@d<0.3)||(@tag=='y'&&@d<0.6)";
    assert.deepEqual(nearest(router, hits), [{ tag: 'y', d: '0.5625' }]);
    const hybrid =
      'SCORER BM25STD ADDSCORES LOAD 1 title DIALECT 2 APPLY (2-@dist)/2 AS v ' +
      'APPLY 0.5*@__score+0.5*@v AS h SORTBY 2 @h DESC MAX 1';
    assert.deepEqual(nearest(hybrid, hits, 3), [
      { dist: '0.5', __score: '2', title: 'Apple', v: '0.75', h: '1.375' },
    ]);
  });

  it('must have the same columns', () => {
    const request = requestOf('LOAD 1 n');
    const parts = [[], ['dist']].map((names) =>
      partOf(new GroupPart(request, hashIndex, names), []),
    );
    assert.throws(() => finish(mergeParts(request, parts, undefined)), /index has changed/);
  });
});
