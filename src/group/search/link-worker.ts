// The program of a thread of link-threads.ts.

import os from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { Linker, type LinkJob } from '../../../sqlite-sm/internal.js';

const workspace = workerData as number;

// Queries scan what is not linked, so linking must not starve on a busy machine: the first thread
// keeps the server's priority. The others give way to commands, but only a little, because a pass
// over a graph waits for its slowest job. Only Linux has a priority for each thread.
if (process.platform === 'linux' && workspace > 1) os.setPriority(Math.max(os.getPriority(), 4));

parentPort!.on('message', (job: LinkJob) => {
  const linker = new Linker(job, workspace);
  for (const node of job.nodes) linker.run(node);
  parentPort!.postMessage(undefined);
});
