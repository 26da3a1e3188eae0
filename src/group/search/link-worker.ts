// The program of a thread of link-threads.ts.

import os from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { Linker, type LinkJob } from '../../../sqlite-sm/internal.js';

// Commands come first. Only Linux has a priority for each thread.
if (process.platform === 'linux') os.setPriority(Math.max(os.getPriority(), 10));

parentPort!.on('message', (job: LinkJob) => {
  const linker = new Linker(job, workerData as number);
  for (const node of job.nodes) linker.run(node);
  parentPort!.postMessage(undefined);
});
