// A replica without its ports: commands go into the log, and replies come back.
//
//   own port ─┬─▶ Admission ─▶ RaftNode ─▶ committed, applied ─▶ Replies ─┬─▶ own port
//   links ────┘                    └─────▶ confirmed ─▶ ConfirmedReads ───┴─▶ links
//
// It needs no sockets, so the simulation runs it unchanged.

import type { Clock, RaftNode, Timers } from '../../raft/internal.js';
import type {
  SearchEngine,
  SlotRange,
  SqliteStateMachine,
  WriteLimit,
} from '../../sqlite-sm/internal.js';
import type { HistoryStart } from '../cluster/index.js';
import type { KeyCounts, PendingRead } from '../link/index.js';
import { memoryShares, type ServerOptions } from '../options/index.js';
import type { Measurements } from '../statistics/index.js';
import { Admission } from './admission.js';
import { KeyWaiters } from './blocking/key-waiters.js';
import type { Capacity } from './capacity/capacity.js';
import { TrialPause } from './cold/trial-pause.js';
import { ConfirmedReads } from './confirmed-reads.js';
import type { GroupVersion } from './group-version.js';
import type { PortEvents } from './port-events.js';
import { Replies, type RepliesOptions } from './replies.js';
import { ScriptWatch } from './script-watch.js';
import { ReplicaSearch, type SearchSurroundings } from './search/replica-search.js';
import type { CrossGroupHandler } from './sessions/cross-group-requests.js';
import type { LinkGroup } from './sessions/link-group.js';
import { LinkPort } from './sessions/link-port.js';
import type { ServedSlots } from './slots/served-slots.js';
import { LockedReads } from './two-phase-commit/locked-reads.js';
import { SlotLocks } from './two-phase-commit/slot-locks.js';

export interface ReplicaGateOptions
  extends PortEvents,
    Pick<RepliesOptions, 'topology' | 'onTrackedRead'>,
    Pick<LinkGroup, 'onWantsEvents' | 'keptEvents' | 'onEvent'> {
  readonly node: RaftNode;
  readonly machine: SqliteStateMachine;
  /** Omitted: no slots move. */
  readonly slots?: Pick<ServedSlots, 'owns' | 'ownerOf' | 'isReady'>;
  readonly versions: GroupVersion;
  readonly capacity: Capacity;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs' | 'followerReadTimeoutMs'>>;
  readonly measurements: Measurements;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Whether clients of the replica want to be told when keys change that they have read. */
  readonly isTracking?: () => boolean;
  readonly historyStart?: () => HistoryStart | undefined;
  readonly search: SearchSurroundings;
  readonly onIndexingLimit: (limit: WriteLimit | undefined) => void;
}

export class ReplicaGate {
  readonly blocked: PortEvents['blocked'];
  readonly waiting: PortEvents['waiting'];
  readonly admission: Admission;
  readonly replies: Replies;
  /** Proxies connect here. */
  readonly links: LinkPort;
  readonly scripts: ScriptWatch;
  readonly keys: KeyWaiters;
  /** Slots that are locked by two-phase commits. */
  readonly held: SlotLocks;
  readonly search: SearchEngine;
  /** Created later. Without it, proxies that request a two-phase commit are disconnected. */
  twoPhase: Pick<CrossGroupHandler, 'onRequest' | 'onMessage'> | undefined;
  readonly #options: ReplicaGateOptions;
  readonly #reads: ConfirmedReads;
  readonly #heldReads: LockedReads;
  #isLinksTurn = false;
  /** As of the last applied entry. */
  #ownedSlots: readonly SlotRange[] = [];

