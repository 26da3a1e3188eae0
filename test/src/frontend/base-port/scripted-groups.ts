// A proxy and groups whose log, connections and time a test has in its hands.
//
// The proxy, the links and the state machines are real. In the place of Raft stands a list: what is
// taken is applied a little later, or lost with the leader. The replicas of a group share one
// state.

import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import type { Connection as PeerConnection } from '../../../../raft/effects/effects.js';
import type { Snapshot, SnapshotTaken } from '../../../../raft/index.js';
import { Rotation } from '../../../../raft/node/rotation.js';
import type { ErrorReply, Reply } from '../../../../resp/index.js';
import {
  applyVersionMax,
  noSearchStatistics,
  raiseVersionArgs,
  type SlotRange,
  takeSlotsArgs,
} from '../../../../sqlite-sm/index.js';
import { ClusterView } from '../../../../src/cluster/cluster-view.js';
import { ProxyGate } from '../../../../src/frontend/base-port/proxy-gate.js';
import { guaranteedCopies } from '../../../../src/frontend/base-port/standalone-role.js';
import { Connection } from '../../../../src/frontend/connection/connection.js';
import { Session } from '../../../../src/frontend/connection/session.js';
import type { Dispatcher } from '../../../../src/frontend/dispatcher.js';
import type { ServerContext } from '../../../../src/frontend/server-context.js';
import type { KeyWatch } from '../../../../src/frontend/subscriptions/key-watch.js';
import { Subscriptions } from '../../../../src/frontend/subscriptions/subscriptions.js';
import { Admission, type AdmissionOptions } from '../../../../src/group/admission.js';
import { KeyWaiters } from '../../../../src/group/blocking/key-waiters.js';
import { Capacity, type HandingOver } from '../../../../src/group/capacity/capacity.js';
import { reportSlow, reportTime } from '../../../../src/group/command-times.js';
import { ConfirmedReads } from '../../../../src/group/confirmed-reads.js';
import { LinkPort } from '../../../../src/group/sessions/link-port.js';
import { ProxyLink } from '../../../../src/group/sessions/proxy-link.js';
import { LockedReads } from '../../../../src/group/two-phase-commit/locked-reads.js';
import { SlotLocks } from '../../../../src/group/two-phase-commit/slot-locks.js';
import { TwoPhaseCommit } from '../../../../src/group/two-phase-commit/two-phase-commit.js';
import { connectInProcess } from '../../../../src/link/in-process.js';
import type { KeyEvents } from '../../../../src/link/key-events.js';
import type { Connect } from '../../../../src/link/leader-view.js';
import type { PendingCommand, PendingRead } from '../../../../src/link/pending-command.js';
import { infoText } from '../../../../src/monitoring/metrics/info.js';
import { Settings } from '../../../../src/options/settings.js';
import { AccessLog } from '../../../../src/statistics/access-log.js';
import { ExecutionTimes } from '../../../../src/statistics/execution-times.js';
import { LatencyMonitor } from '../../../../src/statistics/latency-monitor.js';
import { SlowLog } from '../../../../src/statistics/slow-log.js';
import { Statistics } from '../../../../src/statistics/statistics.js';
import { type Meddle, SimConnection } from '../../../faults/sim-connection.js';
import { SimWorld } from '../../../faults/sim-world.js';
import { encodeRequest } from '../../../interop/resp-connection.js';
import { MachineHarness } from '../../../sqlite-sm/machine-fixture.js';
import { scriptedFlow } from '../../group/open-admission.js';
import { defaultOptions } from '../../options/default-options.js';
import { noOtherPorts } from '../../pubsub/no-other-ports.js';
import { FakeSocket } from '../scripted-gate.js';

interface Taken {
  readonly record: Buffer;
  readonly pending: PendingCommand;
}

/** Milliseconds until what was taken is applied. */
const applyMs = 2;

/** Microseconds that every write takes. */
const writeTime = 5;

function timesOf(slowLog = new SlowLog(() => 0)): ExecutionTimes {
  const settings = { ...defaultOptions, slowlogLogSlowerThan: writeTime };
  return new ExecutionTimes({
    settings,
    slowLog,
    latency: new LatencyMonitor(() => 0),
    nowMs: () => 0,
  });
}

