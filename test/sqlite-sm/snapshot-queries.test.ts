// docs/snapshots.md and examples/snapshot-queries.sql, tried on a snapshot.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { keySlot } from '../../sqlite-sm/index.js';
import { type Connection, Sqlite } from '../../sqlite-sm/storage/driver.js';
import { MachineHarness, removeDirectories } from './machine-fixture.js';
import { takeSnapshot } from './snapshot-fixture.js';

const root = resolve(import.meta.dirname, '../../..');
const page = fs.readFileSync(join(root, 'docs/snapshots.md'), 'utf8');
const design = fs.readFileSync(join(root, 'sqlite-sm/DESIGN.md'), 'utf8');
const examples = fs.readFileSync(join(root, 'examples/snapshot-queries.sql'), 'utf8');
const queries = examples.match(/^SELECT .*?;$/gms)!;

describe('docs/snapshots.md', () => {
  let snapshot: Connection;

  before(async () => {
    const harness = new MachineHarness();
    harness.nowMs = Date.UTC(2026, 0, 1);
    harness.raiseVersion();
    harness.runIn(2, 'SET', 'dead', 'x'.repeat(99_999), 'PX', '1000');
    harness.runIn(2, 'FLUSHDB');
    harness.runIn(2, 'SET', 'alive', 'xyz');
    harness.run('SET', 'soon', '12345', 'EX', '90');
    harness.run('SET', 'in an hour', '1', 'EX', '3600');
    harness.run('SET', 'later', '1', 'EX', '3601');
    harness.run('SET', 'never', '1');
    harness.run('SET', '{soon}2', '1234567');
    harness.run('HSET', 'small', 'a', '1');
    harness.run('HSET', 'large', 'a', '1', 'field', 'value');
    harness.run('HSETEX', 'large', 'EX', '3600', 'FIELDS', '1', 'in an hour', '1');
    harness.run('HSETEX', 'large', 'EX', '90', 'FIELDS', '1', 'soon', '1');
    harness.run('HSETEX', 'small', 'EX', '3601', 'FIELDS', '1', 'later', '1');
    harness.run('SADD', 'reds', 'ruby', 'rose');
    harness.run('SADD', 'flowers', 'rose');
    harness.run('ZADD', 'board', '1', 'd', '2', 'c', '3', 'b', '3', 'a');
    harness.run('RPUSH', 'queue', 'b', 'c');
    harness.run('LPUSH', 'queue', 'a');
    harness.run('XADD', 'events', '1526919030474-5', 'field', 'value');
    harness.run('XADD', 'events', '1526919030474-*', 'field', 'value');
    harness.run('XGROUP', 'CREATE', 'events', 'group', '0');
    // The tables of hashes, lists and streams become views.
    for (const command of ['HSET long f', 'RPUSH long', 'XADD long * f']) {
      harness.run(...command.split(' '), 'x'.repeat(2000));
      harness.machine.save();
      harness.run('DEL', 'long');
    }
    const { directory } = await takeSnapshot(harness.machine);
    harness.machine.close();
    snapshot = new Sqlite(`${directory}/data.db`, { readonly: true });
  });
  after(() => {
    snapshot.close();
    removeDirectories();
  });

  const run = (at: number): unknown[] => snapshot.prepare(queries[at] as string).all();

  it('has nine queries', () => assert.equal(queries.length, 9));

  it('counts keys by database and type', () => {
    assert.deepEqual(run(0), [
      { db: 0, type: 'hash', keys: 2, name_bytes: 10, value_bytes: null, largest: null },
      { db: 0, type: 'list', keys: 1, name_bytes: 5, value_bytes: null, largest: null },
      { db: 0, type: 'set', keys: 2, name_bytes: 11, value_bytes: null, largest: null },
      { db: 0, type: 'stream', keys: 1, name_bytes: 6, value_bytes: null, largest: null },
      { db: 0, type: 'string', keys: 5, name_bytes: 31, value_bytes: 15, largest: 7 },
      { db: 0, type: 'zset', keys: 1, name_bytes: 5, value_bytes: null, largest: null },
      { db: 2, type: 'string', keys: 1, name_bytes: 5, value_bytes: 3, largest: 3 },
    ]);
  });

  it('finds what expires within an hour', () => {
    assert.deepEqual(run(1), [
      { name: 'soon', expires: '2026-01-01 00:01:30', seconds_left: 90 },
      { name: 'in an hour', expires: '2026-01-01 01:00:00', seconds_left: 3600 },
    ]);
  });

  it('finds the largest slots and values', () => {
    const rows = run(3);
    assert.deepEqual(rows[0], {
      slot: keySlot(Buffer.from('soon')),
      keys: 2,
      value_bytes: 12,
      largest: 7,
      largest_name: '{soon}2',
    });
    assert.equal(rows.length, 5);
  });

  it('finds the ends of lists', () => {
    assert.deepEqual(run(7), [{ name: 'queue', elements: 3, first: 'a', last: 'c' }]);
  });

  it('finds the longest streams', () => {
    assert.deepEqual(run(8), [{ name: 'events', entries: 2, last_id: '1526919030474-6' }]);
  });

  it('finds the largest hashes', () => {
    assert.deepEqual(run(2), [
      { name: 'large', fields: 4, bytes: 28 },
      { name: 'small', fields: 2, bytes: 8 },
    ]);
  });

  it('finds the fields that expire within an hour', () => {
    assert.deepEqual(run(4), [
      { name: 'large', field: 'soon', seconds_left: 90 },
      { name: 'large', field: 'in an hour', seconds_left: 3600 },
    ]);
  });

  it('counts the sets of each member', () => {
    assert.deepEqual(run(5), [
      { member: 'rose', sets: 2 },
      { member: 'ruby', sets: 1 },
    ]);
  });

  it('finds the highest scores', () => {
    assert.deepEqual(run(6), [
      { name: 'board', member: 'b', score: 3 },
      { name: 'board', member: 'a', score: 3 },
      { name: 'board', member: 'c', score: 2 },
    ]);
  });

  it('names every table and every column that it speaks of', () => {
    const tables = snapshot
      .prepare<[], string>(`SELECT name FROM sqlite_schema WHERE type != 'index' ORDER BY name`)
      .pluck()
      .all();
    const expected = ['databases', 'dead_collections', 'dead_spaces', 'doors', 'elements'];
    const parts = ['hash_fields', 'list_items', 'stream_entries'].flatMap((view) => [
      `${view}_rows`,
      `${view}_tails`,
    ]);
    assert.deepEqual(
      tables,
      [
        ...parts,
        'cold_ranges',
        ...expected,
        'hash_fields',
        'key_rows',
        'keys',
        'list_items',
        'meta',
        'owned_slots',
        'set_members',
        'sorted_set_members',
        'stream_entries',
        'string_tails',
      ].sort(),
    );
    for (const table of tables.map((name) =>
      parts.includes(name) ? name.replace(/.*_/, '…_') : name,
    ))
      assert(new RegExp(`^\\| .*\`${table}\`.* \\|`, 'm').test(page + design), table);
  });

  it('may promise that .schema explains the columns', () => {
    const definitions = snapshot
      .prepare<[], string>(`SELECT sql FROM sqlite_schema WHERE type = 'table'`)
      .pluck()
      .all();
    for (const definition of definitions) assert.match(definition, / -- \w+/);
  });
});