  constructor(options: ReplicaGateOptions) {
    this.#options = options;
    const { node, machine, slots, settings, clock, timers } = options;
    const { statistics, times, nowMicroseconds } = options.measurements;
    const monotonicMs = (): number => clock.monotonicMs();
    const owns = (slot: number): boolean => slots?.owns(slot) ?? machine.ownsSlot(slot);
    machine.reader.isVersionKnown = (version) => options.versions.has(version);
    machine.reader.coldMemoryMax = memoryShares.replyBytes;
    this.blocked = options.blocked;
    this.waiting = options.waiting;
    this.scripts = new ScriptWatch({
      machine,
      isTracking: () => options.isTracking?.() === true || this.links.wantsReads,
      wantsCalls: () => this.links.wantsCalls,
    });
    this.replies = new Replies({
      ...options,
      isThrottling: () => options.capacity.isThrottling,
      beforeReply: (pending) => this.scripts.tell(pending),
      statistics,
      settings,
      monotonicMs,
    });
    this.held = new SlotLocks(machine.twoPhase, monotonicMs);
    this.#heldReads = new LockedReads({
      twoPhase: machine.twoPhase,
      settings,
      timers,
      monotonicMs,
      run: (reads) => this.runReads(reads),
      settle: (pending, reply) => this.replies.settle(pending, reply),
      flush: () => this.waiting.flush(),
    });
    const search = new ReplicaSearch({
      ...options.search,
      node,
      machine,
      monotonicMs,
      onWriteLimit: options.onIndexingLimit,
      answer: (pending, reply) => {
        this.replies.settle(pending, reply);
        this.waiting.flush();
      },
      requestNewerStamp: (pending) => this.replies.requestNewerStamp(pending),
    });
    this.search = search.engine;
    this.#reads = new ConfirmedReads({
      takesSearch: (pending) => search.take(pending),
      holdsBack: (pending) => this.#heldReads.holdsBack(pending),
      machine,
      statistics,
      times,
      nowMicroseconds,
      isReadable: () => !node.isInstalling && !machine.hasFailed && !machine.isClosed,
      // The node is in the middle of its turn.
      onDamage: (error) => timers.after(0, () => node.fail(error)),
      redirect: (pending) => this.replies.onReadsRedirected([pending]),
      settle: (pending, reply) => this.replies.settle(pending, reply),
      requestNewerStamp: (pending) => {
        this.scripts.forget();
        this.replies.requestNewerStamp(pending);
      },
      later: (callback) => timers.after(0, callback),
      flush: () => this.waiting.flush(),
    });
    this.keys = new KeyWaiters({
      contentsOf: (database, name) => machine.keys.contentsOf(database, name),
      owns,
      isCurrent: () => {
        const { appliedIndex, commitIndex } = node.status();
        return appliedIndex >= commitIndex;
      },
      isHeld: (slot) => machine.twoPhase.isHeld(slot),
      idle: {
        idleMsOf(database, name, group) {
          const deliveredMs = machine.keys.firstClaimMs(database, name, group);
          return deliveredMs === undefined ? undefined : clock.wallMs() - deliveredMs;
        },
        after: (ms, callback) => timers.after(ms, callback),
      },
      atTurnEnd: (callback) => timers.atTurnEnd(callback),
    });
    this.admission = new Admission({
      ...options,
      log: node,
      waiters: this.keys,
      feeds: machine.feeds,
      cold: machine.coldForecast,
      trials: new TrialPause({ cold: machine.coldForecast, timers, onEnd: () => this.onSpace() }),
    });
    this.links = new LinkPort({
      ...options,
      log: node,
      admission: this.admission,
      owns,
      ownerOf: (slot) => slots?.ownerOf(slot),
      keys: this.keys,
      ownsAny: () => slots?.isReady ?? machine.ownedSlots.length > 0,
      sessionOf: (session) => machine.proxySession(session),
      keyspace: (database) => this.keyspace(database),
      searchStatistics: () => this.search.statistics,
      writeFlow: () => options.capacity.writeFlow,
      feedReports: () => machine.feeds.statisticsAt(clock.wallMs()),
      snapshots: {
        status: () => node.snapshotStatus,
        changes: () => machine.changesSinceSnapshot,
        historyStart: options.historyStart,
        take: (done) => node.takeSnapshot(done),
      },
      statistics,
      runReads: (reads) => this.runReads(reads),
      twoPhase: {
        held: this.held,
        lastChangeOf: (keys, nowMs) => machine.twoPhase.lastChangeOf(keys, nowMs),
        onRequest: (call) => (this.twoPhase ? this.twoPhase.onRequest(call) : call.link.destroy()),
        onMessage: (call) => (this.twoPhase ? this.twoPhase.onMessage(call) : call.link.destroy()),
      },
      monotonicMs,
      markDirty: (link) => this.waiting.markDirty(link),
      onWantsScripts: () => this.scripts.onUse(),
    });
  }

  /** Tells all ports how fast they may write the keys of indexes and feeds that are behind. */
  limitWrites(limit: WriteLimit | undefined): void {
    this.admission.limitWrites(limit);
    this.links.limitWrites(limit);
  }

  /** Raft has confirmed these reads. */
  onReadable(contexts: readonly unknown[], clockMs: number): void {
    const { node, measurements } = this.#options;
    const reads = contexts as readonly PendingRead[];
    for (const pending of reads) pending.clockMs = clockMs;
    if (!node.isLeader) measurements.statistics.followerReads += reads.length;
    this.runReads(reads);
  }

  /** Each read has its `clockMs`. */
  runReads(reads: readonly PendingRead[]): void {
    this.#reads.run(reads);
  }

  /** Keys and keys with an expiry of a database, as applied here. */
  keyspace(database: number): KeyCounts {
    const { machine, clock } = this.#options;
    return {
      keys: machine.keys.keyCount(database),
      expires: machine.keys.expiresCount(database),
      averageTtlMs: machine.keys.averageTtlMs(database, clock.wallMs()),
      volatileHashes: machine.keys.volatileHashCount(database),
    };
  }

  /** The writes of clients, here or at a proxy, are paused. */
  get isPaused(): boolean {
    return this.waiting.pause.mode !== 'none' || this.links.isPaused;
  }

  /** A client, here or at a proxy, waits for elements of the key. */
  isAwaited(database: number, name: Buffer): boolean {
    return this.keys.isAwaited(database, name);
  }

  onLeadershipChange(): void {
    this.replies.onLeadershipChange();
    this.links.onLeadershipChange();
    this.search.onProgress();
  }

  /** The write gate has opened. It may close again soon, so the port and the links take turns. */
  onSpace(): void {
    this.#isLinksTurn = !this.#isLinksTurn;
    if (this.#isLinksTurn) this.links.onTheirTurn();
    this.waiting.onSpace(() => this.admission.isThrottling);
    if (!this.#isLinksTurn) this.links.onSpace();
    this.waiting.flush();
  }

  onApplied(): void {
    const { ownedSlots } = this.#options.machine;
    if (ownedSlots !== this.#ownedSlots) {
      this.#ownedSlots = ownedSlots;
      this.keys.onSlotsChange();
      this.#options.measurements.statistics.slotLoad.keepOnly(ownedSlots);
    }
    this.#reads.onApplied();
    this.keys.onApplied();
    this.replies.onApplied();
    if (this.held.noticeReleases()) this.onSlotsFree();
    this.search.onProgress();
    this.links.onSpace();
  }

  /** Commands and reads that have waited for locked slots continue. */
  onSlotsFree(): void {
    this.blocked.onSlotsFree();
    this.#heldReads.goOn();
    this.replies.onSlotsTaken();
    this.links.onSpace();
  }

  stop(): void {
    this.links.stop();
    this.replies.stop();
    this.#heldReads.stop();
    this.search.stop();
  }
}
