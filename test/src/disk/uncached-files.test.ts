// Reading past the page cache.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { uncachedFiles } from '../../../src/disk/index.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';

describe('Uncached files', () => {
  afterEach(() => removeDirectories());

  it('read any range, whatever the blocks of the disk are', () => {
    const bytes = randomBytes(2 * 1024 * 1024 + 5000);
    const path = join(makeDirectory(), 'file');
    fs.writeFileSync(path, bytes);
    const file = uncachedFiles().open(path, 'read');
    for (const position of [
      0,
      1,
      4095,
      4096,
      bytes.length - 1,
      bytes.length,
      bytes.length + 9999,
    ]) {
      for (const length of [0, 1, 4096, 4097, 1024 * 1024, bytes.length + 1]) {
        const target = Buffer.alloc(length);
        const read = target.subarray(0, file.readSync(target, position));
        assert(
          read.equals(bytes.subarray(position, position + length)),
          `${length} at ${position}`,
        );
      }
    }
    file.closeSync();
  });
});
