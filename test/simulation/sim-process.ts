// One life of a server: what is lost when its process dies.
//
//   clients ─▶ Gate ─▶ RaftNode ─▶ ReplicatedMachine ─▶ SqliteStateMachine ─▶ SimDiskThread
//
// Everything in it is Holt's own code on simulated effects.

import assert from 'node:assert/strict';
import type { Chance, Connection } from '../../raft/effects/effects.js';
import {
  type CommittedEntry,
  findRestorable,
  openStorage,
  RaftNode,
  resolveRaftOptions,
  type SnapshotEnd,
  SnapshotStore,
  type StateMachine,
  type Storage,
  type Timers,
} from '../../raft/index.js';
import {
  applyVersionMax,
  commandByteLength,
  encodeCommand,
  encodeTransaction,
  MemoryBudget,
  SqliteStateMachine,
  transactionByteLength,
  writeKind,
} from '../../sqlite-sm/index.js';
import type { AppliedBulkChange } from '../../sqlite-sm/internal.js';
import { groupMemberOf } from '../../src/cluster/members.js';
import { slotOwners } from '../../src/cluster/shards.js';
import { Topology } from '../../src/cluster/topology.js';
import { Eviction } from '../../src/group/expiry/eviction.js';
import { groupLimitOf } from '../../src/group/expiry/group-limit.js';
import { Housekeeping } from '../../src/group/expiry/housekeeping.js';
import { type CommandVersions, GroupVersion } from '../../src/group/group-version.js';
import { guardedTimers } from '../../src/group/guarded-timers.js';
import { type ArchiveSource, FeedDelivery, settleConfirmations } from '../../src/group/index.js';
import { InternalCommand } from '../../src/group/proposals.js';
import { ApplyingNote, type FatalRecord } from '../../src/group/recovery/applying-note.js';
import { LeftOut } from '../../src/group/recovery/left-out.js';
import { RecordGuard } from '../../src/group/recovery/record-guard.js';
import { ReplicaListener } from '../../src/group/replica-listener.js';
import { ReplicatedMachine } from '../../src/group/replicated-machine.js';
import type { SearchSurroundings } from '../../src/group/search/replica-search.js';
import { MovingSlots } from '../../src/group/slots/moving-slots.js';
import { ServedSlots } from '../../src/group/slots/served-slots.js';
import { readMessage } from '../../src/group/two-phase-commit/messages.js';
import { TwoPhaseCommit } from '../../src/group/two-phase-commit/two-phase-commit.js';
import type { FlowControl } from '../../src/group/write-gate/flow-control.js';
import { connectInProcess } from '../../src/link/in-process.js';
import type { SlotTask } from '../../src/metadata/group-report.js';
import { Measurements } from '../../src/statistics/measurements.js';
import { GarblingPool } from '../faults/garbling-pool.js';
import { randomBytes, seededRandom } from '../faults/seeded-random.js';
import { connectOver, simChannel } from '../faults/sim-channel.js';
import type { SimTransport } from '../faults/sim-network.js';
import { SteppedFetcher } from '../sqlite-sm/cold/stepped-fetcher.js';
import { MemorySegments } from '../sqlite-sm/search/memory-segments.js';
import { defaultOptions } from '../src/options/default-options.js';
import { backlogOf, startArchiveSource } from './archive/replica-source.js';
import { AwakeTimers } from './awake-timers.js';
import { AwakeConnection, AwakeTransport } from './awake-transport.js';
import { keeperOf, startFlow } from './disks/sim-flow.js';
import { fatalCommand } from './fatal-commands.js';
import { Gate } from './gate.js';
import { longCommand, longCommandRecord, msOf } from './long-command.js';
import type { UpdatesOfServer } from './metadata-updates.js';
import { mistake } from './mistake.js';
import { InexhaustibleMemory } from './searches/server-search.js';
import { SimDiskThread } from './sim-disk-thread.js';
import { SimProxy } from './sim-proxy.js';
import type { SimServer } from './sim-server.js';
import type { SimSocket } from './sim-socket.js';

/** For a proxy: what it draws must not change what is drawn for others. */
function seededChance(seed: number): Chance {
  const random = seededRandom(seed);
  return { random, bytes: (byteLength) => randomBytes(random, byteLength) };
}

