// How many threads a server has, and what each of them does. Thread 0 is the main thread.

const MiB = 1024 * 1024;
/** This keeps the threads' own memory below a tenth. */
const bytesPerThread = 1024 * MiB;
/** With fewer, the extra work of passing requests between threads outweighs the gain. */
const coresMin = 4;
const threadsMax = 64;
export const bytesOfWorker = 48 * MiB;
/** A worker that has never had a replica has not loaded the code for one. */
const bytesOfIdleWorker = 10 * MiB;

export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
}

/**
 * The main thread and one for each group. A quarter of the cores is left to SQLite, log writes and
 * garbage collection.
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

/** The memory to set aside for the workers, which get replicas as `threadForReplica` says. */
export function bytesOfWorkers(threads: number, groupCount: number): number {
  const workers = threads - 1;
  const used = groupCount === 1 ? 0 : Math.min(workers, groupCount);
  return used * bytesOfWorker + (workers - used) * bytesOfIdleWorker;
}
