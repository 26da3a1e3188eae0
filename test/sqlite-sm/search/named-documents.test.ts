import assert from 'node:assert/strict';
import { fill, turnUntil, useEngines } from './requests.js';

describe('Documents by their keys', () => {
  const open = useEngines();

  function filled(count = 20, yieldsMax = 1000) {
    const harness = open({ sizes: { segmentDocumentsMax: 8, backlogMax: 10_000 }, yieldsMax });
    harness.create('index', ['PREFIX', '1', 'doc:', 'FILTER', '@n!=7', 'SCHEMA', 'n', 'NUMERIC']);
    fill(harness, count);
    return harness;
  }

  it('come in the order of FT.MGET, with nil for a key that is not indexed', () => {
    const harness = filled();
    harness.run('HSET', 'other', 'n', '1');
    harness.run('HSET', 'doc:8', 'n', 'no number');
    harness.run('SET', 'doc:9', 'string');
    harness.run('HSET', 'doc:2', 'extra', 'x');
    const found = ['doc:19', 'doc:2', 'doc:19'];
    const missing = ['other', 'doc:7', 'doc:8', 'doc:9', 'doc:20'];
    assert.deepEqual(harness.query('FT.MGET', 'index', ...found, ...missing), [
      ['n', '19'],
      ['n', '2', 'extra', 'x'],
      ['n', '19'],
      ...missing.map(() => null),
    ]);
    assert.deepEqual(harness.query('FT.GET', 'index', 'doc:3'), ['n', '3']);
    assert.equal(harness.query('FT.GET', 'index', 'other'), null);
    assert.equal(harness.query('FT.GET', 'none', 'doc:3'), '-none: no such index');
  });

  it('restrict a search with INKEYS', () => {
    const keys = ['doc:1', 'doc:12', 'doc:19', 'doc:7', 'nothing'];
    const harness = filled();
    const keysOf = (query: string) => harness.keysOf('index', query, 'INKEYS', '5', ...keys);
    assert.deepEqual(keysOf('*'), ['doc:1', 'doc:12', 'doc:19']);
    assert.deepEqual(keysOf('@n:[2 +inf]'), ['doc:12', 'doc:19']);
    assert.deepEqual(keysOf('-@n:[12 12]'), ['doc:1', 'doc:19']);
  });

  it('are those of the moment of the query, although their segments are replaced meanwhile', () => {
    const harness = filled(20, 1);
    harness.settle();
    // These take the query many turns, in which the indexer goes on.
    const absent = Array.from({ length: 16_000 }, (_, at) => `absent:${at}`);
    const keys = [...absent, 'doc:0', 'doc:1', 'doc:19', 'doc:new'];
    const asked = [
      harness.ask(['FT.MGET', 'index', ...keys]),
      harness.ask(['FT.SEARCH', 'index', '*', 'NOCONTENT', 'INKEYS', `${keys.length}`, ...keys]),
    ];
    for (let turn = 0; turn < 10; turn++) harness.turn();
    harness.run('DEL', ...Array.from({ length: 8 }, (_, at) => `doc:${at}`));
    for (const key of ['doc:19', 'doc:1', 'doc:new']) harness.run('HSET', key, 'n', '99');
    turnUntil(harness, () => asked.every(({ reply }) => reply !== undefined));
    const last = (asked[0]!.reply as unknown[]).slice(absent.length);
    assert.deepEqual(last, [['n', '0'], ['n', '1'], ['n', '19'], null]);
    assert.deepEqual(asked[1]!.reply, [3, 'doc:0', 'doc:1', 'doc:19']);
  });
});
