// Connects the parts of a replica:
//
//   clients ─▶ Frontend ─▶ ReplicaGate ─▶ RaftNode ─▶ ReplicatedMachine ─▶ SqliteStateMachine
//                               ▲             │               │
//                               └── replies ──┴───────────────┘
//
// Each step adds parts that are made from those of earlier steps. Events go the other way, to parts
// that are made later, but none occurs before the replica is started.

import {
  type Bus,
  backgroundTimers,
  isThreadSaturated,
  nodeChance,
  nodeClock,
  nodeFiles,
  nodeTimers,
  RaftNode,
  Rotation,
} from '../../../raft/internal.js';
import { ClusterView, StandingWatch } from '../../cluster/index.js';
import { Frontend, ReplicaPort, SnapshotPins } from '../../frontend/index.js';
import {
  ApplyingNote,
  ArchiveBacklog,
  bufferPool,
  CapacityWatch,
  FeedDelivery,
  GroupVersion,
  guardedTimers,
  Housekeeping,
  KeyChanges,
  KeyComparison,
  LeftOut,
  type Logger,
  linkThreads,
  MovingSlots,
  OwnCapacity,
  openOwnLink,
  passesDryRun,
  RecordGuard,
  ReplicaGate,
  ReplicaHistory,
  type ReplicaState,
  ReplicatedMachine,
  RiskLog,
  removePreviousDatabase,
  SegmentDirectory,
  ServedSlots,
  SlowEntries,
  SnapshotPostponement,
  type StateRepair,
  TwoPhaseCommit,
} from '../../group/index.js';
import { slotMovesVersion } from '../../metadata/index.js';
import type { Settings } from '../../options/index.js';
import type { Measurements } from '../../statistics/index.js';
import { GroupView, type PeerNames } from './group-view.js';
import { RaftObserver } from './raft-observer.js';
import { identityOf, type ReplicaConfig, type ReplicaEvents } from './replica-config.js';

/** What `startReplica` has opened. */
export interface Opened {
  readonly config: ReplicaConfig;
  readonly log: Logger;
  readonly events: ReplicaEvents;
  readonly bus: Bus;
  readonly peerNames: PeerNames;
  readonly settings: Settings;
  readonly measurements: Measurements;
  readonly state: ReplicaState;
  readonly repair: StateRepair;
}

/** Each thread loads its own copy of this module. */
const rotation = new Rotation(nodeTimers, isThreadSaturated);

/** A replica restarts when a snapshot has found no room for so long, and its turn has come. */
const stuckMs = 10_000;
const stuckTurnsMs = 90_000;

export type ReplicaParts = ReturnType<typeof withBackgroundWork>;

export function assemble(opened: Opened): ReplicaParts {
  const state = withRecovery(withState(opened));
  const port = withPort(state, () => parts);
  const parts: ReplicaParts = withBackgroundWork(withAdmission(withRaft(port)));
  const { node, gate, frontend, guard, keyChanges, history, risks } = parts;
  const { subscriptions } = frontend;
  parts.listener.connect({ guard, gate, keyChanges, history, risks, subscriptions });
  keyChanges.attach({ watch: frontend.watch, links: gate.links, scripts: gate.scripts });
  parts.replicated.attach(node, gate.replies);
  parts.observer.attach(parts);
  return parts;
}

