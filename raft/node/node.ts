// The loop around the core: one running replica of one group.
//
// Inputs gather while the event loop delivers its events. At the end of the turn this loop passes
// all of them to the core and carries out its decisions:
//
//   1. messages that arrived, then at most one tick   (after a stall, messages that waited in the
//                                                      sockets are handled before time passes, and
//                                                      the core is told how long it was)
//   2. close the open batch, if the log is idle       (else it gathers until the write is done)
//   3. ready: cache and queue new entries, hand messages to the transport, write term and vote
//   4. start the next log write; flush each socket once
//   5. tell the owner what is committed; apply what is committed and durable, in slices, after the
//      others have their messages
//
// Most ticks are only counted, without a turn, because a process may have a hundred idle replicas.
//
// Parts of the work have files of their own, and this one says when they run:
//
//   tick-timer.ts, ticks.ts   time passes
//   leadership-changes.ts     a leadership begins or ends
//   fitness.ts                another replica should lead
//   health/                   the leader's disk or link is sick
//   proposals.ts              commands gather in a batch and become an entry
//   batch-pace.ts             a busy leader waits for more of them
//   rotation.ts               the leaders of a saturated thread take turns
//   entry-intake.ts           appended entries go into the cache and to the log writer
//   vote-writer.ts            term and vote are written
//   sender.ts                 messages get the bytes of their entries
//   deferred-entries.ts       followers outside the fastest majority get entries together
//   applier.ts                entries are applied
//   reads.ts                  reads are confirmed
//   compaction.ts, snapshot-exchange.ts    snapshots are taken, sent, received and installed
//
// Under load the log write sets the pace of batches, and at rest they are as small as what one turn
// brought. Everything here runs on one thread without `await`: nothing else happens between two
// lines of a turn, and term and role change together or not at all.

import assert from 'node:assert/strict';
import type { BufferPool } from '../buffer-pool.js';
import type {
  Ailment,
  BacklogReport,
  LogIndex,
  MemoryUse,
  Ready,
  Term,
  TermReport,
} from '../core/index.js';
import { RaftCore, type ReplicaId } from '../core/index.js';
import type { Chance, Clock, Files, Timers } from '../effects/effects.js';
import type { Entry } from '../entry.js';
import { rejoinAdvice } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { EntryCache, type Journal, LogReader, LogWriter, type VoteFile } from '../log/index.js';
import { configurationOf, type Membership } from '../membership.js';
import type { RaftOptions } from '../options.js';
import {
  checkStateJoinsLog,
  membershipAtStart,
  type PostponesSnapshot,
  repairInstallation,
  type Snapshot,
  type SnapshotStatus,
  type SnapshotStore,
  type SnapshotTaken,
} from '../snapshot/index.js';
import type { StateMachine } from '../state-machine.js';
import type { IncomingMessage, Transport } from '../transport.js';
import { Applier } from './applier.js';
import { BatchPace } from './batch-pace.js';
import { CacheLimit } from './cache-limit.js';
import { Compaction } from './compaction.js';
import { DeferredEntries } from './deferred-entries.js';
import { EntryIntake } from './entry-intake.js';
import type { RaftNodeEvents } from './events.js';
import { Fitness } from './fitness.js';
import { Health } from './health/health.js';
import { IdleFrame } from './idle-frame.js';
import { LeaderClock } from './leader-clock.js';
import { LeadershipChanges } from './leadership-changes.js';
import { leaseMilliseconds, promiseOptions, ReadLease } from './lease.js';
import { LogCheck } from './log-check.js';
import type { LogSpace } from './log-space.js';
import {
  type MembershipChange,
  type MembershipChangeResult,
  MembershipChanges,
  membershipsAtStart,
} from './membership-changes.js';
import { PeerReports, whyTooSmall } from './peer-reports.js';
import { PendingCommands } from './pending-commands.js';
import { Proposals } from './proposals.js';
import { Reads } from './reads.js';
import type { Rotation } from './rotation.js';
import { Sender } from './sender.js';
import { SnapshotExchange } from './snapshot-exchange.js';
import { type FollowerProgress, followersOf, type RaftStatus, statusOf } from './status.js';
import { TickTimer } from './tick-timer.js';
import { Ticks } from './ticks.js';
import { VoteWriter } from './vote-writer.js';

export interface RaftNodeConfig {
  readonly identity: ReplicaIdentity;
  /**
   * The members that the group began with. Without voters, this replica joins and learns the
   * membership from the others.
   */
  readonly membership: Membership;
  readonly options: RaftOptions;
  readonly journal: Journal;
  readonly voteFile: VoteFile;
  readonly snapshots: SnapshotStore;
  /** @internal Replaces `snapshots.verifySync` at the start, if the owner has read them. */
  readonly verifySnapshot?: (snapshot: Snapshot) => Error | undefined;
  /** For the snapshots. */
  readonly files: Files;
  readonly transport: Transport;
  readonly machine: StateMachine;
  readonly pool: BufferPool;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly chance: Chance;
  readonly events: RaftNodeEvents;
  /** Sent to the leader with every answer to a heartbeat. Without it memory is not considered. */
  readonly memoryUse?: () => MemoryUse;
  /**
   * Why the disk has no space for a snapshot, as the end of a sentence. Without it the space is not
   * checked.
   */
  readonly whyNoRoom?: () => string | undefined;
  /** Without it a snapshot is taken as soon as it is due. */
  readonly postponesSnapshot?: PostponesSnapshot;
  /** @internal The same for a snapshot that is due by the age of the newest one. */
  readonly postponesPeriodicSnapshot?: (logBytes: number, ageMs: number) => boolean;
  /**
   * How far the log may be compacted, if Raft needs nothing up to `index`. See `compactLog`.
   * @internal
   */
  readonly compactable?: (index: LogIndex) => LogIndex;
  /** @internal Without it, the log takes whatever space it needs. */
  readonly space?: LogSpace;
  /** A new group elects its first leader at once. Without it, that takes an election timeout. */
  readonly electsAtOnce?: boolean;
  /** @internal The same for all replicas of a thread. */
  readonly rotation?: Rotation;
}

