// What `holt verify` finds in a backup.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { isBackup, keepUsers, verifyBackup } from '../../../../src/backup/offline/index.js';
import { filesOf, writeRecord } from '../../../../src/backup/schedule/kept-backups.js';
import { defaultUser, usersForBackup } from '../../../../src/users/index.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { damagedCopy, databaseOf, writeGroup } from '../take/backup-fixture.js';

describe('The check of a backup', () => {
  let first: Buffer;
  let second: Buffer;
  let backup: string;

  before(async () => {
    [first, second] = await Promise.all([databaseOf([0, 8191]), databaseOf([8192, 16_383])]);
  });
  beforeEach(() => {
    backup = makeDirectory();
    writeGroup(backup, 1, first);
    writeGroup(backup, 2, second);
    keepUsers(backup, usersForBackup([defaultUser('secret')], true)!);
  });
  afterEach(removeDirectories);

  async function complaints(): Promise<string> {
    assert(isBackup(backup));
    const findings = (await verifyBackup(backup)).filter(({ verdict }) => verdict !== 'whole');
    return findings.map(({ verdict, about, text }) => `${verdict} ${about}: ${text}`).join('\n');
  }

  it('passes an intact backup, and one of its groups alone', async () => {
    assert.equal(await complaints(), '');
    backup = join(backup, 'group-2');
    assert.equal(await complaints(), '');
  });

  it('finds a database that was damaged before it got its checksum', async () => {
    for (const data of [
      damagedCopy(second),
      Buffer.from(second).fill(1, 0, 100),
      second.subarray(0, 8192),
    ]) {
      writeGroup(backup, 2, data);
      assert.match(await complaints(), /^damaged group-2: The database of group 2 is damaged: /);
    }
  });

  it('finds a file that has changed since', async () => {
    fs.writeFileSync(join(backup, 'group-1', 'data.db'), damagedCopy(first));
    assert.match(await complaints(), /^damaged group-1: .*has changed on the disk/);
  });

  it('finds a missing manifest, and a missing group', async () => {
    fs.rmSync(join(backup, 'group-2', 'manifest.json'));
    assert.match(await complaints(), /^damaged group-2: /);
    fs.rmSync(join(backup, 'group-2'), { recursive: true });
    assert.match(await complaints(), /^damaged hash slots: .*8192 to 16383$/);
  });

  it('finds another digit in the hash of a password', async () => {
    const path = join(backup, 'users.json');
    const [hash] = defaultUser('secret').passwords;
    fs.writeFileSync(path, fs.readFileSync(path, 'utf8').replace(hash!, `0${hash!.slice(1)}`));
    assert.match(await complaints(), /^damaged users: /);
  });

  it('notes that there are no users, which is damage if backup.json lists them', async () => {
    const files = filesOf(backup);
    fs.rmSync(join(backup, 'users.json'));
    assert.match(await complaints(), /^note users: none[^\n]*$/);
    const times = { sequence: 1, begunMs: 1, durationMs: 1 };
    writeRecord(backup, { format: 1, name: 'any', clusterId: 'c', ...times, files });
    assert.match(await complaints(), /\ndamaged users\.json: backup\.json lists it/);
  });
});
