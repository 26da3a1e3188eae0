// The program of a worker thread. It runs the replicas that the main thread gives it.

import { parentPort, workerData } from 'node:worker_threads';
import { nodeTimers } from '../../../raft/internal.js';
import { collectGarbage, collectGarbageGradually } from '../../disk/index.js';
import { Calls, Channel, SharedState } from '../../threads/index.js';
import { takePoolShare } from '../thread-pool.js';
import { keepAlive } from './keep-alive.js';
import type { ServerState, WorkerCalls, WorkerData } from './protocol.js';

const data = workerData as WorkerData;
const state = new SharedState<ServerState>(data.state);
const channel = new Channel({
  memory: data.channel,
  side: 1,
  wakePeer: () => parentPort!.postMessage(0),
  defer: nodeTimers.atTurnEnd,
  timers: nodeTimers,
  beforeRecord: () => state.catchUp(),
});
const calls = new Calls(channel);

takePoolShare(state.values.threads);
calls.serve<WorkerCalls>({
  ping: () => {},
  collectGarbage: (isGradual) => (isGradual ? void collectGarbageGradually() : collectGarbage()),
  async hostReplicas() {
    // This is most of the server's code, which a thread without replicas never loads.
    const { hostReplicas } = await import('./host-replicas.js');
    hostReplicas(data, calls, state);
    collectGarbage();
  },
});
parentPort!.on('message', () => channel.poll());
keepAlive(data);
