// Transfers a large object in parts, a few at a time.

import assert from 'node:assert/strict';
import type { Chunks } from './object-store.js';

/** All parts but the last have `partBytes`, as some providers require. The last may be empty. */
export async function* partsOf(chunks: Chunks, partBytes: number): AsyncGenerator<Buffer, void> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  for await (let chunk of chunks) {
    while (heldBytes + chunk.length >= partBytes) {
      const part = Buffer.concat([...held, chunk], partBytes);
      chunk = chunk.subarray(partBytes - heldBytes);
      held = [];
      heldBytes = 0;
      yield part;
    }
    held.push(chunk);
    heldBytes += chunk.length;
  }
  // `Buffer.concat` would copy even a single buffer.
  yield held.length === 1 && Buffer.isBuffer(held[0]) ? held[0] : Buffer.concat(held);
}

/** Yields the results in order. When it ends, also with an error, no call is running. */
export async function* mapConcurrently<Item, Result>(
  items: AsyncIterable<Item> | Iterable<Item>,
  concurrency: number,
  map: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const running: Promise<Result>[] = [];
  const takeOldest = (): Promise<Result> => {
    const oldest = running.shift();
    assert(oldest !== undefined, 'A call is running');
    return oldest;
  };
  try {
    for await (const item of items) {
      const result = map(item);
      // A failure is thrown when its turn comes. Until then it must not be an unhandled rejection.
      result.catch(() => {});
      running.push(result);
      if (running.length >= concurrency) yield await takeOldest();
    }
    while (running.length > 0) yield await takeOldest();
  } finally {
    await Promise.allSettled(running);
  }
}
