// The commands that read backups and the directories of stopped servers.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { runExport } from '../../../src/cli/export.js';
import { initCluster, serverAddresses } from '../../../src/cli/init.js';
import { runRestore } from '../../../src/cli/restore.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { databaseOf, writeGroup } from './backup-fixture.js';

describe('Offline commands', () => {
  const server = ['127.0.0.1:22000'];
  let data: Buffer;
  let backup: string;
  let target: string;

  before(async () => {
    data = await databaseOf([0, 16_383]);
  });
  beforeEach(() => {
    backup = makeDirectory();
    target = join(makeDirectory(), 'target');
    writeGroup(backup, 1, data);
  });
  afterEach(removeDirectories);

  const restoreFrom = (...from: string[]) => runRestore({ from, dir: target, server });
  const exportFrom = (...from: string[]) => runExport({ from, to: target, for: 'redis-7.2' });

  for (const [name, run] of Object.entries({ restore: restoreFrom, export: exportFrom })) {
    it(`${name} refuses a source of another cluster, even one without a snapshot`, async () => {
      const [other] = initCluster(makeDirectory(), serverAddresses({ server }));
      await assert.rejects(run(backup, other!), {
        message: `Cannot ${name}: the sources belong to different clusters`,
      });
      assert(!fs.existsSync(target));
    });
  }
});
