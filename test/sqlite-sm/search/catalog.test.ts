import assert from 'node:assert/strict';
import {
  type CatalogChange,
  changeCatalogArgs,
  flushNeedsAllGroups,
  type SlotRange,
  singleShardSlot,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { encodeBatch, encodeNumberedRecord } from '../machine-fixture.js';
import type { EngineHarness } from './engine-fixture.js';
import { definitionOf } from './query-fixture.js';
import { catalogOf, fill, prepare, totalOf, useEngines } from './requests.js';

const schema = 'PREFIX 1 doc: SCHEMA n NUMERIC';
const definition = JSON.stringify(definitionOf(schema));

function creation(name: string, text = definition): CatalogChange {
  return { kind: 'create', id: name, name, definition: text };
}

function namesOf(harness: EngineHarness): string[] {
  return catalogOf(harness).map(({ db, name, aliases }) => [db, name, ...aliases].join(' '));
}

describe('The catalog of indexes', () => {
  const open = useEngines();

  it('has each name once in a database, also after a restart', () => {
    const harness = open();
    harness.create('index', schema);
    assert.equal(harness.change(creation('index')), '-Index already exists');
    assert.equal(harness.change({ ...creation('index'), id: 'second' }, 1), '+OK');
    harness.restart();
    assert.deepEqual(namesOf(harness), ['0 index', '1 index']);
    assert.deepEqual(harness.query('FT._LIST'), ['index']);
  });

  it('refuses a change of an index that its sender has not seen as it is', () => {
    const harness = open();
    harness.run('HSET', 'doc:1', 'n', '1', 'm', '2');
    harness.create('index', schema);
    const wider = JSON.stringify(definitionOf(`${schema} m NUMERIC`));
    const alter = { kind: 'alter', id: 'index', newId: 'new', definition: wider } as const;
    assert.equal(harness.change(alter), '+OK');
    assert.equal(totalOf(harness, '@m:[2 2]'), 1);
    assert.match(String(harness.change(alter)), /^-TRYAGAIN/);
    const drop = { kind: 'drop', id: 'new', deletesDocuments: false } as const;
    assert.match(String(harness.change(drop, 1)), /^-TRYAGAIN/);
    assert.equal(harness.change(drop), '+OK');
    assert.equal(totalOf(harness), '-index: no such index');
    assert.equal(harness.run('DBSIZE'), 1);
  });

  it('stores the feature marks of an altered index as those of a created one', () => {
    const [created, altered] = [open(), open()];
    const shapes = { hasShapesOrPayloads: true };
    const marks = { isExtended: true, ...shapes };
    created.change({ ...creation('index'), ...marks });
    altered.change({ ...creation('index'), id: 'old', ...shapes });
    altered.change({ kind: 'alter', id: 'old', newId: 'index', definition, ...marks });
    assert.equal(String(altered.machine.packIndexes()), String(created.machine.packIndexes()));
  });

  it('adds, moves and removes aliases', () => {
    const harness = open();
    for (const name of ['a', 'b']) harness.create(name, schema);
    const change = (kind: 'addAlias' | 'moveAlias' | 'removeAlias', id: string, alias: string) =>
      harness.change({ kind, id, alias });
    assert.equal(change('addAlias', 'a', 'index'), '+OK');
    assert.equal(totalOf(harness), 0);
    assert.equal(change('addAlias', 'b', 'index'), '-Alias already exists');
    assert.equal(change('moveAlias', 'b', 'a'), '-Alias already exists');
    assert.equal(harness.change(creation('index')), '-Index already exists');
    assert.equal(change('moveAlias', 'b', 'index'), '+OK');
    assert.deepEqual(namesOf(harness), ['0 a', '0 b index']);
    assert.equal(change('removeAlias', 'a', 'index'), '-Alias does not exist');
    assert.equal(change('removeAlias', 'b', 'index'), '+OK');
    assert.deepEqual(namesOf(harness), ['0 a', '0 b']);
  });

  it('has limits, and a single-shard database has its own', () => {
    const harness = open();
    const createAll = (count: number, db: number) =>
      harness.runBatch(
        Array.from({ length: count }, (_, at) => changeCatalogArgs(creation(`${db}_${at}`))),
        { db },
      );
    assert.match(String(createAll(1001, 0).slice(-2)), /^\+OK,-.* at most 1000 indexes/);
    assert.match(String(createAll(1, 1)), /at most 1000 indexes/);
    assert.match(String(harness.change({ kind: 'addAlias', id: '0_0', alias: 'a' })), /at most/);
    assert.match(String(createAll(101, 16).slice(-2)), /^\+OK,-.* at most 100 indexes/);
    assert.match(String(harness.change(creation('a', ' '.repeat(2 ** 18 + 1)), 17)), /256 KiB/);
  });

  it('counts dropped indexes whose documents are still being deleted', () => {
    const harness = open();
    harness.isLeader = false;
    const padded = definition.padEnd(200_000);
    assert.equal(harness.change(creation('a', padded), 16), '+OK');
    assert.equal(harness.change({ kind: 'drop', id: 'a', deletesDocuments: true }, 16), '+OK');
    assert.match(String(harness.change(creation('b', padded), 16)), /256 KiB/);
  });

  it('commits a prepared drop although an import has begun since, as the other groups do', () => {
    const harness = open();
    harness.run(...takeSlotsArgs([[0, 16_383]]));
    harness.create('index', schema);
    const drop = changeCatalogArgs({ kind: 'drop', id: 'index', deletesDocuments: true });
    const commit = prepare(harness, [0], drop);
    assert.equal(harness.run('holt|import-own', '-', 'key', '', 'importer', ''), '+OK');
    commit();
    assert.deepEqual(namesOf(harness), []);
  });

  it('is in the digest, and the contents of its indexes are not', () => {
    const [searched, idle, without] = [open(), open(), open()];
    for (const harness of [searched, idle, without]) fill(harness, 10);
    for (const harness of [searched, idle]) harness.create('index', schema);
    without.moveStamp();
    assert.equal(totalOf(searched), 10);
    assert.equal(searched.machine.audit.digest(), idle.machine.audit.digest());
    assert.notEqual(searched.machine.audit.digest(), without.machine.audit.digest());
  });

  it('loses the indexes of flushed databases', () => {
    const harness = open();
    for (const db of [0, 1, 16]) harness.create(`of${db}`, schema, db);
    harness.runIn(1, 'FLUSHDB');
    assert.deepEqual(namesOf(harness), ['0 of0', '16 of16']);
    harness.run('FLUSHALL');
    assert.deepEqual(namesOf(harness), []);
    assert.equal(harness.engine.statistics.indexCount, 0);
  });

  it('keeps the indexes of all groups when only this group is flushed', () => {
    const harness = open();
    harness.run(...takeSlotsArgs([[0, 16_000]]));
    harness.create('index', schema);
    harness.create('own', schema, 16);
    fill(harness, 10);
    assert.equal(totalOf(harness), 10);
    const session = harness.run('holt|open-door', Buffer.alloc(16), Buffer.alloc(16)) as number;
    const numbers = { session, number: 1, confirmed: 0 };
    const ofProxy = encodeNumberedRecord(numbers, encodeBatch([['FLUSHALL']]));
    assert.deepEqual(harness.runPayload(ofProxy), [`-${flushNeedsAllGroups.text}`]);
    assert.equal(totalOf(harness), 10);
    harness.run('FLUSHALL');
    assert.deepEqual(namesOf(harness), ['0 index']);
    fill(harness, 2);
    assert.equal(totalOf(harness), 2);
  });

  it('swaps indexes with their databases', () => {
    const harness = open();
    harness.create('index', schema);
    fill(harness, 3);
    harness.runBatch([
      ['HSET', 'doc:before', 'n', '1'],
      ['SWAPDB', '0', '1'],
      ['HSET', 'doc:elsewhere', 'n', '1'],
    ]);
    harness.runIn(1, 'HSET', 'doc:after', 'n', '1');
    assert.deepEqual([totalOf(harness), totalOf(harness, '*', 1)], ['-index: no such index', 5]);
  });

  it('goes to a new group, and the indexes of a single-shard database go with its slot', () => {
    const [source, target] = [open(), open()];
    source.run(...takeSlotsArgs([[0, 16_383]]));
    for (const db of [0, 16, 17]) source.create(`of${db}`, schema, db);
    const moveSlotOf = (db: number): void => {
      const slots: SlotRange[] = [[singleShardSlot(db)!, singleShardSlot(db)!]];
      const number = target.run(...slotMoveArgs.begin(1, slots)) as number;
      assert.equal(source.run(...slotMoveArgs.handOver(2, number, slots)), 1);
      const state = [source.machine.packScripts(), source.machine.packIndexes()!];
      assert.equal(target.run(...slotMoveArgs.finish(number, 0, 1, 100, ...state)), 1);
      source.run(...slotMoveArgs.endHandOver(2, number, true));
    };
    moveSlotOf(16);
    assert.deepEqual(namesOf(source), ['0 of0', '17 of17']);
    assert.deepEqual(namesOf(target), ['0 of0', '16 of16']);
    moveSlotOf(17);
    assert.deepEqual(namesOf(source), ['0 of0']);
    assert.deepEqual(namesOf(target), ['0 of0', '16 of16', '17 of17']);
  });
});
