import assert from 'node:assert/strict';
import type { ShownReply } from '../machine-fixture.js';
import type { EngineHarness } from './engine-fixture.js';
import { turnUntil, useEngines } from './requests.js';

function vectorOf(...elements: number[]): Buffer {
  return Buffer.from(Float32Array.from(elements).buffer);
}

/** The number of documents, and the number, reason and key of failures. */
function countsOf(harness: EngineHarness): ShownReply[] {
  const info = harness.query('FT.INFO', 'index') as ShownReply[];
  const fieldOf = (name: string) => info[info.indexOf(`+${name}`) + 1]!;
  const errors = fieldOf('Index Errors') as ShownReply[];
  return [fieldOf('num_docs'), errors[1]!, errors[3]!, errors[5]!];
}

describe('An index of JSON documents', () => {
  const open = useEngines();
  const schema =
    'ON JSON SCHEMA $.name AS name TEXT $.tags AS tags TAG $.items[*].price AS price NUMERIC ' +
    '$.sold AS sold TAG INDEXMISSING $.place AS place GEO ' +
    '$.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
  const first = {
    name: 'red "apple"',
    tags: ['fruit', 'a,b'],
    items: [{ price: 1 }, { price: 7.5 }],
    sold: true,
    place: '13.4,52.5',
    v: [1, 0],
  };

  function filled(): EngineHarness {
    const harness = open();
    harness.create('index', schema);
    harness.run('JSON.SET', 'a', '$', JSON.stringify(first));
    harness.run('JSON.SET', 'b', '$', '{"name":"pear","tags":"fruit","sold":null,"v":[0,3]}');
    harness.run('HSET', 'hash', 'name', 'apple');
    return harness;
  }

  it('finds every value that a path selects, and no hashes', () => {
    const harness = filled();
    for (const [query, keys] of Object.entries({
      '*': ['a', 'b'],
      apple: ['a'],
      '@tags:{fruit}': ['a', 'b'],
      '@tags:{a\\,b}': ['a'],
      '@price:[7 8]': ['a'],
      '@price:[2 7]': [],
      '@sold:{true}': ['a'],
      'ismissing(@sold)': [],
      '@place:[13.4 52.6 12 km]': ['a'],
      '@place:[13.4 52.6 11 km]': [],
    })) {
      assert.deepEqual(harness.keysOf('index', query), keys, query);
    }
  });

  it('follows changes of a part of a document', () => {
    const harness = filled();
    assert.deepEqual(harness.keysOf('index', '@price:[1 1]'), ['a']);
    harness.run('JSON.NUMINCRBY', 'a', '$.items[0].price', '1');
    harness.run('JSON.ARRAPPEND', 'a', '$.tags', '"new"');
    harness.run('JSON.DEL', 'b', '$.tags');
    assert.deepEqual(harness.keysOf('index', '@price:[1 1]'), []);
    assert.deepEqual(harness.keysOf('index', '@tags:{fruit} @tags:{new} @price:[2 2]'), ['a']);
    assert.deepEqual(harness.query('FT.TAGVALS', 'index', 'tags'), ['a,b', 'fruit', 'new']);
  });

  it('returns the document, its first values, or from dialect 3 on all of them', () => {
    const harness = filled();
    const fieldsOf = (...options: string[]) =>
      (harness.query('FT.SEARCH', 'index', 'apple', ...options) as ShownReply[])[2];
    const named = 'RETURN 7 name price $.sold AS s $.items[0] $.none'.split(' ');
    assert.deepEqual(fieldsOf(), ['$', JSON.stringify(first)]);
    assert.deepEqual(fieldsOf('DIALECT', '3'), ['$', JSON.stringify([first])]);
    assert.deepEqual(fieldsOf(...named), [
      ...['name', 'red "apple"', 'price', '1'],
      ...['s', '1', '$.items[0]', '{"price":1}'],
    ]);
    assert.deepEqual(fieldsOf(...named, 'DIALECT', '3'), [
      ...['name', '["red \\"apple\\""]', 'price', '[1,7.5]'],
      ...['s', '[true]', '$.items[0]', '[{"price":1}]'],
    ]);
  });

  it('returns the distances of the nearest documents', () => {
    const options = ['PARAMS', '2', 'q', vectorOf(0, 2), 'RETURN', '1', 'd', 'DIALECT', '2'];
    const reply = filled().query('FT.SEARCH', 'index', '*=>[KNN 2 @v $q AS d]', ...options);
    assert.deepEqual(reply, [2, 'b', ['d', '1'], 'a', ['d', '5']]);
  });

  it('returns a large document as it was when it matched', () => {
    const harness = open({ yieldsMax: 1 });
    const text = JSON.stringify({ name: 'apple', rest: Array.from({ length: 20_000 }, () => 1) });
    harness.create('index', schema);
    harness.run('JSON.SET', 'a', '$', text);
    harness.settle();
    const asked = harness.ask(['FT.SEARCH', 'index', 'apple']);
    turnUntil(harness, () => harness.engine.statistics.runningCount === 1);
    harness.run('JSON.SET', 'a', '$.name', '"pear"');
    harness.run('JSON.ARRAPPEND', 'a', '$.rest', '2');
    harness.settle();
    assert.deepEqual(asked.reply, [1, 'a', ['$', text]]);
  });

  it('leaves out a document with a value of another type', () => {
    const harness = filled();
    harness.run('JSON.SET', 'a', '$.name', '5');
    const reason = 'Invalid JSON type for the TEXT field name: 5';
    assert.deepEqual(countsOf(harness), [1, 1, reason, 'a']);
  });
});

