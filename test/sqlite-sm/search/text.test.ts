import assert from 'node:assert/strict';
import { bytesOfText, textOfBytes } from '../../../sqlite-sm/search/base/bytes.js';
import type { TagField } from '../../../sqlite-sm/search/schema/definition.js';
import { lowerCase } from '../../../sqlite-sm/search/text/case.js';
import {
  isLanguage,
  languages,
  queryStemOf,
  stemOf,
} from '../../../sqlite-sm/search/text/stems.js';
import { stopWordsOf } from '../../../sqlite-sm/search/text/stop-words.js';
import { tagBytesMax, tagsOf } from '../../../sqlite-sm/search/text/tags.js';
import { normalWord, Words } from '../../../sqlite-sm/search/text/words.js';
import { definitionOf } from './query-fixture.js';

/** What each call of `next` gives. */
function steps(text: string): string[] {
  const words = new Words();
  const found: string[] = [];
  for (words.reset(bytesOfText(text)); words.next();) found.push(textOfBytes(words.word));
  return found;
}

function tags(value: string, options = ''): string[] {
  const field = definitionOf(`SCHEMA t TAG ${options}`.trim()).fields[0] as TagField;
  return [...tagsOf(bytesOfText(value), field)].map(textOfBytes);
}

describe('Words of a text', () => {
  it('end at spaces and punctuation, and are in lower case', () => {
    assert.deepEqual(steps(' Foo-bar_1.ÉTÉ\t`x|3.14?'), ['foo', 'bar_1', 'été', 'x', '3', '14']);
    assert.deepEqual(steps(''), []);
  });

  it('keep what a backslash protects, and lose control characters', () => {
    assert.deepEqual(steps('a\\-b c\\\\ \\D e\\'), ['a-b', 'c\\', 'd', 'e']);
    assert.deepEqual(steps('one\ntwo.\r\nthree \n'), ['onetwo', 'three']);
  });

  it('are cut as in a query, and never within a character', () => {
    for (const word of ['X'.repeat(5000), `x${'É'.repeat(5000)}`, 'Ⱥ'.repeat(512)]) {
      const [cut, next] = steps(`${word} y`);
      assert.equal(bytesOfText(cut!), normalWord(bytesOfText(word)));
      assert(word.toLowerCase().startsWith(cut!) && bytesOfText(cut!).length > 1020);
      assert.equal(next, 'y');
    }
  });

  it('come with pauses in long runs, also within a word or an escape', () => {
    assert.deepEqual(steps(`${' '.repeat(200_000)}a`), ['', '', '', 'a']);
    assert.deepEqual(steps('a'.repeat(70_000)), ['', 'a'.repeat(1024)]);
    for (let gap = 65_530; gap <= 65_537; gap++) {
      assert.deepEqual(steps(`${' '.repeat(gap)}É\\-b c`).filter(Boolean), ['é-b', 'c']);
    }
  });
});

describe('Lower case', () => {
  it('is that of JavaScript for every character [slow]', () => {
    for (let first = 0; first < 0x110000; first += 0x800) {
      if (first === 0xd800) continue;
      const text = String.fromCodePoint(...Array.from({ length: 0x800 }, (_, at) => first + at));
      assert.equal(lowerCase(bytesOfText(text)), bytesOfText(text.toLowerCase()));
    }
  });

  it('does not depend on the place in a word', () => {
    assert.equal(textOfBytes(lowerCase(bytesOfText('ΟΔΟΣ Ж'))), 'οδοσ ж');
  });

  it('keeps invalid UTF-8', () => {
    assert.equal(lowerCase('A\xc0\xc3\x89\xed\xa0\x80\xc3'), 'a\xc0\xc3\x89\xed\xa0\x80\xc3');
  });
});

describe('Tags of a value', () => {
  it('are split, trimmed and in lower case', () => {
    assert.deepEqual(tags(' Dark  Red ,,\tGRÜN, '), ['dark  red', 'grün']);
    assert.deepEqual(tags('A,b]]C', 'SEPARATOR ] CASESENSITIVE'), ['A,b', 'C']);
  });

  it('are empty only with INDEXEMPTY', () => {
    assert.deepEqual(tags(''), []);
    assert.deepEqual(tags('', 'INDEXEMPTY'), ['']);
    assert.deepEqual(tags('a, ,', 'INDEXEMPTY'), ['a', '', '']);
  });

  it('are not split in JSON by default', () => {
    const field = definitionOf('ON JSON SCHEMA $.t TAG').fields[0] as TagField;
    assert.deepEqual([...tagsOf('a,B', field)], ['a,b']);
  });

  it('stay longer than any tag of a query when they are cut', () => {
    const spaces = ' '.repeat(20_000);
    assert.deepEqual(tags(`${spaces}a${spaces}`), ['a']);
    for (const value of ['\u212a'.repeat(20_000), '😀'.repeat(20_000), `a${spaces}b`]) {
      const { length } = bytesOfText(tags(value)[0]!);
      assert(length > tagBytesMax && length <= tagBytesMax + 4);
    }
  });
});

describe('Stems', () => {
  it('are indexed if they differ from a word of four bytes or more', () => {
    assert.equal(stemOf('running', 'english'), 'run');
    assert.equal(stemOf('melon', 'english'), undefined);
    assert.equal(stemOf('fly', 'english'), undefined);
    assert.equal(queryStemOf('fly', 'english'), stemOf('flying', 'english'));
  });

  it('exist in other languages', () => {
    assert.equal(stemOf(bytesOfText('häuser'), 'german'), 'haus');
    assert.equal(stemOf(bytesOfText('книгами'), 'russian'), bytesOfText('книг'));
    assert.deepEqual(
      ['tamil', 'chinese', 'porter'].map((name) => isLanguage(name, { lacksExtensions: true })),
      [true, false, false],
    );
  });

  it('have a library for every language', () => {
    for (const language of languages) assert.equal(queryStemOf('1234', language), '1234');
  });

  it('do not exist for invalid UTF-8 and very long words', () => {
    assert.equal(stemOf('r\xffunning', 'english'), undefined);
    assert.equal(stemOf('running'.repeat(20), 'english'), undefined);
  });
});

describe('Stop words', () => {
  it('are those of Redis, unless the index has its own', () => {
    assert.equal(stopWordsOf(definitionOf('SCHEMA t TEXT')).size, 33);
    assert.deepEqual([...stopWordsOf(definitionOf('STOPWORDS 1 Foo SCHEMA t TEXT'))], ['foo']);
    assert.equal(stopWordsOf(definitionOf('STOPWORDS 0 SCHEMA t TEXT')).size, 0);
  });
});
