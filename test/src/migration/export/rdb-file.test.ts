// What a file that is put together from snapshots says about itself.

import assert from 'node:assert/strict';
import type { SnapshotSlots } from '../../../../sqlite-sm/index.js';
import { type Part, writeRdbFile } from '../../../../src/migration/export/index.js';

function partOf(group: number, at: SnapshotSlots): Part {
  return {
    group,
    survey: { at, version: 6, libraries: [] },
    read: async () => ({ keys: 0, databaseMax: 0, untimedFields: 0, untimedHashes: 0 }),
  };
}

const redis = { isValkey: false };

describe('An RDB file', () => {
  const outgoing = [{ target: 2, number: 1, slots: [[8192, 16383] as const] }];
  const source = partOf(1, { slots: [[0, 8191]], moves: { incoming: [], outgoing, counter: 1 } });

  it('says that it may lack writes when slots went to a group that it has nothing of', async () => {
    const { warnings } = await writeRdbFile([source], async () => {}, redis);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /^group 1 has handed hash slots over to group 2, .* is missing/);
  });

  describe('that its target could not load', () => {
    const write = async () => assert.fail('A byte was written');
    const withSurvey = (more: Partial<Part['survey']>): Part[] => {
      const part = partOf(1, { slots: [[0, 16383]] });
      return [{ ...part, survey: { ...part.survey, ...more } }];
    };
    const withLibrary = (needsValkey: 'toLoad' | 'toCall') =>
      withSurvey({ libraries: [{ name: 'lib', digest: '', functions: [], needsValkey }] });

    it('is refused for a stream that versions encode differently', async () => {
      const parts = withSurvey({ unportable: { name: 's', commandBytes: 1 } });
      await assert.rejects(writeRdbFile(parts, write, redis), /the stream "s" .* redis-8.8/);
    });

    it('is refused for a library that only Valkey loads', async () => {
      await assert.rejects(writeRdbFile(withLibrary('toLoad'), write, redis), /the library lib/);
      await writeRdbFile(withLibrary('toLoad'), async () => {}, { isValkey: true });
      const { warnings } = await writeRdbFile(withLibrary('toCall'), async () => {}, redis);
      assert.match(String(warnings), /the library lib uses `server`/);
    });
  });

  it('lacks none when it has that group, even from before the slots came', async () => {
    const { warnings } = await writeRdbFile(
      [source, partOf(2, { slots: [] })],
      async () => {},
      redis,
    );
    assert.deepEqual(warnings, []);
  });
});
