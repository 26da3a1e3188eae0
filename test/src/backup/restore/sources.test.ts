// The commands that read backups and the directories of stopped servers.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { runRecover } from '../../../../src/backup/restore/recover.js';
import { runRestore } from '../../../../src/backup/restore/restore.js';
import { readIdentity, serverOf } from '../../../../src/datadir/identity.js';
import { initCluster } from '../../../../src/init/index.js';
import { runExport } from '../../../../src/migration/export-file/export.js';
import { serverAddresses } from '../../../../src/tooling/layout-arguments.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { databaseOf, writeGroup } from '../take/backup-fixture.js';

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

  it('export refuses a damaged database, unless another source has the group', async () => {
    // A leaf page loses its last row, which a plain scan does not notice.
    const damaged = Buffer.from(data);
    const row = data.lastIndexOf('x'.repeat(1000));
    const cellCountAt = row - (row % data.readUInt16BE(16)) + 3;
    damaged.writeUInt16BE(data.readUInt16BE(cellCountAt) - 1, cellCountAt);
    const other = makeDirectory();
    writeGroup(other, 1, damaged);
    await assert.rejects(exportFrom(other), /Cannot export: no source has an intact group 1/);
    await exportFrom(other, backup);
    assert.equal(fs.readFileSync(target, 'latin1').match(/\{b\}\d/g)?.length, 200);
  });

  it('recover keeps the zone and the announced address', async () => {
    const announce = ['one.example:31000'];
    await runRestore({ from: [backup], dir: target, server, announce, zone: ['a'] });
    const dir = join(target, 'server-1');
    const old = serverOf(readIdentity(dir));
    await runRecover({ dir, yes: true });
    const { zone, announced, serverId } = serverOf(readIdentity(dir));
    assert.deepEqual([zone, announced], ['a', { host: 'one.example', basePort: 31_000 }]);
    assert.notEqual(serverId, old.serverId);
  });
});
