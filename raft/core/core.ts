// Raft as a function with a memory: inputs go in, decisions come out.
//
// The core knows terms, votes, where logs end and what was acknowledged. It never sees a clock, a
// file, a socket, a payload or randomness: ticks, messages, proposals and "this write is durable"
// are its inputs, and `ready()` collects what the caller must do because of them. The loop in
// `raft/node/node.ts` does it one way and the simulator another; the decisions are the same.
//
//     step(message)     ─┐                      ┌─▶ hardState   persist, then hardStatePersisted()
//     tick()             │                      ├─▶ appended    persist, then entriesPersisted()
//     propose()          ├─▶  core ─▶ ready() ──┼─▶ messages    may be sent at once
//     requestRead()      │                      ├─▶ reads       rounds that a majority confirmed
//     requestReadIndex() │                      └─▶ answers     for a follower's reads
//     …Persisted()      ─┘
//
// `applicableIndex` says how far the state machine may go.
//
// The two rules that make crashes safe are upheld here and not in the loop:
//   1. No message is sent before the term and vote it speaks for are durable (`outbox.ts`).
//   2. An append is acknowledged up to what is durable and not truncated since (`local-log.ts`).
//
// Always on: pre-vote, quorum check, leader stickiness (dissertation §9.6, §6.2, §4.2.3). Sections
// in comments are those of the Raft paper (extended version) unless stated otherwise.

import assert from 'node:assert/strict';
import type { ConfigurationRefusal } from './configuration-change.js';
import { type ConfigurationAt, Configurations } from './configurations.js';
import { type ReadIndexAnswer, ReadIndexRequests } from './follower-reads.js';
import { Leader } from './leader.js';
import { LeasePromise } from './lease-promise.js';
import { type AppendedEntries, LocalLog } from './local-log.js';
import type { CoreOptions } from './options.js';
import { Outbox } from './outbox.js';
import { Patience } from './patience.js';
import type { Progress } from './progress.js';
import { electionResult } from './quorum.js';
import type { ConfirmedRound, TermReport } from './read-index.js';
import { Succession } from './succession.js';
import type {
  Append,
  Configuration,
  HardState,
  Heartbeat,
  LogIndex,
  Message,
  PreVote,
  PreVoteReply,
  ReadIndexReply,
  ReplicaId,
  Term,
  TimeoutNow,
  Vote,
  VoteReply,
} from './types.js';

/** Heartbeat periods without an answer after which a follower repeats its read-index request. */
const requestHeartbeatsMax = 2;

type Role =
  | { readonly kind: 'follower' }
  | { readonly kind: 'preCandidate'; readonly votes: Map<ReplicaId, boolean> }
  | {
      readonly kind: 'candidate';
      readonly votes: Map<ReplicaId, boolean>;
      readonly isTransfer: boolean;
      isVoteRequested: boolean;
    }
  | Leader;

export type RoleKind = Role['kind'];

/** Everything the caller must do because of the inputs so far. */
export interface Ready {
  /** Persist, then call `hardStatePersisted(version)`. Undefined: unchanged. */
  readonly hardState: (HardState & { readonly version: number }) | undefined;
  /** In order. Each item replaces everything at or above its first index. */
  readonly appended: readonly AppendedEntries[];
  readonly messages: readonly Message[];
  /** Rounds confirmed since the last call. */
  readonly reads: readonly ConfirmedRound[];
  /** Read-index requests that were answered since the last call. */
  readonly answers: readonly ReadIndexAnswer[];
  /** Followers whose next entry is compacted away. */
  readonly snapshotsWanted: readonly ReplicaId[];
  /** Followers that are refused because they lost entries that they had acknowledged. */
  readonly refused: readonly ReplicaId[];
}

export class RaftCore {
  readonly id: ReplicaId;
  /**
   * Set by the caller: the state machine lacks much of the log. A leader has to apply all of it
   * before it can serve, so this replica leaves the leadership to others as long as one of them may
   * want it.
   */
  isBehind = false;
  /** Set by the caller: this replica could lead, but the others get the first chance. */
  isReluctant = false;
  /** The highest commit index of which a leader has told in an append. For monitoring only. */
  heardCommitIndex: LogIndex = 0;
  readonly #options: CoreOptions;
  readonly #log: LocalLog;
  readonly #outbox = new Outbox();

  #term: Term;
  #votedFor: ReplicaId | undefined;

