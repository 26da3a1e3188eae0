// A thread that kills its process at a deadline in processor time. 0 means no deadline.

import { workerData } from 'node:worker_threads';
import { processorMs } from './measurement.js';

setInterval(() => {
  const deadlineMs = Atomics.load(workerData as Int32Array, 0);
  if (deadlineMs > 0 && processorMs() > deadlineMs) process.kill(process.pid, 'SIGKILL');
}, 100);
