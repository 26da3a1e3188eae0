// Answers `HOLT CLUSTER CAPACITY`: how much more this server can take.

import { freeBytes } from '../disk/index.js';
import { borrowedBytesIn, memoryBudget } from '../group/index.js';
import type { ServerCapacity } from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';
import { threadCountOf } from './server-limits.js';

/** `given`: the options at the start, in which `threads` may be 0. `settings`: the present ones. */
export function readCapacity(
  given: ServerOptions,
  { maxmemory, maxmemoryPolicy, minFreeDisk }: ServerOptions,
  done: (capacity: ServerCapacity) => void,
): void {
  freeBytes(given.dir, (_, bytes) =>
    done({
      threads: threadCountOf(given, Number.POSITIVE_INFINITY),
      dataBytes: memoryBudget.dataBytes,
      maxmemory,
      evicts: maxmemoryPolicy.startsWith('allkeys'),
      ...(bytes !== undefined && { diskBytes: bytes + borrowedBytesIn(given.dir) - minFreeDisk }),
    }),
  );
}
