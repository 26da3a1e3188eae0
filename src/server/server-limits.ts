// The limits of a server for memory, threads and clients, as far as its machine allows them.

import { availableParallelism } from 'node:os';
import { nodeClock, nodeDescriptors, nodeTimers } from '../../raft/internal.js';
import { trimAllocator } from '../../sqlite-sm/internal.js';
import {
  availableMemoryBytes,
  cgroupCores,
  collectGarbage,
  collectGarbageGradually,
} from '../disk/index.js';
import { type Logger, memoryBudget } from '../group/index.js';
import { memoryShares, memorySharesOf, type ServerOptions } from '../options/index.js';
import { MemoryRelease } from './memory-release.js';
import { memoryBytes, ownMemory } from './process-facts.js';
import { automaticThreads, bytesOfWorker, bytesOfWorkers } from './threads/placement.js';

/** The most since the start, because a worker keeps its memory when its group is removed. */
let mostGroups = 0;

export function warnOfLimit(log: Logger, asked: number, maxclients: number): void {
  const openFiles = nodeDescriptors.max;
  log.warn(
    { maxclients, openFiles },
    `maxclients is ${maxclients} and not ${asked}: ` +
      `a process may have ${openFiles} files open here. ` +
      'Raise that limit (ulimit -n) for more clients',
  );
}

export function threadCountOf({ threads }: ServerOptions, groupCount: number): number {
  if (threads > 0) return threads;
  const cores = Math.min(availableParallelism(), cgroupCores());
  return automaticThreads({ cores, memoryBytes: availableMemoryBytes() }, groupCount);
}

/** The threads that build graphs of vectors. They run only while there is something to build. */
export function linkThreadCountOf({ threads }: ServerOptions): number {
  if (threads > 0) return threads;
  const byMemory = availableMemoryBytes() / (8 * bytesOfWorker);
  return Math.max(1, Math.floor(Math.min(availableParallelism(), cgroupCores(), byMemory, 64)));
}

export function limitMemory(
  { valueMemory, maxmemory, threads }: Pick<ServerOptions, 'valueMemory' | 'maxmemory' | 'threads'>,
  groupCount: number,
): void {
  const limitBytes = availableMemoryBytes();
  mostGroups = Math.max(mostGroups, groupCount);
  const workerBytes = Math.min(bytesOfWorkers(threads, mostGroups), limitBytes / 2);
  Object.assign(memoryShares, memorySharesOf(limitBytes - workerBytes, groupCount));
  // Each thread with a port has its own input budget.
  if (groupCount > 1) memoryShares.inputBytes /= Math.min(threads, groupCount + 1);
  memoryBudget.limitBytes = valueMemory === 0 ? memoryShares.valueBytes : valueMemory;
  memoryBudget.dataLimitBytes = maxmemory === 0 ? Number.POSITIVE_INFINITY : maxmemory;
  memoryBudget.timeExcess(nodeClock);
}

/** For this process. It runs until the process exits. */
export function startMemoryRelease(
  log: Logger,
  collectInWorkers: (isGradual: boolean) => void,
): void {
  let obstacle: string | undefined;
  new MemoryRelease({
    timers: nodeTimers,
    monotonicMs: () => nodeClock.monotonicMs(),
    busyMs: () => {
      const { user, system } = process.cpuUsage();
      // On an overloaded machine, a busy event loop gets little processor time.
      return (user + system) / 1000 + performance.eventLoopUtilization().active;
    },
    processBytes: () => memoryBytes(ownMemory),
    dataBytes: () => memoryBudget.usedBytes,
    shares: memoryShares,
    exceededValueBytes: () => {
      const { dataBytes, limitBytes, neededBytes } = memoryBudget;
      // From half of it on, changed collections and their rows can fill it.
      return 2 * dataBytes > limitBytes ? Math.max(limitBytes, neededBytes) : undefined;
    },
    collectGarbage: () => {
      collectInWorkers(false);
      collectGarbage();
    },
    collectGradually: (done) => {
      collectInWorkers(true);
      void collectGarbageGradually().then(done);
    },
    trim: () => {
      if (obstacle !== undefined) return;
      obstacle = trimAllocator();
      if (obstacle !== undefined) log.debug({ obstacle }, 'the C library has no malloc_trim');
    },
  }).start();
}
