// The replicas of a worker thread, as the main thread commands them (`remote-replica.ts`).

import { nodeTimers } from '../../../raft/internal.js';
import type { ProcessFacts } from '../../frontend/index.js';
import type { Logger } from '../../group/index.js';
import type { ServerOptions } from '../../options/index.js';
import {
  type Caller,
  type Calls,
  ChannelConnection,
  plainError,
  type SharedState,
} from '../../threads/index.js';
import { logOfGroup } from '../process/log.js';
import type { Replica } from '../replica/replica.js';
import type { ReplicaEvents } from '../replica/replica-config.js';
import { startReplica } from '../replica/start-replica.js';
import {
  type ReplicaCalls,
  type ReplicaEventCalls,
  type ServerState,
  type StepOutcome,
  settingsIn,
  statusMs,
} from './protocol.js';

export interface WorkerReplicasOptions {
  readonly calls: Calls;
  readonly state: SharedState<ServerState>;
  readonly log: Logger;
  readonly process: ProcessFacts;
  readonly events: Omit<ReplicaEvents, 'onFailed' | 'onLeadership'>;
}

export class WorkerReplicas {
  readonly #options: WorkerReplicasOptions;
  readonly #main: Caller<ReplicaEventCalls>;
  readonly #replicas = new Map<number, Replica>();
  /** The last status that was sent, as JSON. */
  readonly #sent = new WeakMap<Replica, string>();
  readonly #extraPorts = new Map<number, () => void>();

  constructor(options: WorkerReplicasOptions) {
    this.#options = options;
    this.#main = options.calls.to();
    options.calls.serve(this.#procedures());
    nodeTimers.every(statusMs, () => {
      for (const group of this.#replicas.keys()) this.#sendStatus(group);
    });
  }

  find(replicaId: string): Replica | undefined {
    return [...this.#replicas.values()].find((replica) => replica.replicaId === replicaId);
  }

  onChange(change: Partial<ServerState>): void {
    for (const replica of this.#replicas.values()) update(replica, change);
  }

  #procedures(): ReplicaCalls {
    const replicas = this.#replicas;
    const running = (group: number): Replica => {
      if (!replicas.has(group)) throw new Error('the replica does not run');
      return replicas.get(group)!;
    };
    return {
      start: (config) => this.#start(config),
      async stop(group) {
        await replicas.get(group)?.stop();
        replicas.delete(group);
      },
      read: (group, wantsDetails) => replicas.get(group)?.readings(wantsDetails),
      hear: (group, leadership) => replicas.get(group)?.onOtherLeadership(leadership),
      takeProblems: (group, problems) => replicas.get(group)?.onProblems(problems),
      takeStep: async (step) => {
        const replica = replicas.get(step.group);
        if (replica === undefined) return `group ${step.group} has no replica here`;
        const outcome = await new Promise<StepOutcome>((done) => replica.takeStep(step, done));
        // The metadata group plans the next step from the report that comes with the answer.
        this.#sendStatus(step.group);
        return outcome;
      },
      listenAlso: async (group, port) => {
        this.#extraPorts.set(port, await running(group).listenAlso(port));
      },
      stopListening: (port) => {
        this.#extraPorts.get(port)?.();
        this.#extraPorts.delete(port);
      },
      acceptLink: (group, stream, from) =>
        this.#accept(group, stream, (replica, connection) => replica.acceptProxy(from, connection)),
      acceptExport: (group, stream) =>
        this.#accept(group, stream, (replica, connection) => replica.acceptExport(connection)),
      askForArchive: (group, method, args) => running(group).askForArchive(method, args),
      makeReport: (group, request) => running(group).makeReport(request),
      confirmState: (group) => running(group).snapshotOffer.confirmState(),
      pinSnapshot: (group, cut) => running(group).snapshotOffer.pinSnapshot(cut),
      pin: (group, action, id) => replicas.get(group)?.snapshotOffer.pins[action](id),
    };
  }

  async #start(given: Parameters<ReplicaCalls['start']>[0]) {
    const { state, log, process, events } = this.#options;
    const { group } = given;
    const options = settingsIn(state.values) as ServerOptions;
    const config = { ...given, map: state.values.map, options, process };
    const replica = await startReplica(config, logOfGroup(log, group), {
      ...events,
      onFailed: (error) => this.#main.notify('onFailed', group, plainError(error)),
      // The replica is in the middle of the change, and has no consistent status yet.
      onLeadership: (leadership) =>
        queueMicrotask(() => {
          this.#sendStatus(group);
          this.#main.notify('onLeadership', group, leadership);
        }),
    });
    this.#replicas.set(group, replica);
    update(replica, state.values);
    this.#sendStatus(group);
    return replica.readings(true);
  }

  #accept(
    group: number,
    stream: number,
    use: (by: Replica, connection: ChannelConnection) => void,
  ) {
    const connection = new ChannelConnection(this.#options.calls.channel, stream);
    const replica = this.#replicas.get(group);
    if (replica === undefined) connection.destroy();
    else use(replica, connection);
  }

  #sendStatus(group: number): void {
    const replica = this.#replicas.get(group);
    if (replica === undefined) return;
    const { ailment, held, isDiskLow, isLed, applyVersion, sample, standing } = replica;
    const status = {
      ailment,
      held,
      isDiskLow,
      isLed,
      applyVersion,
      sample,
      standing,
      report: replica.report(),
    };
    const text = JSON.stringify(status);
    if (text === this.#sent.get(replica)) return;
    this.#sent.set(replica, text);
    this.#main.notify('onStatus', group, status);
  }
}

function update(replica: Replica, change: Partial<ServerState>): void {
  if (change.map !== undefined) replica.onMap(change.map);
  replica.changeSettings(settingsIn(change));
}