/** The state machine, its slots and members, and the space that it has. */
function withState(parts: Opened) {
  const { config, log, bus, peerNames, settings } = parts;
  const { storage, machine } = parts.state;
  const { group, directory } = config;
  const onEvent = (level: 'info' | 'warn', text: string, fields: object): void =>
    log[level](fields, text);
  const cluster = new ClusterView(config.map);
  const served = new ServedSlots({ group, machine, cluster, clock: nodeClock });
  const owns = (slot: number): boolean => served.owns(slot);
  const view = new GroupView(config, log, bus, cluster, owns, peerNames);
  machine.writeBacks.position = () => {
    const { voters, self } = view.topology;
    return Math.max(0, voters.indexOf(self)) / Math.max(1, voters.length);
  };
  const lastIndexAtStart = storage.journal.lastIndex;
  const isRecovering = (): boolean =>
    machine.appliedIndex < Math.min(lastIndexAtStart, storage.journal.lastIndex);
  machine.writeBacks.isRecovering = isRecovering;
  const common = { directory, settings: settings.values, machine, log };
  const history = new ReplicaHistory({
    ...common,
    identity: identityOf(config),
    journal: storage.journal,
    store: parts.state.snapshots,
    timers: nodeTimers,
  });
  const risks = new RiskLog({
    directory,
    clock: nodeClock,
    timers: nodeTimers,
    onError: (err) => log.warn({ err }, 'cannot save the findings of the sharding check'),
  });
  const ownCapacity = new OwnCapacity({
    ...common,
    history,
    journal: storage.journal,
    store: parts.state.snapshots,
  });
  const backlog = new ArchiveBacklog({
    journal: storage.journal,
    settings: settings.values,
    isDiskShort: () => ownCapacity.keeper.isTight,
  });
  return {
    ...parts,
    ...parts.state,
    onEvent,
    served,
    owns,
    group: view,
    isRecovering,
    history,
    risks,
    ownCapacity,
    backlog,
  };
}

/** What protects the replica from records that crash it or take too long. */
function withRecovery(parts: ReturnType<typeof withState>) {
  const { config, log, machine, storage } = parts;
  const { group, replicaId, directory } = config;
  const slowEntries = new SlowEntries({
    group,
    machine,
    monotonicMs: () => nodeClock.monotonicMs(),
    onWarning: (fields, text) => log.warn(fields, text),
  });
  const guard = new RecordGuard({
    note: new ApplyingNote(nodeFiles, directory, replicaId),
    appliedIndex: machine.appliedIndex,
    lastIndex: storage.journal.lastIndex,
    version: config.process.version,
    memoryBytes: config.memoryBytes,
    clock: nodeClock,
    timers: nodeTimers,
    chance: nodeChance,
    isTooSlow: (index, position) => slowEntries.onProgress(index, position),
    onHeld: ({ index, position, ends }) =>
      log.error(
        { index, position, ends },
        'the replica waits at this log entry, which has crashed it repeatedly or takes too long',
      ),
  });
  const leftOut = new LeftOut({
    files: nodeFiles,
    directory,
    group,
    machine,
    held: () => guard.held,
    release: (index) => guard.release(index),
    onEvent: (level, fields, text) => log[level](fields, text),
  });
  return { ...parts, guard, leftOut, standing: new StandingWatch() };
}

/** The client port, and the key changes that its clients are told. */
function withPort(
  parts: ReturnType<typeof withRecovery>,
  later: () => { node: RaftNode; gate: ReplicaGate; replicated: ReplicatedMachine },
) {
  const { config, events, machine, snapshots, settings, measurements, onEvent } = parts;
  const onFatal = (error: Error): void => {
    // A machine that could not apply an entry throws at every call, until the replica has stopped.
    if (!later().replicated.hasFailed) events.onFatal(error);
  };
  const timers = guardedTimers(nodeTimers, onFatal);
  const background = guardedTimers(backgroundTimers, onFatal);
  const port = new ReplicaPort({
    topology: parts.group.topology,
    settings: settings.values,
    measurements,
    clock: nodeClock,
    timers,
    isStuck: () => later().node.heldIndex !== undefined,
  });
  const keyChanges = new KeyChanges({ machine, timers: nodeTimers });
  const frontend = new Frontend({
    port: config.self.clientPort,
    settings,
    measurements,
    process: config.process,
    messages: events.messages,
    threads: events.threads,
    waiting: port.waiting,
    blocked: port.blocked,
    runReads: (reads) => later().gate.runReads(reads),
    onWatchChange: () => keyChanges.onUse(),
    onEvent,
  });
  // The users have to be known before the port listens.
  frontend.onMap(config.map);
  const pins = new SnapshotPins((snapshot) => snapshots.acquire(snapshot), nodeTimers);
  return { ...parts, timers, background, port, keyChanges, frontend, pins };
}

