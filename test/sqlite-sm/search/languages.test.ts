import assert from 'node:assert/strict';
import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import { pick } from '../../fuzz/mutate.js';
import { useEngines } from './requests.js';
import { found, store } from './utf8-fixture.js';

describe('Languages', () => {
  const open = useEngines();

  function indexed(schema: string, documents: Record<string, string>) {
    const harness = open();
    harness.create('i', schema);
    return store(harness, documents);
  }

  it('find exactly the texts that contain a Chinese, Japanese or Korean word', () => {
    const random = seededRandom(1);
    const textOf = (characters: string, most: number) =>
      Array.from({ length: randomInteger(random, 1, most) }, () =>
        pick(random, [...characters]),
      ).join('');
    const texts = Array.from(
      { length: 40 },
      (_, at) => [`k${at}`, textOf('数数のの한𠮷，x ', 40)] as const,
    );
    const harness = indexed('LANGUAGE chinese SCHEMA t TEXT', Object.fromEntries(texts));
    for (let run = 0; run < 150; run++) {
      const word = textOf('数の한𠮷', 4);
      const keys = texts.filter(([, text]) => text.includes(word)).map(([key]) => key);
      assert.equal(
        found(harness, pick(random, [word, `"${word}"`, `@t:${word}*`])),
        keys.sort().join(' '),
        word,
      );
    }
  });

  it('divide mixed text, and read full-width forms as ASCII', () => {
    const harness = indexed('LANGUAGE japanese SCHEMA t TEXT NOSTEM', {
      a: 'Ｌｉｎｕｘカーネルの設\n定',
      b: '設定：linux のカーネル',
    });
    for (const query of ['Linuxカーネル', '設定　ＬＩＮ*', '%ｌinus%'])
      assert.equal(found(harness, query), 'a b');
    assert.equal(found(harness, '"linux カーネル"'), 'a');
    assert.match(found(harness, '%カーネル%'), /^-A fuzzy word .* is not supported/);
  });

  it('keep escapes and positions beside Chinese words', () => {
    const harness = indexed('LANGUAGE chinese SCHEMA t TEXT', {
      a: 'e\\-mail系统',
      b: 'e\\-mail的系统',
    });
    assert.equal(found(harness, 'e\\-mail系统'), 'a b');
    assert.equal(found(harness, 'e\\-mail系统', 'SLOP 0'), 'a');
  });

  it('index a megabyte without a space [slow]', () => {
    const documents = { a: `${'数据库'.repeat(120_000)}备份`, b: `${'x'.repeat(2 ** 20)}库备份` };
    assert.equal(found(indexed('LANGUAGE chinese SCHEMA t TEXT', documents), '库备份'), 'a b');
  });

  it('take effect in LANGUAGE_FIELD only with apply version 20', () => {
    const harness = open({ sizes: { segmentDocumentsMax: 1, backlogMax: 99 } }, {}, 19);
    harness.create('i', 'LANGUAGE_FIELD l SCHEMA t TEXT');
    for (const key of 'ab')
      harness.run('HSET', key, 't', Buffer.from('我喜欢编程'), 'l', 'chinese');
    assert.equal(found(harness, '我喜欢编程'), 'a b');
    assert.match(found(harness, '编程', 'LANGUAGE chinese'), /^-No such language/);
    harness.raiseVersion();
    assert.equal(found(harness, '编程', 'LANGUAGE chinese'), 'a b');
    for (const query of ['我喜欢编程', '我喜*', '"我喜欢编程"'])
      assert.equal(found(harness, query), 'a b');
  });

  for (const [language, text, query] of [
    ['greek', 'άνθρωποι', 'άνθρωπος'],
    ['indonesian', 'membaca', 'baca'],
    ['lithuanian', 'namuose', 'namas'],
    ['nepali', 'किताबहरू', 'किताब'],
    ['serbian', 'gradovima', 'gradovi'],
  ] as const) {
    it(`have stems in ${language}`, () => {
      assert.equal(found(indexed(`LANGUAGE ${language} SCHEMA t TEXT`, { a: text }), query), 'a');
    });
  }

  it('match words by their sound in fields with PHONETIC', () => {
    const harness = indexed('SCHEMA t TEXT PHONETIC dm:en NOSTEM u TEXT', {
      a: 'Jon Smith',
      b: 'John Smyth',
      c: '123 Jim',
    });
    harness.run('HSET', 'd', 'u', 'john');
    assert.equal(found(harness, 'jon'), 'a b');
    assert.equal(found(harness, 'jon smith', 'SLOP 0'), 'a b');
    assert.equal(found(harness, '(jon smith)=>{$phonetic:false}'), 'a');
    assert.equal(found(harness, 'jon', 'VERBATIM'), 'a');
    assert.equal(found(harness, '456|@u:jon'), '');
  });
});