/** Those of a replica. One that was begun ends when a test says so. */
export class ScriptedSnapshots {
  begun = 0;
  #taking: SnapshotTaken[] = [];
  #newest: Snapshot | undefined;
  #lastError: string | undefined;

  readonly status = () => ({
    isTaking: this.#taking.length > 0,
    newest: this.#newest,
    lastError: this.#lastError,
  });

  changeCount = 0;
  readonly changes = () => this.changeCount;

  readonly take = (done: SnapshotTaken): void => {
    if (this.#taking.length === 0) this.begun += 1;
    this.#taking.push(done);
  };

  end(index: number, createdMs: number): void {
    this.#newest = { path: '', manifest: { index, createdMs } } as unknown as Snapshot;
    this.#lastError = undefined;
    this.#taking = [];
  }

  fail(error: string): void {
    this.#lastError = error;
    this.#taking = [];
  }
}

/** The log of a `LinkPort`. */
class ScriptedReplica {
  readonly replicaId: string;
  readonly port: LinkPort;
  readonly disk = { isLow: false };
  readonly data = { isFull: false };
  readonly servesFollowerReads = false;
  /** In the place of the index of the last entry. */
  shownIndex: number | undefined;
  refusalOfScripts: ErrorReply | undefined;
  pendingBytes = 0;
  batchBuffer = Buffer.alloc(0);
  isServing = false;
  /** Its group commits nothing, until `goOn`. */
  isStalled = false;
  holdsWrites = false;
  taken: Taken[] = [];
  /** Reads that have asked for a confirmation. */
  readCount = 0;
  /** How far the clock of reads advances whenever it is read. */
  readMicroseconds = 0;
  #nowMicroseconds = 0;
  readonly snapshots = new ScriptedSnapshots();
  readonly #group: ScriptedGroup;
  readonly #world: SimWorld;
  readonly #reads: ConfirmedReads;
  readonly #keyWaiters: KeyWaiters;
  readonly #times = timesOf();
  readonly #held: SlotLocks;
  readonly #heldReads: LockedReads;
  readonly #capacity: Capacity;
  readonly #versions: AdmissionOptions['versions'];
  twoPhase: TwoPhaseCommit | undefined;

