// The program of the thread of `nodejs-watchdog.ts`.

import net from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { encodeBusyNotice } from '../busy-notice.js';
import type { WatchdogData, WatchedLink } from './nodejs-watchdog.js';

const { periodMs, busyMsMax } = workerData as WatchdogData;
/** Below this share of a processor the loop is not working but waiting, probably for a disk. */
const busyShareMin = 0.1;
const connectMsMax = 1000;

let links: readonly WatchedLink[] = [];
let usedMs = processorMs();
let noticeCount = 0;

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function check(): void {
  const usedBeforeMs = usedMs;
  usedMs = processorMs();
  if (usedMs - usedBeforeMs >= busyShareMin * periodMs) links.filter(isBusy).forEach(sendNotice);
}

function isBusy({ loops }: WatchedLink): boolean {
  return loops.some((_, at) => {
    const blockedMs = Number(process.hrtime.bigint() - Atomics.load(loops, at)) / 1e6;
    return blockedMs >= 1.5 * periodMs && blockedMs <= busyMsMax;
  });
}

function sendNotice({ host, port, key }: WatchedLink): void {
  noticeCount += 1;
  const socket = net.connect({ host, port, timeout: connectMsMax });
  socket.on('timeout', () => socket.destroy());
  // The link itself reports a peer that cannot be reached.
  socket.on('error', () => {});
  // A peer that is busy too would not close its side.
  socket.end(encodeBusyNotice(key, noticeCount), () => socket.destroy());
}

parentPort!.on('message', (changed: readonly WatchedLink[]) => {
  links = changed;
});
setInterval(check, periodMs);
