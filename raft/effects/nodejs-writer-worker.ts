// The program of a thread of `nodejs-writer-threads.ts`.

import fs from 'node:fs';
import { parentPort } from 'node:worker_threads';
import type { WriteReply, WriteRequest } from './nodejs-writer-threads.js';

function write({ descriptor, bytes, position }: WriteRequest): WriteReply {
  try {
    for (let done = 0; done < bytes.length;) {
      const written = fs.writeSync(descriptor, bytes, done, bytes.length - done, position + done);
      if (written === 0) throw new Error('nothing could be written');
      done += written;
    }
    // O_DSYNC is trusted on Linux only (see `nodejs-files.ts`).
    if (process.platform !== 'linux') fs.fdatasyncSync(descriptor);
    return null;
  } catch (error) {
    // A message drops the `code` of an error object.
    return { ...(error as NodeJS.ErrnoException), message: (error as Error).message };
  }
}

parentPort!.on('message', (request: WriteRequest) => parentPort!.postMessage(write(request)));
parentPort!.postMessage(null);
