// A thread that sends one GET after the other, and reports the longest wait when it is asked to.

import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { Redis } from 'ioredis';

const client = new Redis({ port: workerData as number, host: '127.0.0.1', protocol: 2 });
let longestMs = 0;
await client.get('key');
parentPort!.on('message', () => parentPort!.postMessage(longestMs)).postMessage(0);
for (;;) {
  const startedAt = performance.now();
  await client.get('key');
  longestMs = Math.max(longestMs, performance.now() - startedAt);
  await sleep(5);
}
