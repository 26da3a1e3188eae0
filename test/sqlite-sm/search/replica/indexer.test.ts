import assert from 'node:assert/strict';
import { MemoryBudget, type WriteLimit } from '../../../../sqlite-sm/internal.js';
import type { EngineHarness } from '../engine-fixture.js';
import { fill, totalOf, turnUntil, useEngines } from '../requests.js';

const schema = 'PREFIX 1 doc: SCHEMA n NUMERIC';
const count = ['FT.SEARCH', 'index', '*', 'LIMIT', '0', '0'];

/** Their command overwrites a document, so they are noted like documents, and cost less. */
function writeStrings(harness: EngineHarness, keyCount: number): void {
  const pairs = Array.from({ length: keyCount }, (_, at) => [`doc:string:${at}`, '']);
  harness.run('HSET', 'doc:string:0', 'n', '1');
  harness.run('MSET', ...pairs.flat());
}

describe('An indexer', () => {
  const open = useEngines();

  it('forgets a long backlog, and finds the changes by a scan', () => {
    const harness = open({ sizes: { segmentDocumentsMax: 4, backlogMax: 6 } });
    harness.create('index', schema);
    fill(harness, 10);
    harness.settle();
    harness.run('DEL', 'doc:9');
    fill(harness, 8, () => ['n', '100']);
    assert.equal(harness.engine.statistics.backfillCount, 1);
    assert.deepEqual([totalOf(harness), totalOf(harness, '@n:[100 100]')], [9, 8]);
  });

  it('removes a key whose deletion it has forgotten while a query waited for that key', () => {
    const harness = open({ sizes: { segmentDocumentsMax: 2, backlogMax: 6 }, yieldsMax: 1 });
    harness.create('index', schema);
    harness.settle();
    fill(harness, 6);
    const asked = harness.ask(count);
    turnUntil(harness, () => harness.engine.statistics.runningCount === 1);
    harness.run('DEL', 'doc:5');
    writeStrings(harness, 6);
    harness.settle();
    assert.deepEqual([asked.reply, totalOf(harness)], [[6], 5]);
  });

  it('catches up with writes during a backfill', () => {
    const harness = open({ yieldsMax: 100 });
    fill(harness, 4000);
    harness.create('index', schema);
    writeStrings(harness, 1500);
    turnUntil(harness, () => harness.engine.statistics.backlogCount < 500);
    assert(harness.engine.statistics.documentCount < 3000);
  });

  it('says when it is more than 10,000 keys behind', () => {
    let backlogAtSpace: number | undefined;
    const onSpace = (): void => {
      backlogAtSpace = harness.engine.statistics.backlogCount;
    };
    const harness = open({ yieldsMax: 100, onSpace });
    harness.create('index', schema);
    harness.settle();
    writeStrings(harness, 11_000);
    harness.ask(count);
    turnUntil(harness, () => harness.engine.holdsWrites);
    turnUntil(harness, () => !harness.engine.holdsWrites);
    assert(backlogAtSpace! > 9000 && backlogAtSpace! <= 10_000, String(backlogAtSpace));
  });

  it('limits only the writes to its keys, and less as its backlog shrinks', () => {
    const limits: (WriteLimit | undefined)[] = [];
    const harness = open({ onWriteLimit: (limit) => limits.push(limit) });
    harness.create('index', schema);
    harness.create('other', 'PREFIX 1 other: SCHEMA n NUMERIC');
    harness.settle();
    writeStrings(harness, 14_000);
    while (harness.turn()) harness.advance(100);
    assert.equal(limits.pop(), undefined);
    assert(limits.length > 5);
    for (const limit of limits) assert.deepEqual(limit?.prefixes, [[0, false, 'doc:']]);
    const rates = limits.map((limit) => limit!.keysPerSecond);
    assert(
      rates.every((rate, at) => rate > (rates[at - 1] ?? 0)),
      String(rates),
    );
  });

  it('lets writes go on when it has failed, and its queries say why', () => {
    const failures: unknown[] = [];
    const sizes = { segmentDocumentsMax: 500, backlogMax: 100_000 };
    const harness = open({ sizes, yieldsMax: 100, onFailure: (error) => failures.push(error) });
    harness.files.write = () => assert.fail('a mistake');
    harness.create('index', schema);
    harness.settle();
    fill(harness, 501);
    writeStrings(harness, 11_000);
    turnUntil(harness, () => harness.engine.holdsWrites);
    harness.settle();
    assert.deepEqual([failures.length, harness.engine.holdsWrites], [1, false]);
    assert.match(String(totalOf(harness)), /^-The index has failed: .*a mistake/);
  });

  it('shares a limit on backlogs with the other indexers', () => {
    const harness = open({ sizes: { segmentDocumentsMax: 500, backlogMax: 100 } });
    for (let at = 0; at < 50; at++) harness.create(at === 0 ? 'index' : `other${at}`, schema);
    harness.settle();
    fill(harness, 90);
    assert(harness.engine.statistics.backlogCount < 1000);
    assert.equal(totalOf(harness), 90);
  });

  it('counts against the memory of the server until it is dropped, but not as data', () => {
    const memory = new MemoryBudget(2 ** 30);
    const harness = open({}, { memory });
    fill(harness, 500);
    const { neededBytes, dataBytes } = memory;
    harness.create('index', schema);
    harness.settle();
    const { byteLength } = harness.engine.statistics;
    assert(byteLength > 500 * 50);
    assert.deepEqual([memory.neededBytes, memory.dataBytes], [neededBytes + byteLength, dataBytes]);
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: false });
    harness.settle();
    assert.equal(memory.neededBytes, neededBytes);
  });
});

