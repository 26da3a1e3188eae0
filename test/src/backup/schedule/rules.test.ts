// The decisions about scheduled backups.

import assert from 'node:assert/strict';
import { childEnvironment } from '../../../../src/backup/schedule/launcher.js';
import {
  isHookOwed,
  isWanted,
  outdated,
  reserveBytes,
  retryMs,
} from '../../../../src/backup/schedule/rules.js';

const hourMs = 3600_000;

describe('Rules of scheduled backups', () => {
  it('a job takes a backup when there is none, whatever the schedule knew', () => {
    assert.equal(isWanted({ knownName: 'a', isDue: false, everyMs: hourMs }, undefined, 0), true);
  });

  it('the schedule decides about the backup that it knows, and not the wall clock', () => {
    const newest = { name: 'a', begunMs: 10 * hourMs };
    const job = { knownName: 'a', everyMs: hourMs };
    assert.equal(isWanted({ ...job, isDue: true }, newest, 10 * hourMs), true);
    assert.equal(isWanted({ ...job, isDue: false }, newest, 20 * hourMs), false);
  });

  it("another server's backup counts, unless it is a period away in either direction", () => {
    const job = { knownName: 'a', isDue: true, everyMs: hourMs };
    const wantedAt = (hours: number): boolean =>
      isWanted(job, { name: 'b', begunMs: 10 * hourMs }, hours * hourMs);
    assert.deepEqual([9, 9.5, 10, 10.5, 11].map(wantedAt), [true, false, false, false, true]);
  });

  it('the hook is owed until it has succeeded for the newest backup', () => {
    const newest = { name: 'b', begunMs: 0 };
    const outcomes = [undefined, { name: 'a' }, { name: 'b', trouble: 'no' }, { name: 'b' }];
    assert.deepEqual(
      outcomes.map((last) => isHookOwed(newest, last)),
      [true, true, true, false],
    );
    assert.equal(isHookOwed(undefined, undefined), false);
  });

  it('only what is older than enough whole backups is outdated', () => {
    // Newest first; a capital is whole.
    const outdatedOf = (names: string, keep: number): string =>
      outdated(
        [...names].map((name) => ({ name, isWhole: name < 'a' })),
        keep,
      )
        .map(({ name }) => name)
        .join('');
    assert.equal(outdatedOf('ABCD', 2), 'CD');
    assert.equal(outdatedOf('AB', 2), '');
    assert.equal(outdatedOf('AbcDEf', 2), 'Ef');
    assert.equal(outdatedOf('Abc', 2), '');
    assert.equal(outdatedOf('', 1), '');
  });

  it('the pause after failures grows, up to a quarter of the period or of an hour', () => {
    assert.deepEqual(
      [1, 2, 3, 9, 5000].map((count) => retryMs(count, 24 * hourMs)),
      [5000, 10_000, 20_000, 900_000, 900_000],
    );
    assert.equal(retryMs(9, 60_000), 15_000);
  });

  it('space is left for writes, and on the disk of the data for a snapshot', () => {
    const disk = { minFreeBytes: 800, largestGroupBytes: 5000 };
    assert.equal(reserveBytes({ ...disk, hasData: false }), 900);
    assert.equal(reserveBytes({ ...disk, hasData: true }), 5900);
  });

  it('the hook gets the variables of the server without its secrets', () => {
    const own = {
      HOLT_REQUIREPASS: 'a',
      HOLT_BUS_SECRET: 'b',
      HOLT_TLS_KEY_FILE_PASS: 'c',
      NOTIFY_SOCKET: 'd',
      AWS_PROFILE: 'e',
    };
    assert.deepEqual(childEnvironment(own), { AWS_PROFILE: 'e' });
  });
});
