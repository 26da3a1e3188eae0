// A worker thread, as the main thread sees it. It runs until the process exits.

import { Worker } from 'node:worker_threads';
import { nodeDescriptors, nodeTimers } from '../../../raft/internal.js';
import { Calls, Channel, errorOf } from '../../threads/index.js';
import { filesOfWorker } from '../process-facts.js';
import type { ReplicaConfig, ReplicaEvents } from '../replica/replica-config.js';
import type {
  ReplicaEventCalls,
  ServerStatus,
  ServiceClientCalls,
  Stalls,
  WorkerCalls,
  WorkerData,
} from './protocol.js';
import { RemoteReplica } from './remote-replica.js';

const blockedMs = 400;
export const hungMs = 10_000;

export interface WorkerHandleOptions {
  readonly data: WorkerData;
  readonly groups: () => readonly number[];
  readonly catchUp: () => void;
  readonly onFatal: (error: Error) => void;
}

export class WorkerHandle {
  readonly calls: Calls;
  stalls: Stalls = { count: 0, totalMs: 0 };
  readonly #options: WorkerHandleOptions;
  readonly #worker: Worker;
  /** The newest replica of each group that has run here. */
  readonly #replicas = new Map<number, RemoteReplica>();
  #hosting: Promise<void> | undefined;

  constructor(options: WorkerHandleOptions) {
    const { data, catchUp, onFatal } = options;
    const worker = new Worker(new URL('./worker-main.js', import.meta.url), {
      workerData: data,
      resourceLimits: { maxYoungGenerationSizeMb: 12 },
    });
    nodeDescriptors.count(filesOfWorker);
    const channel = new Channel({
      memory: data.channel,
      side: 0,
      wakePeer: () => worker.postMessage(0),
      // Requests do not wait for the rest of the turn, which may hold a long command.
      defer: (flush) => process.nextTick(flush),
      timers: nodeTimers,
      beforeRecord: catchUp,
    });
    worker.on('message', () => channel.poll());
    worker.on('error', (cause) => onFatal(new Error(`thread ${data.thread} failed`, { cause })));
    worker.on('exit', () => onFatal(new Error(`thread ${data.thread} has ended`)));
    this.#options = options;
    this.#worker = worker;
    this.calls = new Calls(channel);
    const replicas = this.#replicas;
    this.calls.serve<ReplicaEventCalls>({
      onStatus: (group, status) => replicas.get(group)!.takeStatus(status),
      onLeadership: (group, leadership) => replicas.get(group)!.events.onLeadership(leadership),
      onFailed: (group, error) => replicas.get(group)!.events.onFailed(errorOf(error)),
    });
  }

  get groups(): readonly number[] {
    return this.#options.groups();
  }

  get busyMs(): number {
    return this.#worker.performance.eventLoopUtilization().active;
  }

  get isBlocked(): boolean {
    return this.#silentMs > blockedMs;
  }

  get isHung(): boolean {
    return this.#silentMs > hungMs;
  }

  /** 0 until it has started. */
  get #silentMs(): number {
    const { aliveAtNs, thread } = this.#options.data;
    const lastNs = Atomics.load(aliveAtNs, thread);
    return lastNs === 0n ? 0 : Number(process.hrtime.bigint() - lastNs) / 1e6;
  }

  /** Resolves when the worker can run replicas. */
  hostReplicas(): Promise<void> {
    this.#hosting ??= this.calls.to<WorkerCalls>().call('hostReplicas');
    return this.#hosting;
  }

  async exchangeStatus(status: ServerStatus): Promise<void> {
    this.stalls = await this.calls.to<ServiceClientCalls>().call('exchangeStatus', status);
  }

  async startReplica(config: ReplicaConfig, events: ReplicaEvents): Promise<RemoteReplica> {
    const replica = new RemoteReplica(config, events, this.calls.to(), this);
    this.#replicas.set(config.group, replica);
    await replica.start(config);
    return replica;
  }
}
