import assert from 'node:assert/strict';
import { trimAllocator } from '../../sqlite-sm/index.js';

describe('Trimming the allocator', () => {
  it('works with glibc, whether there is something to release or not', () => {
    const { header } = process.report!.getReport() as { header: { glibcVersionRuntime?: string } };
    for (let call = 0; call < 3; call++) {
      assert.equal(trimAllocator() === undefined, header.glibcVersionRuntime !== undefined);
    }
  });
});
