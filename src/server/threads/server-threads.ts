// The worker threads of a server with `threads` above 1 (../../threads/README.md).

import { nodeClock, nodeFiles, nodeTimers, type Watchdog } from '../../../raft/internal.js';
import { trimAllocator } from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { Identity } from '../../datadir/index.js';
import type { ProcessFacts, ThreadLoad } from '../../frontend/index.js';
import {
  ApplyingNote,
  claimTable,
  type Logger,
  memoryBudget,
  SharedBudget,
} from '../../group/index.js';
import type { SettingsChange } from '../../options/index.js';
import { joinForWorker, type MessageExchange } from '../../pubsub/index.js';
import { channelMemory, SharedState, stateOrigin } from '../../threads/index.js';
import type { RunningReplica } from '../replica/replica.js';
import type { ReplicaConfig, ReplicaEvents } from '../replica/replica-config.js';
import { startReplica } from '../replica/start-replica.js';
import { keepAlive } from './keep-alive.js';
import { threadForReplica } from './placement.js';
import {
  type ServerState,
  type ServerStatus,
  type Stalls,
  settingsIn,
  statusMs,
  type WorkerCalls,
  type WorkerData,
} from './protocol.js';
import { offerServices, type Services } from './services.js';
import { hungMs, WorkerHandle } from './worker-handle.js';

export interface ServerThreadsOptions extends Services {
  readonly identity: Identity;
  readonly state: ServerState;
  readonly process: ProcessFacts;
  readonly view: ClusterView;
  readonly messages: MessageExchange;
  readonly log: Logger;
  /** The groups whose replicas run. */
  readonly groups: () => readonly number[];
  /** Options have changed, on any thread. */
  readonly onSettings: (change: SettingsChange) => void;
  readonly onFatal: (error: Error) => void;
}

export class ServerThreads {
  /** It may be changed after `start`. */
  readonly state: SharedState<ServerState>;
  /** For the metadata group, through which other servers learn that any thread here is busy. */
  readonly watchdog: Watchdog;
  readonly #options: ServerThreadsOptions;
  readonly #workers: WorkerHandle[] = [];
  /** The thread of each group. */
  readonly #placed = new Map<number, { replicaId: string; thread: number }>();

  constructor(options: ServerThreadsOptions) {
    const { identity, state, watchdog } = options;
    const { clientsMax, firstUsers, runId, startedAtMs, startupMemoryBytes, version, zone } =
      options.process;
    const common = {
      identity,
      facts: { clientsMax, firstUsers, runId, startedAtMs, startupMemoryBytes, version, zone },
      state: stateOrigin(state),
      budget: SharedBudget.table(state.threads),
      diskClaims: claimTable.memory,
      aliveAtNs: new BigInt64Array(new SharedArrayBuffer(8 * state.threads)),
      alivePeriodMs: watchdog.periodMs,
    };
    this.#options = options;
    this.state = new SharedState(common.state);
    this.state.onChange = (change) => {
      const settings = settingsIn(change);
      if (Object.keys(settings).length > 0) options.onSettings(settings);
    };
    this.watchdog = { watch: (address, key) => watchdog.watch(address, key, common.aliveAtNs) };
    memoryBudget.share(common.budget, 0);
    keepAlive({ ...common, thread: 0 });
    for (let thread = 1; thread < state.threads; thread++) {
      const nameCount = new Int32Array(new SharedArrayBuffer(4));
      this.#addWorker({ ...common, thread, nameCount, channel: channelMemory() });
    }
  }