/** A read that only the simulator waits for. */
const probe = Symbol('probe');

/** Returns the reads of clients. */
function failOwnReads(contexts: readonly unknown[]): readonly unknown[] {
  return settleConfirmations(contexts, false).filter((context) => context !== probe);
}

const poolBytesMax = 4 * 1024 * 1024;
/** How long answers of the thread with live.db take on their way back. */
const answerMsMax = 0.2;
const evictionLookMs = 200;
const versionLookMs = 500;
/** How often something else may run before the next command of an entry. */
const slowShare = 0.05;
/** Between two samples of the state. */
const sampleMs = 300;

export class SimProcess {
  readonly #server: SimServer;
  readonly timers: AwakeTimers;
  readonly #sockets = new Set<SimSocket>();
  #isAlive = true;
  #isClosing = false;
  #transport: SimTransport | undefined;
  #storage: Storage | undefined;
  #snapshots: SnapshotStore | undefined;
  #diskThread: SimDiskThread | undefined;
  #machine: SqliteStateMachine | undefined;
  #node: RaftNode | undefined;
  readonly #listener = new ReplicaListener();
  #gate: Gate | undefined;
  #isProbed = false;
  #housekeeping: Housekeeping | undefined;
  #eviction: Eviction | undefined;
  readonly #memory: MemoryBudget;
  #proxy: SimProxy | undefined;
  /** Undefined in runs where no slots move. */
  #slots: MovingSlots | undefined;
  /** Undefined where there is one group, and no index or feed. */
  #twoPhase: TwoPhaseCommit | undefined;
  /** Undefined in runs without feeds. */
  #feeds: FeedDelivery | undefined;
  #events: UpdatesOfServer | undefined;
  /** Both undefined in runs where no command crashes every replica. */
  #guard: RecordGuard | undefined;
  #leftOut: LeftOut | undefined;
  /** Undefined in runs without an archive. */
  archiveSource: ArchiveSource | undefined;
  /** Both undefined in runs whose disks have no size. */
  flow: FlowControl | undefined;
  onStopping: (() => void) | undefined;

  constructor(server: SimServer) {
    this.#server = server;
    this.timers = new AwakeTimers(server.world, () => this.isAlive);
    const Budget = server.search === undefined ? MemoryBudget : InexhaustibleMemory;
    this.#memory = new Budget(server.memory.memoryBytes);
    this.#memory.dataLimitBytes = server.memory.dataBytesMax;
  }

  /** Nobody hears of a process whose disk is gone, either. */
  get isAlive(): boolean {
    return this.#isAlive && !this.#server.disk.isDead;
  }

