import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { snapshotPath } from '../../../sqlite-sm/storage/disk/snapshot.js';
import { createSchema } from '../../../sqlite-sm/storage/schema.js';
import { checkInThread } from '../../../src/disk/check-thread.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';

describe('The check of a snapshot that is not in the page cache', () => {
  afterEach(removeDirectories);

  it('does not wait for the disk at every page [slow]', async () => {
    const pages = 10_000;
    const directory = makeDirectory();
    const path = snapshotPath(directory);
    const database = Database.open(path);
    createSchema(database);
    database.execute(`PRAGMA journal_mode = DELETE;
      WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids LIMIT ${pages})
      INSERT INTO keys (id, space, slot, name, type, version, value)
      SELECT id, 0, 0, CAST(id AS BLOB), 1, id, randomblob(4000) FROM ids`);
    database.close();
    // Starting the thread also causes waits.
    await checkInThread(directory);
    execFileSync('sync', [path]);
    execFileSync('dd', [`if=${path}`, 'iflag=nocache', 'count=0', 'status=none']);
    const before = process.resourceUsage().voluntaryContextSwitches;
    assert.deepEqual(await checkInThread(directory), { damage: undefined });
    const waits = process.resourceUsage().voluntaryContextSwitches - before;
    assert(waits < pages / 3, `${waits} waits`);
  });
});
