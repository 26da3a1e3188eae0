import assert from 'node:assert/strict';
import { CacheWarmer } from '../../sqlite-sm/storage/disk/cache-warmer.js';

const MiB = 1024 * 1024;

describe('The cache warmer', () => {
  it('reads a file that fits once a sixteenth of it has changed, and then pauses', () => {
    let [nowMs, readBytes] = [0, 0];
    const warmer = new CacheWarmer({
      clock: { monotonicMs: () => nowMs },
      fileBytesMax: 200 * MiB,
      read: (target, position, done) => {
        assert.equal(position, readBytes);
        readBytes += target.length;
        done(undefined);
      },
    });
    const readFor = (changedMiB: number, fileMiB: number): number => {
      readBytes = 0;
      warmer.onWriteBack(changedMiB * MiB, fileMiB * MiB);
      return readBytes / MiB;
    };
    assert.deepEqual([readFor(6, 161), readFor(6, 161), readFor(100, 161)], [0, 161, 0]);
    nowMs += 20_000;
    assert.deepEqual([readFor(100, 201), readFor(0, 10), readFor(0, 161)], [0, 0, 161]);
  });
});
