// Reads the body of a request in bounded memory.

import type { Readable } from 'node:stream';

/** Undefined if it is too long or incomplete. The HTTP port ends a request that takes too long. */
export function readBody(request: Readable, bytesMax: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    let body = Buffer.alloc(0);
    let length = 0;
    // Chunks are copied, because keeping one costs far more than its bytes if it has only a few.
    request.on('data', (chunk: Buffer) => {
      const start = length;
      length += chunk.length;
      if (length > bytesMax) return;
      if (length > body.length) body = Buffer.concat([body], Math.min(2 * length, bytesMax));
      chunk.copy(body, start);
    });
    request.once('end', () => resolve(length <= bytesMax ? body.subarray(0, length) : undefined));
    request.once('close', () => resolve(undefined));
  });
}