  constructor(group: ScriptedGroup, replicaId: string, world: SimWorld) {
    this.#group = group;
    this.#world = world;
    this.replicaId = replicaId;
    const { machine } = group.harness;
    this.#keyWaiters = new KeyWaiters({
      contentsOf: (database, name) => machine.contentsOf(database, name),
      owns: (slot) => group.owns(slot),
      isCurrent: () => true,
      atTurnEnd: (callback) => world.after(0, callback),
    });
    const tellOthers = machine.onNewElements;
    machine.onNewElements = (database, name) => {
      tellOthers?.(database, name);
      this.#keyWaiters.onChange(database, name);
    };
    const statistics = new Statistics(0);
    const monotonicMs = () => world.nowMs;
    this.#held = new SlotLocks(machine.twoPhase, monotonicMs);
    this.#heldReads = new LockedReads({
      twoPhase: machine.twoPhase,
      settings: defaultOptions,
      monotonicMs,
      flush: () => {},
      timers: world.timersFor(() => true),
      run: (reads) => this.#reads.run(reads),
      settle: (pending, reply) => this.#settle(pending, reply),
    });
    this.#versions = {
      has: (version) => version <= group.knownVersion,
      use: () => {},
      refusalOfScripts: () => this.refusalOfScripts,
      isInUse: (version) => version <= machine.applyVersion,
    };
    this.#capacity = new Capacity({
      disk: this.disk,
      data: this.data,
      memory: { isExhausted: false },
      voters: { fullServer: undefined },
      lengthOf: () => 0,
      handingOver: () => group.handingOver(),
      flow: scriptedFlow(() => this.holdsWrites),
    });
    this.#reads = new ConfirmedReads({
      holdsBack: (pending) => this.#heldReads.holdsBack(pending),
      machine,
      statistics,
      times: this.#times,
      nowMicroseconds: () => {
        this.#nowMicroseconds += this.readMicroseconds;
        return this.#nowMicroseconds;
      },
      isReadable: () => true,
      redirect: () => assert.fail('nothing is installed here'),
      settle: (pending, reply) => this.#settle(pending, reply),
      requestNewerStamp: (pending) => {
        group.apply([]);
        this.requestRead(pending);
      },
      later: (callback) => world.after(0, callback),
      flush: () => {},
    });
    const countsOf = (database: number) => ({
      keys: machine.keyCount(database),
      expires: machine.expiresCount(database),
      averageTtlMs: group.averageTtlMs,
    });
    this.port = new LinkPort({
      log: this,
      owns: (slot) => group.owns(slot),
      ownerOf: (slot) => group.ownerOf(slot),
      admission: new Admission({
        log: this,
        versions: this.#versions,
        capacity: this.#capacity,
        waiters: this.#keyWaiters,
      }),
      monotonicMs,
      twoPhase: {
        held: this.#held,
        lastChangeOf: (keys, nowMs) => machine.twoPhase.lastChangeOf(keys, nowMs),
        onRequest: (call) => this.twoPhase!.onRequest(call),
        onMessage: (call) => this.twoPhase!.onMessage(call),
      },
      keys: this.#keyWaiters,
      ownsAny: () => machine.ownedSlots.length > 0,
      sessionOf: (session) => machine.proxySession(session),
      keyspace: countsOf,
      searchStatistics: () => noSearchStatistics,
      feedReports: () => [],
      machine,
      snapshots: this.snapshots,
      statistics,
      onWantsEvents: () => {},
      keptEvents: () => group.keptEvents,
      runReads: (reads) => this.#reads.run(reads),
      markDirty: (link) => world.after(0, () => link.flush()),
      onEvent: (_level, text, fields) => assert.fail(`${text} ${JSON.stringify(fields)}`),
    });
  }

  /** It takes part in two-phase commits from now on. */
  join(cluster: ClusterView, connect: Connect): void {
    const [group, world] = [this.#group, this.#world];
    const use = (version: number) => {
      if (group.harness.machine.applyVersion < version)
        group.harness.run(...raiseVersionArgs(version));
    };
    this.twoPhase = new TwoPhaseCommit({
      group: group.group,
      replicaId: this.replicaId.repeat(20),
      cluster,
      connect,
      log: this,
      machine: group.harness.machine,
      listener: { onScriptMessage: () => {} },
      capacity: this.#capacity,
      settings: defaultOptions,
      versions: { ...this.#versions, use },
      owns: (slot) => group.owns(slot),
      ownerOf: (slot) => group.ownerOf(slot),
      gate: {
        held: this.#held,
        twoPhase: undefined,
        links: this.port,
        waiting: { flush: () => {} } as never,
        onSlotsFree: () => this.#onApplied(),
      },
      timers: world.timersFor(() => true),
      clock: { monotonicMs: () => world.nowMs },
      chance: world.chance(),
      onEvent: () => {},
    });
    this.twoPhase.start();
  }

  get appliedIndex(): number {
    return this.shownIndex ?? this.#group.harness.machine.appliedIndex;
  }

  nowMs(): number {
    return this.#group.harness.nowMs;
  }

  raiseStamp(stampMs: number): void {
    this.#group.harness.nowMs = Math.max(this.nowMs(), stampMs);
  }

  get term(): number {
    return this.#group.term;
  }

  get leaderId(): string | undefined {
    return this.#group.leader?.replicaId;
  }

  reserve(byteLength: number, pending: PendingCommand): number {
    assert(this.isServing);
    if (this.taken.length === 0) this.#world.after(applyMs, () => this.#apply());
    this.batchBuffer = Buffer.alloc(byteLength);
    this.taken.push({ record: this.batchBuffer, pending });
    return 0;
  }

  requestReportedRead(pending: PendingRead): void {
    this.requestRead(pending);
  }

  requestRead(pending: PendingRead): void {
    this.readCount += 1;
    this.#world.after(applyMs, () => {
      if (!this.isServing) return;
      pending.clockMs = this.#group.harness.nowMs;
      this.#reads.run([pending]);
    });
  }

  /** Returns what is not applied. */
  abdicate(): readonly Taken[] {
    const { taken } = this;
    this.taken = [];
    this.isServing = false;
    // Links end when they hear of the new leader.
    for (const { pending } of taken)
      if (!(pending.connection instanceof ProxyLink)) pending.connection.destroy();
    return taken;
  }

  goOn(): void {
    this.isStalled = false;
    this.#apply();
  }

  #apply(): void {
    if (this.isStalled) return;
    const { taken } = this;
    this.taken = [];
    if (taken.length === 0) return;
    const records = taken.map(({ record }) => record);
    this.#group.apply(records, (at, reply) => {
      const { pending } = taken[at]!;
      if (pending.statistics !== undefined && reportTime(this.#times, pending, writeTime)) {
        const { name } = pending.command!;
        reportSlow(this.#times, pending, writeTime, name === 'exec' ? [] : [Buffer.from(name)]);
      }
      this.#settle(pending, reply);
    });
    this.#onApplied();
  }

  #onApplied(): void {
    this.#keyWaiters.onApplied();
    this.#held.noticeReleases();
    this.#heldReads.goOn();
    this.port.onSpace();
  }

  #settle(pending: PendingCommand, reply: Reply): void {
    pending.connection.settle(pending, this.#group.replyWith(reply));
    this.#world.after(0, () => pending.connection.flush());
  }
}