/** Ticks per heartbeat period: fine enough that two candidates rarely draw the same timeout. */
const ticksPerHeartbeat = 4;
/** After so long without an answer the memory of a member is not considered any more. */
const electionTimeoutsWithoutNews = 3;
const appendEntriesMax = 1024;
/** More than a leader defers for a follower that keeps up. */
const behindEntriesMin = 64;

export class RaftNode {
  readonly #config: RaftNodeConfig;
  readonly #core: RaftCore;
  readonly #cache: EntryCache;
  readonly #writer: LogWriter;
  readonly #reader: LogReader;
  readonly #commands: PendingCommands;
  readonly #reads: Reads;
  readonly #pace: BatchPace;
  readonly #proposals: Proposals;
  readonly #sender: Sender;
  readonly #applier: Applier;
  /** The snapshot that replaces the state at the start. */
  readonly #toRestore: Snapshot | undefined;
  readonly #clock: LeaderClock;
  readonly #memberships: MembershipChanges;
  readonly #peerReports: PeerReports;
  readonly #compaction: Compaction;
  readonly #exchange: SnapshotExchange;
  readonly #leadership: LeadershipChanges;
  readonly #fitness: Fitness;
  readonly #health: Health;
  readonly #votes: VoteWriter;
  readonly #intake: EntryIntake;
  readonly #idleFrame: IdleFrame;
  readonly #logCheck: LogCheck;
  readonly #deferred: DeferredEntries;
  readonly #cacheLimit: CacheLimit;
  readonly #tickTimer: TickTimer;

  #inbox: IncomingMessage[] = [];
  /** They are handled after the inbox, whose heartbeats would bring a dead leader back. */
  readonly #gonePeers: ReplicaId[] = [];
  #isTurnScheduled = false;
  /** The owner was told of commits up to this index. */
  #announcedIndex: LogIndex = 0;
  #cancelPeriods: (() => void) | undefined;
  #phase: 'new' | 'running' | 'stopping' | 'stopped' = 'new';
  /** Log and vote file are open. */
  #hasFiles = true;

