// The program of the thread that checks snapshots (`check-thread.ts`).

import fs from 'node:fs';
import { parentPort } from 'node:worker_threads';
import {
  FatalMachineError,
  findLargeSnapshotDamage,
  findSnapshotDamage,
  snapshotPath,
} from '../../sqlite-sm/storage/disk/index.js';
import { takeBackgroundPriority } from './background-priority.js';
import { availableMemoryBytes } from './cgroup.js';
import type { CheckRequest, CheckResult } from './check-thread.js';

const memoryBytes = availableMemoryBytes();
/**
 * A larger file may leave the page cache before SQLite's check has read it backwards, because the
 * server's other files and other programs need the memory. A check of seconds then takes a minute.
 */
const backwardBytesMax = Math.min(256 * 1024 * 1024, memoryBytes / 4);
/** Clients hardly notice the check of a smaller file, which takes a second or two. */
const briefBytesMax = 256 * 1024 * 1024;

takeBackgroundPriority();
parentPort!.on('message', (request: CheckRequest) => parentPort!.postMessage(check(request)));

function check(request: CheckRequest): CheckResult {
  try {
    return { damage: findDamage(request) };
  } catch (error) {
    const isNewer = error instanceof FatalMachineError && error.code === 'unsupportedVersion';
    return { failure: (error as Error).message, ...(isNewer && { isNewer }) };
  }
}

function findDamage({ directory, mayBeSlow }: CheckRequest): string | undefined {
  const path = snapshotPath(directory);
  const size = fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (mayBeSlow && size > briefBytesMax) takeBackgroundPriority('unhurried');
  readIntoPageCache(path);
  if (size <= backwardBytesMax) return findSnapshotDamage(directory);
  const descriptor = fs.openSync(path, 'r');
  try {
    return findLargeSnapshotDamage(directory, {
      readSync: (target, position) => fs.readSync(descriptor, target, 0, target.length, position),
    });
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * SQLite checks each b-tree from its last page to its first. The kernel does not read ahead
 * backwards, so each page that is not cached would take a disk request of its own.
 */
function readIntoPageCache(path: string): void {
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(path, 'r');
    const { size } = fs.fstatSync(descriptor);
    const slice = Buffer.allocUnsafeSlow(256 * 1024);
    for (let at = Math.max(0, size - memoryBytes); at < size; at += slice.length) {
      fs.readSync(descriptor, slice, 0, slice.length, at);
    }
  } catch {
    // SQLite meets the same error, and tells whether it is damage.
    return;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}
