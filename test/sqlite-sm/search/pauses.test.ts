import assert from 'node:assert/strict';
import type { EngineHarness } from './engine-fixture.js';
import { useEngines } from './requests.js';

describe('Stemming and case folding', () => {
  const open = useEngines();
  const texts = (count: number, end: string) =>
    Array.from({ length: count }, (_, at) => `ev${at}${end}`);
  const words = texts(40, 'ler'.repeat(41));

  /** With `yieldsMax: 0`, each pause ends a turn. */
  function countPauses(harness: EngineHarness): number {
    let count = 0;
    while (harness.turn()) count++;
    return count;
  }

  const vector = ['VSIM', '@v', 'aaaa'];
  for (const [command, ...args] of [
    ['FT.SEARCH', words.join(' '), 'LIMIT', '0', '0'],
    ['FT.AGGREGATE', words.join(' ')],
    ['FT.EXPLAIN', words.join(' ')],
    ['FT.HYBRID', 'SEARCH', '*', ...vector, 'FILTER', words.join(' ')],
  ]) {
    it(`pause after each word of ${command}`, () => {
      const harness = open({ yieldsMax: 0 });
      harness.create(
        'i',
        'LANGUAGE turkish SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
      );
      harness.settle();
      const asked = harness.ask([command!, 'i', ...args]);
      assert(countPauses(harness) >= words.length);
      assert.doesNotMatch(String(asked.reply ?? '-'), /^-/);
    });
  }

  for (const [name, query, value] of [
    ['tags', `@g:{${new Array(40).fill('$p').join('|')}}`, 'Σ'.repeat(2048)],
    ['a phrase', '"$p"', texts(200, 'Σ'.repeat(500)).join(' ')],
  ] as const) {
    it(`pause within the parameters of ${name}`, () => {
      const harness = open({ yieldsMax: 0 });
      harness.create('i', 'SCHEMA t TEXT g TAG');
      harness.settle();
      const rest = ['PARAMS', '2', 'p', Buffer.from(value), 'DIALECT', '2'];
      const asked = harness.ask(['FT.EXPLAIN', 'i', query, ...rest]);
      assert(countPauses(harness) >= 40);
      assert.doesNotMatch(String(asked.reply ?? '-'), /^-/);
    });
  }

  for (const [name, type, value] of [
    ['long word', 'TEXT', words.join(' ')],
    ['long word of an array', 'TEXT', words],
    ['long tag', 'TAG SEPARATOR ,', texts(40, 'Σ'.repeat(2048)).join()],
  ] as const) {
    it(`pause after each ${name} in a document`, () => {
      const harness = open({ yieldsMax: 0 });
      harness.create('i', `ON JSON LANGUAGE turkish SCHEMA $.t ${type}`);
      harness.settle();
      harness.run('JSON.SET', 'a', '$', Buffer.from(JSON.stringify({ t: value })));
      assert(countPauses(harness) >= 40);
    });
  }
});