  get node(): RaftNode {
    assert(this.#node !== undefined, 'The process has not started');
    return this.#node;
  }

  get machine(): SqliteStateMachine {
    assert(this.#machine !== undefined, 'The process has not started');
    return this.#machine;
  }

  get gate(): Gate {
    assert(this.#gate !== undefined, 'The process has not started');
    return this.#gate;
  }

  get twoPhase(): TwoPhaseCommit {
    assert(this.#twoPhase !== undefined, 'There are no other groups');
    return this.#twoPhase;
  }

  get storage(): Storage {
    assert(this.#storage !== undefined, 'The process has not started');
    return this.#storage;
  }

  get snapshots(): SnapshotStore {
    assert(this.#snapshots !== undefined, 'The process has not started');
    return this.#snapshots;
  }

  /** Throws when the server refuses to start, or dies while it does. */
  start(): void {
    const server = this.#server;
    const { world, identity, disk, clock, member, initial } = server;
    const { timers } = this;
    const chance = world.chance();
    const onWarning = (text: string): void => server.tell(`warns: ${text}`);
    const storageOptions = { ...server.storageOptions, chance, timers, onWarning };
    const storage = openStorage({ ...storageOptions, defersCheck: true }, server.born);
    this.#storage = storage;
    const snapshots = SnapshotStore.open({
      ...storageOptions,
      directory: `${storageOptions.directory}/snapshots`,
      clock,
    });
    this.#snapshots = snapshots;
    const machine = this.#openMachine(storage, snapshots, chance.random);
    if (server.leftOut !== undefined) this.#watchRecords(machine, storage);
    const events = server.listen((callback) => timers.run(callback));
    this.#events = events;
    const { group } = identity;
    // Indexes and feeds change by two-phase commit, also in a single group.
    const served =
      server.hasOtherGroups || server.hasFeeds || server.search !== undefined
        ? new ServedSlots({ group, machine, cluster: events.view, clock })
        : undefined;
    const topology = new Topology(
      identity.group,
      [member],
      identity.replicaId,
      slotOwners(
        identity.group,
        events.view,
        (slot) => served?.owns(slot) ?? machine.ownsSlot(slot),
        (members) => members,
      ),
    );
    const measurements = new Measurements(defaultOptions, clock);
    const pool = new GarblingPool(poolBytesMax);
    const transport = server.network.transport({ identity, pool, clock });
    this.#transport = transport;
    transport.onOwnerConnection = (from, connection) => {
      const awake = new AwakeConnection(connection, timers);
      timers.run(() => gate.links.accept(from, awake));
    };
    // Ids of indexes, feeds and cursors must differ between processes that start at the same event.
    const portChance =
      server.search || server.hasFeeds
        ? world.chance()
        : seededChance(world.seed * 1000 + world.eventCount);
    const proxy = new SimProxy({
      number: 16 * (identity.group - 1) + member.serverNumber,
      view: events.view,
      timers,
      clock,
      times: measurements.times,
      hasNotifications: server.hasNotifications,
      chance: portChance,
      connect: (to, done) => this.#connectProxy(transport, to, done),
      termReportOf: (group) => (group === identity.group ? node.termReport : undefined),
      onEvent: (text, fields) => this.#onPortEvent(`at its proxy: ${text}`, fields),
    });
    this.#proxy = proxy;
    const replicated = this.#replicate(machine, measurements);
    const backlog = backlogOf(server);
    const keeper = keeperOf(server);
    const node: RaftNode = new RaftNode({
      ...storage,
      identity,
      membership: initial,
      options: resolveRaftOptions(server.raft),
      snapshots,
      files: disk,
      transport: new AwakeTransport(transport, timers, (message) => server.onSent(message)),
      machine: replicated,
      pool,
      clock,
      timers,
      chance,
      ...(backlog && { compactable: (index: number) => backlog.compactable(index) }),
      ...(keeper && { space: keeper }),
      events: {
        onLeadershipChange: () => {
          this.#isProbed = false;
          server.onLeadershipChange(node);
          gate.onLeadershipChange();
          this.#slots?.onLeadershipChange(node.isLeader);
          this.#twoPhase?.onLeadershipChange();
          this.#feeds?.onLeadershipChange();
          const { term, leaderId } = node;
          if (leaderId !== undefined) events.onLeadership({ term, leaderId });
          if (node.isLeader) events.onLed(server.slots, node.membership, term);
        },
        onMembershipChange: (membership) => {
          const { voters, learners } = membership;
          topology.onMembership(voters.map(groupMemberOf), learners.map(groupMemberOf));
          server.onMembershipChange(membership);
          events.onMembership(server.slots, membership, node.isLeader ? node.term : 0);
        },
        onCommandsDropped: (contexts, fate) => gate.replies.onCommandsDropped(contexts, fate),
        onCommitted: (index, contexts) => {
          server.onOwnCommitted(index);
          gate.replies.onCommitted(index, contexts);
        },
        onReadable: (contexts, clockMs) => {
          if (contexts.includes(probe)) {
            server.onViolation('confirms a read, and another one was elected before it came');
          }
          gate.onReadable(settleConfirmations(contexts, true), clockMs);
        },
        onReadsDropped: (contexts) => gate.replies.onReadsDropped(failOwnReads(contexts)),
        onReadsRedirected: (contexts) => gate.replies.onReadsRedirected(failOwnReads(contexts)),
        onSnapshot: (event) => {
          server.onSnapshot(event);
          if (event.kind === 'taken') keeper?.onSnapshotTaken(event.byteLength, event.milliseconds);
        },
        onApplied: () => {
          this.#eviction?.look(gate);
          this.flow?.gate.reconsider();
          gate.onApplied();
          this.#feeds?.onApplied();
        },
        onTurn: () => {
          gate.replies.onTurn();
          server.onTurn(this);
        },
        onFatal: (error) => server.onFatal(error),
        onWarning,
        onInfo: (text) => server.tell(text),
      },
    });
    this.#node = node;
    const guarded = guardedTimers(timers, (error) => server.onFatal(error));
    this.flow = keeper && startFlow(server, keeper, this.#memory, () => gate);
    const gate: Gate = new Gate({
      node,
      machine,
      topology,
      ...(served !== undefined && { slots: served }),
      measurements,
      clock,
      timers: guarded,
      disk: keeper?.account ?? server,
      flow: this.flow,
      hasNotifications: server.hasNotifications,
      onFault: (text) => server.onViolation(text),
      search: this.#searchSurroundings(guarded, portChance.random),
      coordinator: {
        view: events.view,
        connect: ({ replicaId }, done) => this.#connectProxy(transport, replicaId, done),
        owner: Buffer.from(this.#sessionId, 'hex'),
        random: portChance.random,
        onEvent: (_level, text, fields) => this.#onPortEvent(`in a search: ${text}`, fields),
      },
    });
    this.#gate = gate;
    const { keyChanges, subscriptions } = gate;
    const history = {
      onBulkChange: ({ isInScript: _, ...change }: AppliedBulkChange, position: number) => {
        const event = { ...change, index: this.machine.appliedIndex + 1, position };
        server.flushes.events.push({ group: server.identity.group, events: [event] });
      },
    };
    this.#listener.connect({ guard: this.#guard, gate, keyChanges, history, subscriptions });
    replicated.attach(node, gate.replies);
    if (served !== undefined) {
      if (server.hasSlotMoves) this.#slots = this.#moveSlots(machine, events, node, served, gate);
      this.#twoPhase = this.#joinTwoPhaseCommit(events, served, gate);
    }
    if (server.hasFeeds) this.#feeds = this.#deliverFeeds(events, gate, guarded);
    if (server.leftOut !== undefined) this.onLeftOut();
    node.start();
    this.archiveSource = backlog && startArchiveSource(server, backlog);
    this.#slots?.start();
    this.#twoPhase?.start();
    this.#housekeeping = new Housekeeping({
      machine,
      log: node,
      timers: guarded,
      firstSlots: () => server.slots,
      onSlotsTaken: () => gate.replies.onSlotsTaken(),
      isSessionInUse: () => true,
      isPaused: () => this.#feeds?.isBehind === true,
    });
    this.#housekeeping.start();
    this.#raiseVersion(machine);
    this.#eviction = this.#evict(machine, this.#node, versionsOf(machine, this.#node));
    if (server.memory.dataBytesMax < Number.POSITIVE_INFINITY) {
      timers.every(evictionLookMs, () => this.#eviction?.look(gate));
    }
  }

  /** A real server logs a mistake in its code, and goes on. */
  #onPortEvent(text: string, fields: object): void {
    if ('err' in fields) throw fields.err;
    this.#server.tell(`${text} ${JSON.stringify(fields)}`);
  }

  #searchSurroundings(timers: Timers, random: () => number): SearchSurroundings {
    const { machine, storage } = this;
    const { search } = this.#server;
    const onFailure = (error: unknown): never => {
      throw error;
    };
    if (search === undefined) {
      const files = new MemorySegments((callback) => timers.after(1, callback));
      return { timers, files, random, isRecovering: () => false, onFailure };
    }
    const { journal } = storage;
    const lastIndexAtStart = journal.lastIndex;
    const isRecovering = (): boolean =>
      machine.appliedIndex < Math.min(lastIndexAtStart, journal.lastIndex);
    return { ...search.start(machine, timers), timers, random, isRecovering, onFailure };
  }

  /** A quarter of the runs begin with all commands, the others get them on the way. */
  #raiseVersion(machine: SqliteStateMachine): void {
    const { world, hasVariedClients, hasFeeds, search, archiveMaxBacklog } = this.#server;
    // These simulations are short, and early apply versions lack what they are about.
    const isUrgent =
      hasVariedClients || hasFeeds || search !== undefined || archiveMaxBacklog !== undefined;
    const fromMs = isUrgent ? 0 : (world.seed % 4) * 5_000;
    this.timers.every(isUrgent ? versionLookMs / 10 : versionLookMs, () => {
      if (world.nowMs < fromMs || !this.node.isServing) return;
      versionsOf(machine, this.node).use(applyVersionMax);
    });
  }

  #moveSlots(
    machine: SqliteStateMachine,
    { view }: UpdatesOfServer,
    log: RaftNode,
    served: ServedSlots,
    { replies }: Gate,
  ): MovingSlots {
    const server = this.#server;
    const { world, clock, identity } = server;
    return new MovingSlots({
      group: identity.group,
      replicaId: this.#sessionId,
      machine,
      log,
      served,
      useVersion: () => versionsOf(machine, log).useIfKnown(applyVersionMax),
      cluster: view,
      // A move that yields to clients would outlast a run with feeds.
      clientCommands: () => (server.hasFeeds ? 0 : machine.counter),
      connect: ({ replicaId }, done) => this.#connectProxy(this.#transport!, replicaId, done),
      settings: defaultOptions,
      timers: guardedTimers(this.timers, (error) => server.onFatal(error)),
      clock,
      chance: seededChance(world.seed * 2000 + world.eventCount),
      onDecided: () => replies.onSlotsTaken(),
      onEvent: (_level, text, fields) => server.tell(`${text} ${JSON.stringify(fields)}`),
    });
  }

  #joinTwoPhaseCommit({ view }: UpdatesOfServer, served: ServedSlots, gate: Gate): TwoPhaseCommit {
    const server = this.#server;
    const { world, clock, identity } = server;
    const { machine, node: log } = this;
    const twoPhase = new TwoPhaseCommit({
      group: identity.group,
      replicaId: this.#sessionId,
      machine,
      log,
      gate,
      listener: this.#listener,
      owns: (slot) => served.owns(slot),
      ownerOf: (slot) => served.ownerOf(slot),
      versions: versionsOf(machine, log),
      capacity: gate.capacity,
      cluster: view,
      connect: ({ replicaId }, done) => this.#connectProxy(this.#transport!, replicaId, done),
      settings: defaultOptions,
      timers: guardedTimers(this.timers, (error) => server.onFatal(error)),
      clock,
      chance: seededChance(world.seed * 4000 + world.eventCount),
      onEvent: (_level, text, fields) =>
        server.tell(`in a two-phase commit: ${text} ${JSON.stringify(fields)}`),
    });
    gate.twoPhase = {
      onRequest: (call) => twoPhase.onRequest(call),
      onMessage: (call) => {
        if (server.onTwoPhaseMessage === undefined) return twoPhase.onMessage(call);
        const body = Buffer.from(call.body);
        const deliver = (): void => {
          if (!call.link.isClosed) twoPhase.onMessage({ ...call, body });
          gate.waiting.flush();
        };
        server.onTwoPhaseMessage(readMessage(body), () => this.timers.run(deliver));
      },
    };
    return twoPhase;
  }

  #deliverFeeds({ view }: UpdatesOfServer, gate: Gate, timers: Timers): FeedDelivery {
    return new FeedDelivery({
      replicaId: this.#sessionId,
      machine: this.machine,
      log: this.node,
      cluster: view,
      connect: ({ replicaId }, done) => this.#connectProxy(this.#transport!, replicaId, done),
      settings: defaultOptions,
      timers,
      clock: this.#server.clock,
      chance: this.#server.world.chance(),
      onWriteLimit: (limit) => gate.limitWrites(limit),
      onEvent: (_level, text, fields) => this.#onPortEvent(`in a feed: ${text}`, fields),
    });
  }

  /** For the links to other groups, whose sessions need another one than the proxies have. */
  get #sessionId(): string {
    const { identity, number } = this.#server;
    return (128 + 16 * (identity.group - 1) + number).toString(16).repeat(20);
  }

