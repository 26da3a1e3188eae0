import assert from 'node:assert/strict';
import { CacheWarmer } from '../../sqlite-sm/storage/disk/cache-warmer.js';

const MiB = 1024 * 1024;

describe('The cache warmer', () => {
  it('reads a file that fits once a sixteenth of it has changed', () => {
    let readBytes = 0;
    const warmer = new CacheWarmer({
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
    assert.deepEqual([readFor(6, 161), readFor(6, 161), readFor(100, 161)], [0, 161, 161]);
    assert.deepEqual([readFor(100, 201), readFor(0, 10), readFor(0, 161)], [0, 0, 161]);
  });

  it('does not begin again while it is reading', () => {
    const positions: number[] = [];
    const warmer = new CacheWarmer({
      fileBytesMax: 200 * MiB,
      read: (_target, position) => void positions.push(position),
    });
    warmer.onWriteBack(100 * MiB, 100 * MiB);
    warmer.onWriteBack(100 * MiB, 100 * MiB);
    assert.deepEqual(positions, [0]);
  });
});
