import assert from 'node:assert/strict';
import { argumentsOfDefinition } from '../../../sqlite-sm/search/schema/from-definition.js';
import type { EngineHarness } from './engine-fixture.js';
import { definitionOf } from './query-fixture.js';
import { useEngines } from './requests.js';

const square = (size: number) => `POLYGON((0 0, 0 ${size}, ${size} ${size}, ${size} 0, 0 0))`;

describe('GEOSHAPE', () => {
  const open = useEngines();
  const find = (harness: EngineHarness, query: string, shape = square(15)) =>
    String(harness.keysOf('index', query, 'PARAMS', '2', 'q', shape));

  function filled(): EngineHarness {
    const harness = open();
    harness.create('index', 'SCHEMA s GEOSHAPE FLAT INDEXMISSING g TAG p GEO');
    harness.run('HSET', 'small', 's', square(10), 'g', 'x');
    harness.run('HSET', 'none', 'g', 'x');
    harness.run('HSET', 'large', 's', square(20));
    harness.run('HSET', 'far', 's', 'POINT(30 30)');
    harness.run('HSET', 'invalid', 's', 'POINT(1)', 'g', 'x');
    return harness;
  }

  for (const [query, expected] of [
    ['@s:[WITHIN $q]', 'small'],
    ['@s:[contains $q]', 'large'],
    ['@s:[INTERSECTS $q]', 'large,small'],
    ['@s:[DISJOINT $q]', 'far'],
    ['-@s:[INTERSECTS $q]', 'far,none'],
    ['@g:{x} @s:[INTERSECTS $q]', 'small'],
    ['ismissing(@s)', 'none'],
  ] as const) {
    it(`finds ${query}`, () => assert.equal(find(filled(), query), expected));
  }

  it('follows changes, and reports invalid shapes', () => {
    const harness = filled();
    harness.settle();
    harness.run('HSET', 'far', 's', 'POINT(1 1)');
    harness.run('DEL', 'small');
    assert.equal(find(harness, '@s:[WITHIN $q]'), 'far');
    assert.match(JSON.stringify(harness.query('FT.INFO', 'index')), /Invalid geoshape/);
  });

  it('is saved in segments, beside numbers, payloads and vectors', () => {
    const harness = open({ sizes: { segmentDocumentsMax: 4, backlogMax: 99 } });
    const vector = 'v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
    harness.create('index', `PAYLOAD_FIELD n SCHEMA n NUMERIC s GEOSHAPE FLAT ${vector}`);
    for (let at = 1; at < 10; at++) {
      harness.run('HSET', `k${at}`, 'n', `${at}`, 's', square(at), 'v', '>>>>');
    }
    harness.settle();
    harness.restart();
    const options = ['WITHPAYLOADS', 'PARAMS', '2', 'q', square(5)];
    assert.equal(
      String(harness.keysOf('index', '@s:[WITHIN $q] @n:[4 9]', ...options)),
      'k4,4,k5,5',
    );
  });

  it('takes one string of a JSON document', () => {
    const harness = open();
    harness.create('index', 'ON JSON SCHEMA $.s AS s GEOSHAPE FLAT');
    const values = { a: 'POINT(1 1)', b: null, c: 7, d: ['POINT(1 1)', 'POINT(2 2)'] };
    for (const [key, s] of Object.entries(values)) {
      harness.run('JSON.SET', key, '$', JSON.stringify({ s }));
    }
    assert.equal(find(harness, '@s:[WITHIN $q]'), 'a');
    assert.equal(find(harness, '*'), 'a,b');
  });

  it('refuses bad queries', () => {
    const harness = filled();
    assert.match(find(harness, '@p:[WITHIN $q]'), /Expected a GEOSHAPE field/);
    assert.match(find(harness, '@s:[1 2 3 km]'), /Expected a GEO field/);
    assert.match(find(harness, '@s:[WITHIN q]'), /Syntax error/);
    assert.match(find(harness, '@s:[WITHIN $q]', 'POINT'), /Invalid geoshape/);
    assert.match(find(harness, '@s:[WITHIN $q]'.repeat(17)), /limited to 16 shapes/);
    assert.match(String(harness.query('FT.SEARCH', 'index', '@s:[WITHIN $q]')), /DIALECT 2/);
  });

  it('is in the arguments from which an undo creates the index', () => {
    const definition = definitionOf('PAYLOAD_FIELD p SCHEMA s AS t GEOSHAPE FLAT NOINDEX');
    assert.deepEqual(definitionOf(argumentsOfDefinition(definition)), definition);
  });
});
