import assert from 'node:assert/strict';
import { ArchiveBacklog } from '../../../../src/group/index.js';

describe('The log that is kept for the archive', () => {
  const MiB = 1024 * 1024;

  /** Each entry has a mebibyte, and entry 10 is archived. */
  function compactable(index: number, { archive = 'path', isShort = false } = {}): number {
    const backlog = new ArchiveBacklog({
      journal: { baseIndex: 0, bytesBehind: (after) => (1000 - after) * MiB },
      settings: { archive, archiveMaxBacklog: 100 * MiB },
      isDiskShort: () => isShort,
    });
    backlog.archivedIndex = 10;
    return backlog.compactable(index);
  }

  it('has a limit', () => {
    assert.deepEqual([compactable(5), compactable(110), compactable(111)], [5, 10, 111]);
  });

  it('has a lower limit when the disk is short of space', () => {
    assert.equal(compactable(74, { isShort: true }), 10);
    assert.equal(compactable(75, { isShort: true }), 75);
  });

  it('is empty without an archive', () => {
    assert.equal(compactable(11, { archive: '' }), 11);
  });
});
