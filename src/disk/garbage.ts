// The garbage collection of the server's threads.

import { setFlagsFromString } from 'node:v8';
import vm from 'node:vm';

/** Workers keep few objects, and the default young generation would take up to 48 MiB each. */
export const workerLimits = { maxYoungGenerationSizeMb: 6 };

type Collect = (options?: { type: 'minor' }) => void;

let gc: Collect | undefined;

/** A full collection of the calling thread's heap. */
export function collectGarbage(): void {
  collector()();
}

/**
 * As `collectGarbage`, with incremental marking. That takes longer, but pauses the thread for about
 * a tenth of the time. Node.js has no call for it, but V8 does this to measure its heap.
 */
export async function collectGarbageGradually(): Promise<void> {
  try {
    await withoutWarnings(() => vm.measureMemory({ execution: 'eager' }));
  } catch {
    // The function is experimental, so a later Node.js may lack it.
    collectGarbage();
  }
}

/** The warning of an experimental function would be a line of plain text in the JSON log. */
function withoutWarnings<Result>(work: () => Result): Result {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return work();
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** Frees new buffers, of which V8 would gather tens of megabytes in each thread. */
export function collectYoungGarbage(): void {
  collector()({ type: 'minor' });
}

/**
 * Young garbage is collected after so many bytes of cold values were read from disk. That is about
 * three times as much garbage: the message from the reading thread, the value, and the reply.
 */
const fetchedBytesMax = 4 * 1024 * 1024;
let fetchedBytes = 0;

/** Without this, a long cold read would keep triggering the full collections of a large process. */
export function noteFetchedBytes(byteLength: number): void {
  fetchedBytes += byteLength;
  if (fetchedBytes < fetchedBytesMax) return;
  fetchedBytes = 0;
  collectYoungGarbage();
}

function collector(): Collect {
  if (gc === undefined) {
    // Only contexts that are made after the flag is set have the function.
    setFlagsFromString('--expose-gc');
    gc = vm.runInNewContext('gc') as Collect;
  }
  return gc;
}
