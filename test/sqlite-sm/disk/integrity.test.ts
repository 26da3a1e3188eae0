import assert from 'node:assert/strict';
import fs from 'node:fs';
import { isDamage } from '../../../sqlite-sm/index.js';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { findSnapshotDamage } from '../../../sqlite-sm/storage/disk/integrity.js';
import { makeDirectory, openMachine, useMachine } from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';
import { executeSql } from './disk-fixture.js';

describe('Damage that SQLite does not report by itself', () => {
  const harness = useMachine();

  beforeEach(() => {
    harness().raiseVersion();
    harness().runIn(5, 'SET', 'the key', 'value');
    harness().run('HSET', 'hash', 'field', 'value');
  });

  it('is not found in an intact snapshot', async () => {
    assert.equal(findSnapshotDamage((await takeSnapshot(harness().machine)).directory), undefined);
  });

  it('is found in a row that disagrees with its index', async () => {
    const { directory } = await takeSnapshot(harness().machine);
    const bytes = fs.readFileSync(`${directory}/data.db`);
    // The columns before the name: a byte for the database, and two for the slot.
    const space = bytes.indexOf('the key') - 3;
    assert.equal(bytes[space], 5);
    fs.writeFileSync(`${directory}/data.db`, bytes.fill(6, space, space + 1));
    assert.match(findSnapshotDamage(directory)!, /missing from index/);
  });

  // No type has the code 0, and memory has six bits for a type.
  for (const type of [0, 8, 71])
    it(`is found in the type ${type} of a key`, async () => {
      const { directory } = await takeSnapshot(harness().machine);
      const database = Database.open(`${directory}/data.db`);
      database.execute(
        `UPDATE key_rows SET type = ${type} WHERE type = 1; PRAGMA journal_mode = DELETE`,
      );
      database.close();
      assert.match(findSnapshotDamage(directory)!, /unknown type/);
    });

  it('is not assumed of a snapshot that cannot be opened', () => {
    assert.throws(() => findSnapshotDamage(makeDirectory()), { code: 'SQLITE_CANTOPEN' });
  });

  it('counts as damage when a write-back misses a row', () => {
    const { directory, machine } = harness();
    machine.close();
    executeSql(
      directory,
      'CREATE TRIGGER lose BEFORE UPDATE ON key_rows BEGIN SELECT RAISE(IGNORE); END',
    );
    harness().machine = openMachine(directory);
    harness().runIn(5, 'SET', 'the key', 'other');
    assert.throws(() => harness().machine.save(), isDamage);
    assert(!fs.existsSync(`${directory}/live.db.marker`));
  });
});
