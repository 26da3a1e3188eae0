import assert from 'node:assert/strict';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from '../small-disk.js';

describe('A checkpoint that finds the disk full', () => {
  let disk: string;
  before(async () => {
    disk = await mountSmallDisk({ directory: makeDirectory() }, '8m');
  });
  after(async () => {
    await unmountDisk(disk);
    removeDirectories();
  });

  it('keeps the commit in the WAL, and is finished when there is space', async () => {
    const database = Database.open(`${disk}/live.db`, { isShared: true });
    database.execute('CREATE TABLE t AS SELECT randomblob(5000000) AS value');
    assert.throws(() => database.restartWal(), { code: 'SQLITE_FULL' });
    database.finishCheckpoint();
    assert.equal(database.prepareColumn('SELECT length(hex(value)) FROM t').get(), 10_000_000);
    await resizeDisk(disk, '16m');
    database.finishCheckpoint();
    const { frames, checkpointedFrames } = database.checkpoint('NOOP');
    assert.equal(checkpointedFrames, frames);
    database.close();
  });
});
