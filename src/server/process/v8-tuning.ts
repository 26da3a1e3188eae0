// Settings of V8 for a server under load.
//
// None is set before the server has started, because V8 rejects a code cache that was made with
// other settings. Those that cost memory wait for the first load.

import { performance } from 'node:perf_hooks';
import v8 from 'node:v8';
import { nodeTimers } from '../../../raft/internal.js';

/**
 * How much V8's heap may grow beyond the live objects before all of it is scanned again, in
 * percent. By default V8 allows some tens of megabytes, and counts the buffers of sockets: a busy
 * server reached that several times a second, and spent a quarter of its processor time on scanning
 * a heap of 12 MB. There are few live objects, because values and entries are in buffers outside
 * the heap.
 */
const heapGrowthPercent = 400;

/**
 * For how many full collections V8 keeps the hidden class of objects of which none is alive. Most
 * objects of a command exist only while it runs, and collections end between two commands. By
 * default V8 would drop these classes after a few collections, and with them the optimized code
 * that uses them, which it would then compile again.
 */
const keptClassCollections = 1_000_000_000;

/** 23 days, which is almost the most that V8's setting can hold. */
const memoryReducerDelayMs = 2_000_000_000;

const checkMs = 1000;
/** The server is under load when its event loop has worked for so long between two checks. */
const busyMsMin = 50;

/** For all threads. It must precede the first load, whose code would still be discarded once. */
export function keepOptimizedCode(): void {
  v8.setFlagsFromString(`--retain-maps-for-n-gc=${keptClassCollections}`);
}

export function tuneV8WhenBusy(): void {
  let before = performance.eventLoopUtilization().active;
  let wasBusy = false;
  const cancel = nodeTimers.every(checkMs, () => {
    const { active } = performance.eventLoopUtilization();
    const isBusy = active - before >= busyMsMin;
    before = active;
    // A single busy period may be the first election.
    if (isBusy && wasBusy) {
      cancel();
      tuneV8();
    }
    wasBusy = isBusy;
  });
}

export function tuneV8(): void {
  v8.setFlagsFromString(`--heap-growing-percent=${heapGrowthPercent}`);
  // Some seconds after a load, V8's memory reducer would discard the optimized code to save memory.
  // An idle server returns its memory without that (../memory-release.ts). Lowering the reducer's
  // number of collections instead would abort the process if any thread had just done one of them.
  v8.setFlagsFromString(`--memory-reducer-delay-ms=${memoryReducerDelayMs}`);
  // Waiting commands survive a collection. V8 would conclude that all of them live long, and create
  // them in the old generation, where they keep their arguments alive until a full collection.
  v8.setFlagsFromString('--no-allocation-site-pretenuring');
  // Little survives in the young generation, so helper threads mostly wait for each other.
  v8.setFlagsFromString('--no-parallel-scavenge');
}
