import assert from 'node:assert/strict';
import { packedReply, unpackReply } from '../../../../resp/index.js';
import { readQueryAnswer } from '../../../../sqlite-sm/index.js';
import { toBuffer } from '../../machine-fixture.js';
import { serve, turnUntil, useEngines } from '../requests.js';

describe('An index in a group whose apply version is raised', () => {
  const open = useEngines();
  const keys = ['a', 'b', 'c', 'd', 'e'];

  /** Version 15 takes null for missing, and version 16 does not. */
  function openLegacy() {
    const harness = open(
      { sizes: { segmentDocumentsMax: 2, backlogMax: 99 }, yieldsMax: 1 },
      {},
      15,
    );
    harness.create('index', 'ON JSON SCHEMA $.e AS e TAG INDEXMISSING');
    for (const key of keys) harness.run('JSON.SET', key, '$', '{"e":null}');
    assert.deepEqual(harness.keysOf('index', 'ismissing(@e)'), keys);
    return harness;
  }

  it('keeps its saved segments until then, and replaces them afterwards', () => {
    const harness = openLegacy();
    const saved = [...harness.files.saved.keys()];
    assert.equal(saved.length, 2);
    harness.restart();
    assert.deepEqual(harness.keysOf('index', 'ismissing(@e)'), keys);
    assert.deepEqual([...harness.files.saved.keys()], saved);
    harness.raiseVersion();
    assert.deepEqual(harness.keysOf('index', '-ismissing(@e)'), keys);
    assert(saved.every((name) => !harness.files.saved.has(name)));
  });

  it('ignores the old segments after a restart before the rebuild', () => {
    const harness = openLegacy();
    harness.raiseVersion();
    harness.restart();
    assert.deepEqual(harness.keysOf('index', '-ismissing(@e)'), keys);
  });

  it('sends an older coordinator only what it can merge', () => {
    const harness = open();
    harness.create('i', 'ON JSON SCHEMA $.t AS t TEXT WEIGHT 0.0625');
    harness.run('JSON.SET', 'a', '$', '{"t":"red"}');
    const resultsOf = (line: string) =>
      [{}, { applyVersionMax: 16 }].map((release) => {
        const args = line.split(' ').map(toBuffer);
        const calls = [{ db: 0, argumentCount: args.length, isAlone: false }];
        const request = { kind: 'query', token: 't', timeoutMs: 1000, dialect: 3, calls } as const;
        const served = serve(harness, { ...request, ...release }, args);
        harness.settle();
        return readQueryAnswer(unpackReply(packedReply(served.answer!))).results[0]!;
      });
    const lengths = resultsOf('FT.SEARCH i red').map(({ counts }) => counts![1]);
    assert.deepEqual(lengths, [1, 0.5]);
    const grouped = resultsOf('FT.AGGREGATE i * GROUPBY 1 @t');
    assert.deepEqual(
      grouped.map(({ part }) => String(part).includes('["red"]')),
      [false, true],
    );
  });

  it('has the coordinator repeat a running query', () => {
    const harness = openLegacy();
    const asked = harness.ask(['FT.SEARCH', 'index', '*']);
    turnUntil(harness, () => harness.engine.statistics.runningCount === 1);
    harness.raiseVersion();
    harness.settle();
    assert.match(String(asked.reply), /TRYAGAIN The search was interrupted/);
  });
});
