// Stands in on the main thread for a replica on a worker (`worker-replicas.ts`). Questions are
// answered from its last status, so that a busy worker delays nothing here.

import { isDeepStrictEqual } from 'node:util';
import { nodeTimers, type ReplicaId, type Snapshot } from '../../../raft/internal.js';
import type { SnapshotOffer } from '../../backup/schedule/index.js';
import {
  type ClusterProblems,
  type GroupLeadership,
  type ReplicaReport,
  type ReportRequest,
  within,
} from '../../cluster/index.js';
import type { GroupStep, GroupStepDone, SlotStep } from '../../metadata/index.js';
import type { PortReadings } from '../../monitoring/index.js';
import { type Caller, ChannelConnection } from '../../threads/index.js';
import type { RunningReplica } from '../replica/replica.js';
import type { ReplicaConfig, ReplicaEvents } from '../replica/replica-config.js';
import type { ReplicaCalls, ReplicaStatus } from './protocol.js';

interface Thread {
  readonly isBlocked: boolean;
  readonly isHung: boolean;
}

/** After this, metrics are served from the previous readings. */
const readMsMax = 500;

export class RemoteReplica implements RunningReplica {
  readonly replicaId: ReplicaId;
  readonly events: ReplicaEvents;
  readonly #group: number;
  readonly #worker: Caller<ReplicaCalls>;
  readonly #thread: Thread;
  /** Steps that the worker has not answered, and that its status may lack. */
  readonly #openMoves = new Set<SlotStep>();
  /** Both arrive during `start`. */
  #status!: ReplicaStatus;
  #readings!: PortReadings;

  constructor(
    config: ReplicaConfig,
    events: ReplicaEvents,
    worker: Caller<ReplicaCalls>,
    thread: Thread,
  ) {
    this.replicaId = config.replicaId;
    this.events = events;
    this.#group = config.group;
    this.#worker = worker;
    this.#thread = thread;
  }

  async start({ map, options, process, ...config }: ReplicaConfig): Promise<void> {
    this.#readings = await this.#worker.call('start', config);
  }

  stop(): Promise<void> {
    return this.#worker.call('stop', this.#group);
  }

  takeStatus(status: ReplicaStatus): void {
    // The metadata group takes another object for a new sample.
    const sample = this.#status?.sample;
    this.#status = isDeepStrictEqual(sample, status.sample) ? { ...status, sample } : status;
  }

  report() {
    const { report } = this.#status;
    if (report === undefined || this.#thread.isHung) return undefined;
    // Otherwise a new leader of the metadata group could remove the target of such a move.
    const ordered = [...this.#openMoves].flatMap(({ tasks }) => tasks);
    if (ordered.length === 0) return report;
    return { ...report, slotTasks: [...(report.slotTasks ?? []), ...ordered] };
  }

  get standing() {
    return this.#status.standing;
  }

  /** A term from another thread could be outdated. */
  get termReport(): undefined {
    return undefined;
  }

  get sample() {
    return this.#status.sample;
  }

  get applyVersion() {
    return this.#status.applyVersion;
  }

  get held() {
    return this.#status.held;
  }

  get ailment() {
    return this.#status.ailment;
  }

  get isDiskLow(): boolean {
    return this.#status.isDiskLow;
  }

  get isLed(): boolean {
    return this.#status.isLed;
  }

  read(wantsDetails: boolean, send: (readings: PortReadings) => void): void {
    if (this.#thread.isBlocked) return send(this.#readings);
    const reading = this.#worker.call('read', this.#group, wantsDetails).then((readings) => {
      this.#readings = { ...this.#readings, ...readings };
    });
    void within(nodeTimers, readMsMax, reading, undefined).then(() => send(this.#readings));
  }

  /** The worker gets maps and options through `ServerState`. */
  onMap(): void {}

  changeSettings(): void {}

  onOtherLeadership(leadership: GroupLeadership): void {
    this.#worker.notify('hear', this.#group, leadership);
  }

  onProblems(problems: ClusterProblems): void {
    this.#worker.notify('takeProblems', this.#group, problems);
  }

  takeStep(step: GroupStep | SlotStep, done: GroupStepDone): void {
    if (step.kind === 'moveSlots') this.#openMoves.add(step);
    void this.#worker.call('takeStep', step).then((outcome) => {
      if (step.kind === 'moveSlots') this.#openMoves.delete(step);
      done(outcome);
    });
  }

  async listenAlso(port: number): Promise<() => void> {
    await this.#worker.call('listenAlso', this.#group, port);
    return () => this.#worker.notify('stopListening', port);
  }

  openLink(from: ReplicaId): ChannelConnection {
    const connection = new ChannelConnection(this.#worker.channel);
    this.#worker.notify('acceptLink', this.#group, connection.stream, from);
    return connection;
  }

  /** For a link from another worker. */
  acceptProxy(from: ReplicaId, connection: ChannelConnection): void {
    this.openLink(from).relay(connection);
  }

  openExport(): ChannelConnection {
    const connection = new ChannelConnection(this.#worker.channel);
    this.#worker.notify('acceptExport', this.#group, connection.stream);
    return connection;
  }

  makeReport(request: ReportRequest): Promise<ReplicaReport> {
    return this.#worker.call('makeReport', this.#group, request);
  }

  askForArchive(method: string, args: readonly unknown[]): Promise<Buffer | string> {
    return this.#worker.call('askForArchive', this.#group, method, args);
  }

  /** Each offer is for one snapshot. */
  get snapshotOffer(): SnapshotOffer {
    const [worker, group] = [this.#worker, this.#group];
    let pinned: Snapshot | undefined;
    return {
      confirmState: () => worker.call('confirmState', group),
      async pinSnapshot(cut) {
        pinned = await worker.call('pinSnapshot', group, cut);
        return pinned;
      },
      pins: {
        use(snapshotId) {
          worker.notify('pin', group, 'use', snapshotId);
          return pinned;
        },
        end(snapshotId) {
          worker.notify('pin', group, 'end', snapshotId);
          pinned = undefined;
        },
      },
    };
  }
}
