import assert from 'node:assert/strict';
import { MemoryBudget } from '../../../../sqlite-sm/index.js';
import type { EngineHarness } from '../engine-fixture.js';
import { fill, useEngines } from '../requests.js';

const mebibyte = 2 ** 20;
const outOfMemory = /^-OOM The index is not complete/;
const wordsOf = (count: number) => (at: number) => [
  't',
  Array.from({ length: count }, (_, each) => `w${at}x${each}`).join(' '),
];

/** Lets timers fire too. Returns the largest size that the indexes have had. */
function run(harness: EngineHarness): number {
  let most = 0;
  for (let round = 0; round < 50; round++) {
    while (harness.turn()) most = Math.max(most, harness.engine.statistics.byteLength);
    harness.advance(20);
  }
  return most;
}

function totalOf(harness: EngineHarness): string {
  const asked = harness.ask(['FT.SEARCH', 'index', '*', 'LIMIT', '0', '0']);
  run(harness);
  return String(asked.reply);
}

describe('Indexes at the limit of memory', () => {
  const open = useEngines();

  for (const [schema, fieldsOf] of [
    ['v VECTOR FLAT 6 TYPE FLOAT64 DIM 2048 DISTANCE_METRIC L2', () => ['v', '1'.repeat(16_384)]],
    ['t TEXT NOSTEM', wordsOf(2000)],
  ] as const) {
    it(`stop growing, also if many of them take turns: ${schema}`, () => {
      const memory = new MemoryBudget(4 * mebibyte);
      const harness = open({ yieldsMax: 3 }, { memory });
      for (let at = 0; at < 50; at++) harness.create(`index${at || ''}`, `SCHEMA ${schema}`);
      harness.settle();
      fill(harness, 30, (at) => [...fieldsOf(at)]);
      const most = run(harness);
      assert(most <= 1.25 * memory.limitBytes, String(most));
      assert.match(totalOf(harness), outOfMemory);
      assert.equal(harness.engine.statistics.backlogCount, 0);
    });
  }

  function withWords(limitBytes: number) {
    const memory = new MemoryBudget(limitBytes);
    const harness = open({ sizes: { segmentDocumentsMax: 20, backlogMax: 1000 } }, { memory });
    harness.create('index', 'SCHEMA t TEXT NOSTEM');
    harness.settle();
    fill(harness, 100, wordsOf(200));
    return { harness, memory };
  }

  it('say OOM before and after a restart, also to a query that is already waiting', () => {
    const { harness } = withWords(mebibyte / 2);
    run(harness);
    assert.match(totalOf(harness), outOfMemory);
    harness.restart();
    assert.match(totalOf(harness), outOfMemory);
  });

  it('answer before and after a restart if only writes are refused', () => {
    const { harness, memory } = withWords(2 ** 30);
    run(harness);
    memory.limitBytes = memory.neededBytes / 1.03;
    harness.run('DEL', 'doc:0');
    assert.equal(totalOf(harness), '99');
    harness.restart();
    assert.equal(totalOf(harness), '99');
    assert(memory.isExhausted);
  });

  it('load no more saved segments than fit, and are completed when the limit is raised', () => {
    const { harness, memory } = withWords(2 ** 30);
    const whole = run(harness);
    memory.limitBytes = whole / 4;
    harness.restart();
    assert(run(harness) < whole / 2);
    assert.match(totalOf(harness), outOfMemory);
    harness.run('DEL', 'doc:0', 'doc:99');
    memory.limitBytes = 2 ** 30;
    assert.equal(totalOf(harness), '98');
  });

  it('index the keys that change while saved segments are loaded', () => {
    const { harness } = withWords(8 * mebibyte);
    run(harness);
    harness.restart();
    for (let at = 0; at < 10; at++) {
      harness.turn();
      harness.run('DEL', `doc:${at}`);
    }
    assert.equal(totalOf(harness), '90');
  });

  it('include the graphs of vector sets', () => {
    const memory = new MemoryBudget(2 ** 30);
    const harness = open({ graphSizes: { vectorsMin: 512 } }, { memory });
    const add = (from: number, length: number): number => {
      const lineOf = (at: number) => `VADD set VALUES 2 100 ${at} e${at} NOQUANT M 4 EF 8`;
      harness.runBatch(Array.from({ length }, (_, at) => lineOf(from + at).split(' ')));
      harness.advance(1000);
      run(harness);
      return harness.engine.statistics.graphVectorCount;
    };
    assert.equal(add(0, 520), 520);
    memory.limitBytes = 1;
    assert.equal(add(520, 10), 520);
    memory.limitBytes = 2 ** 30;
    assert.equal(add(530, 1), 531);
  });

  it('are completed when enough keys are deleted, although no segment is half empty', () => {
    const whole = run(withWords(2 ** 30).harness);
    const { harness } = withWords(0.7 * whole);
    run(harness);
    assert.match(totalOf(harness), outOfMemory);
    for (let at = 0; at < 100; at++) if (at % 20 < 9) harness.run('DEL', `doc:${at}`);
    run(harness);
    assert.equal(totalOf(harness), '55');
  });
});
