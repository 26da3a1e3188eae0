import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { copyAll } from '../../../src/cli/backup-copy.js';
import { noCut } from '../../../src/cluster/index.js';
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

describe('A backup whose groups find no cut', () => {
  it('tries another one, and asks a replica last that has made the others wait', async () => {
    const asked: string[] = [];
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-copy-'));
    try {
      const copying = copyAll(
        {
          shards: async () => [['lost', 'b'], ['c']].map((replicas) => ({ slots: [], replicas })),
          async withSnapshot(replica, _use, cut) {
            if (cut === undefined) throw new DirectoryError('the disk is broken');
            asked.push(replica);
            throw new DirectoryError(replica === 'lost' ? 'no answer' : noCut);
          },
        },
        { directory, disk: directory, checkRoom: () => {} },
        { begin: () => {}, report: () => {} },
      );
      await assert.rejects(copying, { message: 'the disk is broken' });
      assert.deepEqual(asked, ['lost', 'c', 'b', 'b', 'c', 'b', 'c']);
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });
});