  #addWorker(data: WorkerData): void {
    const { thread, nameCount, aliveAtNs } = data;
    const worker = new WorkerHandle({
      data,
      groups: () => this.groupsOn(thread),
      catchUp: () => this.state.catchUp(),
      onFatal: this.#options.onFatal,
    });
    const { calls } = worker;
    offerServices(calls, this.#options, aliveAtNs.subarray(thread, thread + 1));
    joinForWorker(this.#options.messages, {
      calls,
      nameCount,
      timers: nodeTimers,
      isPeerBlocked: () => worker.isBlocked,
    });
    this.#workers.push(worker);
  }

  async start(): Promise<void> {
    const { identity, log, state } = this.#options;
    // Replicas start one after the other, so their threads load the code for them beforehand.
    const hosts =
      state.map.groups.length === 1 ? [] : this.#workers.slice(0, identity.replicas.length);
    const started = this.#workers.map(({ calls }) => calls.to<WorkerCalls>().call('ping'));
    await Promise.all([...started, ...hosts.map((worker) => worker.hostReplicas())]);
    // Parsing that code leaves about 10 MB of free pages per thread.
    trimAllocator();
    nodeTimers.every(statusMs, () => this.#checkWorkers());
    log.info({ threads: state.threads }, 'threads started');
  }

  /**
   * From now on a hung thread terminates the process, which would otherwise wait for it forever.
   */
  onStopping(): void {
    const check = (): void => {
      if (this.isAnyHung) this.#options.onFatal(new Error('a thread hangs'));
    };
    // The other groups get to hand over first.
    nodeTimers.after(hungMs, () => nodeTimers.every(statusMs, check));
  }

  collectGarbage(isGradual: boolean): void {
    for (const { calls, isBlocked } of this.#workers) {
      if (!isBlocked) calls.to<WorkerCalls>().notify('collectGarbage', isGradual);
    }
  }

  get isAnyHung(): boolean {
    return this.#workers.some(({ isHung }) => isHung);
  }

  get workerLoads(): readonly ThreadLoad[] {
    return this.#workers.map(({ busyMs, groups }) => ({ busyMs, groups, sockets: 0 }));
  }

  get workerStalls(): readonly Stalls[] {
    return this.#workers.map(({ stalls }) => stalls);
  }

  get threadGroups(): readonly (readonly number[])[] {
    return [this.groupsOn(0), ...this.#workers.map(({ groups }) => groups)];
  }

  groupsOn(thread: number): readonly number[] {
    return this.#options.groups().filter((group) => this.#placed.get(group)?.thread === thread);
  }

  async startReplica(
    config: ReplicaConfig,
    log: Logger,
    events: ReplicaEvents,
  ): Promise<RunningReplica> {
    const counts = this.threadGroups.map(({ length }) => length);
    const { group, replicaId, map } = config;
    // A replica restarts on its thread, which remembers the snapshots that have failed it.
    const last = this.#placed.get(group);
    const fresh = isSuspect(config) ? 0 : threadForReplica(counts, map.groups.length);
    const thread = last?.replicaId === replicaId ? last.thread : fresh;
    const replica = await this.#startOn(thread, config, log, events);
    this.#placed.set(group, { replicaId, thread });
    return replica;
  }

  async #startOn(thread: number, config: ReplicaConfig, log: Logger, events: ReplicaEvents) {
    if (thread === 0) return startReplica(config, log, { ...events, threads: this.state });
    const worker = this.#workers[thread - 1]!;
    await worker.hostReplicas();
    void worker.exchangeStatus(this.#status());
    return worker.startReplica(config, events);
  }

  #checkWorkers(): void {
    const { view, identity } = this.#options;
    let status: ServerStatus | undefined;
    for (const worker of this.#workers) {
      if (worker.groups.length === 0 || worker.isHung) continue;
      status ??= this.#status();
      void worker.exchangeStatus(status);
      // The base port then keeps its link, as it does to a busy leader on another server.
      if (worker.isBlocked) view.onBusy(identity.serverNumber, nodeClock.monotonicMs());
    }
  }

  #status(): ServerStatus {
    const { process, cluster } = this.#options;
    return {
      backups: process.backups!(),
      archive: process.archive?.(),
      readiness: process.health!.readiness(),
      stalls: process.health!.stalls(),
      threads: process.threads!(),
      applyVersion: process.applyVersion(),
      areExportsFull: cluster.exports!.isFull,
    };
  }
}

/**
 * The process has crashed while this replica replayed an entry. With several threads, that may be
 * true of several replicas. They now share one thread, so that a second crash blames only the
 * right one (`RecordGuard`).
 */
function isSuspect({ directory, replicaId }: ReplicaConfig): boolean {
  const note = new ApplyingNote(nodeFiles, directory, replicaId).read();
  return note !== undefined && (note.applying !== undefined || note.fatal.length > 0);
}
