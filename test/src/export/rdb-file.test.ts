// What a file that is put together from snapshots says about itself.

import assert from 'node:assert/strict';
import type { SnapshotSlots } from '../../../sqlite-sm/index.js';
import { type Part, writeRdbFile } from '../../../src/export/index.js';

function partOf(group: number, at: SnapshotSlots): Part {
  return {
    group,
    survey: { at, version: 6, libraries: [] },
    read: async () => ({ keys: 0, databaseMax: 0, untimedFields: 0, untimedHashes: 0 }),
  };
}

describe('An RDB file', () => {
  const outgoing = [{ target: 2, number: 1, slots: [[8192, 16383] as const] }];
  const source = partOf(1, { slots: [[0, 8191]], moves: { incoming: [], outgoing, counter: 1 } });

  it('says that it may lack writes when slots went to a group that it has nothing of', async () => {
    const { warnings } = await writeRdbFile([source], async () => {});
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /^group 1 has handed hash slots over to group 2, .* is missing/);
  });

  it('lacks none when it has that group, even from before the slots came', async () => {
    const { warnings } = await writeRdbFile([source, partOf(2, { slots: [] })], async () => {});
    assert.deepEqual(warnings, []);
  });
});
