// How many file descriptors this process has left.
//
// A log that cannot open its next file ends the process. To prevent that, other uses are refused
// before descriptors run out: first clients, then new replicas, then peers. The rest is left for
// files.

import fs from 'node:fs';
import type { Socket } from 'node:net';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** Descriptors that Node itself has open. */
const ownCount = 32;
/** How many descriptors must be left before another one of each kind is accepted. */
const leftMin = { client: 48, replica: 32, peer: 12 };

/** One element, which worker threads inherit. */
const openCount =
  (getEnvironmentData('holt descriptors') as Int32Array | undefined) ??
  new Int32Array(new SharedArrayBuffer(4)).fill(ownCount);
setEnvironmentData('holt descriptors', openCount);

let limit: number | undefined;

export const nodeDescriptors = {
  /** Infinity where there is no limit, or where the system does not report it. */
  get max(): number {
    limit ??= readLimit();
    return limit;
  },

  /** Counts descriptors that stay open: opened ones, or closed ones when `change` is negative. */
  count(change: number): void {
    Atomics.add(openCount, 0, change);
  },

  countSocket(socket: Socket): void {
    Atomics.add(openCount, 0, 1);
    socket.once('close', () => Atomics.sub(openCount, 0, 1));
  },

  hasRoomFor(what: keyof typeof leftMin): boolean {
    return nodeDescriptors.max - Atomics.load(openCount, 0) > leftMin[what];
  },
};

/** Node has raised the limit as far as it may when the process started. */
function readLimit(): number {
  try {
    const limits = fs.readFileSync('/proc/self/limits', 'utf8');
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
