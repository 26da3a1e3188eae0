import assert from 'node:assert/strict';
import { argsOfChange, membership } from '../../../sqlite-sm/internal.js';
import { useEngines } from './requests.js';
import { ask, found, store } from './utf8-fixture.js';

describe('The Unicode rules for words', () => {
  const open = useEngines();

  function indexed(text: string, options = 'WORDRULES UNICODE') {
    const harness = open();
    harness.create('i', `${options} SCHEMA t TEXT`);
    return store(harness, { a: text });
  }

  for (const [text, queries, language = 'english'] of [
    ['garden\nwindow\r\ndoor\fgate', ['garden', 'window', 'gate', '"garden window door"']],
    ['“Garden” chairs—tables… Lupo’s', ['garden', 'tables', 'lupo', 'Lupo’s', '«chairs»']],
    ['¿Dónde\u00a0está\u2009eso\u200bya', ['dónde', 'está', 'eso', 'ya', '"dónde está"']],
    ['Holt™ costs 5€🌷\ufe0fnow', ['holt', '5', '€', '🌷', 'now', '5€']],
    ['C:\\Users\\Kim \\\\host\\', ['users', 'kim', 'host', 'Users\\Kim', 'Users\\\\Kim']],
    ['\ufeffgar\u00adden', ['garden']],
    ['Straße ΟΔΟΣ ﬁle İzmir', ['STRASSE', 'οδος', 'file', 'izmir', 'straß*']],
    ['İzmir IŞIK IRMAK', ['izmir', 'ışık', 'ırmak', 'IRMAK', 'İZMİR'], 'turkish'],
    ['東\n京 garden\nwindow ¿qué', ['東京', 'window', 'qué'], 'japanese'],
  ] as const) {
    it(`find the words of ${JSON.stringify(text)}`, () => {
      const harness = indexed(text, `WORDRULES UNICODE LANGUAGE ${language}`);
      for (const query of queries) assert.equal(found(harness, query, 'VERBATIM'), 'a', query);
    });
  }

  it('do not change an index without them', () => {
    const harness = indexed('garden\nwindow “chairs” Straße', 'LANGUAGE english');
    const queries = ['garden', 'gardenwindow', 'chairs', '“chairs”', 'strasse'];
    assert.deepEqual(
      queries.map((query) => found(harness, query)),
      ['', 'a', '', 'a', ''],
    );
  });

  it('keep escapes, and bytes that are no UTF-8', () => {
    const harness = indexed('e\\-mail');
    harness.run('HSET', 'b', 't', Buffer.from('caf\xe9 x\xe2\x80', 'latin1'));
    assert.equal(found(harness, 'e\\-mail'), 'a');
    assert.equal(found(harness, 'mail'), '');
    assert.equal(found(harness, 'caf*'), 'b');
    assert.equal(found(harness, '—'), '');
  });

  it('search a synonym of several words as a phrase', () => {
    const harness = indexed('A red T-Shirt');
    store(harness, { b: 'shirt in size t', c: 'plain c', d: 'Große Straße' });
    const groups = { 1: ['tee', 't-shirt'], 2: ['cpp', 'c++'], 3: ['weg', 'straße'] };
    const words = Object.entries(groups).flatMap(([group, terms]) =>
      terms.map((term) => membership(Buffer.from(term).toString('latin1'), group)),
    );
    const change = argsOfChange({ kind: 'addSynonyms', id: 'i', name: 'i', words });
    assert.equal(harness.run(...change), '+OK');
    store(harness, { e: 'ein Weg' });
    assert.deepEqual(
      ['tee', 'cpp', 'weg', 'Straße'].map((query) => found(harness, query)),
      ['a', '', 'd e', 'd e'],
    );
  });

  it('highlight the word without its quotation marks', () => {
    const reply = ask(
      indexed('“Garden”\nchairs'),
      'FT.SEARCH',
      'garden chair',
      'HIGHLIGHT TAGS [ ]',
    );
    assert.deepEqual(reply, [1, 'a', ['t', '“[Garden]”\n[chairs]']]);
  });
});
