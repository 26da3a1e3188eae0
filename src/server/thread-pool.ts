// Sizes Node's thread pool for the replicas that a server has when it starts
// (docs/decisions/runtime.md#thread-pool).

/** For its log write, its next log segment, and a snapshot or a read of the log. */
const threadsPerReplica = 3;
/** For the metadata group and name lookups. */
const otherThreads = 5;
/** Enough for a log write of each replica that a server can have. */
const threadsMax = 99 + otherThreads;

/** Takes effect only before the first asynchronous file operation, which starts the pool. */
export function sizeThreadPool(replicaCount: number): void {
  const size = otherThreads + threadsPerReplica * Math.max(1, replicaCount);
  process.env.UV_THREADPOOL_SIZE ??= String(Math.min(size, threadsMax));
}

/** For a worker thread, which has its own variables: it schedules only its share of the pool. */
export function takePoolShare(threadCount: number): void {
  const share = Math.floor(Number(process.env.UV_THREADPOOL_SIZE) / threadCount);
  // With four, one is reserved for log writes.
  process.env.UV_THREADPOOL_SIZE = String(Math.max(4, share));
}
