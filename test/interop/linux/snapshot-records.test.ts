import assert from 'node:assert/strict';
import fs from 'node:fs';
import { type SlotRange, SnapshotRecords, takeSlotsArgs } from '../../../sqlite-sm/index.js';
import { RdbWriter } from '../../../sqlite-sm/rdb/writer.js';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { lastFixedPart } from '../../../sqlite-sm/types/stream/stream.js';
import { MachineHarness, removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { takeSnapshot } from '../../sqlite-sm/snapshot-fixture.js';

const allSlots: readonly SlotRange[] = [[0, 16383]];

describe('Records of a snapshot', () => {
  let harness: MachineHarness;

  beforeEach(() => {
    harness = new MachineHarness();
    harness.raiseVersion();
    harness.run(...takeSlotsArgs(allSlots));
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  it('need no temporary file to sort the pending entries of a stream', async () => {
    harness.run('XADD', 'events', '1-1', 'field', 'value');
    harness.run('XGROUP', 'CREATE', 'events', 'group', '0');
    harness.run('XREADGROUP', 'GROUP', 'group', 'me', 'STREAMS', 'events', '>');
    const { directory } = await takeSnapshot(harness.machine);
    // Few long rows are cheaper than 400,000 short ones, and exceed SQLite's cache as well.
    const database = Database.open(`${directory}/data.db`);
    database.execute(`
      WITH RECURSIVE copies(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM copies WHERE n < 300)
      INSERT INTO stream_entries
      SELECT stream, 1000 + n, id, CAST(fields || printf('%100000s', '') AS BLOB), part
      FROM stream_entries, copies WHERE part > ${lastFixedPart};
      PRAGMA journal_mode = DELETE`);
    database.close();
    const records = new SnapshotRecords(directory, {
      format: 'redis-7.2',
      nowMs: 0,
      isOnlyLibraries: false,
    });
    const openFiles = new Set<string>();
    const { raw } = RdbWriter.prototype;
    RdbWriter.prototype.raw = function (...args) {
      for (const fd of fs.readdirSync('/proc/self/fd')) {
        const path = `/proc/self/fd/${fd}`;
        if (fs.existsSync(path)) openFiles.add(fs.readlinkSync(path));
      }
      return raw.apply(this, args);
    };
    try {
      assert([...records.records({ slots: allSlots, libraries: [] })].length > 0);
    } finally {
      RdbWriter.prototype.raw = raw;
      records.close();
    }
    assert([...openFiles].some((path) => path.endsWith('data.db')));
    assert.deepEqual(
      [...openFiles].filter((path) => path.includes('etilqs_')),
      [],
    );
  });
});