/** The log, and what applies it. */
function withRaft(parts: ReturnType<typeof withPort>) {
  const { config, log, events, bus, measurements, repair, guard, keyChanges, ownCapacity } = parts;
  const { machine, storage, snapshots, usable, awaitedIndex, isRecovering } = parts;
  const { watch } = parts.frontend;
  const replicated = new ReplicatedMachine({
    machine,
    onAnswered: (source) => keyChanges.tell(source),
    onReplaced: () => watch.tracking.forgetAll(),
    onInstalled: () =>
      void removePreviousDatabase(config.directory).catch((err) =>
        log.warn({ err }, 'cannot remove previous.db'),
      ),
    onBrokenPromise: ({ command }, reply) =>
      log.error(
        { command: command?.name, reply },
        'a write was acknowledged when it was committed, and refused when it was applied',
      ),
    onFatal: (error) => events.onFatal(error),
    guard,
    checkSnapshot: (path) => repair.checkSnapshot(path, ownCapacity.keeper.hasTimeToSpare),
    awaitedIndex,
    timers: nodeTimers,
    times: measurements.times,
    slotLoad: measurements.statistics.slotLoad,
    nowMicroseconds: measurements.nowMicroseconds,
  });
  const observer = new RaftObserver({ ...parts, replicated, watch });
  const postponement = new SnapshotPostponement({
    settings: config.options,
    machine,
    capacity: ownCapacity,
    clock: nodeClock,
    isRecovering,
  });
  const node = new RaftNode({
    identity: identityOf(config),
    membership: config.membership,
    electsAtOnce: true,
    options: config.raft,
    ...storage,
    files: nodeFiles,
    snapshots,
    verifySnapshot: (snapshot) => usable.verifySync(snapshot),
    transport: bus,
    machine: replicated,
    pool: bufferPool,
    rotation,
    clock: nodeClock,
    timers: nodeTimers,
    chance: nodeChance,
    events: observer,
    memoryUse: () => ownCapacity.memoryUse,
    whyNoRoom: () => ownCapacity.whyNoSnapshot,
    space: ownCapacity.keeper,
    compactable: (index) => parts.backlog.compactable(index),
    postponesSnapshot: (logBytes, newestBytes) =>
      ownCapacity.keeper.isReservationLent || postponement.whenDueBySize(logBytes, newestBytes),
    postponesPeriodicSnapshot: (logBytes, ageMs) => postponement.whenDueByAge(logBytes, ageMs),
  });
  machine.writeBacks.isDiskBusy = () => ownCapacity.keeper.isPastSoftLimit || node.isLogBehind;
  machine.writeBacks.isUrgent = () => ownCapacity.awaitsWriteBack || machine.awaitsWriteBack;
  machine.writeBacks.isLogAwaited = () => node.lacksLeadersEntries;
  repair.attach({ node, machine, usable });
  // The node has read their manifests. They must not be sent to followers.
  if (awaitedIndex === undefined) for (const each of usable.damaged) snapshots.disown(each);
  return { ...parts, replicated, observer, node };
}

