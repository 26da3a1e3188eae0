// The program of the thread that checks snapshots (`check-thread.ts`).

import { parentPort } from 'node:worker_threads';
import { findSnapshotDamage } from '../../sqlite-sm/disk/index.js';
import type { CheckResult } from './check-thread.js';

parentPort!.on('message', (directory: string) => parentPort!.postMessage(check(directory)));

function check(directory: string): CheckResult {
  try {
    return { damage: findSnapshotDamage(directory) };
  } catch (error) {
    return { failure: (error as Error).message };
  }
}