  #role: Role = { kind: 'follower' };
  #leaderId: ReplicaId | undefined;
  #electionElapsed = 0;
  #electionTimeout = 0;
  /** With the leader that it follows. */
  readonly #patience = new Patience();
  readonly #promise: LeasePromise;
  readonly #succession: Succession;

  readonly #readIndexRequests = new ReadIndexRequests();
  #reads: ConfirmedRound[] = [];
  #answers: ReadIndexAnswer[] = [];
  #snapshotsWanted: ReplicaId[] = [];
  #refused: ReplicaId[] = [];

  constructor(options: CoreOptions) {
    this.id = options.id;
    this.#options = options;
    const configurations = new Configurations(options.configurations);
    this.#log = new LocalLog(options.log, configurations, options.appliedIndex);
    this.#term = options.hardState.term;
    this.#votedFor = options.hardState.votedFor;
    this.#promise = new LeasePromise(options);
    this.#succession = new Succession(options.heartbeatTicks);
    assert(options.electionTicks > 2 * options.heartbeatTicks, 'One lost heartbeat is no election');
    // Term and log are written in parallel, and a crash may happen in between. Nothing that speaks
    // for the log's term had been sent by then (rule 1), so this replica has not voted in that
    // term.
    if (this.#log.lastTerm > this.#term) this.#setHardState(this.#log.lastTerm, undefined);
    this.#resetElectionTimer();
    // The only voter has no leader to wait for, and no rival that could split the votes.
    const { voters } = this.#configuration;
    if (voters.length === 1 && voters[0] === this.id) this.#electionTimeout = 1;
  }

  // ---------------------------------------------------------------------------- state

  get term(): Term {
    return this.#term;
  }

  get votedFor(): ReplicaId | undefined {
    return this.#votedFor;
  }

  get role(): RoleKind {
    return this.#role.kind;
  }

  get leaderId(): ReplicaId | undefined {
    return this.#leaderId;
  }

  /** The configuration in effect: the newest one in the log, committed or not. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  get configurationIndex(): LogIndex {
    return this.#log.configurations.latest.index;
  }

  get lastIndex(): LogIndex {
    return this.#log.lastIndex;
  }

  get durableIndex(): LogIndex {
    return this.#log.durableIndex;
  }

  get commitIndex(): LogIndex {
    return this.#log.commitIndex;
  }

  /** The last entry that may be applied: durable on a majority, and here. */
  get applicableIndex(): LogIndex {
    return Math.min(this.#log.commitIndex, this.#log.durableIndex);
  }

  /** Whether term and vote would survive a crash now. */
  get isHardStateDurable(): boolean {
    return this.#outbox.isHardStateDurable;
  }

  get isTransferring(): boolean {
    return this.#role.kind === 'leader' && this.#role.isTransferring;
  }

  /** As leader: enough followers have stored an entry that is not durable here yet. */
  get isOwnWriteAwaited(): boolean {
    return this.#role.kind === 'leader' && this.#role.isOwnWriteAwaited;
  }

  /** As leader: the index of this term's no-op. */
  get leadershipIndex(): LogIndex | undefined {
    return this.#role.kind === 'leader' ? this.#role.firstIndex : undefined;
  }

  /**
   * As leader: a follower's reads wait for an entry with a newer stamp, and none was appended yet.
   * The caller proposes one; it may be empty.
   */
  get isNewerStampWanted(): boolean {
    return this.#role.kind === 'leader' && this.#role.isNewerStampWanted;
  }

  /** As leader: the latest ReadIndex round that left; 0 before the first. */
  get startedRound(): number {
    return this.#role.kind === 'leader' ? this.#role.startedRound : 0;
  }

  /**
   * As leader: the index that a read needs which begins now, if the lease holds. Undefined when the
   * lease cannot be used, because no entry of this term is committed yet or the leadership was
   * being handed over.
   */
  get leaseReadIndex(): LogIndex | undefined {
    return this.#role.kind === 'leader' ? this.#role.leaseReadIndex : undefined;
  }

  /** As leader: the index that a read needs, if the report confirms the leadership. */
  reportedReadIndex(report: TermReport): LogIndex | undefined {
    return this.#role.kind === 'leader' ? this.#role.reportedReadIndex(report) : undefined;
  }

  /**
   * Whether the other replicas have been sent that `index` is committed. If not, they would sit
   * idle while this leader executes a long command, elect another one, and have it execute the
   * same.
   */
  isCommitTold(index: LogIndex): boolean {
    return this.#role.kind !== 'leader' || this.#role.isCommitTold(index);
  }

  /**
   * The next tick will only be counted, or its effects can wait for the next heartbeat, so
   * `ready()` need not be called after it. `isCommonBeat` as in `tick`.
   */
  isNextTickIdle(isCommonBeat = false): boolean {
    if (this.#role.kind === 'leader') return this.#role.isNextTickIdle(isCommonBeat);
    if (this.#succession.isUnderWay) return false;
    return !this.#readIndexRequests.isUnderWay && this.#electionElapsed + 1 < this.#campaignTicks;
  }

  /** The next `count` ticks may be made late and together, unless another input comes first. */
  mayDelayTicks(count: number): boolean {
    if (this.#role.kind === 'leader') return this.#role.mayDelayTicks;
    if (this.#role.kind !== 'follower' || this.#readIndexRequests.isUnderWay) return false;
    if (this.#succession.isUnderWay) return false;
    return this.#electionElapsed + count < this.#campaignTicks;
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#log.termAt(index);
  }

  /** As leader: removed members that are still told of their removal. */
  get departing(): ReplicaId[] {
    return this.#role.kind === 'leader' ? this.#role.departing : [];
  }

  /** As leader: what it knows of another member's log. For status reports and invariants. */
  progressOf(replica: ReplicaId): Progress | undefined {
    return this.#role.kind === 'leader' ? this.#role.progressOf(replica) : undefined;
  }

  // ---------------------------------------------------------------------------- inputs

  /**
   * One tick of the caller's timer; the options count in these. At a common beat all idle leaders
   * of a process send their heartbeats, so that each follower's process wakes up once for all of
   * them.
   */
  tick(isCommonBeat = false): void {
    this.#electionElapsed += 1;
    this.#promise.onTick();
    if (this.#role.kind === 'leader') {
      if (!this.#role.tick(isCommonBeat)) this.#stepDown();
      return;
    }
    this.#readIndexRequests.onTick(requestHeartbeatsMax * this.#options.heartbeatTicks);
    this.#succession.onTick();
    if (this.#takeTurn()) return;
    if (this.#electionElapsed < this.#campaignTicks || this.#promise.isEarlierBinding) return;
    this.#resetElectionTimer();
    if (this.#isPromotable()) this.#becomePreCandidate();
  }

  /**
   * The caller's loop was blocked for `ticks` that did not come. To be called after the messages
   * that have waited meanwhile, because they do not say who is there now.
   */
  onBlocked(ticks: number): void {
    if (this.#role.kind === 'leader') this.#role.onBlocked(ticks);
    else if (this.#leaderId !== undefined) {
      this.#patience.onBlocked(ticks, this.#options.electionTicks);
    }
  }

  /** Part of a message from `from` has arrived: a leader that sends slowly is alive. */
  onLinkAlive(from: ReplicaId): void {
    if (this.#role.kind === 'follower' && from === this.#leaderId) this.#onLeaderHeard();
  }

  /** `from` is alive but cannot answer for now. That is no reason to campaign, or to step down. */
  onPeerBusy(from: ReplicaId): void {
    // Patience is kept: it covers the time for which the leader works after its notices end.
    if (this.#role.kind === 'follower' && from === this.#leaderId) this.#electionElapsed = 0;
    const progress = this.progressOf(from);
    if (progress !== undefined) progress.isExcused = true;
  }

  /**
   * `peer` has closed its connections and refuses new ones (`succession.ts`). To be called after
   * the messages that it has sent. A promise for a lease is kept, because it may still serve reads.
   */
  onPeerGone(peer: ReplicaId): void {
    if (this.#role.kind !== 'follower' || peer !== this.#leaderId) return;
    if (this.#promise.isBinding) return;
    this.#leaderId = undefined;
    this.#patience.onHeard();
    const voters = this.#configuration.voters.filter((voter) => voter !== peer);
    const ignored = this.#succession.begin(this.id, voters, this.#options.successionShift ?? 0);
    if (this.isReluctant) this.#succession.skipRound();
    if (ignored?.term === this.#term + 1) this.#onPreVote(ignored);
    // After a granted pre-vote, a campaign of its own would split the votes.
    else this.#takeTurn();
  }

  /** The connection to `to` was lost, perhaps with messages that were in flight. */
  onLinkLost(to: ReplicaId): void {
    if (to === this.#leaderId) this.#readIndexRequests.onLost();
    this.progressOf(to)?.onLinkLost();
  }

  /**
   * As leader: appends an entry and returns its index. Undefined when this replica does not lead or
   * is handing over; the entry then never takes effect.
   */
  propose(byteLength: number): LogIndex | undefined {
    return this.#role.kind === 'leader' ? this.#role.propose(byteLength) : undefined;
  }

  /**
   * As leader: why `configuration` must not be appended now; undefined if it may. It differs from
   * the one in effect by one server.
   */
  configurationRefusal(configuration: Configuration): ConfigurationRefusal | undefined {
    return this.#role.kind === 'leader'
      ? this.#role.configurationRefusal(configuration)
      : 'notLeader';
  }

  /**
   * As leader, when `configurationRefusal` has no objection: appends `configuration`, which is in
   * effect from now on, and returns its index. `byteLength` is the size of the entry's payload.
   */
  proposeConfiguration(configuration: Configuration, byteLength: number): LogIndex {
    assert(this.#role.kind === 'leader');
    return this.#role.proposeConfiguration(configuration, byteLength);
  }

  /**
   * As leader: sends the commit index to those that may lack it, without waiting for the next entry
   * or heartbeat.
   */
  tellCommit(): void {
    if (this.#role.kind === 'leader') this.#role.tellCommit();
  }

  /** As leader: the last `ready()` has deferred entries (`thrifty-appends.ts`). */
  get hasDeferredEntries(): boolean {
    return this.#role.kind === 'leader' && this.#role.hasDeferredEntries;
  }

  /** The next `ready()` sends them. */
  releaseDeferredEntries(): void {
    if (this.#role.kind === 'leader') this.#role.releaseDeferredEntries();
  }

  /** The same, and the fastest majority is chosen again. */
  stopDeferring(): void {
    if (this.#role.kind === 'leader') this.#role.stopDeferring();
  }

  /**
   * As leader: registers a read and returns the round that will confirm it (see `Ready.reads`).
   * Undefined when this replica does not lead. Rounds end with the leadership.
   */
  requestRead(): number | undefined {
    return this.#role.kind === 'leader' ? this.#role.requestRead() : undefined;
  }

  /**
   * As follower or learner: registers a read and returns the read-index request that will answer it
   * (see `Ready.answers`). `needsNewerStamp`: the read also needs a newer stamp. Undefined when
   * this replica leads. Without a leader the request waits for one, and a lost request is repeated.
   */
  requestReadIndex(needsNewerStamp: boolean): number | undefined {
    return this.#role.kind === 'leader' ? undefined : this.#readIndexRequests.want(needsNewerStamp);
  }

  /** No read waits for `Ready.answers` any more. */
  forgetReadIndex(): void {
    this.#readIndexRequests.forget();
  }

  /**
   * As leader: hands over to `target`, by default the voter with the most complete log among those
   * heard from lately and not behind. Proposals are refused meanwhile. The leader gives up after
   * one election timeout. False when no other replica can take over, or `target` is behind.
   */
  transferLeadership(target?: ReplicaId): boolean {
    return this.#role.kind === 'leader' && this.#role.transferTo(target);
  }

  /** Term and vote are durable up to `version` of `Ready.hardState`. */
  hardStatePersisted(version: number): void {
    this.#outbox.persisted(version);
    if (!this.#outbox.isHardStateDurable) return;
    if (this.#role.kind === 'candidate') this.#onOwnVoteDurable(this.#role);
  }

  /** Entries up to `lastIndex`, appended in `generation`, are durable here. */
  entriesPersisted(generation: number, lastIndex: LogIndex): void {
    if (!this.#log.persisted(generation, lastIndex)) return;
    if (this.#role.kind === 'leader') this.#role.maybeCommit();
    else this.#maybeAcknowledge();
  }

  /** Everything up to `index` is in a durable snapshot and gone from the log. */
  compactedTo(index: LogIndex): void {
    this.#log.compactTo(index);
  }

  /**
   * As follower: a snapshot of what is committed up to (index, term), more than was known here, is
   * durable. Unless the log had that entry, it was replaced on the disk by an empty log that begins
   * after the snapshot. `configuration` is the one in effect at that entry.
   */
  snapshotInstalled(index: LogIndex, term: Term, configuration: ConfigurationAt): void {
    assert(this.#role.kind !== 'leader', 'A leader has what is committed');
    assert(term <= this.#term, 'A snapshot of a term that is yet to come');
    // A campaign refers to the log as it was.
    if (this.#role.kind !== 'follower') this.#becomeFollower(this.#term, undefined);
    this.#log.install(index, term, configuration);
    this.#maybeAcknowledge();
  }

  /**
   * As leader: sending a snapshot to `to` has ended. The follower is asked where its log ends now.
   * If entries before that were compacted, it needs another snapshot.
   */
  snapshotEnded(to: ReplicaId, isInstalled: boolean): void {
    this.progressOf(to)?.onSnapshotEnded(isInstalled);
  }

  step(message: Message): void {
    assert(message.to === this.id, 'A message for another replica');
    if (message.term > this.#term) {
      if (!this.#admitHigherTerm(message)) return;
    } else if (message.term < this.#term) {
      return this.#answerLowerTerm(message);
    }
    switch (message.kind) {
      case 'preVote':
        return this.#onPreVote(message);
      case 'preVoteReply':
        return this.#onPreVoteReply(message);
      case 'vote':
        return this.#onVote(message);
      case 'voteReply':
        return this.#onVoteReply(message);
      case 'append':
        return this.#onAppend(message);
      case 'appendReply':
        if (this.#role.kind === 'leader') this.#role.onAppendReply(message);
        return;
      case 'heartbeat':
        return this.#onHeartbeat(message);
      case 'heartbeatReply':
        if (this.#role.kind === 'leader') this.#role.onHeartbeatReply(message);
        return;
      case 'timeoutNow':
        return this.#onTimeoutNow(message);
      case 'readIndex':
        // A replica that does not lead stays silent: the sender will hear from the leader and ask
        // it.
        if (this.#role.kind === 'leader') this.#role.onReadIndex(message);
        return;
      case 'readIndexReply':
        return this.#onReadIndexReply(message);
      default:
        return unreachable(message);
    }
  }

  // ---------------------------------------------------------------------------- output

  ready(): Ready {
    // Appends are sent here and not per proposal, so that all entries of a turn leave in one
    // message per follower.
    if (this.#role.kind === 'leader') this.#role.sendNews();
    else this.#maybeAskReadIndex();
    const ready: Ready = {
      hardState: this.#takeHardState(),
      appended: this.#log.takeAppended(),
      messages: this.#outbox.takeMessages(),
      reads: this.#reads,
      answers: this.#answers,
      snapshotsWanted: this.#snapshotsWanted,
      refused: this.#refused,
    };
    this.#reads = [];
    this.#answers = [];
    this.#snapshotsWanted = [];
    this.#refused = [];
    return ready;
  }

  #takeHardState(): Ready['hardState'] {
    const version = this.#outbox.takeVersion();
    if (version === undefined) return undefined;
    const promiseMs = this.#promise.storedMs;
    const promise = promiseMs > 0 && { promiseMs };
    return { term: this.#term, votedFor: this.#votedFor, ...promise, version };
  }

  #send(message: Message): void {
    this.#outbox.push(message);
  }

  // ---------------------------------------------------------------------------- terms

  /** False when the message was answered or dropped here; otherwise its term was adopted. */
  #admitHigherTerm(message: Message): boolean {
    switch (message.kind) {
      case 'preVote':
        // A pre-vote asks about a term and does not claim it, so no replica's term changes.
        return true;
      case 'preVoteReply':
        if (message.granted) return true;
        this.#becomeFollower(message.term, undefined);
        return false;
      case 'vote':
        if (!message.isTransfer && this.#hearsFromLeader()) return false;
        this.#becomeFollower(message.term, undefined);
        return true;
      case 'append':
      case 'heartbeat':
        this.#becomeFollower(message.term, message.from);
        return true;
      case 'voteReply':
      case 'appendReply':
      case 'heartbeatReply':
      case 'readIndex':
      case 'readIndexReply':
        this.#becomeFollower(message.term, undefined);
        return false;
      case 'timeoutNow':
        this.#becomeFollower(message.term, message.from);
        return true;
      default:
        return unreachable(message);
    }
  }

  /**
   * A sender with a lower term is told ours, so that a deposed leader steps down and a stranded
   * candidate catches up. Otherwise each side would wait forever for a replica that ignores it.
   */
  #answerLowerTerm(message: Message): void {
    const envelope = { from: this.id, to: message.from, term: this.#term };
    switch (message.kind) {
      case 'preVote':
        return this.#send({ ...envelope, kind: 'preVoteReply', granted: false });
      case 'vote':
        return this.#send({ ...envelope, kind: 'voteReply', granted: false });
      case 'append':
      case 'heartbeat':
        return this.#send({ ...envelope, kind: 'heartbeatReply', round: 0 });
      case 'preVoteReply':
      case 'voteReply':
      case 'appendReply':
      case 'heartbeatReply':
      case 'timeoutNow':
      // The sender hears of the new term from the new leader, and asks that one.
      case 'readIndex':
      case 'readIndexReply':
        return;
      default:
        return unreachable(message);
    }
  }

  /**
   * Leader stickiness: while this replica hears from a leader it elects no other (dissertation
   * §4.2.3).
   */
  #hearsFromLeader(): boolean {
    if (this.#role.kind === 'leader') return true;
    if (this.#promise.isBinding) return true;
    return this.#leaderId !== undefined && this.#electionElapsed < this.#options.electionTicks;
  }

  #setHardState(term: Term, votedFor: ReplicaId | undefined): void {
    assert(term >= this.#term, 'A term never decreases');
    if (term === this.#term && votedFor === this.#votedFor) return;
    assert(
      term > this.#term || this.#votedFor === undefined,
      'A vote once given stands for the whole term',
    );
    this.#term = term;
    this.#votedFor = votedFor;
    this.#outbox.onHardStateChanged();
  }

  // ---------------------------------------------------------------------------- roles

  #becomeFollower(term: Term, leaderId: ReplicaId | undefined): void {
    if (term > this.#term) {
      this.#setHardState(term, undefined);
      this.#log.forgetVerified();
    }
    this.#role = { kind: 'follower' };
    this.#leaderId = leaderId;
    this.#resetElectionTimer();
  }

  #becomePreCandidate(): void {
    assert(this.#role.kind !== 'leader', 'A leader does not campaign');
    this.#role = { kind: 'preCandidate', votes: new Map([[this.id, true]]) };
    // Replicas refuse candidates while they know a leader. So two candidates would refuse each
    // other because of a dead leader.
    this.#leaderId = undefined;
    for (const to of this.#otherVoters()) {
      this.#send({
        kind: 'preVote',
        from: this.id,
        to,
        term: this.#term + 1,
        lastIndex: this.#log.lastIndex,
        lastTerm: this.#log.lastTerm,
      });
    }
    this.#maybeWinPreVote(this.#role.votes);
  }

  #becomeCandidate(isTransfer: boolean): void {
    assert(this.#role.kind !== 'leader', 'A leader does not campaign');
    this.#setHardState(this.#term + 1, this.id);
    this.#log.forgetVerified();
    this.#leaderId = undefined;
    this.#role = { kind: 'candidate', votes: new Map(), isTransfer, isVoteRequested: false };
    this.#resetElectionTimer();
    // Vote requests are sent, and this replica's own vote counts, in #onOwnVoteDurable.
  }

  #onOwnVoteDurable(role: Extract<Role, { kind: 'candidate' }>): void {
    if (role.isVoteRequested) return;
    role.isVoteRequested = true;
    for (const to of this.#otherVoters()) {
      this.#send({
        kind: 'vote',
        from: this.id,
        to,
        term: this.#term,
        lastIndex: this.#log.lastIndex,
        lastTerm: this.#log.lastTerm,
        isTransfer: role.isTransfer,
      });
    }
    role.votes.set(this.id, true);
    this.#maybeWinVote(role.votes);
  }

  #becomeLeader(): void {
    assert(this.#role.kind === 'candidate', `Cannot become leader from ${this.#role.kind}`);
    assert(this.#outbox.isHardStateDurable);
    this.#role = new Leader({
      options: this.#options,
      term: this.#term,
      log: this.#log,
      send: (message) => this.#send(message),
      onConfirmed: (round) => this.#reads.push(round),
      onSnapshotWanted: (follower) => this.#snapshotsWanted.push(follower),
      onRefused: (follower) => this.#refused.push(follower),
    });
    this.#leaderId = this.id;
    this.#succession.end();
  }

  #stepDown(): void {
    this.#becomeFollower(this.#term, undefined);
  }

  get #configuration(): Configuration {
    return this.#log.configurations.latest.configuration;
  }

  /**
   * Whether this replica may campaign: it is a voter, or its removal is in its log but perhaps not
   * committed. In that case the remaining voters may lack that entry, and cannot win against the
   * longer log here. It campaigns under the configuration in effect, so it does not count itself
   * (dissertation §4.2.2).
   */
  #isPromotable(): boolean {
    const { latest, previous } = this.#log.configurations;
    if (latest.configuration.voters.includes(this.id)) return true;
    const isCommitted = latest.index <= this.#log.commitIndex;
    return !isCommitted && previous?.configuration.voters.includes(this.id) === true;
  }

  #otherVoters(): ReplicaId[] {
    return this.#configuration.voters.filter((voter) => voter !== this.id);
  }

  /** The ticks without a leader after which this replica campaigns. */
  get #campaignTicks(): number {
    // A new group has no leader to wait for. If it has one after all, the pre-vote fails.
    if (this.#term === 0 && this.#options.isFirstCandidate) return this.#options.heartbeatTicks;
    const ticks = this.#electionTimeout + this.#patience.ticks;
    const defers = this.isBehind || this.isReluctant;
    if (!defers || this.#configuration.voters.length === 1) return ticks;
    // The others have campaigned after two election timeouts, if they can.
    return ticks + this.#options.electionTicks + 1;
  }

  #onLeaderHeard(): void {
    this.#electionElapsed = 0;
    this.#patience.onHeard();
  }

  #resetElectionTimer(): void {
    this.#electionElapsed = 0;
    this.#patience.onHeard();
    this.#electionTimeout =
      this.#options.electionTicks +
      Math.floor(this.#options.random() * (this.#options.electionTicks + 1));
  }

  // ---------------------------------------------------------------------------- elections

  #onPreVote(message: PreVote): void {
    // The leader of this term does not ask for the next one, unless it was restarted or has stepped
    // down. Its earlier heartbeats must not prevent an election.
    if (message.from === this.#leaderId && message.term > this.#term) {
      this.#leaderId = undefined;
      this.#patience.onHeard();
    }
    // We lead, or hear from a leader: the candidate is cut off, not the leader.
    if (this.#hearsFromLeader()) return this.#succession.onIgnored(message);
    const granted = message.term > this.#term && this.#log.isUpToDate(message);
    this.#send({
      kind: 'preVoteReply',
      from: this.id,
      to: message.from,
      // A granted pre-vote carries the term asked about. With a lower term the candidate would drop
      // it.
      term: granted ? message.term : this.#term,
      granted,
    });
    if (granted || message.term <= this.#term) return;
    this.#succession.skipWait();
    this.#takeTurn();
  }

  /** Returns whether it has campaigned. */
  #takeTurn(): boolean {
    if (!this.#succession.takeTurn() || this.isBehind) return false;
    // With slow disks an election takes longer than a turn. Only a split vote starts it again.
    const role = this.#role;
    if (role.kind === 'candidate' && ![...role.votes.values()].includes(false)) return false;
    this.#becomePreCandidate();
    return true;
  }

  #onPreVoteReply(message: PreVoteReply): void {
    if (this.#role.kind !== 'preCandidate') return;
    // The reply belongs to an earlier campaign.
    if (message.granted && message.term !== this.#term + 1) return;
    this.#role.votes.set(message.from, message.granted);
    this.#maybeWinPreVote(this.#role.votes);
  }

  #maybeWinPreVote(votes: ReadonlyMap<ReplicaId, boolean>): void {
    const result = electionResult(this.#configuration.voters, votes);
    if (result === 'won') this.#becomeCandidate(false);
    else if (result === 'lost') this.#stepDown();
  }

  #onVote(message: Vote): void {
    assert(message.term === this.#term);
    // We may have adopted its term from another message than this request.
    if (!message.isTransfer && this.#promise.isBinding) return;
    // The candidate need not be in our configuration: its own may be newer (dissertation §4.2.2).
    const mayVote =
      this.#votedFor === message.from ||
      (this.#votedFor === undefined && this.#leaderId === undefined);
    const granted = mayVote && this.#log.isUpToDate(message);
    if (granted) {
      this.#setHardState(this.#term, message.from);
      // This also ends a pre-candidacy: late replies must not make it depose the candidate it votes
      // for.
      this.#role = { kind: 'follower' };
      this.#electionElapsed = 0;
      this.#succession.end();
    }
    this.#send({ kind: 'voteReply', from: this.id, to: message.from, term: this.#term, granted });
  }

  #onVoteReply(message: VoteReply): void {
    if (this.#role.kind !== 'candidate') return;
    this.#role.votes.set(message.from, message.granted);
    this.#maybeWinVote(this.#role.votes);
  }

  #maybeWinVote(votes: ReadonlyMap<ReplicaId, boolean>): void {
    const result = electionResult(this.#configuration.voters, votes);
    if (result === 'won') this.#becomeLeader();
    else if (result === 'lost') this.#stepDown();
  }

  #onTimeoutNow(message: TimeoutNow): void {
    assert(message.term === this.#term);
    if (this.#role.kind === 'leader' || !this.#isPromotable()) return;
    this.#becomeCandidate(true);
  }

  // ---------------------------------------------------------------------------- following

  #follow(leaderId: ReplicaId): void {
    assert(this.#role.kind !== 'leader', 'Two leaders in one term');
    if (this.#role.kind !== 'follower') this.#role = { kind: 'follower' };
    this.#leaderId = leaderId;
    this.#onLeaderHeard();
    this.#promise.onLeaderHeard();
    this.#succession.end();
  }

  #onAppend(message: Append): void {
    assert(message.term === this.#term);
    this.heardCommitIndex = Math.max(this.heardCommitIndex, message.commit);
    this.#follow(message.from);
    // Entries that are compacted here were committed, so the leader has them (Leader Completeness).
    const isPrevCompacted = message.prevIndex < this.#log.baseIndex;
    if (!isPrevCompacted && this.#log.termAt(message.prevIndex) !== message.prevTerm) {
      return this.#reject(message);
    }
    this.#log.appendFrom(message);
    this.#log.commitTo(Math.min(message.commit, this.#log.verifiedIndex));
    this.#maybeAcknowledge();
  }

  #maybeAcknowledge(): void {
    if (this.#leaderId === undefined || this.#leaderId === this.id) return;
    const index = this.#log.takeAcknowledgement();
    if (index === undefined) return;
    this.#send({
      kind: 'appendReply',
      from: this.id,
      to: this.#leaderId,
      term: this.#term,
      rejected: false,
      index,
      hintIndex: this.#log.verifiedIndex,
      hintTerm: 0,
      lastIndex: this.#log.durableIndex,
      incarnation: this.#options.incarnation,
    });
  }

  #reject(message: Append): void {
    const hintIndex = this.#log.lastIndexWithTermAtMost(message.prevIndex, message.prevTerm);
    this.#send({
      kind: 'appendReply',
      from: this.id,
      to: message.from,
      term: this.#term,
      rejected: true,
      index: message.prevIndex,
      hintIndex,
      hintTerm: this.#log.termAt(hintIndex)!,
      lastIndex: this.#log.durableIndex,
      incarnation: this.#options.incarnation,
    });
  }

  #onHeartbeat(message: Heartbeat): void {
    assert(message.term === this.#term);
    this.#follow(message.from);
    // Only up to what an append of this term has verified: the rest of the log may differ from the
    // leader's.
    this.#log.commitTo(Math.min(message.commit, this.#log.verifiedIndex));
    const { storedMs } = this.#promise;
    const promiseMs = this.#promise.onHeartbeat(message.asksPromise === true);
    if (this.#promise.storedMs !== storedMs) this.#outbox.onHardStateChanged();
    this.#send({
      kind: 'heartbeatReply',
      from: this.id,
      to: message.from,
      term: this.#term,
      round: message.round,
      ...(promiseMs > 0 && { promiseMs }),
      ...(this.isBehind && { isBehind: true }),
    });
    // The leader takes more for verified than we do, so it has missed our restart.
    if (this.#log.commitIndex < message.commit) this.#log.repeatAcknowledgement();
    // Entries that became durable while no leader was known were not acknowledged yet.
    this.#maybeAcknowledge();
  }

  // ---------------------------------------------------------------------------- reading here

  #maybeAskReadIndex(): void {
    const to = this.#leaderId;
    if (to === undefined) return;
    const request = this.#readIndexRequests.maybeSend(to, this.#term);
    if (request === undefined) return;
    const { incarnation } = this.#options;
    this.#send({
      kind: 'readIndex',
      from: this.id,
      to,
      term: this.#term,
      incarnation,
      ...request,
    });
  }

  #onReadIndexReply(message: ReadIndexReply): void {
    if (this.#role.kind === 'leader' || message.incarnation !== this.#options.incarnation) return;
    const answered = this.#readIndexRequests.onReply(message);
    if (answered !== undefined) this.#answers.push(answered);
  }
}

function unreachable(message: never): never {
  throw new Error(`Unknown message ${JSON.stringify(message)}`);
}
