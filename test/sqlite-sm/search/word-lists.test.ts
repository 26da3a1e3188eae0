import assert from 'node:assert/strict';
import { argsOfChange, membership } from '../../../sqlite-sm/internal.js';
import type { EngineHarness } from './engine-fixture.js';
import { useEngines } from './requests.js';
import { ask, found, store } from './utf8-fixture.js';

function addSynonyms(harness: EngineHarness, group: string, terms: string[]) {
  const words = terms.map((term) => membership(term, group));
  return harness.run(...argsOfChange({ kind: 'addSynonyms', id: 'i', name: 'i', words }));
}

function changeDictionary(harness: EngineHarness, words: string[], isAdding = true, db = 0) {
  return harness.runIn(
    db,
    ...argsOfChange({ kind: isAdding ? 'addWords' : 'removeWords', name: 'd', words }),
  );
}

const numbered = (count: number, prefix: string) =>
  Array.from({ length: count }, (_, at) => prefix + at);

describe('Synonyms, dictionaries and spelling', () => {
  const open = useEngines();

  function filled() {
    const harness = open({ sizes: { segmentDocumentsMax: 2, backlogMax: 99 } });
    harness.create('i', 'SCHEMA t TEXT u TEXT');
    return store(harness, { a: 'boy toy', b: 'baby toy', c: 'child', d: 'young man' });
  }

  it('expand a word with the others of its groups, also after a restart', () => {
    const harness = filled();
    assert.equal(addSynonyms(harness, '1', ['boy', 'child', 'young man']), '+OK');
    addSynonyms(harness, '2', ['child', 'baby', 'baby']);
    harness.restart();
    assert.deepEqual(
      ['child', 'boy', '"child"', '@u:child'].map((query) => found(harness, query)),
      ['a b c d', 'a c d', 'c', ''],
    );
    assert.equal(found(harness, 'child', 'VERBATIM'), 'c');
    assert.deepEqual(ask(harness, 'FT.SEARCH', 'baby -toy', 'HIGHLIGHT')[2], ['t', '<b>child</b>']);
    const dump = ['baby', ['2'], 'boy', ['1'], 'child', ['1', '2'], 'young man', ['1']];
    assert.deepEqual(harness.query('FT.SYNDUMP', 'i'), dump);
  });

  it('take punctuation literally, and leave phrases out under SLOP', () => {
    const harness = store(filled(), { e: 'c\\+\\+ book', f: 'c book' });
    addSynonyms(harness, '1', ['cpp', 'c++', 'c plus plus']);
    for (const options of ['', 'SLOP 0']) assert.equal(found(harness, 'cpp book', options), 'e');
  });

  it('stay with an altered index, and go with a dropped one', () => {
    const harness = filled();
    addSynonyms(harness, '1', ['boy', 'child']);
    const { definition } = JSON.parse(String(harness.machine.packIndexes()))[0];
    harness.change({ kind: 'alter', id: 'i', newId: 'j', definition });
    assert.equal(found(harness, 'boy'), 'a c');
    assert.match(String(addSynonyms(harness, '1', ['x'])), /^-TRYAGAIN/);
    harness.change({ kind: 'drop', id: 'j', deletesDocuments: false });
    assert.equal(harness.machine.packIndexes(), undefined);
  });

  it('hold 100,000 synonyms, but expand a query only up to its limit [slow]', () => {
    const harness = filled();
    for (let at = 0; at < 10; at++)
      assert.equal(addSynonyms(harness, 'g', numbered(10_000, `w${at}x`)), '+OK');
    addSynonyms(harness, '1', ['boy', 'child']);
    assert.equal(found(harness, 'boy'), 'a c');
    assert.match(found(harness, 'w0x0'), /^-A query is limited to 10000 words/);
    assert.equal((harness.query('FT.SYNDUMP', 'i') as unknown[]).length, 2 * 100_002);
  });

  it('count the changed words of a dictionary, which belongs to its database', () => {
    const harness = open();
    assert.equal(changeDictionary(harness, ['c', 'a', 'c', '\xff']), 3);
    assert.equal(changeDictionary(harness, ['b', 'a']), 1);
    assert.equal(changeDictionary(harness, ['c', 'x'], false), 1);
    harness.run('SWAPDB', '0', '1');
    assert.deepEqual(harness.query('FT.DICTDUMP', 'd'), []);
    harness.run('FLUSHDB');
    harness.run('SWAPDB', '0', '1');
    assert.deepEqual(harness.query('FT.DICTDUMP', 'd'), ['a', 'b', '\xff']);
    harness.run('FLUSHALL');
    assert.equal(harness.machine.packIndexes(), undefined);
  });

  it('refuse more words than the limit, and store none of them', () => {
    const harness = open();
    assert.match(
      String(changeDictionary(harness, numbered(5001, 'w'), true, 16)),
      /^-.* 5000 words/,
    );
    assert.equal(changeDictionary(harness, numbered(5000, 'w'), true, 16), 5000);
  });

  it('take a whole list in one change, as a restore sends it [slow]', () => {
    const harness = open();
    assert.match(String(changeDictionary(harness, numbered(200_000, 'w'))), /^-.* 120000 words/);
    for (const isAdding of [true, false]) {
      assert.equal(changeDictionary(harness, numbered(120_000, 'w'), isAdding), 120_000);
    }
  });

  it('suggest the similar words of present documents, the most common first', () => {
    const harness = store(filled(), { e: 'joy' });
    harness.settle();
    harness.run('DEL', 'e');
    changeDictionary(harness, ['soy', 'toy', 'zzz']);
    const check = (query: string, options = '') => ask(harness, 'FT.SPELLCHECK', query, options);
    const common = [
      ['0.5', 'toy'],
      ['0.25', 'boy'],
    ];
    assert.deepEqual(check('the child joy bo* -chi'), [
      ['TERM', 'joy', common],
      ['TERM', 'chi', []],
    ]);
    assert.deepEqual(check('chi', 'DISTANCE 2'), [['TERM', 'chi', [['0.25', 'child']]]]);
    assert.deepEqual(check('@u:boy'), [['TERM', 'boy', []]]);
    assert.deepEqual(check('joy', 'TERMS INCLUDE d'), [['TERM', 'joy', [...common, ['0', 'soy']]]]);
    assert.deepEqual(check('soy', 'TERMS EXCLUDE d'), []);
    assert.equal(check('soy', 'TERMS EXCLUDE x'), '-Dict does not exist: x');
    assert.throws(() => check('soy', 'DISTANCE 5'), /Bad arguments for DISTANCE/);
  });

  it('limit the suggestions for 1,000 words with a distance of 4 [slow]', () => {
    const harness = store(filled(), { e: numbered(200, 'w').join(' ') });
    const reply = ask(harness, 'FT.SPELLCHECK', numbered(1000, 'x').join(' '), 'DISTANCE 4');
    assert.match(String(reply), /^-There are more than 100000 suggestions/);
  });
});