export class ScriptedGroup {
  readonly group: number;
  readonly slots: readonly SlotRange[];
  readonly harness: MachineHarness;
  readonly replicas: readonly ScriptedReplica[];
  term = 0;
  /** The newest apply version that all its members know. */
  knownVersion = applyVersionMax;
  /** A test decides it for slots that move. */
  owns: (slot: number) => boolean = (slot) => this.harness.machine.ownsSlot(slot);
  handingOver: () => HandingOver = () => 'no';
  averageTtlMs = 90_000;
  /** What the leader gives to the link of a proxy in the place of a reply. */
  replyWith: (reply: Reply) => Reply = (reply) => reply;
  /** What the present leader has told of changed keys. */
  keptEvents: KeyEvents[] = [];
  /** As a leader knows it that has moved slots. */
  ownerOf: (slot: number) => number | undefined = () => undefined;

  constructor(world: SimWorld, group: number, slots: readonly SlotRange[]) {
    this.group = group;
    this.slots = slots;
    this.harness = new MachineHarness({
      onCommandFailure: (error) => {
        throw error;
      },
    });
    this.harness.run(...takeSlotsArgs(slots));
    this.replicas = [1, 2, 3].map((at) => new ScriptedReplica(this, `${group}${at}`, world));
    this.lead(0);
  }

  get leader(): ScriptedReplica | undefined {
    return this.replicas.find(({ isServing }) => isServing);
  }

  /**
   * What the old leader has taken, and is not applied, comes to be applied after all, or is lost.
   */
  lead(at: number, fate: 'kept' | 'lost' = 'lost'): void {
    const taken = this.leader?.abdicate() ?? [];
    this.term += 1;
    if (fate === 'kept' && taken.length > 0) this.apply(taken.map(({ record }) => record));
    this.replicas[at]!.isServing = true;
    this.keptEvents = [];
    for (const { port, twoPhase } of this.replicas) {
      port.onLeadershipChange();
      twoPhase?.onLeadershipChange();
    }
  }

  /** The event of a key, as a command causes it. */
  tell(name: string): void {
    const event = { eventClass: '$', event: 'set', database: 0, name: Buffer.from(name) } as const;
    const events = { names: [name], events: [event] };
    this.keptEvents.push(events);
    this.leader!.port.reportEvents(events, undefined);
  }

  apply(records: readonly Buffer[], answer?: (position: number, reply: Reply) => void): void {
    const sink = answer === undefined ? undefined : { reply: answer };
    this.harness.machine.apply(this.harness.entry(Buffer.concat(records)), sink);
  }
}

