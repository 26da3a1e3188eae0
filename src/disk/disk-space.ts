// The size and the free space of a file system.

import type { StatsFs } from 'node:fs';

type BlockCounts = Pick<StatsFs, 'bavail' | 'blocks' | 'bsize' | 'frsize'>;

/**
 * Blocks are counted in units of `frsize`, if the file system reports it. `bsize` is the preferred
 * size of a transfer: the same on local file systems, but far larger on virtiofs.
 */
export function diskSpace({ bavail, blocks, bsize, frsize }: BlockCounts): {
  readonly freeBytes: number;
  readonly totalBytes: number;
} {
  const unit = frsize || bsize;
  return { freeBytes: bavail * unit, totalBytes: blocks * unit };
}
