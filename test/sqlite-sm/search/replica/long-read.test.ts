import assert from 'node:assert/strict';
import { Budget } from '../../../../sqlite-sm/base/budget.js';
import type { EngineHarness } from '../engine-fixture.js';
import { totalOf, turnUntil, useEngines } from '../requests.js';

const listOf = <Item>(length: number, itemOf: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => itemOf(at));

/** Runs all turns, and returns the most steps that one of them has spent. */
function longestTurn(harness: EngineHarness): number {
  const { noteWork } = Budget.prototype;
  let [spent, most] = [0, 0];
  Budget.prototype.noteWork = (steps) => {
    spent += steps;
  };
  try {
    for (; harness.turn(); spent = 0) most = Math.max(most, spent);
  } finally {
    Budget.prototype.noteWork = noteWork;
  }
  return most;
}

describe('A costly read of a JSON document', () => {
  const open = useEngines();
  const turnStepsMax = 110_000;
  const numbers = listOf(4000, (at) => at);
  const last = '$.a[?(@>=3999)]';

  function withDocument(a: unknown, schema = 'SCHEMA $.n AS n NUMERIC'): EngineHarness {
    const harness = open({ yieldsMax: 0 });
    harness.create('index', `ON JSON ${schema}`);
    harness.settle();
    harness.run('JSON.SET', 'doc', '$', JSON.stringify({ n: 1, a }));
    return harness;
  }

  const floats = listOf(10_000, (at) => (at + 0.5) / 7 + 0.01);
  for (const [name, path, value] of [
    ['a filter', last, numbers],
    ['pairs of values', '$[?(@[*]<@[*]||@==1)]', listOf(60, () => 1)],
    ['a descent', '$..n', listOf(8000, () => ({ b: 1 }))],
    ['a slice', '$.a[1::9000]', listOf(40_000, () => 1)],
    ['a comparison of arrays', '$[?(@==@)][0]', listOf(1000, (b) => ({ b }))],
    ['a regular expression', '$.a[?(@=~"a{50}b")]', [`${'a'.repeat(2000)}b`]],
    ['floats', '$.a', floats],
    ['a whole document of floats', '$', floats],
  ] as const) {
    it(`pauses within ${name}`, () => {
      const harness = withDocument(value);
      const asked = harness.ask(`FT.SEARCH index * RETURN 2 n ${path} DIALECT 3`.split(' '));
      assert(longestTurn(harness) < turnStepsMax);
      const expected = harness.run('JSON.GET', 'doc', path);
      assert.deepEqual(asked.reply, [1, 'doc', ['n', '[1]', path, expected]]);
    });
  }

  it('pauses while it parses a long path', () => {
    const harness = withDocument([]);
    harness.settle();
    const path = `$.none[?(${listOf(2000, () => '@.abcdefghijklmn').join('||')})]`;
    const asked = harness.ask(['FT.SEARCH', 'index', '*', 'RETURN', '1', path]);
    let turns = 0;
    while (harness.turn()) turns++;
    assert(turns > 60);
    assert.deepEqual(asked.reply, [1, 'doc', []]);
  });

  it('pauses in the indexer, in SORTBY and in LOAD', () => {
    const harness = withDocument(
      numbers,
      `SCHEMA ${last} AS x NUMERIC ${last} AS y NUMERIC NOINDEX`,
    );
    harness.run('JSON.SET', 'other', '$', '{"a":[5000]}');
    const sorted = harness.ask('FT.SEARCH index * NOCONTENT SORTBY y'.split(' '));
    const loaded = harness.ask(['FT.AGGREGATE', 'index', '@x:[0 4000]', 'LOAD', '1', 'y']);
    assert(longestTurn(harness) < turnStepsMax);
    assert.deepEqual(sorted.reply, [2, 'doc', 'other']);
    assert.deepEqual(loaded.reply, [1, ['y', '3999']]);
  });

  it('pauses in the filter of an index that is dropped with its documents', () => {
    const harness = withDocument(numbers, `FILTER @x==3999 SCHEMA ${last} AS x NUMERIC`);
    harness.run('JSON.SET', 'other', '$', JSON.stringify({ a: [5000, ...numbers] }));
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: true });
    assert(longestTurn(harness) < turnStepsMax);
    assert.deepEqual(harness.run('KEYS', '*'), ['other']);
  });

  it('makes a query wait for the document that the indexer is reading', () => {
    const harness = withDocument(numbers, `SCHEMA ${last} AS x NUMERIC`);
    harness.turn();
    assert.equal(totalOf(harness, '@x:[3999 3999]'), 1);
  });

  for (const [form, padding] of [
    ['packed', 0],
    ['large', 40_000],
  ] as const) {
    it(`sees a ${form} document as it was, while it changes in every pause`, () => {
      const harness = withDocument([...numbers, 'x'.repeat(padding)]);
      const asked = harness.ask(['FT.SEARCH', 'index', '*', 'RETURN', '1', last]);
      turnUntil(harness, () => harness.engine.statistics.runningCount === 1);
      while (asked.reply === undefined) {
        harness.run('JSON.NUMINCRBY', 'doc', '$.a[3999]', '1');
        harness.turn();
      }
      assert.deepEqual(asked.reply, [1, 'doc', [last, '3999']]);
    });
  }

  it('shares a regular expression with the commands that run in its pauses', () => {
    const [path, text] = ['$.a[?(@=~"^(xa*b|ya*c)")]', `x${'a'.repeat(20_000)}b`];
    const harness = withDocument([text]);
    harness.run('JSON.SET', 'other', '$', '{"a":["yaa"]}');
    const asked = harness.ask(['FT.SEARCH', 'index', '@n:[1 1]', 'RETURN', '1', path]);
    for (let turn = 0; turn < 100; turn++) {
      harness.turn();
      assert.equal(harness.run('JSON.GET', 'other', path), '[]');
    }
    assert.deepEqual(asked.reply, [1, 'doc', [path, text]]);
  });
});