/** A plain client of the proxy. */
export class PlainClient {
  readonly socket = new FakeSocket();
  readonly session = new Session({
    id: 1,
    address: '127.0.0.1:50000',
    localAddress: '127.0.0.1:7000',
    nowMs: 0,
    isAuthenticated: true,
  });
  readonly #world: SimWorld;

  readonly connection: Connection;

  constructor(
    world: SimWorld,
    dispatcher: Dispatcher,
    onClosed: (closed: Connection) => void = () => {},
  ) {
    this.#world = world;
    this.connection = new Connection(this.socket as unknown as Socket, this.session, {
      dispatch: (from, args) => dispatcher.dispatch(from, args),
      batchReads: (from, bytes, length) => dispatcher.batchReads(from, bytes, length),
      runQueued: (from, args) => dispatcher.runQueued(from, args),
      runReads: () => {},
      onClosed,
      onSubscriberFlushed: () => {},
      onProtocolError: () => {},
      onBytesIn: () => {},
      onBytesOut: () => {},
    });
  }

  /** Sends the lines in one packet. */
  send(...lines: string[]): void {
    const requests = lines.map((line) => encodeRequest(line.split(' ')));
    this.socket.emit('data', Buffer.concat(requests));
  }

  /** As `ask`, for commands whose words may have spaces. */
  askWords(...commands: (readonly string[])[]): string {
    this.socket.emit('data', Buffer.concat(commands.map(encodeRequest)));
    this.#world.run(100);
    return this.take();
  }

  /** What was answered since the last time; lines apart, without the line ends. */
  take(): string {
    const { text } = this.socket;
    this.socket.text = '';
    return text.replaceAll('\r\n', ' ').trimEnd();
  }

  /** Sends the lines and waits for the answers. */
  ask(...lines: string[]): string {
    this.send(...lines);
    this.#world.run(100);
    return this.take();
  }
}

export class ScriptedProxy {
  readonly world = new SimWorld(1);
  readonly groups: readonly ScriptedGroup[];
  readonly view: ClusterView;
  readonly dispatcher: Dispatcher;
  readonly events: string[] = [];
  readonly statistics = new Statistics(0);
  readonly slowLog = new SlowLog(() => 128);
  readonly settings = {
    electionHoldMs: defaultOptions.electionHoldMs,
    searchTimeout: defaultOptions.searchTimeout,
    searchDefaultDialect: defaultOptions.searchDefaultDialect,
    slowlogLogSlowerThan: 10_000,
  };
  readonly #gate: ProxyGate;
  readonly #connections = new Set<Connection>();
  /** So long the events take that the proxy handles before the end of a turn. */
  turnMs = 0;
  isSaturated = false;
  /** What becomes of the bytes that a proxy sends, and of those that come back. */
  toGroup: Meddle = (bytes) => bytes;
  toProxy: Meddle = (bytes) => bytes;
  /** For links that are opened from now on, towards the group. */
  bytesPerMs = Number.POSITIVE_INFINITY;

  /** Links that are opened from now on use the direct transport. */
  isLocal = false;

