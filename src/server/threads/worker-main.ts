// The program of a worker thread. It serves the sockets and runs the replicas that the main thread
// gives it.

import { parentPort, workerData } from 'node:worker_threads';
import { nodeTimers } from '../../../raft/internal.js';
import { collectGarbage } from '../../disk/index.js';
import {
  type CertificateFiles,
  type Certificates,
  hostSockets,
  makeCertificates,
  type ProcessFacts,
} from '../../frontend/index.js';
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
const certificates = sharedCertificates(state);

takePoolShare(state.values.threads);
hostSockets(calls, certificates);
calls.serve<WorkerCalls>({
  ping: () => {},
  collectGarbage,
  async hostReplicas() {
    // This is most of the server's code, which a thread that only serves sockets never loads.
    const { hostReplicas } = await import('./host-replicas.js');
    hostReplicas(data, calls, state, certificates);
    collectGarbage();
  },
});
parentPort!.on('message', () => channel.poll());
keepAlive(data);

/** Made from the files that the main thread has read and checked. */
function sharedCertificates({ values }: SharedState<ServerState>): ProcessFacts['certificates'] {
  if (values.certificateFiles === undefined) return undefined;
  const made = new WeakMap<CertificateFiles, Certificates>();
  return {
    get present() {
      const files = values.certificateFiles!;
      if (!made.has(files)) made.set(files, makeCertificates(values, files));
      return made.get(files)!;
    },
  };
}
