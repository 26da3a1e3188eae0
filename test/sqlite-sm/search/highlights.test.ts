import assert from 'node:assert/strict';
import { useEngines } from './requests.js';
import { ask, store } from './utf8-fixture.js';

describe('HIGHLIGHT and SUMMARIZE', () => {
  const open = useEngines();

  function indexed(text: string, schema = 'SCHEMA t TEXT u TEXT g TAG') {
    const harness = open();
    harness.create('i', schema);
    return store(harness, { a: text });
  }

  const sentence = '"The red Foxes, running;\n a fox\n" (Ünder) e\\-mail.';
  for (const [query, expected] of [
    ['fox', '"The red [Foxes], running;\n a [fox]\n" (Ünder) e\\-mail.'],
    ['runs ünd*', '"The red Foxes, [running];\n a fox\n" ([Ünder]) e\\-mail.'],
    ['%rad% -blue e\\-mail ~th*', '"The [red] Foxes, running;\n a fox\n" (Ünder) [e\\-mail].'],
    ['"red foxes" ~@u:running', '"The [red] [Foxes], running;\n a fox\n" (Ünder) e\\-mail.'],
    ['-(red blue)', sentence],
  ] as const) {
    it(`mark the words of ${query}`, () => {
      const reply = ask(indexed(sentence), 'FT.SEARCH', query, 'HIGHLIGHT TAGS [ ]');
      assert.deepEqual(reply, [1, 'a', ['t', expected]]);
    });
  }

  it('change only the chosen text fields', () => {
    const harness = indexed('fox', 'SCHEMA t AS title TEXT u TEXT g TAG');
    harness.run('HSET', 'a', 'u', 'fox', 'g', 'fox');
    const fields = (options: string) => String(ask(harness, 'FT.SEARCH', 'fox', options)[2]);
    assert.equal(fields('HIGHLIGHT'), 't,<b>fox</b>,u,<b>fox</b>,g,fox');
    assert.equal(
      fields('HIGHLIGHT FIELDS 1 u SUMMARIZE FIELDS 1 title'),
      'u,<b>fox</b>,t,fox... ,g,fox',
    );
    assert.equal(fields('HIGHLIGHT RETURN 3 title AS x'), 'x,<b>fox</b>');
  });

  it('choose the passages with the most words of the query', () => {
    const words = Array.from({ length: 90 }, (_, at) => `w${at}`);
    const harness = indexed(
      Object.assign(words, { 5: 'fox', 20: 'fox', 22: 'fox', 50: 'fox', 52: 'dog,' }).join(' '),
    );
    const summary = (query: string, count: number) =>
      ask(harness, 'FT.SEARCH', query, `SUMMARIZE LEN 4 FRAGS ${count} SEPARATOR |`)[2];
    assert.deepEqual(summary('fox|dog', 1), ['t', 'w49 fox w51 dog, w53|']);
    assert.deepEqual(summary('fox|dog', 2), ['t', 'w19 fox w21 fox w23|w49 fox w51 dog, w53|']);
    assert.deepEqual(summary('w30|w34', 2), ['t', 'w28 w29 w30 w31 w32|w33 w34 w35 w36|']);
    assert.deepEqual(summary('*', 1), ['t', 'w0 w1 w2 w3']);
  });

  it('choose the passage with the phrase, and do not divide it', () => {
    const summary = (text: string, query: string) =>
      String(ask(indexed(text), 'FT.SEARCH', query, 'SUMMARIZE FRAGS 1 LEN 6 SEPARATOR |')[2]);
    const filler = ' word'.repeat(30);
    assert.match(
      summary(`red roof and wine cellar${filler} we drank red wine`, '"red wine"'),
      /red wine/,
    );
    assert.match(summary(`wine w1 w2 w3 w4 red wine${filler}`, '"red wine"'), /red wine/);
    assert.match(summary(`tea cup${filler} a cup of tea`, '"cup of tea"'), /cup of tea/);
  });

  it('show the element of an array that has matched', () => {
    const harness = indexed('', 'ON JSON SCHEMA $.l[*] AS l TEXT');
    harness.run('JSON.SET', 'j', '$', '{"l":["a dog",null,"a fox"]}');
    const reply = ask(harness, 'FT.SEARCH', 'fox', 'HIGHLIGHT TAGS [ ] RETURN 1 l');
    assert.deepEqual(reply[2], ['l', 'a [fox]']);
  });

  it('keep the arrays of a document valid JSON', () => {
    const harness = indexed('', 'ON JSON SCHEMA $.t AS t TEXT $.l AS l TEXT');
    const json = JSON.stringify({ t: 'a "fox"', l: ['x\\', null, 'red\tfox'] });
    harness.run('JSON.SET', 'j', '$', json);
    const fields = (rest: string) =>
      ask(harness, 'FT.SEARCH', 'fox', `HIGHLIGHT TAGS <" >${rest}`)[2];
    const list = JSON.stringify(['x\\', null, 'red\t<"fox>']);
    assert.deepEqual(fields(''), ['t', 'a "<"fox>"', 'l', list, '$', json]);
    assert.deepEqual(fields(' RETURN 1 $.t DIALECT 3'), ['$.t', JSON.stringify(['a "<"fox>"'])]);
  });

  it('join the characters of a Chinese word, by the language of the document', () => {
    const harness = indexed('我喜欢编程，编辑Files', 'LANGUAGE_FIELD l SCHEMA t TEXT');
    harness.run('HSET', 'a', 'l', 'chinese');
    const reply = ask(harness, 'FT.SEARCH', '欢编程 file', 'LANGUAGE chinese HIGHLIGHT RETURN 1 t');
    assert.deepEqual(reply[2], ['t', '我喜<b>欢编程</b>，编辑<b>Files</b>']);
  });

  it('keep bytes that are not UTF-8', () => {
    const harness = indexed('', 'LANGUAGE japanese SCHEMA t TEXT');
    harness.run('HSET', 'a', 't', '\xff\xe4 fox \xe4\xb8');
    const reply = harness.query('FT.SEARCH', 'i', 'fox', 'HIGHLIGHT');
    assert.deepEqual(reply, [1, 'a', ['t', '\xff\xe4 <b>fox</b> \xe4\xb8']]);
  });

  it('refuse what is too long, unknown or turned off', () => {
    const harness = indexed('b '.repeat(20_000));
    const reply = (options: string) => String(ask(harness, 'FT.SEARCH', 'b', options));
    assert.throws(() => reply(`HIGHLIGHT TAGS ${'<'.repeat(2 ** 20)} >`), /at most 1024 bytes/);
    assert.match(reply(`HIGHLIGHT TAGS ${'<'.repeat(1024)} >`), /^-.*more than 16 MiB/);
    assert.match(reply('SUMMARIZE FIELDS 1 x'), /^-Property `x` is not in schema/);
    assert.match(
      String(ask(indexed('b', 'NOHL SCHEMA t TEXT'), 'FT.SEARCH', 'b', 'HIGHLIGHT')),
      /^-.*NOHL/,
    );
  });

  it('pause in a field of 4 MiB [slow]', () => {
    const harness = indexed('red fox '.repeat(2 ** 19));
    harness.settle();
    const asked = harness.ask(['FT.SEARCH', 'i', 'fox', 'HIGHLIGHT']);
    let turns = 0;
    while (harness.turn()) turns++;
    assert(turns >= 10, 'A turn has 1000 pauses');
    assert(String(asked.reply) === `1,a,t,${'red <b>fox</b> '.repeat(2 ** 19)}`);
  });
});
