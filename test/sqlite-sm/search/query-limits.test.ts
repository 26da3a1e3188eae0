import assert from 'node:assert/strict';
import v8 from 'node:v8';
import vm from 'node:vm';
import { withoutBulks } from '../../../resp/index.js';
import { EncodedElements } from '../../../sqlite-sm/search/base/encoded-elements.js';
import { SearchError } from '../../../sqlite-sm/search/base/errors.js';
import { Matcher } from '../../../sqlite-sm/search/matching/matcher.js';
import { fill, serveCalls, shownAnswer, useEngines } from './requests.js';

describe('The limits of a query', () => {
  const open = useEngines();

  it('end the whole request if words cannot be counted for other groups', () => {
    const harness = open();
    harness.create('index', 'SCHEMA t TEXT NOSTEM');
    fill(harness, 1, () => ['t', 'abc']);
    harness.settle();
    const searches = ['ab*', '*'].map((query) => ['FT.SEARCH', 'index', query]);
    // A real refusal needs a million words in one segment.
    const { termsOf } = Matcher.prototype;
    Matcher.prototype.termsOf = () => {
      throw new SearchError('Too many words');
    };
    try {
      const served = serveCalls(harness, searches, false);
      harness.settle();
      assert.equal(shownAnswer(served), '-Too many words');
    } finally {
      Matcher.prototype.termsOf = termsOf;
    }
  });

  it('keep only the start of a long value by which hits are sorted [slow]', () => {
    const harness = open({ yieldsMax: 8 });
    harness.create('index', 'SCHEMA n NUMERIC t TEXT NOINDEX');
    fill(harness, 60, (at) => ['n', '1', 't', String(99 - at).padEnd(500_000)]);
    harness.settle();
    v8.setFlagsFromString('--expose-gc');
    const collectGarbage = vm.runInNewContext('gc');
    const heapBytes = (): number => {
      collectGarbage();
      return process.memoryUsage().heapUsed;
    };
    const before = heapBytes();
    const asked = harness.ask('FT.SEARCH index * SORTBY t NOCONTENT LIMIT 0 60'.split(' '));
    while (harness.turn()) assert(heapBytes() - before < 10e6, 'Whole values are kept');
    assert.match(String(asked.reply), /^60,doc:59,doc:58,/);
  });

  it('keep others from reading its encoded reply as bulk strings', () => {
    const elements = new EncodedElements(2);
    elements.add(7);
    assert.throws(() => withoutBulks(elements.reply('array')), /is a bulk string/);
  });
});