/** The way of clients' commands into the log. */
function withAdmission(parts: ReturnType<typeof withRaft>) {
  const { log, bus, settings, measurements, machine, snapshots, node, served, ownCapacity } = parts;
  const { port, keyChanges, timers, onEvent } = parts;
  const { topology } = parts.group;
  const { watch } = parts.frontend;
  const versions = new GroupVersion({
    log: node,
    applied: () => machine.applyVersion,
    passesDryRun: (commands) => passesDryRun(machine, commands),
    self: parts.config.replicaId,
    knownTo: (member) => {
      const known = bus.ownerVersionOf(member);
      // Release 0.1.0 sends 0.
      return known === 0 ? 1 : known;
    },
  });
  const capacityWatch: CapacityWatch = new CapacityWatch({
    own: ownCapacity,
    settings: settings.values,
    node,
    machine,
    journal: parts.storage.journal,
    topology,
    versions,
    handingOver: () => served.handingOver,
    pendingBytesMax: () => parts.replicated.pendingBytesMax,
    onOpen: () => gate.onSpace(),
    onKeyLimit: (limit) => gate.limitWrites(limit),
    endOlderPins: () => parts.pins.endFor(snapshots.superseded),
    onStuck: (milliseconds) => {
      // The replicas of a group take turns, so that it keeps its majority.
      const turnMs = stuckTurnsMs * machine.writeBacks.position();
      if (milliseconds >= stuckMs + turnMs) parts.repair.restartForSnapshot();
    },
    log,
  });
  const { clusterId, group, replicaId, directory } = parts.config;
  const segments = new SegmentDirectory({
    directory,
    owner: `${clusterId} ${group} ${replicaId}`,
    hasSpace: () => !ownCapacity.disk.isLow,
    onError: (error) => log.warn(`an index file is not used: ${String(error)}`),
  });
  const gate: ReplicaGate = new ReplicaGate({
    node,
    machine,
    topology,
    slots: served,
    versions,
    capacity: capacityWatch.capacity,
    waiting: port.waiting,
    blocked: port.blocked,
    settings: port.settings,
    measurements,
    clock: nodeClock,
    timers,
    onTrackedRead: (pending, reply) => watch.tracking.onRead(pending, reply),
    isTracking: () => watch.tracking.isInUse,
    onWantsEvents: () => keyChanges.onUse(),
    historyStart: () => parts.history.earliest,
    keptEvents: () => keyChanges.kept,
    onIndexingLimit: (limit) => capacityWatch.flow.gate.limitKeys('indexing', limit),
    search: {
      timers: parts.background,
      files: segments,
      linkThreads: linkThreads(parts.config.linkThreadCount),
      random: () => nodeChance.random(),
      isRecovering: parts.isRecovering,
      onFailure: (error) => log.error({ err: error }, 'a search or an index has failed'),
    },
    onEvent,
  });
  const search = port.coordinator(node, gate.admission, {
    view: parts.group.cluster,
    connect: parts.events.connect,
    owner: Buffer.from(replicaId, 'hex'),
    searchSettings: settings.values,
    random: () => nodeChance.random(),
    onEvent,
  });
  return { ...parts, versions, capacityWatch, gate, segments, search };
}

/** Slot moves, two-phase commit, feeds, expiry and comparisons, which append their own entries. */
function withBackgroundWork(parts: ReturnType<typeof withAdmission>) {
  const { config, machine, node, served, versions, gate, timers, group: view } = parts;
  const common = {
    group: config.group,
    replicaId: config.replicaId,
    machine,
    log: node,
    cluster: view.cluster,
    connect: parts.events.connect,
    settings: parts.settings.values,
    timers,
    clock: nodeClock,
    chance: nodeChance,
    onEvent: parts.onEvent,
  };
  const twoPhase = new TwoPhaseCommit({
    ...common,
    node,
    gate,
    listener: parts.listener,
    versions,
    owns: parts.owns,
    ownerOf: (slot) => served.ownerOf(slot),
    capacity: parts.capacityWatch.capacity,
  });
  const slots = new MovingSlots({
    ...common,
    timers: parts.background,
    served,
    useVersion: () => versions.useIfKnown(slotMovesVersion),
    clientCommands: () => parts.measurements.statistics.totalCalls + twoPhase.partCount,
    onDecided: () => gate.replies.onSlotsTaken(),
  });
  const feeds = new FeedDelivery({
    ...common,
    timers: parts.background,
    onWriteLimit: (limit) => parts.capacityWatch.flow.gate.limitKeys('feeds', limit),
  });
  const housekeeping = new Housekeeping({
    machine,
    log: node,
    timers,
    firstSlots: () => view.mappedSlots,
    beginVersion: () => versions.begin(),
    onMinute: () => versions.onMinute(),
    onSlotsTaken: () => gate.replies.onSlotsTaken(),
    isSessionInUse: ({ server }) => view.isServerThere(server) || gate.links.hasLink(server),
    isPaused: () => gate.isPaused || feeds.isBehind,
  });
  const keyComparison = new KeyComparison({
    machine,
    openLink: () => openOwnLink(common, config.group, 'keyComparison'),
  });
  return { ...parts, slots, twoPhase, feeds, housekeeping, keyComparison };
}
