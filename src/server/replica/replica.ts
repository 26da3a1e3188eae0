// A running replica: what its server asks of it, and what it does when something has changed.
// `start-replica.ts` puts it together.

import {
  type Ailment,
  type Connection,
  nodeClock,
  nodeFiles,
  nodeTimers,
  type ReplicaId,
  sleep,
  type TermReport,
} from '../../../raft/internal.js';
import type { SnapshotOffer } from '../../backup/schedule/index.js';
import type {
  ClusterMap,
  ClusterProblems,
  GroupLeadership,
  ReplicaReport,
  ReportRequest,
  Standing,
} from '../../cluster/index.js';
import type { ServerContext } from '../../frontend/index.js';
import {
  archiveSource,
  callSource,
  guardedTimers,
  LogSource,
  logBlockingReads,
  reportLoading,
  reportSlots,
  StateChecks,
  stateCheckMs,
  summaryOf,
} from '../../group/index.js';
import { connectInProcess } from '../../link/index.js';
import {
  type GroupReport,
  type GroupStep,
  type GroupStepDone,
  type HeldReplica,
  type RecordSummary,
  type ReplicaSample,
  reportOf,
  type SlotStep,
  takeGroupStep,
  usersVersion,
} from '../../metadata/index.js';
import { servePart } from '../../migration/export/index.js';
import { type PortReadings, readPort } from '../../monitoring/index.js';
import type { SettingsChange } from '../../options/index.js';
import type { ReplicaParts } from './assemble.js';
import { snapshotsForExports } from './export-snapshots.js';
import { replicaContext } from './replica-context.js';
import { snapshotOffer } from './snapshot-offer.js';

/** The event loop is late when this timer is. */
const loopCheckMs = 100;
const handOverPollMs = 5;
/** How soon clients are told that slots have moved. */
const slotCheckMs = 1000;
const versionCheckMs = 1000;
const failureCheckMs = 1000;

const differenceSentence =
  'THE REPLICAS OF THIS GROUP DO NOT HAVE THE SAME DATA: docs/operations.md says what to do. ' +
  'The replicas named here differ from most';

/** What the server uses of a replica, which may run on another thread. */
export type RunningReplica = Omit<Replica, 'acceptExport' | 'readings' | 'start'>;

export class Replica {
  #needsSnapshot: boolean;
  readonly #parts: ReplicaParts;
  readonly #context: ServerContext;
  #cancels: readonly (() => void)[] = [];
  #loopCheckedMs = 0;
  readonly #checks: StateChecks;
  /** The last message to the log about replicas that differ. */
  #toldDifference: string | undefined;
  /** Describes the record at which this replica waits, as soon as the record was read. */
  #heldSummary: { readonly index: number; readonly record: RecordSummary | undefined } | undefined;