  /** `slots` of each group. */
  constructor(...slots: SlotRange[]) {
    const { world } = this;
    this.groups = slots.map((range, at) => new ScriptedGroup(world, at + 1, [range]));
    this.view = new ClusterView({
      clusterId: '',
      revision: 1,
      servers: [],
      groups: this.groups.map(({ group, slots: owned, replicas }) => ({
        group,
        slots: owned,
        replicas: replicas.map(({ replicaId }, at) => ({
          replicaId,
          serverNumber: at + 1,
          host: '127.0.0.1',
          clientPort: 7000 + group,
          busPort: 17000 + group,
          role: 'voter',
          isFounder: true,
          isBorn: true,
        })),
      })),
    });
    for (const replica of this.groups.flatMap(({ replicas }) => replicas)) {
      replica.join(this.view, ({ replicaId }, done) => this.connect(replicaId, done));
    }
    this.#gate = new ProxyGate({
      view: this.view,
      connect: ({ replicaId }, done) => this.connect(replicaId, done),
      incarnation: Buffer.alloc(16, 7),
      server: Buffer.alloc(16, 1),
      settings: this.settings,
      statistics: this.statistics,
      times: timesOf(this.slowLog),
      timers: {
        ...world.timersFor(() => true),
        atTurnEnd: (callback) => world.after(this.turnMs, callback),
      },
      rotation: new Rotation(world, () => this.isSaturated),
      random: () => 0,
      nowMs: () => 0,
      monotonicMs: () => world.nowMs,
      onEvent: (_level, text, fields) => this.events.push(`${text} ${JSON.stringify(fields)}`),
    });
    const { keyspaces, snapshots } = this.#gate;
    this.dispatcher = this.#gate.dispatcher({
      pause: this.#gate.waiting.pause,
      blocked: this.#gate.blocked,
      clients: () => [...this.#connections],
      keyspaces,
      keyspace: (database: number) => keyspaces.of(database),
      groupSnapshots: snapshots,
      subscriptions: new Subscriptions(noOtherPorts, {
        atTurnEnd: (callback) => world.after(0, callback),
      }),
      process: { startedAtMs: 7000 },
      nowMs: () => world.nowMs,
      problems: () => this.view.problems,
      guaranteedCopies: () => guaranteedCopies(this.view),
      infoText,
      statistics: this.statistics,
      slowLog: this.slowLog,
      accessLog: new AccessLog(
        () => 128,
        () => world.nowMs,
      ),
      settings: new Settings({ ...defaultOptions, enableDebugCommand: 'yes' }),
      cluster: { audit: () => {} },
    } as unknown as ServerContext);
  }

  setSlowFrom(microseconds: number): void {
    this.settings.slowlogLogSlowerThan = microseconds;
    this.#gate.links.ping();
  }

  /** The keys of which clients are told that want to know of changes, from now on. */
  watchKeys(): string[] {
    const told: string[] = [];
    const tracking = { forgetAll: () => {}, isInUse: false };
    this.#gate.attach({
      isInUse: true,
      wantsMisses: false,
      tracking,
      onEvents: ({ names }: KeyEvents) => told.push(...names),
    } as unknown as KeyWatch);
    this.#gate.links.ping();
    this.world.run(100);
    return told;
  }

  get crossGroupCounts() {
    return this.#gate.links.crossGroup.counts;
  }

  get unansweredCount(): number {
    return this.#gate.links.unansweredCount;
  }

  /** A newer map has other slots for the groups. */
  mapSlots(...slots: (readonly SlotRange[])[]): void {
    const { map } = this.view;
    const groups = map.groups.map((group, at) => ({ ...group, slots: slots[at]! }));
    this.view.replaceMap({ ...map, revision: map.revision + 1, groups });
  }

  client(): PlainClient {
    const client = new PlainClient(this.world, this.dispatcher, (closed) => {
      this.#connections.delete(closed);
      this.#gate.waiting.forget(closed);
    });
    this.#connections.add(client.connection);
    return client;
  }

  close(): void {
    this.#gate.stop();
    for (const { twoPhase } of this.groups.flatMap(({ replicas }) => replicas)) twoPhase?.stop();
    for (const { harness } of this.groups) harness.machine.close();
  }

  connect(
    replicaId: string,
    done: (error: Error | undefined, connection: PeerConnection | undefined) => void,
  ): void {
    const replicas = this.groups.flatMap((group) => group.replicas);
    const to = replicas.find((replica) => replica.replicaId === replicaId)!;
    if (this.isLocal) {
      const [near, far] = connectInProcess((callback) => this.world.after(0, callback));
      to.port.accept('proxy', far);
      return done(undefined, near);
    }
    const [proxyEnd, groupEnd] = SimConnection.pair(this.world);
    proxyEnd.meddle = (bytes) => this.toGroup(bytes);
    proxyEnd.bytesPerMs = this.bytesPerMs;
    groupEnd.meddle = (bytes) => this.toProxy(bytes);
    to.port.accept('proxy', groupEnd);
    done(undefined, proxyEnd);
  }
}
