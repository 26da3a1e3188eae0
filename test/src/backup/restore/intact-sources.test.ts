import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { OpenSource } from '../../../../src/backup/offline/index.js';
import { withIntactSnapshots } from '../../../../src/backup/restore/intact-sources.js';
import { Progress } from '../../../../src/tooling/progress.js';

describe('A snapshot that cannot be checked', () => {
  it('fails a restore, which could otherwise use an older source', async () => {
    const snapshots = [{ path: join(import.meta.dirname, 'missing') }];
    const source = { group: 1, title: 'a backup', snapshots } as unknown as OpenSource;
    await assert.rejects(withIntactSnapshots(source, new Progress()), /Cannot check/);
  });
});
