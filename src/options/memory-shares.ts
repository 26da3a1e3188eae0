// How the memory that the process may use is divided. docs/sizing.md explains it for operators.

import { limits } from './limits.js';

const MiB = 1024 * 1024;

export interface MemoryShares {
  /** Keys and values: the default of `value-memory`. */
  valueBytes: number;
  /** Values beyond `value-memory` that wait for a write-back. Beyond this, writes wait. */
  unsavedBytes: number;
  /** Commands of one group that are accepted and not applied. Beyond this, writes wait. */
  commandBytes: number;
  /** Requests that were read from sockets and not accepted yet. Beyond this, sockets pause. */
  inputBytes: number;
  /** SQLite's page cache for the write-backs of one group. */
  pageCacheBytes: number;
  /** The largest live.db of one group that is read into the kernel's cache for a write-back. */
  warmedFileBytes: number;
  /** Cold data that one group is fetching: each for small reads, large reads and writes. */
  fetchBytes: number;
  /** Cold data that is kept for one read. Large cold reads also wait for as many unsent bytes. */
  pinnedBytes: number;
  /** Further cold data of one read, and its reply. Beyond this, the read fails. */
  replyBytes: number;
  /** The most threads that fetch cold data for one thread of groups. */
  fetchThreads: number;
  /** When the process has this much, garbage is collected at once. */
  collectAtBytes: number;
}

/** The runtime, its threads, the other shares and garbage need this much on a small machine. */
const reservedBytes = 208 * MiB;

export function memorySharesOf(limitBytes: number, groupCount: number): MemoryShares {
  const ofGroup = limitBytes / 64 / Math.max(1, groupCount);
  const unreserved = Math.max(limitBytes - reservedBytes, limitBytes / 8);
  return {
    valueBytes: Math.floor(Math.min(0.4 * limitBytes, unreserved)),
    unsavedBytes: limitBytes / 32,
    commandBytes: clamp(ofGroup, MiB / 2, limits.pendingBytesMax),
    inputBytes: limitBytes / 32,
    pageCacheBytes: clamp(ofGroup, MiB, 32 * MiB),
    warmedFileBytes: limitBytes / 4 / Math.max(1, groupCount),
    fetchBytes: clamp(ofGroup, MiB, 8 * MiB),
    pinnedBytes: clamp(limitBytes / 16, MiB, 128 * MiB),
    replyBytes: limitBytes / 3,
    fetchThreads: clamp(limitBytes / (128 * MiB), 1, 8),
    collectAtBytes: 0.65 * limitBytes,
  };
}

function clamp(bytes: number, least: number, most: number): number {
  return Math.floor(Math.min(Math.max(bytes, least), most));
}

/** The shares of this process. Unlimited until a server has started. */
export const memoryShares = memorySharesOf(Number.MAX_SAFE_INTEGER, 1);
