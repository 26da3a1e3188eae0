// What processes have read, written and computed, as Linux counts it. See proc(5).

import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ownCpuSeconds } from '../cpu-time.js';

export interface Usage {
  /** From the disk, not from the page cache. */
  readonly readBytes: number;
  /** Without pages that were deleted before they reached the disk. */
  readonly writtenBytes: number;
  readonly cpuSeconds: number;
}

const nothing: Usage = { readBytes: 0, writtenBytes: 0, cpuSeconds: 0 };

export function procField(pid: number, file: 'io' | 'status', name: string): number {
  const text = fs.readFileSync(`/proc/${pid}/${file}`, 'latin1');
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(text)?.[1] ?? 0);
}

/** Since `before`, or since the processes started. */
export function usageOf(pids: readonly number[], before = nothing): Usage {
  const sum = (of: (pid: number) => number) => pids.reduce((total, pid) => total + of(pid), 0);
  const io = (name: string) => sum((pid) => procField(pid, 'io', name));
  return {
    readBytes: io('read_bytes') - before.readBytes,
    writtenBytes: io('write_bytes') - io('cancelled_write_bytes') - before.writtenBytes,
    cpuSeconds: sum(ownCpuSeconds) - before.cpuSeconds,
  };
}

/** Waits until background work, such as snapshots and compactions, has ended. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  // Holt begins a write-back after up to two idle seconds.
  for (let idleSeconds = 0; idleSeconds < 3;) {
    const before = usageOf(pids);
    await sleep(1000);
    const { readBytes, writtenBytes, cpuSeconds } = usageOf(pids, before);
    const isIdle = readBytes + writtenBytes < 4e6 * pids.length && cpuSeconds < 0.1 * pids.length;
    idleSeconds = isIdle ? idleSeconds + 1 : 0;
  }
}