  /** From the metadata group, which may not know who leads now. */
  setSlotTasks(tasks: readonly SlotTask[]): void {
    if (this.node.isServing) this.#slots!.setTasks(tasks);
  }

  get slotReport(): MovingSlots['report'] {
    return this.twoPhase.addTo(this.#slots!.report);
  }

  #evict(machine: SqliteStateMachine, log: RaftNode, versions: CommandVersions): Eviction {
    const server = this.#server;
    const { evictionPolicy } = server.memory;
    return new Eviction({
      machine: {
        get dataBytes() {
          return machine.dataBytes;
        },
        usage: {
          chooseVictims: (search) => {
            const victims = machine.chooseVictims(search);
            server.evictions.onChosen(server.identity.group, machine, victims);
            return victims;
          },
        },
      },
      log,
      versions,
      budget: this.#memory,
      limits: () => {
        const limit = groupLimitOf(this.#memory, machine.dataBytes, evictionPolicy);
        return limit === undefined ? [] : [limit];
      },
      samples: () => 5,
    });
  }

  #openMachine(
    { journal }: Storage,
    snapshots: SnapshotStore,
    random: () => number,
  ): SqliteStateMachine {
    const server = this.#server;
    const { timers } = this;
    const { files, directory } = server.machineDisk;
    const { clock, world } = server;
    this.#diskThread = new SimDiskThread({
      files,
      timers,
      clock,
      later: (to, callback) => {
        if (to === 'thread') server.stateLater(callback);
        else timers.after(answerMsMax * world.random(), callback);
      },
      onWriteBack: () => {
        if (!this.#isClosing) server.onState(this.machine);
      },
      onPart: () => server.onWriteBackPart(),
    });
    const diskOptions = {
      directory,
      bootId: server.bootId,
      replicaId: server.id,
      cacheBytes: 256 * 1024,
      files,
      restoreFrom: () => {
        const snapshot = findRestorable(snapshots, journal, (text) => server.tell(text));
        return snapshot === undefined ? undefined : server.exportSnapshot(snapshot.path);
      },
    };
    const onFatal = (error: Error): void => server.onFatal(error);
    const { fetchMsMax } = server.memory;
    const fetcher =
      fetchMsMax === undefined
        ? undefined
        : new SteppedFetcher((step) => {
            server.fetchSteps += 1;
            timers.after(fetchMsMax * world.random() ** 3, step);
          });
    const opened = this.#diskThread.open({ ...diskOptions, fetcher, onFatal });
    const machineOptions = {
      ...diskOptions,
      timers: guardedTimers(timers, onFatal),
      clock,
      random,
      ...server.writeBack,
      memory: this.#memory,
      listener: this.#listener,
      promptValueBytesMax: 10_000,
      ...(fetcher !== undefined && { coldKeys: { fingerprintBits: 4, keptBytes: 0 } }),
      commands: [mistake, longCommand, fatalCommand],
      onCommandFailure: (error: unknown, name: string | undefined) => {
        if (name === mistake.name) return;
        throw new Error('A command failed by a mistake of its own', { cause: error });
      },
    };
    this.#machine = new SqliteStateMachine(machineOptions, opened);
    const { startedFrom, startReason, appliedIndex } = this.#machine;
    this.#machine.takeSamples({
      everyMs: sampleMs,
      isWanted: () => true,
      onSample: (sample) => server.onSample(sample),
    });
    server.tell(`the state starts from ${startedFrom} at ${appliedIndex}: ${startReason}`);
    return this.#machine;
  }

  #replicate(
    machine: SqliteStateMachine,
    { times, nowMicroseconds }: Measurements,
  ): StateMachine & Pick<ReplicatedMachine, 'attach'> {
    const server = this.#server;
    const random = seededRandom(server.world.seed * 3000 + server.world.eventCount);
    let slowMicroseconds = 0;
    const guard = this.#guard;
    const replicated = new ReplicatedMachine({
      machine,
      ...(guard !== undefined && { guard }),
      onAnswered: (source) => this.#gate?.keyChanges.tell(source),
      onBrokenPromise: ({ command }, reply) =>
        server.onViolation(`${command?.name} was answered OK and came to ${JSON.stringify(reply)}`),
      onFatal: (error) => server.onFatal(error),
      timers: this.timers,
      times,
      // Some commands seem to take long, and others run after them before the next one of the entry.
      nowMicroseconds: () => {
        if (random() < slowShare) slowMicroseconds += 5000;
        return nowMicroseconds() + slowMicroseconds;
      },
    });
    /** Called when the entry that is under way is applied. */
    let onDone: (() => void) | undefined;
    const endEntry = (): void => {
      if (replicated.isBusy) return;
      const done = onDone;
      onDone = undefined;
      done?.();
    };
    return {
      attach: (log, replies) => {
        const resumeApplying = (): void => {
          endEntry();
          log.resumeApplying();
        };
        replicated.attach({ resumeApplying, fail: (error) => log.fail(error) }, replies);
      },
      get heldIndex() {
        return replicated.heldIndex;
      },
      get isBusy() {
        return replicated.isBusy;
      },
      get appliedIndex() {
        return replicated.appliedIndex;
      },
      get flushedIndex() {
        return replicated.flushedIndex;
      },
      get savedIndex() {
        return replicated.savedIndex;
      },
      get lastStamp() {
        return replicated.lastStamp;
      },
      loadState: (done: (error: Error | undefined) => void) => {
        replicated.loadState((error) => {
          if (error === undefined) server.onState(machine);
          done(error);
        });
      },
      apply: (entry: CommittedEntry, contexts) => {
        // Whoever looked at the state may have had the one before applied to its end.
        endEntry();
        const { group } = server.identity;
        const onFlushed = server.flushes.before(group, entry, machine);
        const onEvicted = server.evictions.before(group, entry, machine);
        onDone = () => {
          onFlushed();
          const wrong = onEvicted();
          if (wrong !== undefined) server.onViolation(wrong);
          server.onApplied(entry, machine, contexts !== undefined);
          this.#standStill(msOf(entry) * server.pace);
        };
        replicated.apply(entry, contexts);
        endEntry();
      },
      prepare: (entryAt) => replicated.prepare(entryAt),
      mayTakeLong: (entry) => replicated.mayTakeLong(entry),
      writeSnapshot: (
        directory: string,
        done: (error: Error | undefined, at: SnapshotEnd | undefined) => void,
      ) => replicated.writeSnapshot(directory, done),
      readSnapshot: (directory: string, done: (error: Error | undefined) => void) => {
        try {
          machine.goOn();
        } catch (error) {
          return done(error as Error);
        }
        endEntry();
        replicated.readSnapshot(server.exportSnapshot(directory), (error) => {
          if (error === undefined) server.onState(machine);
          done(error);
        });
      },
    };
  }

  #connectProxy(
    transport: SimTransport,
    to: string,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void {
    const { timers } = this;
    if (to === this.#server.id) {
      const [proxyEnd, groupEnd] = this.#server.hasThreads
        ? connectOver(simChannel(timers, this.#server.world.random, 4096))
        : connectInProcess((callback) => timers.atTurnEnd(callback));
      this.#gate!.links.accept(to, groupEnd);
      return done(undefined, proxyEnd);
    }
    transport.connectToOwner(to, (error, connection) => {
      const awake = connection === undefined ? undefined : new AwakeConnection(connection, timers);
      timers.run(() => done(error, awake));
    });
  }

  /**
   * This leader was deposed and does not know. A read that it takes now must never be confirmed:
   * whatever its clients ask for, its successor may have changed it.
   */
  probe(): void {
    if (this.#isProbed || !this.node.isServing) return;
    this.#isProbed = true;
    this.node.requestRead(probe);
  }

  /** The leader takes a command that blocks all replicas. */
  toil(ms: number): void {
    const { node } = this;
    if (!node.isServing) return;
    const record = longCommandRecord(ms);
    const offset = node.reserve(record.length, new InternalCommand(() => {}));
    record.copy(node.batchBuffer, offset);
  }

  /** Its loop is blocked. */
  #standStill(ms: number): void {
    if (ms === 0 || this.timers.isPaused) return;
    this.#server.tell(`is busy for ${Math.round(ms)} ms`);
    this.timers.pause();
    this.#server.world.after(ms, () => this.timers.resume());
  }

  /** Its group holds slots, or has an unacknowledged commit. */
  get hasOpenBatches(): boolean {
    const { locks, unacknowledged } = this.machine.twoPhase;
    return locks.length + unacknowledged.length > 0;
  }

  /** The record at which this replica waits. */
  get held(): FatalRecord | undefined {
    return this.#guard?.held;
  }

  /** The cluster's map has other records that are left out. */
  onLeftOut(): void {
    const { group } = this.#server.identity;
    const leftOut = this.#server.leftOut!();
    const groups = [{ group, slots: [], replicas: [], leftOut }];
    this.#leftOut!.onMap({ clusterId: '', revision: 1, servers: [], groups });
  }

  /** The leader takes a command that crashes every replica. */
  overflow(): void {
    this.propose([Buffer.from(fatalCommand.name)]);
  }

  /** The leader takes the command without any check. */
  propose(args: readonly Buffer[]): void {
    const { node } = this;
    if (!node.isServing) return;
    const offset = node.reserve(commandByteLength(args), new InternalCommand(() => {}));
    encodeCommand(node.batchBuffer, offset, writeKind, 0, args);
  }

  /** Finds records that crash this replica, as `start-replica.ts` has it done. */
  #watchRecords(machine: SqliteStateMachine, { journal }: Storage): void {
    const server = this.#server;
    const { directory } = server.storageOptions;
    const guard = new RecordGuard({
      note: new ApplyingNote(server.disk, directory, server.id),
      appliedIndex: machine.appliedIndex,
      lastIndex: journal.lastIndex,
      version: '',
      memoryBytes: 0,
      clock: server.clock,
      timers: this.timers,
      chance: { random: () => 0 },
      onHeld: ({ index, position }) => server.tell(`waits at record ${position} of entry ${index}`),
    });
    this.#guard = guard;
    this.#leftOut = new LeftOut({
      files: server.disk,
      directory,
      group: server.identity.group,
      machine,
      held: () => guard.held,
      release: (index) => guard.release(index),
      onEvent: (_level, fields, text) => server.tell(`${text} ${JSON.stringify(fields)}`),
    });
  }

  /** The leader takes a command that does much and throws in the end, or a transaction of two. */
  failCommand(seed: number): void {
    const { node } = this;
    if (!node.isServing) return;
    const args = [mistake.name, String(seed)].map((word) => Buffer.from(word));
    const record = Buffer.alloc(commandByteLength(args));
    encodeCommand(record, 0, writeKind, 0, args);
    const context = new InternalCommand(() => {});
    if (seed % 2 === 0) {
      const offset = node.reserve(record.length, context);
      record.copy(node.batchBuffer, offset);
    } else {
      const both = Buffer.concat([record, record]);
      const offset = node.reserve(transactionByteLength([], both.length), context);
      encodeTransaction(node.batchBuffer, offset, [], 2, both);
    }
  }

  /** Connects a client, to the replica's port or to the server's proxy. */
  accept(socket: SimSocket, port: 'replica' | 'proxy'): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    if (port === 'proxy') this.#proxy!.accept(socket);
    else this.#gate!.accept(socket);
  }

  /** Hands over, answers what was taken, closes; `done` when nothing is left to be done. */
  stop(done: () => void): void {
    this.node.stop(() => {
      this.onStopping?.();
      this.#gate!.waiting.flush();
      this.#housekeeping!.stop();
      this.#slots?.stop();
      this.#feeds?.stop();
      this.#twoPhase?.stop();
      // The last write-back comes when nothing may be asked of it any more.
      if (!this.machine.isInstalling) this.#server.onState(this.machine);
      this.#isClosing = true;
      this.machine.close(done);
    });
  }

  /** It says and does nothing any more. */
  silence(): void {
    this.#isAlive = false;
  }

  /** It is no more. What the kernel keeps is in place afterwards. */
  die(): void {
    this.silence();
    this.#transport?.stop();
    this.#events?.end();
    this.#server.machineDisk.kill(() => this.#diskThread?.end());
    for (const socket of this.#sockets) socket.abandon();
    this.#sockets.clear();
  }
}

/** All servers of a simulation are of one build. */
function versionsOf(machine: SqliteStateMachine, log: RaftNode): GroupVersion {
  const applied = (): number => machine.applyVersion;
  return new GroupVersion({ log, applied, self: '', knownTo: () => applyVersionMax });
}
