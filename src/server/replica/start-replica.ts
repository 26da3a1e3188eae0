// Opens the files and ports of a replica, and puts its parts together:
//
//   clients ─▶ ClientPort ─▶ ReplicaGate ─▶ RaftNode ─▶ ReplicatedMachine ─▶ SqliteStateMachine
//                                 ▲             │               │
//                                 └── replies ──┴───────────────┘
//
// Each part is made from those before it. First comes what the server gives, plain data and a few
// functions, with the memory that the replicas of a thread share (../../replica/thread-memory.ts). Then the parts
// follow against the arrows above: the state, the log that is applied to it, those who write into
// the log, and at last the port for clients. What happens is told the other way, and `assemble`
// ends with that.

import {
  Bus,
  type BusOptions,
  type Connection,
  nodeChance,
  nodeClock,
  nodeFiles,
  nodeTimers,
  RaftNode,
  type ReplicaId,
} from '../../../raft/index.js';
import { applyVersionMax } from '../../../sqlite-sm/index.js';
import {
  ClientPort,
  ConnectedClients,
  checkPort,
  commandRights,
  KeyWatch,
  SnapshotLeases,
  Subscriptions,
} from '../../client/index.js';
import { ClusterView, StandingWatch } from '../../cluster/index.js';
import { exportTopic } from '../../export/index.js';
import { checkFor, networkOn, parseBind, Settings } from '../../options/index.js';
import {
  ApplyingNote,
  bufferPool,
  GroupVersion,
  Housekeeping,
  KeyChanges,
  LeftOut,
  type Logger,
  MovingSlots,
  OwnRoom,
  openReplicaState,
  passesDryRun,
  postponesSnapshot,
  RecordGuard,
  ReplicaGate,
  type ReplicaState,
  ReplicatedMachine,
  RoomWatch,
  Rounds,
  ServedSlots,
  SlowEntries,
  StateRepair,
} from '../../replica/index.js';
import { Measurements } from '../../statistics/index.js';
import { Users } from '../../users/index.js';
import { GroupView, type PeerNames } from './group-view.js';
import { guardedTimers } from './guarded-timers.js';
import { RaftObserver } from './raft-observer.js';
import { Replica } from './replica.js';
import { identityOf, type ReplicaConfig, type ReplicaEvents } from './replica-config.js';
import { replicaContext } from './replica-context.js';

/** The apply version that has the steps by which slots move. */
const slotMovesVersion = 3;

/** Opens the replica's files and connects it to its peers and to clients. */
export async function startReplica(
  config: ReplicaConfig,
  log: Logger,
  server: ReplicaEvents,
): Promise<Replica> {
  const repair = new StateRepair(config.directory, log, server);
  const events: ReplicaEvents = {
    ...server,
    onFatal: (error) => repair.onFatal(error),
    onFailed: (error) => repair.onFailed(error),
  };
  const peerNames: PeerNames = new Map();
  // Others can connect from now on, and proxies are sent away until there is a replica.
  let replica: Replica | undefined;
  const onOwnerConnection = (from: ReplicaId, connection: Connection, topic: number): void => {
    if (replica === undefined) connection.destroy();
    else if (topic === exportTopic) replica.acceptExport(connection);
    else replica.acceptProxy(from, connection);
  };
  const bus = await listenOnBus(config, events, log, peerNames, onOwnerConnection);
  try {
    // While another program uses the port, the start is repeated. Checking the port first avoids
    // opening all files each time.
    await checkPort(parseBind(config.options.bind), config.self.clientPort);
    const settings = new Settings(config.options, {
      check: checkFor(config.options.bind, config.process.clientsMax),
      publish: (change) => events.onSettings(change),
    });
    const measurements = new Measurements(settings.values, nodeClock);
    const state = await openReplicaState({
      directory: config.directory,
      identity: identityOf(config),
      voteFile: config.voteFile,
      maxSegmentFileSize: config.raft.maxSegmentFileSize,
      bootId: config.bootId,
      counts: measurements.statistics.keyspace,
      log,
      onFatal: (error) => events.onFatal(error),
    });
    const opened = { bus, peerNames, settings, measurements, state, repair };
    replica = assemble(config, log, events, opened);
    await replica.start();
    return replica;
  } catch (error) {
    // The files must be closed before the replica is started again.
    await replica?.stop();
    bus.stop();
    throw error;
  }
}

interface Opened {
  readonly bus: Bus;
  readonly peerNames: PeerNames;
  readonly settings: Settings;
  readonly measurements: Measurements;
  readonly state: ReplicaState;
  readonly repair: StateRepair;
}

