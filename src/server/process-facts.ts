// Facts about the server's process, for INFO.
//
// Sandboxes, containers and old kernels may hide a part of /proc or all of it. Then a less exact
// figure is reported, because INFO must always have an answer.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { nodeClock } from '../../raft/internal.js';
import type { MemoryBudget } from '../../sqlite-sm/internal.js';
import { unlessHidden } from '../disk/index.js';
import type { ProcessFacts } from '../frontend/index.js';

/** The sources of memory figures. Each may throw. */
export interface MemorySources {
  /** `/proc/self/status`. */
  readonly status: () => string;
  /** Includes mapped files. */
  readonly residentBytes: () => number;
  /** The highest resident size so far. */
  readonly peakBytes: () => number;
}

export const ownMemory: MemorySources = {
  status: () => fs.readFileSync('/proc/self/status', 'utf8'),
  residentBytes: () => process.memoryUsage.rss(),
  peakBytes: () => process.resourceUsage().maxRSS * 1024,
};

/** Excludes mapped files, whose pages the system takes back when it needs them. */
export function memoryBytes(sources: MemorySources): number {
  const status = unlessHidden(sources.status);
  const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(status ?? '')?.[1];
  return kibibytes === undefined ? residentBytes(sources) : Number(kibibytes) * 1024;
}

export function residentBytes(sources: Omit<MemorySources, 'status'>): number {
  return unlessHidden(sources.residentBytes) ?? sources.peakBytes();
}

/**
 * Files that a server usually opens besides the connections of clients: a fixed number, and some
 * for each replica.
 */
const filesOfServer = 64;
const filesOfReplica = 40;
/** Its event loop, and those of its database and check threads. */
export const filesOfWorker = 14;

/** The most clients that can connect when the process may have this many open files. */
export function clientsMaxOf(openFilesMax: number, replicaCount: number, threads = 1): number {
  const left =
    openFilesMax - filesOfServer - filesOfReplica * replicaCount - filesOfWorker * (threads - 1);
  return Math.max(1, Math.floor(openFilesMax / 4), left);
}

/** `clientsMax` is the most clients that can connect. */
export function serverProcess(
  version: string,
  clientsMax: number,
  budget: MemoryBudget,
): Omit<ProcessFacts, 'applyVersion'> {
  const startedAtMs = Date.now();
  return {
    clientsMax,
    version,
    stop: () => process.kill(process.pid, 'SIGTERM'),
    runId: randomBytes(20).toString('hex'),
    pid: process.pid,
    startedAtMs,
    memoryBytes: () => memoryBytes(ownMemory),
    startupMemoryBytes: memoryBytes(ownMemory),
    residentBytes: () => residentBytes(ownMemory),
    system: `${process.platform} ${process.arch}`,
    systemMemoryBytes: os.totalmem(),
    data: () => ({ bytes: budget.dataBytes, excessMs: budget.excessMs(nodeClock) }),
    cold: budget.cold,
    valueMemory: () => ({ neededBytes: budget.neededBytes, limitBytes: budget.limitBytes }),
    usage: () => {
      const { userCPUTime, systemCPUTime } = process.resourceUsage();
      return {
        userMicroseconds: userCPUTime,
        systemMicroseconds: systemCPUTime,
        memoryPeakBytes: ownMemory.peakBytes(),
      };
    },
  };
}
