import { parentPort, workerData } from 'node:worker_threads';
import { nodeTimers } from '../../../raft/effects/nodejs.js';
import { Calls, Channel } from '../../../src/threads/index.js';

const channel = new Channel({
  memory: workerData,
  side: 1,
  wakePeer: () => parentPort!.postMessage(0),
  defer: setImmediate,
  timers: nodeTimers,
});
parentPort!.on('message', () => channel.poll());
new Calls(channel).serve({
  echo: (bytes: Buffer) => bytes,
  fail() {
    throw Object.assign(new Error('taken'), { code: 'EADDRINUSE' });
  },
});