  constructor(config: RaftNodeConfig) {
    this.#config = config;
    const { journal, voteFile, options, snapshots } = config;
    this.#toRestore = repairAtStart(config);
    const base = membershipAtStart(config.membership, snapshots, journal);
    const memberships = membershipsAtStart(base, journal);
    // The order matters: a part may use those below it only through callbacks.
    this.#cache = new EntryCache(journal.lastIndex);
    this.#reader = new LogReader(this.#cache, journal, config.pool, (error) => this.#fail(error));
    this.#core = this.#createCore(config, memberships);
    this.#memberships = this.#createMemberships(config, memberships);
    this.#writer = this.#createWriter(config);
    this.#commands = new PendingCommands((contexts, fate) =>
      config.events.onCommandsDropped(contexts, fate),
    );
    this.#clock = new LeaderClock(config.clock);
    this.#reads = this.#createReads(config);
    this.#pace = new BatchPace(config.timers, () => this.#schedule(), config.rotation);
    this.#proposals = this.#createProposals(config);
    this.#peerReports = new PeerReports(
      config.clock,
      electionTimeoutsWithoutNews * options.electionTimeoutMilliseconds,
    );
    this.#health = this.#createHealth(config);
    this.#sender = this.#createSender(config);
    this.#applier = this.#createApplier(config);
    this.#tickTimer = this.#createTickTimer(config);
    this.#compaction = this.#createCompaction(config);
    this.#exchange = this.#createExchange(config);
    this.#leadership = this.#createLeadership(config);
    this.#fitness = this.#createFitness(config);
    this.#votes = new VoteWriter(
      voteFile,
      (version) => this.#onVoteWritten(version),
      (error) => this.#fail(error),
    );
    this.#intake = this.#createIntake();
    const isRunning = (): boolean => this.#phase === 'running';
    // Not this node, which the thread would then keep in memory after it has stopped.
    const token = {};
    const takesTurns = (): boolean => config.rotation?.isSharedWithOthers(token) === true;
    this.#idleFrame = new IdleFrame(journal, this.#writer, config.timers, isRunning, takesTurns);
    this.#logCheck = new LogCheck({
      journal,
      reader: this.#reader,
      timers: config.timers,
      isLoading: () => this.#exchange.isInstalling,
    });
    this.#deferred = this.#createDeferred(config);
    this.#cacheLimit = this.#createCacheLimit(config);
  }

  // ---------------------------------------------------------------------------- start and stop

  start(): void {
    assert(this.#phase === 'new');
    this.#phase = 'running';
    const { transport, timers, options } = this.#config;
    transport.start({
      onMessage: (incoming) => {
        this.#health.onMessage(incoming);
        this.#inbox.push(incoming);
        this.#schedule();
      },
      onLinkAlive: (from) => {
        this.#tickTimer.catchUp();
        this.#core.onLinkAlive(from);
      },
      onPeerBusy: (from) => {
        this.#tickTimer.catchUp();
        this.#core.onPeerBusy(from);
      },
      onLinkLost: (to) => {
        this.#core.onLinkLost(to);
        this.#schedule();
      },
      onPeerGone: (peer) => {
        this.#gonePeers.push(peer);
        this.#schedule();
      },
      onSnapshotConnection: (from, connection) => this.#exchange.receive(from, connection),
    });
    this.#exchange.start(this.#toRestore);
    this.#logCheck.start();
    this.#tickTimer.start();
    this.#cancelPeriods = timers.every(options.heartbeatPeriodMilliseconds, () => {
      this.#tickTimer.onPeriod();
      if (this.#phase === 'running') this.#health.onPeriod();
      if (!this.#health.isDiskStalled) this.#compaction.snapshotter.maybeTake();
    });
    this.#memberships.settle();
    this.#schedule();
  }

  /**
   * Hands the leadership over, finishes what is under way and closes log and vote file. Before the
   * call, the owner stops taking commands and closes its clients. A replica that was never started,
   * or could not go on, only closes its files.
   */
  stop(done: () => void): void {
    if (this.#phase === 'stopped') return this.#closeFailed(done);
    if (this.#phase === 'new') {
      this.#close();
      return done();
    }
    assert(this.#phase === 'running');
    this.#phase = 'stopping';
    this.#logCheck.stop();
    const { timers, options } = this.#config;
    // Commands that were taken are proposed before the handover begins, because it refuses
    // proposals.
    this.#proposals.seal();
    this.#core.transferLeadership();
    this.#schedule();
    const deadline = this.#config.clock.monotonicMs() + options.electionTimeoutMilliseconds;
    let isDeaf = false;
    const wait = (): void => {
      if (this.#phase === 'stopped') return this.#closeFailed(done);
      const isLate = this.#config.clock.monotonicMs() >= deadline;
      const isHandingOver = this.#core.role === 'leader' && this.#core.isTransferring;
      if (!isDeaf && (isLate || (!isHandingOver && this.#commands.count === 0))) {
        // Otherwise, under load, the next leader would keep the log busy forever.
        isDeaf = true;
        this.#config.transport.stop();
        this.#applier.stop();
      }
      const isBusy =
        this.#config.machine.isBusy ||
        this.#writer.isBusy ||
        this.#config.voteFile.isWriting ||
        this.#reader.isBusy ||
        this.#exchange.isReplacing;
      if (!isDeaf || isBusy) {
        timers.after(5, wait);
        return;
      }
      this.#close();
      done();
    };
    wait();
  }

  #close(): void {
    this.#silence();
    this.#commands.dropAll('unknown');
    this.#memberships.drop();
    this.#reads.dropAll();
    const { journal } = this.#config;
    try {
      if (!journal.endsInEmptyFrame) journal.appendEmptySync();
    } catch (error) {
      this.#config.events.onFatal(error as Error);
    }
    this.#closeFiles();
  }

  /** After a failure nothing is written any more, but a write or a read may be under way. */
  #closeFailed(done: () => void): void {
    const { journal, voteFile, timers } = this.#config;
    if (journal.isWriting || voteFile.isWriting || this.#reader.isBusy) {
      timers.after(5, () => this.#closeFailed(done));
      return;
    }
    this.#closeFiles();
    done();
  }

  #closeFiles(): void {
    if (!this.#hasFiles) return;
    this.#hasFiles = false;
    this.#config.journal.closeSync();
    this.#config.voteFile.closeSync();
  }

  /** From now on nothing is sent, written or awaited. */
  #silence(): void {
    this.#phase = 'stopped';
    this.#tickTimer.stop();
    this.#cancelPeriods?.();
    this.#idleFrame.stop();
    this.#logCheck.stop();
    this.#deferred.stop();
    this.#pace.stop();
    this.#leadership.stop();
    this.#applier.stop();
    this.#exchange.stop();
    this.#compaction.snapshotter.stop();
    this.#config.transport.stop();
  }

  /** Ends this replica because the state machine cannot go on, as if its `apply` had thrown. */
  fail(error: Error): void {
    this.#fail(error);
  }

  #fail(error: Error): void {
    if (this.#phase === 'stopped') return;
    // From here on it is unknown what is on the disk.
    this.#silence();
    this.#config.voteFile.stop();
    this.#config.events.onFatal(error);
  }

  // ---------------------------------------------------------------------------- state

  get term(): Term {
    return this.#core.term;
  }

  get leaderId(): ReplicaId | undefined {
    return this.#core.leaderId;
  }

  get isLeader(): boolean {
    return this.#core.role === 'leader';
  }

  get isReceivingSnapshot(): boolean {
    return this.#exchange.transfers.some(({ direction }) => direction === 'receiving');
  }

  /** Committed entries that are not applied here, as far as this replica has heard of them. */
  get lagEntries(): number {
    const { commitIndex, heardCommitIndex } = this.#core;
    return Math.max(0, Math.max(commitIndex, heardCommitIndex) - this.#config.machine.appliedIndex);
  }

  /**
   * Whether commands are taken here: this replica leads, is not handing over, and has applied its
   * own no-op, so that the state against which it checks commands is complete.
   */
  get isServing(): boolean {
    const from = this.#core.leadershipIndex;
    const { appliedIndex, heldIndex } = this.#config.machine;
    return (
      this.#phase === 'running' &&
      from !== undefined &&
      !this.#exchange.isInstalling &&
      appliedIndex >= from &&
      // If this is not so, the state includes an entry that it should not have taken.
      !(heldIndex !== undefined && heldIndex <= appliedIndex) &&
      !this.#core.isTransferring
    );
  }

  /**
   * Whether reads are taken here although another replica leads: there is a connection to the
   * leader, and this replica has not much left to apply.
   */
  get servesFollowerReads(): boolean {
    const { leaderId } = this.#core;
    if (this.#phase !== 'running' || leaderId === undefined || this.isLeader) return false;
    if (this.isInstalling || this.#config.machine.heldIndex !== undefined) return false;
    if (!this.#config.transport.isLinked(leaderId)) return false;
    return !this.#reads.isLagging;
  }

  get appliedIndex(): LogIndex {
    return this.#config.machine.appliedIndex;
  }

  /** See `StateMachine.heldIndex`. */
  get heldIndex(): LogIndex | undefined {
    return this.#config.machine.heldIndex;
  }

  /** A snapshot is replacing the state, which must not be read or copied meanwhile. */
  get isInstalling(): boolean {
    return this.#exchange.isInstalling;
  }

  /** Size of the commands that were taken here and not applied yet. */
  get pendingBytes(): number {
    return this.#commands.byteLength + this.#proposals.openBytes;
  }

  /** @internal The leader has committed many entries that are not on this replica's disk yet. */
  get isLogBehind(): boolean {
    return this.#core.heardCommitIndex - this.#core.durableIndex > behindEntriesMin;
  }

  /** @internal It follows a leader, and has not yet stored any entry of that leader's term. */
  get lacksLeadersEntries(): boolean {
    const { role, leaderId, term, durableIndex } = this.#core;
    if (role !== 'follower' || leaderId === undefined) return false;
    return (this.#config.journal.termAt(durableIndex) ?? term) < term;
  }

  /** @internal A running total of the log that this replica's proposals take, with padding. */
  get proposedBytes(): number {
    return this.#proposals.totalBytes;
  }

  /** @internal Why this replica should not lead. */
  get ailment(): Ailment | undefined {
    return this.#health.ailment;
  }

  /** @internal */
  get followers(): FollowerProgress[] {
    return followersOf(this.#core, this.#peerReports, this.#exchange.transfers);
  }

  /** The membership in effect: the newest one in the log, committed or not. */
  get membership(): Membership {
    return this.#memberships.latest;
  }

  /**
   * The leader's clock, in milliseconds since the epoch: the stamp that the next entry would get.
   */
  nowMs(): number {
    return this.#clock.nowMs();
  }

  /**
   * As leader: no entry from now on has an earlier stamp. For what follows from an entry of another
   * group, whose clock may be ahead.
   */
  raiseStamp(stampMs: number): void {
    this.#clock.raise(stampMs);
  }

  #lastLogStamp(): number {
    // A log without entries begins with a snapshot, whose state may not be installed yet.
    return this.#reader.lastStamp ?? this.#config.snapshots.newest?.manifest.stamp ?? 0;
  }

  status(): RaftStatus {
    const { identity, transport, machine, journal } = this.#config;
    return statusOf({
      self: identity.replicaId,
      core: this.#core,
      transport,
      machine,
      journal,
      peerReports: this.#peerReports,
      exchange: this.#exchange,
    });
  }

  /**
   * Reads an entry of the log, and does nothing when it was cut off. The payload is valid only
   * until `done` returns.
   */
  readEntry(index: LogIndex, done: (entry: Entry) => void): void {
    const { baseIndex, lastIndex } = this.#config.journal;
    if (index <= baseIndex || index > lastIndex) return;
    this.#reader.load(index, index, ([entry], blocks) => {
      if (this.#phase !== 'stopped') done(entry!);
      for (const block of blocks) block.release();
    });
  }

  // ---------------------------------------------------------------------------- snapshots

  get snapshotStatus(): SnapshotStatus {
    return this.#compaction.snapshotter.status;
  }

  /**
   * Compacts the log that was held back for a follower, for an older snapshot or by `compactable`,
   * as far as that is allowed now.
   * @internal
   */
  compactLog(): void {
    if (this.#whyNoSnapshot() === undefined && !this.#health.isDiskStalled)
      this.#compaction.retry();
  }

  /** @internal Begins a snapshot that is not due yet, unless one is under way or impossible. */
  takeSnapshotEarly(reason: string): void {
    if (!this.#health.isDiskStalled) this.#compaction.snapshotter.takeEarly(reason);
  }

  /**
   * Gives up older snapshots that are kept for followers, except those that are being sent to a
   * member for which `LogSpace` keeps the log.
   * @internal
   */
  releaseOlderSnapshots(): void {
    this.#exchange.releaseOlder((member) => this.#config.space?.keepsLogFor(member) === true);
  }

  /** Frees space on the disk that is only kept for reuse. */
  removeSpares(): void {
    this.#config.journal.removeSpares();
  }

  /**
   * Takes a snapshot that includes everything committed now. A second call joins the first, whose
   * snapshot may include less. Calls `done` when it is durable, or with an error.
   */
  takeSnapshot(done: SnapshotTaken): void {
    this.#compaction.snapshotter.take(done);
  }

  // ---------------------------------------------------------------------------- commands

  /**
   * Reserves room for a command of `byteLength` bytes in the open entry; only while `isServing`.
   * Returns the offset in `batchBuffer`, which the caller fills before anything else happens.
   * `context` comes back when the entry is applied here, or with the command's fate.
   */
  reserve(byteLength: number, context: unknown): number {
    assert(this.isServing, 'Commands are taken by a serving leader only');
    const offset = this.#proposals.reserve(byteLength, context);
    if (!this.#isTurnScheduled && this.#proposals.needsTurn(this.#writer.isBusy)) this.#schedule();
    return offset;
  }

  #onTooLong(context: unknown): void {
    const { events } = this.#config;
    if (events.onCommandTooLong === undefined) events.onCommandsDropped([context], 'refused');
    else events.onCommandTooLong(context);
  }

  get batchBuffer(): Buffer {
    return this.#proposals.batchBuffer;
  }

  /**
   * What `reserve` would return now: `batchBuffer` has the earlier commands of the same entry in
   * front of that. Undefined when the command would be the first of its entry.
   */
  offsetOfNext(byteLength: number): number | undefined {
    return this.#proposals.offsetOfNext(byteLength);
  }

  /**
   * Registers a read: `onReadable` returns `context` once the state is as new as everything
   * acknowledged before now. Only while `isServing` or `servesFollowerReads`.
   */
  requestRead(context: unknown): void {
    this.#reads.request(context);
    this.#schedule();
  }

  /** @internal As `requestRead`, with the `termReport` of another replica. It may save a round. */
  requestReportedRead(context: unknown, report: TermReport): void {
    this.#reads.requestReported(context, report);
    this.#schedule();
  }

  /** @internal Undefined after a stop, because a successor of this object may have voted since. */
  get termReport(): TermReport | undefined {
    if (this.#phase !== 'running') return undefined;
    return { replicaId: this.#config.identity.replicaId, term: this.term };
  }

  /**
   * Has an empty entry committed for its newer stamp, shared by all callers that ask meanwhile.
   * `context` comes back through `onReadable` once it is applied, or as a read that was dropped.
   * Returns false, and does nothing, when this replica can neither commit such an entry nor ask for
   * it now.
   */
  requestNewerStamp(context: unknown): boolean {
    if (!this.isServing && !this.servesFollowerReads) return false;
    this.#reads.requestNewerStamp(context);
    this.#schedule();
    return true;
  }

  /** @deprecated Use `requestNewerStamp`. */
  requestTick(context: unknown): boolean {
    return this.requestNewerStamp(context);
  }

  /** Sends deferred entries now, for a caller that waits for more than a majority. */
  replicateNow(): void {
    if (!this.#core.hasDeferredEntries) return;
    this.#core.releaseDeferredEntries();
    this.#schedule();
  }

  /** Hands the leadership to another voter, by default the one with the most complete log. */
  transferLeadership(target?: ReplicaId): boolean {
    if (this.#phase === 'stopped') return false;
    // Commands that were taken are proposed first, because a handover refuses proposals.
    this.#proposals.seal();
    const isAccepted = this.#core.transferLeadership(target);
    this.#schedule();
    return isAccepted;
  }

  /**
   * Changes the membership by one server. Calls `done` when the change is committed or refused.
   * Fails an assertion when the member to be added is impossible.
   */
  changeMembership(change: MembershipChange, done: (result: MembershipChangeResult) => void): void {
    if (this.#phase === 'stopped') {
      return done({ kind: 'refused', code: 'notLeader', text: 'This replica has stopped' });
    }
    const text = change.kind === 'promote' ? this.whyTooSmall(change.replicaId) : undefined;
    if (text !== undefined) return done({ kind: 'refused', code: 'tooSmall', text });
    this.#memberships.change(change, done);
  }

  /** Why a learner cannot become a voter for want of memory, as its leader knows it. */
  whyTooSmall(replicaId: ReplicaId): string | undefined {
    if (this.#core.role !== 'leader') return undefined;
    return whyTooSmall(this.#peerReports.of(replicaId)?.memory, this.#config.memoryUse?.());
  }

  // ---------------------------------------------------------------------------- the turn

  #schedule(): void {
    if (this.#isTurnScheduled || this.#phase === 'new' || this.#phase === 'stopped') return;
    this.#isTurnScheduled = true;
    this.#config.timers.atTurnEnd(this.#onTurnEnd);
  }

  /** Made once, because turns are wanted for every command. */
  readonly #onTurnEnd = (): void => {
    if (this.#phase !== 'stopped') this.#tickTimer.beforeTurn();
    this.#isTurnScheduled = false;
    if (this.#phase !== 'stopped') this.#turn();
    this.#tickTimer.afterTurn();
  };

  #turn(): void {
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const incoming of inbox) this.#step(incoming);
    while (this.#gonePeers.length > 0) this.#core.onPeerGone(this.#gonePeers.pop()!);
    const isTick = this.#tickTimer.tick();
    this.#leadership.notice();
    if (!this.#writer.isBusy) this.#proposals.sealIfDue();

    const beforeMs = this.#config.clock.monotonicMs();
    const ready = this.#core.ready();
    this.#reads.onReady(ready, beforeMs);
    this.#votes.take(ready.hardState);
    for (const appended of ready.appended) this.#intake.take(appended, inbox);
    for (const message of ready.messages) this.#sender.send(message);
    for (const incoming of inbox) incoming.block?.release();
    this.#warnAbout(ready);
    this.#exchange.send(ready.snapshotsWanted);

    this.#writer.maybeWrite();
    if (this.#phase === 'stopped') return;
    this.#config.transport.flush();
    this.#leadership.notice();
    this.#memberships.settle();
    this.#idleFrame.onTurn();
    this.#deferred.onTurn(beforeMs);
    this.#cacheLimit.evict();
    this.#announceCommitted();
    this.#answerReads();
    if (isTick || ready.answers.length > 0) this.#reads.redirectHopeless();
    this.#config.events.onTurn();
    this.#applier.applyIfDue();
  }

  #step(incoming: IncomingMessage): void {
    const { message, wallMs } = incoming;
    // While the log is being replaced nothing may be appended or acknowledged. Heartbeats are
    // handled all the same.
    if (this.#exchange.isReplacingLog && message.kind !== 'heartbeat') return;
    // Other entries are small, and a new leader can serve no read until its first one is stored.
    const hasNoSpace = this.#config.space?.takesCommands === false;
    if (hasNoSpace && incoming.entries.some(({ kind }) => kind === 'command')) return;
    if (incoming.entries.length > 0) this.#config.rotation?.onFollowed();
    this.#clock.onPeerClock(message, wallMs);
    if (message.kind === 'heartbeatReply') this.#peerReports.onReply(message);
    this.#core.step(message);
    if (message.kind === 'heartbeatReply') this.#fitness.onReply(message);
    if (message.kind === 'appendReply') this.#health.onStored();
    // Check after each message: a leadership may begin and end within the same turn.
    this.#leadership.notice();
  }

  #backlog(): BacklogReport | undefined {
    const { space, machine } = this.#config;
    if (space === undefined) return undefined;
    const { logBytesPerSecond, disk } = space.report;
    const isApplying = !this.#exchange.isInstalling && machine.heldIndex === undefined;
    return { appliedIndex: isApplying ? machine.appliedIndex : undefined, logBytesPerSecond, disk };
  }

  #onVoteWritten(version: number): void {
    if (this.#phase === 'stopped') return;
    this.#core.hardStatePersisted(version);
    this.#leadership.notice();
    this.#schedule();
  }

  #warnAbout(ready: Ready): void {
    for (const peer of ready.refused) {
      this.#config.events.onWarning(
        `replica ${peer} lost log entries that it had acknowledged; replication to it has ` +
          `stopped. ${rejoinAdvice}`,
      );
    }
  }

  // ---------------------------------------------------------------------------- snapshots

  /** Why no snapshot can be taken here now. */
  #whyNoSnapshot(): string | undefined {
    if (this.#phase !== 'running') return 'this replica does not run';
    return this.#exchange.isReceiving ? 'one of the leader is on its way here' : undefined;
  }

  #onStateLoaded(): void {
    this.#config.events.onApplied();
    this.#schedule();
  }

  // ---------------------------------------------------------------------------- applying

  /**
   * The state machine was busy and takes entries again (see `StateMachine.isBusy`), or has given
   * results meanwhile, which `onApplied` may send.
   */
  resumeApplying(): void {
    this.#applier.schedule();
  }

  /**
   * Before an entry that may take long, the others are told that it is committed, so that all
   * execute it at the same time.
   */
  #mayApply(entry: Entry): boolean {
    if (entry.kind !== 'command' || this.#core.isCommitTold(entry.index)) return true;
    if (this.#config.machine.mayTakeLong?.(entry) === false) return true;
    this.#core.tellCommit();
    this.#schedule();
    return false;
  }

  #onApplied(): void {
    this.#leadership.notice();
    this.#answerReads();
    this.#cacheLimit.evict();
    this.#config.events.onApplied();
  }

  /**
   * Reports this replica's own entries as soon as a majority has them, whether or not they can be
   * applied here yet.
   */
  #announceCommitted(): void {
    const { commitIndex } = this.#core;
    if (this.#commands.count === 0) this.#announcedIndex = commitIndex;
    while (this.#announcedIndex < commitIndex) {
      this.#announcedIndex += 1;
      const index = this.#announcedIndex;
      const pending = this.#commands.find(index, this.#core.termAt(index));
      if (pending === undefined) continue;
      const { clock, events } = this.#config;
      const milliseconds = clock.monotonicMs() - pending.proposedMs;
      this.#deferred.onCommitted(milliseconds);
      this.#pace.onAnswered();
      events.onCommitTimed?.(milliseconds);
      events.onCommitted(index, pending.contexts);
    }
  }

  #answerReads(): void {
    if (!this.#exchange.isInstalling) this.#reads.answer();
  }

  // ---------------------------------------------------------------------------- construction

  #createCore(config: RaftNodeConfig, memberships: Membership[]): RaftCore {
    const { identity, journal, voteFile, machine, options, chance } = config;
    const { electionTicks, tickMs } = timingOf(options);
    const founders = config.membership.voters;
    // Groups with the same servers begin with different leaders.
    const firstCandidate = founders[identity.group % founders.length];
    return new RaftCore({
      id: identity.replicaId,
      isFirstCandidate:
        config.electsAtOnce === true && firstCandidate?.replicaId === identity.replicaId,
      configurations: memberships.map((membership) => ({
        index: membership.index,
        configuration: configurationOf(membership),
      })),
      hardState: voteFile.hardState,
      log: journal.terms(),
      // Entries that were compacted are committed, even if the state does not have them yet.
      appliedIndex: Math.max(machine.appliedIndex, journal.baseIndex),
      incarnation: voteFile.incarnation,
      byteLengthAt: (index) => this.#reader.byteLengthAt(index),
      random: () => chance.random(),
      electionTicks,
      heartbeatTicks: ticksPerHeartbeat,
      inFlightMax: options.inFlightAppendsMax,
      inFlightBytesMax: options.inFlightBytesMax,
      appendBytesMax: options.entryBytesMax,
      appendEntriesMax,
      usesLease: options.readMode === 'lease',
      ...promiseOptions(electionTicks, tickMs, voteFile.hardState.promiseMs),
      successionShift: identity.group,
      catchupMargin: options.catchupMargin,
    });
  }

  #createMemberships(config: RaftNodeConfig, memberships: Membership[]): MembershipChanges {
    return new MembershipChanges({
      self: config.identity.replicaId,
      core: this.#core,
      memberships,
      transfer: () => this.transferLeadership(),
      append: (index, payload) => {
        this.#proposals.addConfiguration(index, payload);
        this.#schedule();
      },
      setPeers: (peers) => config.transport.setPeers(peers),
      onChange: (membership) => config.events.onMembershipChange(membership),
    });
  }

  #createWriter(config: RaftNodeConfig): LogWriter {
    return new LogWriter(config.journal, config.clock, {
      onPersisted: (generation, lastIndex) => {
        this.#core.entriesPersisted(generation, lastIndex);
        this.#schedule();
      },
      onEmptyFrame: () => this.#schedule(),
      onFailed: (error) => this.#fail(error),
      onTimed: (milliseconds) => {
        this.#health.onWritten(milliseconds);
        config.events.onLogWritten?.(milliseconds);
      },
    });
  }

  #createReads(config: RaftNodeConfig): Reads {
    const { tickMs, electionTicks } = timingOf(config.options);
    const usesLease = config.options.readMode === 'lease';
    return new Reads({
      core: this.#core,
      machine: config.machine,
      clock: config.clock,
      leaderClock: this.#clock,
      lease: usesLease ? new ReadLease(leaseMilliseconds(electionTicks, tickMs)) : undefined,
      followerTimeoutMs: config.options.followerReadTimeoutMilliseconds,
      events: config.events,
    });
  }

  #createProposals(config: RaftNodeConfig): Proposals {
    return new Proposals({
      ...config,
      pace: this.#pace,
      core: this.#core,
      cache: this.#cache,
      leaderClock: this.#clock,
      commands: this.#commands,
      reads: this.#reads,
      onRefused: (contexts) => config.events.onCommandsDropped(contexts, 'refused'),
      // Not at once: the caller is still writing the command.
      onTooLong: (context) => config.timers.atTurnEnd(() => this.#onTooLong(context)),
    });
  }

  #createSender(config: RaftNodeConfig): Sender {
    return new Sender({
      core: this.#core,
      transport: config.transport,
      reader: this.#reader,
      leaderClock: this.#clock,
      memoryUse: config.memoryUse,
      backlog: () => this.#backlog(),
      health: this.#health,
      heldIndex: () => {
        const { heldIndex, appliedIndex } = config.machine;
        // A snapshot that is being installed is beyond it.
        if (heldIndex === undefined || this.#exchange.isInstalling) return undefined;
        return Math.max(heldIndex, appliedIndex);
      },
      isStopped: () => this.#phase === 'stopped',
    });
  }

  #createApplier(config: RaftNodeConfig): Applier {
    return new Applier({
      ...config,
      cache: this.#cache,
      reader: this.#reader,
      commands: this.#commands,
      applicableIndex: () => this.#core.applicableIndex,
      byteLengthAt: (index) => this.#reader.byteLengthAt(index),
      isInstalling: () => this.#exchange.isInstalling,
      mayApply: (entry) => this.#mayApply(entry),
      onApplied: () => this.#onApplied(),
      onFailed: (error) => this.#fail(error),
    });
  }

  #createTickTimer(config: RaftNodeConfig): TickTimer {
    const { tickMs } = timingOf(config.options);
    return new TickTimer({
      core: this.#core,
      ticks: new Ticks(config.clock, tickMs, config.options.electionTimeoutMilliseconds),
      timers: config.timers,
      tickMs,
      isBehind: () => this.#fitness.isBehind,
      hasFollowerReads: () => this.#reads.hasFollowerReads,
      isReplacingLog: () => this.#exchange.isReplacingLog,
      isTurnScheduled: () => this.#isTurnScheduled,
      scheduleTurn: () => this.#schedule(),
      onCaughtUp: () => this.#leadership.notice(),
    });
  }

  #createCompaction(config: RaftNodeConfig): Compaction {
    return new Compaction({
      ...config,
      core: this.#core,
      store: config.snapshots,
      membershipAt: (index) => this.#memberships.asOf(index),
      sentIndexOf: (member) => this.#exchange.sentIndexOf(member),
      whyNot: () => this.#whyNoSnapshot(),
      whyNoSpace: () => config.whyNoRoom?.(),
      onEvent: (event) => {
        config.events.onSnapshot(event);
        this.#schedule();
      },
    });
  }

  #createExchange(config: RaftNodeConfig): SnapshotExchange {
    return new SnapshotExchange({
      ...config,
      core: this.#core,
      store: config.snapshots,
      writer: this.#writer,
      cache: this.#cache,
      snapshotter: this.#compaction.snapshotter,
      memberships: this.#memberships,
      commands: this.#commands,
      reads: this.#reads,
      isRunning: () => this.#phase === 'running',
      onCoreChanged: () => this.#schedule(),
      onStateLoaded: () => this.#onStateLoaded(),
      onFailed: (error) => this.#fail(error),
      onEvent: (level, text) =>
        level === 'warn' ? config.events.onWarning(text) : config.events.onInfo(text),
    });
  }

  #createLeadership(config: RaftNodeConfig): LeadershipChanges {
    return new LeadershipChanges({
      self: config.identity.replicaId,
      core: this.#core,
      isServing: () => this.isServing,
      lastStamp: () => Math.max(config.machine.lastStamp, this.#lastLogStamp()),
      leaderClock: this.#clock,
      reads: this.#reads,
      proposals: this.#proposals,
      commands: this.#commands,
      exchange: this.#exchange,
      timers: config.timers,
      uncertainAfterMs: config.options.uncertainAfterMilliseconds,
      onChange: () => config.events.onLeadershipChange(),
    });
  }

  #createFitness(config: RaftNodeConfig): Fitness {
    return new Fitness({
      core: this.#core,
      machine: config.machine,
      exchange: this.#exchange,
      handOver: (to) => this.transferLeadership(to),
    });
  }

  #createHealth({ clock, options, events }: RaftNodeConfig): Health {
    return new Health({
      core: this.#core,
      writer: this.#writer,
      peerReports: this.#peerReports,
      clock,
      periodMs: options.heartbeatPeriodMilliseconds,
      electionTimeoutMs: options.electionTimeoutMilliseconds,
      electionTicks: timingOf(options).electionTicks,
      isTakingSnapshot: () => this.#compaction.snapshotter.isTaking,
      isSendingSnapshot: () => this.#exchange.transfers.length > 0,
      handOver: (to) => this.transferLeadership(to),
      onWarning: (text) => events.onWarning(text),
    });
  }

  #createIntake(): EntryIntake {
    return new EntryIntake({
      cache: this.#cache,
      writer: this.#writer,
      memberships: this.#memberships,
      proposals: this.#proposals,
      leaderClock: this.#clock,
      lastLogStamp: () => this.#lastLogStamp(),
    });
  }

  #createDeferred(config: RaftNodeConfig): DeferredEntries {
    return new DeferredEntries({
      ...config,
      core: this.#core,
      uncommittedSinceMs: () =>
        this.#commands.find(this.#core.commitIndex + 1, this.#core.term)?.proposedMs,
      onReleased: () => this.#schedule(),
    });
  }

  #createCacheLimit(config: RaftNodeConfig): CacheLimit {
    return new CacheLimit({
      self: config.identity.replicaId,
      core: this.#core,
      cache: this.#cache,
      machine: config.machine,
      isInstalling: () => this.#exchange.isInstalling,
    });
  }
}

/** Repairs an interrupted installation. Returns the snapshot that replaces the state, if any. */
function repairAtStart(config: RaftNodeConfig): Snapshot | undefined {
  const { journal, machine, snapshots } = config;
  if (machine.awaitsSnapshot === true) return undefined;
  const onWarning = (text: string): void => config.events.onWarning(text);
  const verifySync = config.verifySnapshot ?? ((snapshot) => snapshots.verifySync(snapshot));
  const store = { all: snapshots.all, verifySync };
  const toRestore = repairInstallation({ journal, store, machine, onWarning });
  if (toRestore === undefined) checkStateJoinsLog(machine, journal);
  return toRestore;
}

function timingOf(options: RaftOptions): { tickMs: number; electionTicks: number } {
  const tickMs = options.heartbeatPeriodMilliseconds / ticksPerHeartbeat;
  return { tickMs, electionTicks: Math.ceil(options.electionTimeoutMilliseconds / tickMs) };
}
