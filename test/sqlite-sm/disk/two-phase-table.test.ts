import assert from 'node:assert/strict';
import { join } from 'node:path';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import { twoPhaseRowLimits } from '../../../sqlite-sm/storage/disk/two-phase-table.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { twoPhaseApplyVersion } from '../apply-versions.js';
import { copyAsAfterKill, useMachine } from '../machine-fixture.js';

describe('Unacknowledged commits in live.db', () => {
  const harness = useMachine();
  const realLimits = { ...twoPhaseRowLimits };
  beforeEach(() => {
    Object.assign(twoPhaseRowLimits, { bytes: 1000, releasedBytes: 5000 });
  });
  afterEach(() => {
    Object.assign(twoPhaseRowLimits, realLimits);
  });

  function decide(ended: number[], lock: number, byteLength: number): void {
    const release = Buffer.from(Array.from({ length: byteLength }, (_, at) => at % 251));
    const unacknowledged = byteLength === 0 ? [] : [{ group: 2, lock, release }];
    const acknowledged = ended.map((each) => ({ group: 2, lock: each }));
    harness().run(
      ...twoPhaseArgs.decide({
        acknowledged,
        unacknowledged,
        commands: [],
        scripts: [],
      }),
    );
  }

  /** Restarts the machine, which must find the same state. Returns the lengths of the rows. */
  function reopen(): number[] {
    const digest = harness().machine.digest();
    harness().reopen();
    assert.equal(harness().machine.digest(), digest);
    const database = new Sqlite(join(copyAsAfterKill(harness().directory), 'live.db'));
    try {
      const column = <Value>(sql: string) => database.prepare<[], Value>(sql).pluck().all();
      return column<string>(
        "SELECT name FROM sqlite_schema WHERE name LIKE 'rounds%' ORDER BY name",
      ).flatMap((table) => column<number>(`SELECT length(state) FROM ${table}`));
    } finally {
      database.close();
    }
  }

  it('are split into rows of limited length, which are deleted with them', () => {
    harness().raiseVersion();
    decide([], 1, 2500);
    decide([], 2, 1000);
    assert.deepEqual(reopen(), [1000, 1000, 1000, 571]);
    decide([1], 0, 0);
    assert.deepEqual(reopen(), [1000, 43]);
    decide([2], 0, 0);
    assert.deepEqual(reopen(), [0]);
  });

  it('stay in the one row that release 0.5.0 reads, as long as it could have written them', () => {
    harness().run(...raiseVersionArgs(twoPhaseApplyVersion));
    decide([], 1, 4000);
    assert.deepEqual(reopen(), [4043]);
    decide([], 2, 2000);
    assert.deepEqual(reopen(), [5000, 1000, 71]);
  });
});
