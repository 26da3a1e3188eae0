import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { encodeManifest } from '../../../../raft/snapshot/manifest.js';
import type { SlotRange } from '../../../../sqlite-sm/index.js';
import { type BackupSource, copyAll } from '../../../../src/backup/take/backup-copy.js';
import { noCut } from '../../../../src/cluster/index.js';
import { DirectoryError } from '../../../../src/disk/index.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { damagedCopy, databaseOf, manifestOf } from './backup-fixture.js';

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
        { directory, disk: directory, checkFreeSpace: () => {} },
        { begin: () => {}, report: () => {} },
      );
      await assert.rejects(copying, { name: 'DirectoryError', message: 'refused. no leader' });
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });
});

describe('A backup whose groups find no cut', () => {
  it('tries another one, and asks a replica last that has made the others wait [slow]', async () => {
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
        { directory, disk: directory, checkFreeSpace: () => {} },
        { begin: () => {}, report: () => {} },
      );
      await assert.rejects(copying, { message: 'the disk is broken' });
      assert.deepEqual(asked, ['lost', 'c', 'b', 'b', 'c', 'b', 'c']);
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });
});

describe('A backup from replicas with damaged snapshots', () => {
  afterEach(removeDirectories);

  /** Replicas are named by their group, and by what they give: `1 bad`. */
  async function copy(...groups: readonly (readonly string[])[]) {
    const halves: SlotRange[] = [
      [0, 8191],
      [8192, 16_383],
    ];
    const slots: SlotRange[] = groups.length === 1 ? [[0, 16_383]] : halves;
    const intact = await Promise.all(slots.map(databaseOf));
    const directory = makeDirectory();
    const askedInCut = new Set<string>();
    const source: BackupSource = {
      shards: async () => groups.map((replicas, at) => ({ slots: [slots[at]!], replicas })),
      async withSnapshot(replica, use, cut) {
        const group = Number.parseInt(replica, 10);
        // A cut is over when each group has taken one snapshot.
        if (cut !== undefined && askedInCut.has(`${cut} ${group}`)) throw new DirectoryError(noCut);
        askedInCut.add(`${cut} ${group}`);
        const data = replica.includes('bad') ? damagedCopy(intact[group - 1]!) : intact[group - 1]!;
        const manifest = manifestOf(group, 'a'.repeat(32), data);
        const read = async (name: string, offset: number): Promise<Buffer> =>
          (name === 'data.db' ? data : encodeManifest(manifest)).subarray(
            offset,
            offset + 256 * 1024,
          );
        await use({ manifest, read });
        return manifest;
      },
    };
    const place = { directory, disk: directory, checkFreeSpace: () => {} };
    const { doubt } = await copyAll(source, place, { begin: () => {}, report: () => {} });
    assert.equal(doubt, undefined);
    for (const [at, data] of intact.entries()) {
      assert(fs.readFileSync(join(directory, `group-${at + 1}`, 'data.db')).equals(data));
    }
  }

  it('takes the snapshot of another replica', () => copy(['1 bad', '1 good']));

  it('takes another cut for that [slow]', () => copy(['1 good'], ['2 bad', '2 good']));

  it('fails when all are damaged', async () => {
    await assert.rejects(copy(['1 bad', '1 also bad']), /replica 1 bad is damaged.*1 also bad is/);
  });
});
