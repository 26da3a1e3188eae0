// How many threads a server has, and what each of them does. Thread 0 is the main thread.

import type { ThreadLoad } from '../../frontend/index.js';

const MiB = 1024 * 1024;
/** This keeps the threads' own memory below a tenth. */
const bytesPerThread = 1024 * MiB;
/** With fewer, the extra work of passing requests between threads outweighs the gain. */
const coresMin = 4;
const threadsMax = 64;

export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
}

/**
 * The main thread and one for each group, but none for sockets
 * (docs/decisions/runtime.md#socket-threads). A quarter of the cores is left to SQLite, log writes
 * and garbage collection.
 */
export function automaticThreads({ cores, memoryBytes }: Machine, groupCount: number): number {
  if (cores < coresMin || groupCount <= 1) return 1;
  const count = Math.min(0.75 * cores, memoryBytes / bytesPerThread, 1 + groupCount, threadsMax);
  return Math.max(1, Math.floor(count));
}

/**
 * A cluster's only group runs beside the base port, where commands need no second hop. Otherwise
 * the main thread is the last choice, because it also dispatches for the base port.
 */
export function threadForReplica(replicaCounts: readonly number[], groupCount: number): number {
  if (groupCount === 1) return 0;
  return Math.max(0, replicaCounts.indexOf(Math.min(...replicaCounts), 1));
}

/**
 * For a new client of a port on the main thread. Workers with replicas help only the base port,
 * and only if no worker is without one. Undefined: the socket stays where it is.
 */
export function workerForSocket<Worker extends Pick<ThreadLoad, 'groups' | 'sockets'>>(
  workers: readonly Worker[],
  isBasePort: boolean,
): Worker | undefined {
  const free = workers.filter(({ groups }) => groups.length === 0);
  const candidates = free.length === 0 && isBasePort ? workers : free;
  return candidates.toSorted((one, other) => one.sockets - other.sockets)[0];
}