describe('An index of hashes', () => {
  const open = useEngines();
  const schema =
    'SCHEMA t TEXT n NUMERIC g GEO v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';

  for (const [what, field, value, reason] of [
    ['a number that is none', 'n', 'x', /Invalid numeric value/],
    ['a place that is not on the map', 'g', '0,89', /Invalid geo string/],
    ['a vector of another length', 'v', vectorOf(1), /vector/i],
    ['a vector with NaN', 'v', vectorOf(1, Number.NaN), /vector/i],
    ['more than 4 MiB', 't', Buffer.alloc(2 ** 22 + 1), /more than 4 MiB/],
  ] as const) {
    it(`names a key with ${what} until that is corrected`, () => {
      const harness = open();
      harness.create('index', schema);
      for (const key of ['good', 'bad']) harness.run('HSET', key, 't', 'apple', 'other', 'x');
      assert.deepEqual(countsOf(harness), [2, 0, 'N/A', 'N/A']);
      harness.run('HSET', 'bad', field, value);
      const [count, failures, text, key] = countsOf(harness);
      assert.deepEqual([count, failures, key], [1, 1, 'bad']);
      assert.match(String(text), reason);
      assert.deepEqual(harness.keysOf('index', '*'), ['good']);
      harness.run('HDEL', 'bad', field);
      assert.deepEqual(countsOf(harness), [2, 0, 'N/A', 'N/A']);
    });
  }

  it('has the keys that have one of its prefixes and pass its FILTER', () => {
    const harness = open();
    harness.create('index', 'PREFIX 3 ab a c FILTER @n>1 SCHEMA n NUMERIC');
    for (const key of ['a', 'abc', 'b', 'c']) harness.run('HSET', key, 'n', '2');
    assert.deepEqual(harness.keysOf('index', '*'), ['a', 'abc', 'c']);
    harness.run('HSET', 'c', 'n', '1');
    assert.deepEqual(harness.keysOf('index', '-@n:[5 5]'), ['a', 'abc']);
    assert.deepEqual(countsOf(harness), [2, 0, 'N/A', 'N/A']);
  });

  it('tells more than 16 text fields apart', () => {
    const harness = open();
    const names = Array.from({ length: 40 }, (_, at) => `f${at}`);
    harness.create('index', `SCHEMA ${names.map((name) => `${name} TEXT`).join(' ')}`);
    for (const name of names) harness.run('HSET', name, name, 'red apples');
    for (const query of ['apple', 'app*', '"red apples"']) {
      assert.deepEqual(harness.keysOf('index', `@f17:${query}`), ['f17']);
      assert.deepEqual(harness.keysOf('index', `@f1|f33:${query}`), ['f1', 'f33']);
    }
  });
});