describe('Saved segments', () => {
  const open = useEngines();

  /** Four full segments are saved, and one document is in no file. */
  function saved(): EngineHarness {
    const harness = open({ sizes: { segmentDocumentsMax: 10, backlogMax: 1000 } });
    harness.create('index', schema);
    fill(harness, 41);
    harness.settle();
    assert.equal(harness.files.saved.size, 4);
    return harness;
  }

  const namesOf = ({ files }: EngineHarness): string[] => [...files.saved.keys()];

  it('spare a start all keys but those that have changed', () => {
    const harness = saved();
    const names = namesOf(harness);
    harness.runBatch([
      ['HSET', 'doc:1', 'n', '100'],
      ['DEL', 'doc:12'],
      ['DEL', 'doc:23'],
      ['HSET', 'doc:23', 'n', '100'],
    ]);
    harness.restart();
    assert.deepEqual(harness.keysOf('index', '@n:[100 100]'), ['doc:1', 'doc:23']);
    assert.deepEqual([totalOf(harness), totalOf(harness, '@n:[0 39]')], [40, 37]);
    // Ten keys that are indexed again would have filled another segment.
    assert.deepEqual(namesOf(harness), names);
  });

  it('are built again if they have another format', () => {
    const harness = saved();
    const [name, [, ...parts]] = [...harness.files.saved][0]!;
    harness.files.saved.set(name, [Buffer.from('{"format":"0"}'), ...parts]);
    harness.restart();
    assert.equal(totalOf(harness), 41);
    assert.deepEqual([namesOf(harness).length, namesOf(harness).includes(name)], [4, false]);
  });

  it('are removed when most of their keys are gone, and with their index', () => {
    const harness = saved();
    const others = namesOf(harness).slice(1);
    harness.run('DEL', 'doc:0', 'doc:1', 'doc:2', 'doc:3', 'doc:4', 'doc:5');
    harness.settle();
    assert.deepEqual(namesOf(harness), others);
    assert.equal(totalOf(harness), 35);
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: false });
    assert.deepEqual(namesOf(harness), []);
  });
});
