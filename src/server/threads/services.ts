// Both ends of the calls by which a worker's replicas use what exists once per server: the metadata
// group, exports, the watchdog, and the way to replicas on other threads.

import {
  type NodeWatchdog,
  nodeClock,
  nodeTimers,
  type ReplicaId,
  type Watchdog,
} from '../../../raft/internal.js';
import type { ClusterAccess, ProcessFacts } from '../../frontend/index.js';
import type { WriteChunk } from '../../migration/export/index.js';
import { LoopWatch } from '../../monitoring/index.js';
import { type Calls, ChannelConnection } from '../../threads/index.js';
import type { RunningReplica } from '../replica/replica.js';
import type { ServerStatus, ServiceCalls, ServiceClientCalls } from './protocol.js';

export interface Services {
  readonly cluster: ClusterAccess;
  readonly watchdog: NodeWatchdog;
  readonly findReplica: (replicaId: ReplicaId) => RunningReplica | undefined;
}

/** On the main thread. `loop` is the worker's element of `WorkerData.aliveAtNs`. */
export function offerServices(calls: Calls, services: Services, loop: BigInt64Array): void {
  const { cluster, watchdog, findReplica } = services;
  const worker = calls.to<ServiceClientCalls>();
  const watches = new Map<number, () => void>();
  const exports = new Map<number, AbortController>();
  calls.serve<ServiceCalls>({
    audit: (record) => cluster.audit(record),
    ask: (request) => new Promise((done) => cluster.ask(request, done)),
    handOver: (server, request) => new Promise((done) => cluster.handOver(server, request, done)),
    report: (request) => cluster.report!(request),
    link(stream, from, to) {
      const connection = new ChannelConnection(calls.channel, stream);
      const replica = findReplica(to);
      if (replica === undefined) connection.destroy();
      else replica.acceptProxy(from, connection);
    },
    watch: (id, address, key) => watches.set(id, watchdog.watch(address, key, loop)),
    unwatch(id) {
      watches.get(id)?.();
      watches.delete(id);
    },
    runExport(id, request) {
      if (cluster.exports!.isFull) throw new Error('too many exports are running');
      const controller = new AbortController();
      exports.set(id, controller);
      const write: WriteChunk = (chunk) => worker.call('writeExport', id, chunk);
      const running = cluster.exports!.run(request, write, controller.signal);
      return running.finally(() => exports.delete(id));
    },
    abortExport: (id, reason) => exports.get(id)?.abort(new Error(reason)),
  });
}

/** On the worker. */
export function useServices(calls: Calls) {
  const main = calls.to<ServiceCalls>();
  const writers = new Map<number, WriteChunk>();
  let lastId = 0;
  let loop: LoopWatch | undefined;
  // The first one arrives before a replica is started.
  let status: ServerStatus;
  calls.serve<ServiceClientCalls>({
    exchangeStatus(newer) {
      status = newer;
      loop ??= new LoopWatch(nodeTimers, () => nodeClock.monotonicMs());
      return loop.stalls;
    },
    writeExport: async (id, chunk) => writers.get(id)?.(chunk),
  });
  const cluster: Pick<ClusterAccess, 'ask' | 'audit' | 'exports' | 'handOver' | 'report'> = {
    audit: (record) => main.notify('audit', record),
    ask: (request, done) => void main.call('ask', request).then(done),
    handOver: (server, request, done) => void main.call('handOver', server, request).then(done),
    report: (request) => main.call('report', request),
    exports: {
      get isFull() {
        return status.areExportsFull;
      },
      run(request, write, signal) {
        const id = ++lastId;
        writers.set(id, write);
        signal.addEventListener('abort', () =>
          main.notify('abortExport', id, (signal.reason as Error).message),
        );
        return main.call('runExport', id, request).finally(() => writers.delete(id));
      },
    },
  };
  const watchdog: Watchdog = {
    watch({ host, port }, key) {
      const id = ++lastId;
      main.notify('watch', id, { host, port }, key);
      return () => main.notify('unwatch', id);
    },
  };
  const facts: Pick<ProcessFacts, 'archive' | 'backups' | 'health' | 'applyVersion' | 'threads'> = {
    applyVersion: () => status.applyVersion,
    backups: () => status.backups,
    archive: () => status.archive,
    health: { readiness: () => status.readiness, stalls: () => status.stalls },
    threads: () => status.threads,
  };
  const openLink = (from: ReplicaId, to: ReplicaId): ChannelConnection => {
    const connection = new ChannelConnection(calls.channel);
    main.notify('link', connection.stream, from, to);
    return connection;
  };
  return { cluster, watchdog, facts, openLink };
}