function assemble(
  config: ReplicaConfig,
  log: Logger,
  events: ReplicaEvents,
  { bus, peerNames, settings, measurements, state, repair }: Opened,
): Replica {
  const { storage, snapshots, machine, usable, awaitedIndex } = state;
  const { group, replicaId, directory, options } = config;
  const onEvent = (level: 'info' | 'warn', text: string, fields: object): void =>
    log[level](fields, text);

  // The state, and what can be known without the log.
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
  const ownRoom = new OwnRoom({ directory, settings: settings.values, machine, log });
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
    isTooSlow: (index, position) => slowEntries.onPause(index, position),
    onHeld: ({ index, position, ends }) =>
      log.error(
        { index, position, ends },
        'the replica waits at this log entry, which has crashed it repeatedly or takes too long',
      ),
  });
  machine.onRecord = (position) => guard.onRecord(position);
  const leftOut = new LeftOut({
    files: nodeFiles,
    directory,
    group,
    machine,
    held: () => guard.held,
    release: (index) => guard.release(index),
    onEvent: (level, fields, text) => log[level](fields, text),
  });

  // Tells clients about changes. The news comes from the state, whoever made the changes.
  const connected = new ConnectedClients();
  const subscriptions = new Subscriptions(events.messages, nodeTimers);
  machine.onScriptMessage = (message) => subscriptions.publish(message);
  const keyChanges = new KeyChanges({ machine, timers: nodeTimers });
  const watch = new KeyWatch({
    settings: settings.values,
    subscriptions,
    sessionOf: (id) => connected.sessionOf(id),
    onUse: () => keyChanges.onUse(),
  });

  // The log, and who applies it.
  const replicated = new ReplicatedMachine({
    machine,
    onAnswered: (source) => keyChanges.tell(source),
    onReplaced: () => watch.tracking.forgetAll(),
    onBrokenPromise: ({ command }, reply) =>
      log.error(
        { command: command?.name, reply },
        'a write was acknowledged when it was committed, and refused when it was applied',
      ),
    onFatal: (error) => events.onFatal(error),
    guard,
    checkSnapshot: (path) => repair.checkSnapshot(path),
    awaitedIndex,
    timers: nodeTimers,
    times: measurements.times,
    nowMicroseconds: measurements.nowMicroseconds,
  });
  const observer = new RaftObserver({
    ...{ machine, replicated, group: view, watch, keyChanges, measurements, events, log },
  });
  const node = new RaftNode({
    identity: identityOf(config),
    membership: config.membership,
    options: config.raft,
    ...storage,
    files: nodeFiles,
    snapshots,
    transport: bus,
    machine: replicated,
    pool: bufferPool,
    clock: nodeClock,
    timers: nodeTimers,
    chance: nodeChance,
    events: observer,
    memoryUse: () => ownRoom.memoryUse,
    whyNoRoom: () => ownRoom.whyNoSnapshot,
    postponesSnapshot: (logBytes, snapshotBytes) =>
      postponesSnapshot({
        logBytes,
        databaseBytes: Math.max(snapshotBytes, ownRoom.liveBytes),
        snapshotMinLogSize: config.raft.snapshotMinLogSize,
        writeBacks: machine.writeBacks,
        spareDiskBytes: ownRoom.spareDiskBytes,
        dataBytes: ownRoom.serverDataBytes,
        isRecovering: isRecovering(),
      }),
  });
  repair.attach({ node, machine, usable });
  // The node has read their manifests. They must not be sent to followers.
  if (awaitedIndex === undefined) for (const each of usable.damaged) snapshots.disown(each);

  // The parts that write into the log. First come the commands of clients and proxies, with the
  // parts that decide whether they are taken. Then comes the work without a client, which gives way
  // to them.
  const timers = guardedTimers(nodeTimers, (error) => {
    // A machine that could not apply an entry throws at every call, until the replica has stopped.
    if (!replicated.hasFailed) events.onFatal(error);
  });
  const versions = new GroupVersion({
    log: node,
    applied: () => machine.applyVersion,
    passesDryRun: (commands) => passesDryRun(machine, commands),
    self: replicaId,
    knownTo: (member) => {
      const known = bus.ownerVersionOf(member);
      // Release 0.1.0 sends 0.
      return known === 0 ? 1 : known;
    },
  });
  const roomWatch: RoomWatch = new RoomWatch({
    own: ownRoom,
    settings: settings.values,
    node,
    machine,
    snapshots,
    topology: view.topology,
    versions,
    handingOver: () => served.handingOver,
    onRoom: () => {
      gate.waiting.onRoom();
      gate.links.onRoom();
      gate.waiting.flush();
    },
    log,
  });
  const gate = new ReplicaGate({
    node,
    machine,
    topology: view.topology,
    slots: served,
    versions,
    room: roomWatch.room,
    settings: settings.values,
    measurements,
    clock: nodeClock,
    timers,
    onTrackedRead: (pending, reply) => watch.tracking.onRead(pending, reply),
    isTracking: () => watch.tracking.isInUse,
    onWantsNews: () => keyChanges.onUse(),
    keptNews: () => keyChanges.kept,
    onEvent,
  });
  const slots = new MovingSlots({
    group,
    replicaId,
    machine,
    log: node,
    served,
    useVersion: () => versions.useIfKnown(slotMovesVersion),
    cluster,
    connect: events.connect,
    settings: settings.values,
    timers,
    clock: nodeClock,
    chance: nodeChance,
    onDecided: () => gate.replies.onSlotsTaken(),
    onEvent: (level, fields, text) => log[level](fields, text),
  });
  const rounds = new Rounds({
    ...{ group, replicaId, machine, log: node, gate, owns, versions, cluster, timers },
    node,
    ownerOf: (slot) => served.ownerOf(slot),
    room: roomWatch.room,
    connect: events.connect,
    settings: settings.values,
    clock: nodeClock,
    chance: nodeChance,
    onEvent,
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
    isPaused: () => gate.isPaused,
  });

  // The port for clients, and what they can ask for there.
  const users = new Users(commandRights, settings.values.requirepass, config.process.firstUsers);
  // Before the port listens.
  if (config.map.users !== undefined) users.replace(config.map.users);
  const clients = new ClientPort({
    addresses: parseBind(options.bind),
    port: config.self.clientPort,
    settings: settings.values,
    users,
    certificates: config.process.certificates,
    clients: connected,
    statistics: measurements.statistics,
    accessLog: measurements.accessLog,
    subscriptions,
    tracking: watch.tracking,
    blocked: gate.blocked,
    waiting: gate.waiting,
    nowMs: () => nodeClock.wallMs(),
    runReads: (reads) => gate.runReads(reads),
    onEvent,
  });
  const leases = new SnapshotLeases((snapshot) => snapshots.acquire(snapshot), nodeTimers);
  const parts = {
    ...{ config, log, events, node, machine, guard, leftOut, group: view, versions, gate, clients },
    ...{ connected, users, subscriptions, watch, keyChanges, settings, measurements },
    ...{ ownRoom, roomWatch, housekeeping, leases, slots, rounds, standing: new StandingWatch() },
  };
  const context = replicaContext({ ...parts, bus, snapshots });
  const dispatcher = gate.dispatcher(context);

  // The way back. These three were made before those whom they tell what has happened, and nothing
  // happens before the replica is started.
  keyChanges.attach({ watch, links: gate.links, scripts: gate.scripts });
  replicated.attach(node, gate.replies);
  observer.attach({ node, gate, roomWatch, slots, rounds, housekeeping });
  return new Replica({ ...parts, context, dispatcher });
}

function listenOnBus(
  config: ReplicaConfig,
  { network, watchdog }: ReplicaEvents,
  log: Logger,
  names: PeerNames,
  onOwnerConnection: NonNullable<BusOptions['onOwnerConnection']>,
): Promise<Bus> {
  const addresses = parseBind(config.options.bind);
  const port = config.self.busPort;
  return new Promise((resolve, reject) => {
    Bus.listen(
      {
        identity: identityOf(config),
        host: addresses[0]!.host,
        port,
        ownerVersion: applyVersionMax,
        secret: Buffer.from(config.options.busSecret),
        heartbeatPeriodMs: config.options.heartbeatPeriodMs,
        network: networkOn(addresses, network, (host, reason) =>
          log.warn({ host, port, reason }, 'skipping an unavailable address for peers'),
        ),
        timers: nodeTimers,
        clock: nodeClock,
        chance: nodeChance,
        pool: bufferPool,
        watchdog,
        onOwnerConnection,
        onEvent: ({ level, text, peer }) =>
          log[level]({ peer: peer === undefined ? undefined : (names.get(peer) ?? peer) }, text),
      },
      (error, bus) => {
        if (error !== undefined) reject(error);
        else resolve(bus!);
      },
    );
  });
}
