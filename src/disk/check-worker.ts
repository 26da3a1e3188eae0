// The program of the thread that checks snapshots (`check-thread.ts`).

import fs from 'node:fs';
import os from 'node:os';
import { parentPort } from 'node:worker_threads';
import {
  FatalMachineError,
  findSnapshotDamage,
  snapshotPath,
} from '../../sqlite-sm/storage/disk/index.js';
import type { CheckResult } from './check-thread.js';

parentPort!.on('message', (directory: string) => parentPort!.postMessage(check(directory)));

function check(directory: string): CheckResult {
  try {
    readIntoPageCache(snapshotPath(directory));
    return { damage: findSnapshotDamage(directory) };
  } catch (error) {
    const isNewer = error instanceof FatalMachineError && error.code === 'unsupportedVersion';
    return { failure: (error as Error).message, ...(isNewer && { isNewer }) };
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
    for (let at = Math.max(0, size - os.totalmem()); at < size; at += slice.length) {
      fs.readSync(descriptor, slice, 0, slice.length, at);
    }
  } catch {
    // SQLite meets the same error, and tells whether it is damage.
    return;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}
