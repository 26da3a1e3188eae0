// Files that are read from the disk, and not from the page cache (O_DIRECT). The cache would return
// what was written a moment ago, whatever the disk has made of it.

import fs from 'node:fs';
import { type Files, nodeFiles } from '../../raft/internal.js';

/** Memory, offset and length must be multiples of the block size, and so of this. */
const blockBytes = 4096;
const sliceBytes = 1024 * 1024;

/** V8 gives a resizable buffer pages of its own. The types have it only from ES2024 on. */
const ResizableBuffer = ArrayBuffer as unknown as new (
  byteLength: number,
  options: { readonly maxByteLength: number },
) => ArrayBuffer;

/** Only `readSync` differs. Where the file system refuses, it reads as usual. */
export function uncachedFiles(): Files {
  const slice = Buffer.from(new ResizableBuffer(sliceBytes, { maxByteLength: sliceBytes }));
  return {
    ...nodeFiles,
    open(path, mode) {
      const file = nodeFiles.open(path, mode);
      const flags = fs.constants.O_RDONLY | (fs.constants.O_DIRECT ?? 0);
      const direct = unlessRefused(() => fs.openSync(path, flags));
      if (direct === undefined) return file;
      const [readCached, close] = [file.readSync.bind(file), file.closeSync.bind(file)];
      return Object.assign(file, {
        readSync: (target: Buffer, position: number): number =>
          unlessRefused(() => readThrough(slice, direct, target, position)) ??
          readCached(target, position),
        closeSync: (): void => {
          fs.closeSync(direct);
          close();
        },
      });
    },
  };
}

function readThrough(slice: Buffer, descriptor: number, target: Buffer, position: number): number {
  let doneBytes = 0;
  while (doneBytes < target.length) {
    const skipped = (position + doneBytes) % blockBytes;
    const blocks = Math.ceil((skipped + target.length - doneBytes) / blockBytes);
    const wanted = Math.min(slice.length, blocks * blockBytes);
    const read = fs.readSync(descriptor, slice, 0, wanted, position + doneBytes - skipped);
    if (read <= skipped) break;
    doneBytes += slice.copy(target, doneBytes, skipped, read);
  }
  return doneBytes;
}

function unlessRefused<Result>(action: () => Result): Result | undefined {
  try {
    return action();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EINVAL') return undefined;
    throw error;
  }
}