  constructor(parts: ReplicaParts) {
    this.#parts = parts;
    // The version may rise before the first check, when this server is the last to be upgraded.
    this.#needsSnapshot = parts.machine.applyVersion < usersVersion;
    this.#context = replicaContext(parts);
    const { config, machine, log } = parts;
    this.#checks = new StateChecks({
      group: config.group,
      replicaId: config.replicaId,
      machine,
      clock: nodeClock,
      onFileDiffers: () =>
        log.error('live.db differs from the data in memory: docs/operations.md says what to do'),
    });
  }

  /** Takes part in the group, and accepts clients. */
  async start(): Promise<void> {
    const { config, log, node, machine, leftOut, group, gate, frontend, port } = this.#parts;
    const { measurements, housekeeping, capacityWatch, slots } = this.#parts;
    this.#measureUses();
    await frontend.clients.listen(port.dispatcher(node, gate, this.#parts.search, this.#context));
    leftOut.onMap(config.map);
    node.start();
    housekeeping.start();
    slots.start();
    this.#parts.twoPhase.start();
    this.#parts.history.start();
    this.#parts.risks.start();
    capacityWatch.start(gate);
    this.#loopCheckedMs = nodeClock.monotonicMs();
    const guarded = guardedTimers(nodeTimers, (error) => this.#parts.events.onFatal(error));
    this.#cancels = [
      measurements.start(nodeTimers),
      reportLoading(machine, node.status().lastIndex, log, nodeTimers),
      logBlockingReads(machine.cold.blocked, log, nodeTimers),
      nodeTimers.every(loopCheckMs, () => this.#checkLoop()),
      // A sample may read live.db, and find it damaged.
      guarded.every(stateCheckMs, () => this.#checks.check()),
      nodeTimers.every(failureCheckMs, () => this.#checkFailures()),
      () => this.#parts.keyComparison.stop(),
      nodeTimers.every(slotCheckMs, () => this.#checkSlots()),
      nodeTimers.every(versionCheckMs, () => this.#checkVersion()),
    ];
    const { clientPort, busPort, replicaId } = config.self;
    const { lastIndex, term } = node.status();
    const { appliedIndex } = machine;
    log.info({ clientPort, busPort, replicaId, term, lastIndex, appliedIndex }, 'replica started');
    if (!group.topology.isMember) log.info('not a member of the group yet: waiting to be added');
  }

  /** See `ClientPort.listenAlso`. It ends with the replica. */
  listenAlso(port: number): Promise<() => void> {
    return this.#parts.frontend.clients.listenAlso(port);
  }

  /** Hands over the leadership, answers the commands that were accepted, and closes. */
  async stop(): Promise<void> {
    const { log, node, machine, guard, gate, frontend } = this.#parts;
    const { pins, housekeeping, capacityWatch, slots, keyChanges } = this.#parts;
    frontend.clients.stopListening();
    guard.onStopping();
    await this.#handOver();
    await new Promise<void>((resolve) => node.stop(resolve));
    gate.waiting.flush();
    frontend.close();
    gate.stop();
    this.#parts.search.stop();
    for (const cancel of this.#cancels) cancel();
    pins.stop();
    housekeeping.stop();
    slots.stop();
    this.#parts.feeds.stop();
    this.#parts.twoPhase.stop();
    capacityWatch.stop();
    keyChanges.onServing(false);
    await new Promise<void>((resolve) => machine.close(resolve));
    await this.#parts.segments.close();
    await this.#parts.history.stop();
    await this.#parts.risks.stop();
    guard.noteExecuted(machine.appliedIndex);
    guard.stop();
    log.info('replica stopped');
  }

  /**
   * Clients are told the new leader before their connections end. If a connection is closed while a
   * command is on its way, its client never learns whether the command took effect.
   */
  async #handOver(): Promise<void> {
    const { config, node, group } = this.#parts;
    const { topology } = group;
    if (!node.isLeader || !node.transferLeadership()) return;
    const deadline = nodeClock.monotonicMs() + config.raft.electionTimeoutMilliseconds;
    while (topology.leader === topology.self || topology.leader === undefined) {
      if (nodeClock.monotonicMs() >= deadline) return;
      await sleep(nodeTimers, handOverPollMs);
    }
  }

  #checkSlots(): void {
    const { machine, group, frontend, keyChanges } = this.#parts;
    const { slots } = group.topology;
    // A client that is told so asks at once where the slot is.
    frontend.subscriptions.dropShards(
      (slot) => machine.ownsSlot(slot) || slots.ownerElsewhere(slot) === undefined,
    );
    keyChanges.checkSlots();
  }

  /**
   * Servers of earlier releases would ignore the cluster's users. The apply version keeps them away
   * as soon as all members of the group know it.
   */
  #checkVersion(): void {
    const { node, group, versions, machine } = this.#parts;
    if (group.cluster.map.users !== undefined && node.isServing) versions.useIfKnown(usersVersion);
    // Those releases rebuild live.db, and cannot reach a leader to learn that the entry with the
    // version is committed. So they have to find it in a snapshot.
    if (machine.applyVersion < usersVersion) this.#needsSnapshot = true;
    else if (machine.applyVersion === usersVersion && this.#needsSnapshot) {
      this.#needsSnapshot = false;
      node.takeSnapshot(() => {});
    }
  }

  #checkFailures(): void {
    const { guard, keyComparison, machine } = this.#parts;
    guard.noteExecuted(machine.appliedIndex);
    keyComparison.check();
  }

  #checkLoop(): void {
    const nowMs = nodeClock.monotonicMs();
    const lateMs = nowMs - this.#loopCheckedMs - loopCheckMs;
    this.#loopCheckedMs = nowMs;
    this.#parts.measurements.addLatency('event-loop', lateMs);
    this.#checkStanding(nowMs);
  }

  #checkStanding(nowMs: number): void {
    const { node, machine, guard, standing } = this.#parts;
    const sight = {
      hasLeader: node.leaderId !== undefined,
      isVoter: this.#isVoter,
      appliedIndex: machine.appliedIndex,
      lagEntries: node.lagEntries,
      isLoading:
        node.isInstalling || node.isReceivingSnapshot || (node.isLeader && !node.isServing),
      isHeld: guard.held !== undefined,
    };
    standing.look(sight, nowMs);
  }

  // ---------------------------------------------------------------------------- the server

  get replicaId(): ReplicaId {
    return this.#parts.config.replicaId;
  }

  /** Undefined while it does not vote: the group does not depend on it then. */
  get standing(): Standing | undefined {
    return this.#isVoter ? this.#parts.standing.standing : undefined;
  }

  get #isVoter(): boolean {
    const { voters, self } = this.#parts.group.topology;
    return voters.includes(self);
  }

  /** See `MeasuredPort`. */
  read(wantsDetails: boolean, send: (readings: PortReadings) => void): void {
    send(this.readings(wantsDetails));
  }

  readings(wantsDetails: boolean): PortReadings {
    return readPort(this.#context, wantsDetails, nodeClock.monotonicMs());
  }

  /** It knows a leader of its group. */
  get isLed(): boolean {
    return this.#parts.node.status().leaderId !== undefined;
  }

  /** The cluster has changed, or more is known about it. */
  onMap(map: ClusterMap): void {
    this.#parts.group.cluster.replaceMap(map);
    this.#parts.leftOut.onMap(map);
    this.#parts.frontend.onMap(map);
  }

  /** The leader of another group has changed. */
  onOtherLeadership(leadership: GroupLeadership): void {
    this.#parts.group.cluster.hear(leadership);
  }

  onProblems(problems: ClusterProblems): void {
    const { config, log, group } = this.#parts;
    group.cluster.onProblems(problems);
    const found = problems.differing?.find((each) => each.group === config.group);
    const text = found && JSON.stringify(found);
    if (found !== undefined && text !== this.#toldDifference) {
      log.error({ index: found.index, replicaIds: found.replicaIds }, differenceSentence);
    }
    this.#toldDifference = text;
  }

  /** The last one that was taken of the state, for the metadata group. */
  get sample(): ReplicaSample | undefined {
    return this.#checks.sample;
  }

  /** Takes options that were set at a port of this server. */
  changeSettings(change: SettingsChange): void {
    const changed = this.#parts.settings.take(change);
    if (changed !== undefined) this.#onSettings(changed);
  }

  /** For the metadata group; undefined while this replica does not lead. */
  report(): GroupReport | undefined {
    const { config, node, machine, slots, twoPhase, versions } = this.#parts;
    const isTooOld = (replicaId: ReplicaId): boolean => versions.isBeyond(replicaId);
    const report = reportOf(
      config.group,
      node,
      config.replicaId,
      twoPhase.addTo(slots.report),
      isTooOld,
    );
    if (report === undefined) return undefined;
    const historyStart = this.#parts.history.earliest;
    return {
      ...report,
      ...twoPhase.longLocks,
      applyVersion: machine.applyVersion,
      ...(historyStart && { historyStart }),
    };
  }

  /** What clients may use. Undefined while the group has no slots, as before its first entries. */
  get applyVersion(): number | undefined {
    const { machine, versions } = this.#parts;
    return machine.ownedSlots.length > 0 ? versions.available : undefined;
  }

  get ailment(): Ailment | undefined {
    return this.#parts.node.ailment;
  }

  get isDiskLow(): boolean {
    return this.#parts.ownCapacity.disk.isLow;
  }

  /** For the metadata group; undefined while the log is applied. */
  get held(): HeldReplica | undefined {
    const { config, log, node, guard } = this.#parts;
    const { group, replicaId } = config;
    if (guard.held === undefined) return undefined;
    const { index, position } = guard.held;
    if (this.#heldSummary?.index !== index) {
      this.#heldSummary = { index, record: undefined };
      node.readEntry(index, (entry) => {
        if (position === undefined) return;
        const record = summaryOf(entry, position, guard.mayHaveExecuted(index));
        this.#heldSummary = { index, record };
        log.error({ index, position, ...record }, 'this command is not executed here');
      });
    }
    const { record } = this.#heldSummary;
    return {
      group,
      replicaId,
      index,
      ...(position !== undefined && { position }),
      ...(record !== undefined && { record }),
    };
  }

  /** Takes a step that the metadata group asks for. `done` is called once. */
  takeStep(step: GroupStep | SlotStep, done: GroupStepDone): void {
    const { node, housekeeping, slots } = this.#parts;
    if (step.kind === 'moveSlots') {
      if (!node.isServing) return done('it does not serve');
      slots.setTasks(step.tasks);
      return done(undefined);
    }
    takeGroupStep(node, step, (passed) => housekeeping.passEntry(passed), done);
  }

  /** This replica's part of a report about the whole cluster. */
  async makeReport(request: ReportRequest): Promise<ReplicaReport> {
    const { node, machine, measurements, risks, history } = this.#parts;
    if (request.kind === 'history') return history.report;
    if (request.kind === 'slots') {
      const load = measurements.statistics.slotLoad;
      return reportSlots({ node, machine, load, timers: nodeTimers }, request.seconds);
    }
    if (request.resets) await risks.reset();
    return risks.report;
  }

  /** For the scheduled backups of all servers. */
  askForArchive(method: string, args: readonly unknown[]): Promise<Buffer | string> {
    const { storage, machine, backlog, history } = this.#parts;
    const offer = this.snapshotOffer;
    const log = new LogSource({
      journal: storage.journal,
      files: nodeFiles,
      machine,
      backlog,
      confirmState: offer.confirmState,
      events: () => history.events,
    });
    return callSource(archiveSource(log, offer, history), method, args);
  }

  get snapshotOffer(): SnapshotOffer {
    return snapshotOffer(this.#parts.node, this.#parts.pins, this.#parts.twoPhase);
  }

  get termReport(): TermReport | undefined {
    return this.#parts.node.termReport;
  }

  /** Connects from this thread. */
  openLink(from: ReplicaId): Connection {
    return connectLocally((end) => this.acceptProxy(from, end));
  }

  openExport(): Connection {
    return connectLocally((end) => this.acceptExport(end));
  }

  /** The proxy of a server, which may be this one, connects to this replica. */
  acceptProxy(from: ReplicaId, connection: Connection): void {
    this.#parts.gate.links.accept(from, connection);
  }

  /** A server, which may be this one, wants the keys of this group for an RDB file. */
  acceptExport(connection: Connection): void {
    const { node, ownCapacity, machine } = this.#parts;
    const { confirmState } = this.snapshotOffer;
    const take = snapshotsForExports({ node, offer: this.snapshotOffer, disk: ownCapacity.disk });
    servePart(connection, take, nodeTimers, { machine, confirmState, timers: nodeTimers });
  }

  // ---------------------------------------------------------------------------- changes

  #onSettings(change: SettingsChange): void {
    const { log, frontend, ownCapacity, keyChanges } = this.#parts;
    const { logLevel, minFreeDisk, notifyKeyspaceEvents } = change;
    frontend.onSettings(change);
    if (logLevel !== undefined) log.level = logLevel;
    if (minFreeDisk !== undefined) ownCapacity.keeper.measure();
    if (notifyKeyspaceEvents !== undefined) keyChanges.onUse();
    this.#measureUses();
  }

  #measureUses(): void {
    const { machine, settings } = this.#parts;
    const { maxmemoryPolicy, lfuLogFactor, lfuDecayTime } = settings.values;
    machine.usage.measureUses({
      measure: maxmemoryPolicy.endsWith('lfu') ? 'frequency' : 'recency',
      ignoresReads: maxmemoryPolicy.endsWith('lrm'),
      logFactor: lfuLogFactor,
      decayMinutes: lfuDecayTime,
    });
  }
}

function connectLocally(accept: (connection: Connection) => void): Connection {
  const [callerEnd, replicaEnd] = connectInProcess((callback) => nodeTimers.atTurnEnd(callback));
  accept(replicaEnd);
  return callerEnd;
}
