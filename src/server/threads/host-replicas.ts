// Wires what a worker thread needs to run replicas.

import { nodeTimers } from '../../../raft/internal.js';
import { ClusterView } from '../../cluster/index.js';
import { serverOf } from '../../datadir/index.js';
import { startDiskThread } from '../../disk/index.js';
import {
  type CertificateFiles,
  type Certificates,
  makeCertificates,
  type ProcessFacts,
} from '../../frontend/index.js';
import { claimTable, memoryBudget } from '../../group/index.js';
import { workerExchange } from '../../pubsub/index.js';
import type { Calls, SharedState } from '../../threads/index.js';
import { busNetwork, introductions } from '../bus-network.js';
import { die, openLog } from '../process/log.js';
import { tuneV8WhenBusy } from '../process/v8-tuning.js';
import { serverProcess } from '../process-facts.js';
import { limitMemory } from '../server-limits.js';
import { connectTo } from '../server-links.js';
import type { ServerState, WorkerData } from './protocol.js';
import { useServices } from './services.js';
import { WorkerReplicas } from './worker-replicas.js';

export function hostReplicas(
  { thread, identity, facts, budget, diskClaims, nameCount }: WorkerData,
  calls: Calls,
  state: SharedState<ServerState>,
): void {
  startDiskThread();
  const { values } = state;
  const { clusterId } = identity;
  const self = serverOf(identity);
  const log = openLog(values.logLevel);
  const services = useServices(calls);
  const view = new ClusterView(values.map);
  const network = busNetwork(values.secrets, log);
  const introducing = introductions(identity, network, () => values.secrets);
  network.introduceWith(introducing.introduce);
  const findReplica = (id: string) => {
    const placed = view.map.groups.flatMap((group) => group.replicas);
    const isHere = placed.find((each) => each.replicaId === id)?.serverNumber === self.serverNumber;
    const onOtherThread = { openLink: (from: string) => services.openLink(from, id) };
    return replicas.find(id) ?? (isHere ? onOtherThread : undefined);
  };
  memoryBudget.share(budget, thread);
  claimTable.share(diskClaims);
  const own = serverProcess(facts.version, facts.clientsMax, memoryBudget);
  const secret = values.busSecret;
  const replicas: WorkerReplicas = new WorkerReplicas({
    calls,
    state,
    log,
    process: { ...own, ...facts, ...services.facts, certificates: sharedCertificates(state) },
    events: {
      cluster: { ...services.cluster, ...introducing, warn: (text) => log.warn(text) },
      network,
      watchdog: services.watchdog,
      connect: connectTo({ clusterId, self, view, findReplica, secret, network, log }),
      messages: workerExchange({ calls, nameCount, timers: nodeTimers }),
      threads: state,
      onSettings: (change) => state.change(change),
      // This stops the thread at once. The main thread then exits the process.
      onFatal: (error) => die(log, error, `exiting: ${error.message}`),
    },
  });
  state.onChange = (change) => {
    if (change.secrets !== undefined) network.changeSecrets(change.secrets);
    if (values.map.isEncrypted && !network.isEncrypted) network.refusePlain();
    view.replaceMap(values.map);
    log.level = values.logLevel;
    limitMemory(values, values.map.groups.length);
    replicas.onChange(change);
  };
  state.onChange({});
  tuneV8WhenBusy();
}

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
