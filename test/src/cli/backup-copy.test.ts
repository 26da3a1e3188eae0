import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { copyAll } from '../../../src/cli/backup-copy.js';
import { DirectoryError } from '../../../src/disk/index.js';

describe('A backup of a group that no replica gives', () => {
  it('fails with the reason of each replica, once', async () => {
    const reasons: Record<string, string> = { a: 'refused', b: 'no leader', c: 'refused' };
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-copy-'));
    try {
      const copying = copyAll(
        {
          shards: async () => [{ slots: [[0, 16_383]], replicas: Object.keys(reasons) }],
          withSnapshot: (replica) => Promise.reject(new DirectoryError(reasons[replica]!)),
        },
        { directory, disk: directory, checkRoom: () => {} },
        { begin: () => {}, report: () => {} },
      );
      await assert.rejects(copying, { name: 'DirectoryError', message: 'refused. no leader' });
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });
});
