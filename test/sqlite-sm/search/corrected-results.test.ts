// Each case has two expectations: that of apply version 15, and that from 16 on.

import assert from 'node:assert/strict';
import type { EngineHarness } from './engine-fixture.js';
import { useEngines } from './requests.js';

describe('The results of a search before and from apply version 16', () => {
  const open = useEngines();

  /** The documents get the keys a, b and so on. A string is JSON, and an array is a hash. */
  function resultsOf<Result>(
    schema: string,
    documents: readonly (string | readonly string[])[],
    ask: (harness: EngineHarness) => Result,
  ): Result[] {
    const harness = open({ sizes: { segmentDocumentsMax: 2, backlogMax: 99 } }, {}, 15);
    harness.create('i', schema);
    for (const [at, document] of documents.entries()) {
      const key = 'abcdefgh'[at]!;
      if (typeof document === 'string') harness.run('JSON.SET', key, '$', document);
      else harness.run('HSET', key, ...document.map((text) => Buffer.from(text)));
    }
    const before = ask(harness);
    harness.raiseVersion();
    const after = ask(harness);
    harness.restart();
    assert.deepEqual(ask(harness), after);
    return [before, after];
  }

  const search =
    (...args: string[]) =>
    (harness: EngineHarness) =>
      (harness.query('FT.SEARCH', 'i', ...args.map((text) => Buffer.from(text))) as unknown[])
        .slice(1)
        .flat()
        .join(' ');
  const keys = (...args: string[]) => search(...args, 'NOCONTENT', 'DIALECT', '2');

  it('leave out the temporary keys of an undo', () => {
    const results = resultsOf('SCHEMA t TAG', [['t', 'x']], (harness) => {
      harness.run('HSET', 'holt-undo-staging:1', 't', 'x');
      return keys('@t:{x}')(harness);
    });
    assert.deepEqual(results, ['a holt-undo-staging:1', 'a']);
  });

  for (const [filter, ...expected] of [
    ['@x==1||@y==1', 'a', 'a b'],
    ['(@x>0&&@y>0)||startswith(@y,"1")', '', 'b'],
    ['!(@x==1)', '', 'b'],
    ['case(@x==1,0,1)', '', 'b'],
    ['@x!=2', 'a', 'a'],
  ]) {
    it(`with a missing field in FILTER ${filter}`, () => {
      const documents = ['x', 'y'].map((field) => [field, '1']);
      assert.deepEqual(
        resultsOf(`FILTER ${filter} SCHEMA x NUMERIC`, documents, keys('*')),
        expected,
      );
    });
  }

  for (const [query, value, ...expected] of [
    ['@g:{$p}', 'kim\\@example\\.org', '', 'a'],
    ['@g:{$p}', 'kim@example.org', 'a', 'a'],
    ['@g:{$p*}', 'kim\\@ex', '', 'a'],
    ['@g:{$p}', 'c:\\new\\ dir', '', 'a'],
    ['@t:$p', 'e\\-mail', '', 'a'],
  ] as const) {
    it(`with the parameter ${value} in ${query}`, () => {
      const document = ['g', 'kim@example.org,c:\\new dir', 't', 'e\\-mail'];
      const ask = keys(query, 'PARAMS', '2', 'p', value);
      assert.deepEqual(resultsOf('SCHEMA g TAG t TEXT', [document], ask), expected);
    });
  }

  for (const [low, high, rounded] of [
    [0.01, 0.1, 0.125],
    [0.9, 1, 1],
    [10_000, 1_000_000, 8191.875],
  ] as const) {
    it(`with the weights ${low} and ${high}`, () => {
      const schema = `SCHEMA t TEXT WEIGHT ${low} u TEXT WEIGHT ${high}`;
      const documents = [
        ['t', 'red'],
        ['u', 'red'],
        ['t', 'red red', 'u', 'red'],
      ];
      // DISMAX is the sum of the weights.
      const [before, after] = resultsOf(
        schema,
        documents,
        keys('red', 'WITHSCORES', 'SCORER', 'DISMAX'),
      );
      assert(before!.includes(`a ${rounded} b ${rounded}`), before);
      const short = (text: string) =>
        text.replace(/[\d.]+/g, (each) => Number(each).toPrecision(6));
      assert.equal(short(after!), short(`c ${2 * low + high} b ${high} a ${low}`));
    });
  }

  it('with null and an empty array in a field with INDEXMISSING', () => {
    const documents = ['{"e":null}', '{"e":[]}', '{"e":[null]}', '{}'];
    for (const type of ['TAG', 'NUMERIC', 'TEXT SORTABLE']) {
      const schema = `ON JSON SCHEMA $.e AS e ${type} INDEXMISSING`;
      assert.deepEqual(resultsOf(schema, documents, keys('ismissing(@e)')), ['a b c d', 'd']);
    }
  });

  it('with several values in GROUPBY of dialect 3', () => {
    const documents = ['{"l":[10,1]}', '{"l":[9,2]}', '{"l":[10,1]}'];
    for (const start of ['', 'LIMIT 0 9 ']) {
      const steps = `${start}GROUPBY 1 @l REDUCE COUNT 0 AS n SORTBY 1 @l DIALECT 3`.split(' ');
      const ask = (harness: EngineHarness) =>
        String(harness.query('FT.AGGREGATE', 'i', '*', ...steps));
      assert.deepEqual(resultsOf('ON JSON SCHEMA $.l[*] AS l NUMERIC', documents, ask), [
        '2,l,9,n,1,l,10,n,2',
        '2,l,[9,2],n,1,l,[10,1],n,2',
      ]);
    }
  });

  for (const [json, ...expected] of [
    ['20.0', '20.0', '20'],
    ['-1e17', '-1e17', '-100000000000000000'],
    ['"20.0"', '20.0', '20.0'],
    ['0.1234567890123456', '0.1234567890123456', '0.1234567890123456'],
    ['1798704560396083501', '1798704560396083501', '1798704560396083501'],
  ]) {
    it(`with ${json} in RETURN`, () => {
      const results = resultsOf(
        'ON JSON SCHEMA $.n NUMERIC',
        [`{"p":${json}}`],
        search('*', 'RETURN', '1', '$.p'),
      );
      assert.deepEqual(
        results,
        expected.map((text) => `a $.p ${text}`),
      );
    });
  }

  it('with __key in RETURN', () => {
    assert.deepEqual(resultsOf('SCHEMA t TAG', [['t', 'x']], search('*', 'RETURN', '1', '__key')), [
      'a',
      'a __key a',
    ]);
    const renamed = search('*', 'RETURN', '3', '__key', 'AS', 'k', 'DIALECT', '3');
    assert.deepEqual(resultsOf('ON JSON SCHEMA $.t TAG', ['{}'], renamed), ['a', 'a k a']);
  });

  for (const [language, word, query, ...expected] of [
    ['russian', 'зелёный', 'зеленый', '', 'a'],
    ['russian', 'зеленый', 'зелёный', '', 'a'],
    ['french', 'aiguë', 'aigu', '', 'a'],
    ['finnish', '200', '2000', 'a', ''],
    ['danish', '0x0e00', '0x0e0', 'a', ''],
  ] as const) {
    it(`with the ${language} stem of ${word}`, () => {
      assert.deepEqual(
        resultsOf(`LANGUAGE ${language} SCHEMA t TEXT`, [['t', word]], keys(query)),
        expected,
      );
    });
  }
});
