// The work of a replica as leader, and the state for it. Both end with the leadership.
//
//   the others' logs   it sends what they lack, and commits what a majority has
//   heartbeats         keep the others from campaigning, and carry the rounds that confirm reads
//   removed members    are told that they are; it may be one itself
//   handing over       to a replica that has the whole log
//
// It steps down when it has not heard from a majority for an election timeout, and for the time for
// which its own loop was blocked (`patience.ts`).

import assert from 'node:assert/strict';
import { type ConfigurationRefusal, refusalOf } from './configuration-change.js';
import { isMember, membersOf } from './configurations.js';
import { FollowerRequests } from './follower-reads.js';
import type { LocalLog } from './local-log.js';
import type { CoreOptions } from './options.js';
import { Progress } from './progress.js';
import { majority, majorityValue } from './quorum.js';
import { type ConfirmedRound, ReadIndexRounds, type TermReport } from './read-index.js';
import { RoundAudience } from './round-audience.js';
import { ThriftyAppends } from './thrifty-appends.js';
import type {
  AppendReply,
  Configuration,
  EntryHead,
  HeartbeatReply,
  LogIndex,
  Message,
  ReadIndex,
  ReplicaId,
  Term,
} from './types.js';

/**
 * The minimum number of heartbeats that an idle leader sends in the shortest election timeout.
 * Followers need not know that it is idle, and a heartbeat may be late by two thirds of the timeout
 * before a follower campaigns.
 */
const idleHeartbeatsPerTimeout = 3;

export interface LeaderContext {
  readonly options: CoreOptions;
  readonly term: Term;
  readonly log: LocalLog;
  readonly send: (message: Message) => void;
  /** A majority has confirmed a round of reads. */
  readonly onConfirmed: (round: ConfirmedRound) => void;
  /** The next entry that a follower needs is no longer in the log. */
  readonly onSnapshotWanted: (follower: ReplicaId) => void;
  /** A follower lost entries that it had acknowledged. */
  readonly onRefused: (follower: ReplicaId) => void;
}

export class Leader {
  readonly kind = 'leader';
  /** The index of this term's no-op. Nothing may be read until it is committed. */
  readonly firstIndex: LogIndex;
  readonly #id: ReplicaId;
  readonly #term: Term;
  readonly #options: CoreOptions;
  readonly #log: LocalLog;
  readonly #context: LeaderContext;
  /** Every other member, and removed members until they were told. */
  readonly #progress = new Map<ReplicaId, Progress>();
  readonly #rounds = new ReadIndexRounds();
  readonly #audience = new RoundAudience();
  readonly #thrift: ThriftyAppends;
  #hasDeferredEntries = false;
  readonly #followerRequests = new FollowerRequests();
  /** Since the last look at who was heard from. */
  #quorumTicks = 0;
  #heartbeatTicks = 0;
  /** Ticks since the leader last sent anything but plain heartbeats. */
  #idleTicks = 0;
  /** A replica was asked to campaign, and voters will not refuse it because of this leader. */
  #hasGivenUpLease = false;
  #transfer: { readonly target: ReplicaId; elapsed: number; isAsked: boolean } | undefined;

  constructor(context: LeaderContext) {
    const { options, term, log } = context;
    this.#context = context;
    this.#options = options;
    this.#id = options.id;
    this.#term = term;
    this.#log = log;
    this.firstIndex = log.lastIndex + 1;
    this.#thrift = new ThriftyAppends(this.firstIndex, options.heartbeatTicks);
    for (const peer of membersOf(this.#configuration)) {
      if (peer !== this.#id) this.#progress.set(peer, new Progress(this.firstIndex));
    }
    // Without an entry of this term no entry of an older one can be committed, and nothing can be
    // read (§5.4.2, dissertation §6.4).
    log.appendOwn('noop', { term, byteLength: 0 });
    this.#broadcastHeartbeat();
  }

  // ---------------------------------------------------------------------------- state

  get isTransferring(): boolean {
    return this.#transfer !== undefined;
  }

  /** See `RaftCore`. */
  get isNewerStampWanted(): boolean {
    if (this.#transfer !== undefined) return false;
    return this.#followerRequests.wantsEntryAfter(this.#log.lastIndex);
  }

  /** See `RaftCore`. */
  get hasDeferredEntries(): boolean {
    return this.#hasDeferredEntries;
  }

  get startedRound(): number {
    return this.#rounds.started;
  }

  /** See `RaftCore`. */
  get leaseReadIndex(): LogIndex | undefined {
    if (this.#hasGivenUpLease) return undefined;
    return this.#isOwnTermCommitted ? this.#log.commitIndex : undefined;
  }

  /** See `RaftCore`. */
  isNextTickIdle(isCommonBeat: boolean): boolean {
    return (
      this.#heartbeatTicks + 1 < this.#heartbeatTicksMax(isCommonBeat) &&
      this.#quorumTicks + 1 < this.#options.electionTicks &&
      this.#transfer === undefined &&
      this.#audience.isEveryone &&
      !this.#hasDeferredEntries &&
      !this.#isRemoved
    );
  }

  /** See `RaftCore`. */
  get isOwnWriteAwaited(): boolean {
    const index = majorityValue(this.#configuration.voters, (voter) =>
      voter === this.#id ? this.#log.lastIndex : this.#progress.get(voter)!.match,
    );
    return index > this.#log.durableIndex;
  }

  /** Ticks only bring the heartbeats of an idle leader, and the check of its quorum. */
  get mayDelayTicks(): boolean {
    const isIdle = this.#idleTicks >= this.#options.electionTicks;
    return isIdle && this.#transfer === undefined && !this.#isRemoved;
  }

  /** Removed members that are still told of their removal. */
  get departing(): ReplicaId[] {
    const { voters, learners } = this.#configuration;
    // Every other member has a `Progress`, so any further one belongs to a removed member.
    const isVoter = voters.includes(this.#id);
    if (isVoter && this.#progress.size < voters.length + learners.length) return [];
    return [...this.#progress.keys()].filter((peer) => !isMember(this.#configuration, peer));
  }

  progressOf(replica: ReplicaId): Progress | undefined {
    return this.#progress.get(replica);
  }

  get #configuration(): Configuration {
    return this.#log.configurations.latest.configuration;
  }

  get #isOwnTermCommitted(): boolean {
    return this.#log.commitIndex >= this.firstIndex;
  }

  // ---------------------------------------------------------------------------- time

  /** One tick. Returns false when the leader has to step down. */
  tick(isCommonBeat: boolean): boolean {
    this.#quorumTicks += 1;
    if (this.#quorumTicks >= this.#options.electionTicks) {
      this.#quorumTicks = 0;
      if (!this.#hasActiveQuorum()) return false;
    }
    if (this.#transfer !== undefined) {
      this.#transfer.elapsed += 1;
      if (this.#transfer.elapsed >= this.#options.electionTicks) this.#transfer = undefined;
    }
    // No replica took over. The others will elect a leader without this one, which is no member any
    // more.
    if (this.#transfer === undefined && this.#isRemoved) return false;
    for (const progress of this.#progress.values()) progress.onTick(this.#options.electionTicks);
    this.#forgetDeparted();
    const mayLackAnswers = this.#rounds.isUnderWay && !this.#audience.isEveryone;
    this.#audience.onTick();
    this.#thrift.onTick(this.#log.lastIndex);
    if (mayLackAnswers) this.#broadcastHeartbeat();
    this.#heartbeatTicks += 1;
    this.#idleTicks += 1;
    if (this.#heartbeatTicks < this.#heartbeatTicksMax(isCommonBeat)) return true;
    // A round that begins sends heartbeats of its own.
    const mayBegin = !this.#rounds.isUnderWay && this.#isOwnTermCommitted;
    if (this.#options.usesLease === true && mayBegin) this.#rounds.want();
    else this.#broadcastHeartbeat();
    return true;
  }

  /**
   * Heartbeats also repeat lost messages about rounds and the commit index. When there has been
   * nothing to repeat for an election timeout, they only have to prevent elections.
   */
  #heartbeatTicksMax(isCommonBeat: boolean): number {
    const { heartbeatTicks, electionTicks } = this.#options;
    if (this.#idleTicks < electionTicks || isCommonBeat) return heartbeatTicks;
    return Math.max(heartbeatTicks, Math.floor(electionTicks / idleHeartbeatsPerTimeout));
  }

  /** Without contact to a majority this replica must not claim to lead (dissertation §6.2). */
  #hasActiveQuorum(): boolean {
    const active = majorityValue(this.#configuration.voters, (voter) => {
      if (voter === this.#id) return 1;
      const { isActive, isExcused } = this.#progress.get(voter)!;
      return isActive || isExcused ? 1 : 0;
    });
    for (const progress of this.#progress.values()) {
      progress.isActive = false;
      progress.isExcused = false;
    }
    return active === 1;
  }

  /** See `RaftCore`. */
  onBlocked(ticks: number): void {
    for (const { patience } of this.#progress.values()) {
      patience.onBlocked(ticks, this.#options.electionTicks);
    }
  }

  #broadcastHeartbeat(): void {
    this.#heartbeatTicks = 0;
    for (const [to, progress] of this.#progress) {
      const commit = Math.min(progress.match, this.#log.commitIndex);
      // Reads at a follower may wait for the commit index.
      if (commit <= progress.toldCommit && !this.#audience.includes(to)) continue;
      progress.toldCommit = Math.max(progress.toldCommit, commit);
      this.#context.send({
        kind: 'heartbeat',
        from: this.#id,
        to,
        term: this.#term,
        commit,
        round: this.#rounds.started,
        ...(this.#options.usesLease === true && { asksPromise: true }),
      });
    }
  }

  onHeartbeatReply(message: HeartbeatReply): void {
    const progress = this.#progress.get(message.from);
    if (progress === undefined || progress.state.kind === 'refused') return;
    progress.onHeard();
    progress.isBehind = message.isBehind === true;
    if (message.round >= progress.round) progress.promiseMs = message.promiseMs ?? 0;
    progress.round = Math.max(progress.round, message.round);
    progress.onAlive(this.#options.heartbeatTicks);
    this.#maybeConfirmRound();
  }

  // ---------------------------------------------------------------------------- entries

  /** See `RaftCore`. */
  propose(byteLength: number): LogIndex | undefined {
    if (this.#transfer !== undefined) return undefined;
    const index = this.#log.appendOwn('proposal', { term: this.#term, byteLength });
    this.#thrift.onProposed(index, byteLength);
    return index;
  }

  /** Sends what is new: the rounds that reads wait for, and entries. */
  sendNews(): void {
    this.#maybeStartRound();
    this.#hasDeferredEntries = false;
    for (const [peer, progress] of this.#progress) {
      if (!this.#defers(peer, progress)) this.#replicateTo(peer, progress);
      else if (progress.next <= this.#log.lastIndex) this.#hasDeferredEntries = true;
    }
  }

  #defers(peer: ReplicaId, { state, next }: Progress): boolean {
    const isSteady = state.kind === 'replicate' && this.#transfer === undefined;
    return isSteady && this.#thrift.defers(peer, next);
  }

  /** See `RaftCore`. */
  releaseDeferredEntries(): void {
    this.#thrift.release(this.#log.lastIndex);
  }

  /** See `RaftCore`. */
  stopDeferring(): void {
    this.#thrift.startRace(this.#log.lastIndex);
  }

  #replicateTo(to: ReplicaId, progress: Progress): void {
    while (progress.mayAppend(this.#options)) {
      const isProbe = progress.state.kind === 'probe';
      if (!isProbe && progress.next > this.#log.lastIndex) return;
      this.#idleTicks = 0;
      this.#passCompacted(progress);
      const { entries, byteLength } = progress.isRepeat
        ? { entries: [], byteLength: 0 }
        : this.#entriesFrom(progress.next);
      this.#sendAppend(to, progress, entries);
      progress.onSent(progress.next - 1 + entries.length, byteLength);
    }
  }

  #sendAppend(to: ReplicaId, progress: Progress, entries: readonly EntryHead[]): void {
    const prevIndex = progress.next - 1;
    const commit = this.#log.commitIndex;
    progress.toldCommit = commit;
    this.#context.send({
      kind: 'append',
      from: this.#id,
      to,
      term: this.#term,
      prevIndex,
      prevTerm: this.#log.termAt(prevIndex)!,
      commit,
      entries,
    });
  }

  /** See `RaftCore`. */
  isCommitTold(index: LogIndex): boolean {
    for (const progress of this.#progress.values()) if (progress.lacksCommit(index)) return false;
    return true;
  }

  /** See `RaftCore`. Heartbeats would not do: they stop at what the follower has acknowledged. */
  tellCommit(): void {
    for (const [to, progress] of this.#progress) {
      if (this.#defers(to, progress)) this.#replicateTo(to, progress);
      if (!progress.lacksCommit(this.#log.commitIndex)) continue;
      this.#passCompacted(progress);
      this.#sendAppend(to, progress, []);
    }
  }

  /**
   * `next` may be from before the log was compacted, and too low only because acknowledgements were
   * lost. The follower is asked at the first index that is left, and its answer decides.
   */
  #passCompacted(progress: Progress): void {
    progress.next = Math.max(progress.next, this.#log.baseIndex + 1);
  }

  #entriesFrom(firstIndex: LogIndex): { entries: EntryHead[]; byteLength: number } {
    const entries: EntryHead[] = [];
    let byteLength = 0;
    const end = Math.min(this.#log.lastIndex, firstIndex + this.#options.appendEntriesMax - 1);
    for (let index = firstIndex; index <= end; index += 1) {
      const bytes = this.#options.byteLengthAt(index);
      if (entries.length > 0 && byteLength + bytes > this.#options.appendBytesMax) break;
      entries.push(this.#log.headAt(index, bytes));
      byteLength += bytes;
    }
    return { entries, byteLength };
  }

  onAppendReply(message: AppendReply): void {
    const progress = this.#progress.get(message.from);
    if (progress === undefined || progress.state.kind === 'refused') return;
    progress.onHeard();
    if (message.incarnation > progress.incarnation && message.lastIndex < progress.match) {
      // The follower acknowledged `match` before it restarted, and its log ends below that: it has
      // lost entries that the leader relied on. An operator has to replace it. Until then it gets
      // no entries, and what it has does not count for a majority.
      progress.becomeRefused();
      this.#context.onRefused(message.from);
      return;
    }
    if (message.rejected) {
      const meeting = this.#log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm);
      if (!progress.onRejected(message.index, meeting)) return;
      const highest = Math.max(progress.match, Math.min(meeting, message.index - 1));
      if (highest < this.#log.baseIndex) {
        progress.becomeSnapshot();
        this.#context.onSnapshotWanted(message.from);
      }
      return;
    }
    if (progress.onAccepted(message)) {
      this.#thrift.onStored(message.from, progress.match, this.#configuration.voters);
      this.maybeCommit();
    }
    this.#maybeAskToCampaign();
  }

  /** To be called when a majority may have more than before. */
  maybeCommit(): void {
    const index = majorityValue(this.#configuration.voters, (voter) =>
      voter === this.#id ? this.#log.durableIndex : this.#progress.get(voter)!.match,
    );
    // Only entries of the leader's own term are committed by counting (§5.4.2, figure 8).
    if (index < this.firstIndex) return;
    this.#log.commitTo(index);
    const stamped = this.#followerRequests.takeStamped(this.#log.commitIndex);
    for (const request of stamped) this.#answer(request, this.#log.commitIndex);
    // Until this commit no other replica was certain to be able to lead (dissertation §4.2.2).
    if (this.#isRemoved && this.#transfer === undefined) this.transferTo();
  }

  // ---------------------------------------------------------------------------- reads

  /** Registers a read and returns the round that will confirm it. */
  requestRead(): number {
    this.#idleTicks = 0;
    return this.#rounds.want();
  }

  /** See `RaftCore`. */
  reportedReadIndex({ replicaId, term }: TermReport): LogIndex | undefined {
    if (term !== this.#term || !this.#isOwnTermCommitted) return undefined;
    if (this.#progress.get(replicaId)?.state.kind === 'refused') return undefined;
    const { voters } = this.#configuration;
    let count = 0;
    for (const voter of voters) if (voter === this.#id || voter === replicaId) count += 1;
    return count >= majority(voters.length) ? this.#log.commitIndex : undefined;
  }

  #maybeStartRound(): void {
    if (!this.#rounds.isWanted || this.#rounds.isUnderWay) return;
    // A new leader knows what earlier leaders committed only once an entry of its own term is
    // committed.
    if (!this.#isOwnTermCommitted) return;
    this.#rounds.start(this.#log.commitIndex);
    this.#broadcastHeartbeat();
    this.#maybeConfirmRound();
  }

  #maybeConfirmRound(): void {
    if (!this.#rounds.isUnderWay) return;
    const round = majorityValue(this.#configuration.voters, (voter) =>
      voter === this.#id ? this.#rounds.started : this.#progress.get(voter)!.round,
    );
    const confirmed = this.#rounds.confirm(round);
    if (confirmed === undefined) return;
    this.#audience.onConfirmed(
      this.#configuration.voters,
      (voter) => this.#progress.get(voter)?.round === round,
    );
    const promise = this.#options.usesLease === true && { promisedMs: this.#promisedMs(round) };
    this.#context.onConfirmed({ ...confirmed, ...promise });
    for (const request of this.#followerRequests.takeConfirmed(confirmed.round)) {
      this.#answer(request, confirmed.index);
    }
  }

  /** The leader itself votes for no other as long as it leads. */
  #promisedMs(round: number): number {
    return majorityValue(this.#configuration.voters, (voter) => {
      if (voter === this.#id) return Number.POSITIVE_INFINITY;
      const progress = this.#progress.get(voter)!;
      return progress.round === round ? progress.promiseMs : 0;
    });
  }

  onReadIndex(message: ReadIndex): void {
    const progress = this.#progress.get(message.from);
    if (progress === undefined || progress.state.kind === 'refused') return;
    this.#idleTicks = 0;
    this.#thrift.onRead(message.from);
    this.#followerRequests.add(message, () => this.#rounds.want(), this.#log.lastIndex);
  }

  #answer(request: ReadIndex, index: LogIndex): void {
    const { from: to, sequence, incarnation, needsNewerStamp } = request;
    this.#context.send({
      kind: 'readIndexReply',
      from: this.#id,
      to,
      term: this.#term,
      sequence,
      incarnation,
      needsNewerStamp,
      index,
      clockMs: 0,
    });
  }

  // ---------------------------------------------------------------------------- members

  /** See `RaftCore`. */
  configurationRefusal(configuration: Configuration): ConfigurationRefusal | undefined {
    if (this.#transfer !== undefined) return 'handingOver';
    return refusalOf(configuration, {
      current: this.#log.configurations.latest,
      commitIndex: this.#log.commitIndex,
      firstIndex: this.firstIndex,
      isHeardLately: (voter) => {
        return voter === this.#id || this.#isHeardLately(this.#progress.get(voter));
      },
      isCaughtUp: (learner) => this.#isCaughtUp(this.#progress.get(learner)),
    });
  }

  /** See `RaftCore`. */
  proposeConfiguration(configuration: Configuration, byteLength: number): LogIndex {
    assert(this.configurationRefusal(configuration) === undefined);
    const before = this.#configuration;
    const index = this.#log.appendOwn('proposal', { term: this.#term, byteLength, configuration });
    for (const member of membersOf(configuration)) {
      // Progress that is known of an earlier member with this id does not apply to the new one.
      if (member === this.#id || isMember(before, member)) continue;
      this.#progress.set(member, new Progress(index + 1));
    }
    // A round may have waited for the voter that was removed.
    this.#maybeConfirmRound();
    return index;
  }

  #isHeardLately(progress: Progress | undefined): boolean {
    return progress !== undefined && progress.unheardTicks < this.#options.electionTicks;
  }

  #isCaughtUp(progress: Progress | undefined): boolean {
    if (progress === undefined || !this.#isHeardLately(progress)) return false;
    const isStreamedTo = progress.state.kind === 'replicate';
    return isStreamedTo && progress.match + this.#options.catchupMargin >= this.#log.lastIndex;
  }

  /** Whether this replica's own removal is committed. */
  get #isRemoved(): boolean {
    const { index, configuration } = this.#log.configurations.latest;
    return index <= this.#log.commitIndex && !configuration.voters.includes(this.#id);
  }

  /** Removed members are told so for one more election timeout after the commit. */
  #forgetDeparted(): void {
    const { index, configuration } = this.#log.configurations.latest;
    if (index > this.#log.commitIndex) return;
    for (const [peer, progress] of this.#progress) {
      if (isMember(configuration, peer)) continue;
      progress.departedTicks += 1;
      if (progress.departedTicks >= this.#options.electionTicks) this.#progress.delete(peer);
    }
  }

  // ---------------------------------------------------------------------------- handing over

  /** See `RaftCore.transferLeadership`. */
  transferTo(target?: ReplicaId): boolean {
    const chosen = target ?? this.#mostCaughtUpVoter();
    if (chosen === undefined || !this.#configuration.voters.includes(chosen)) return false;
    const progress = this.#progress.get(chosen);
    // Without a target, a replica that is behind is better than none.
    if (progress === undefined || (target !== undefined && progress.isBehind)) return false;
    // A repeated request does not extend the time for which proposals are refused.
    if (this.#transfer?.target === chosen) return true;
    this.#transfer = { target: chosen, elapsed: 0, isAsked: false };
    this.#maybeAskToCampaign();
    return true;
  }

  #mostCaughtUpVoter(): ReplicaId | undefined {
    const rank = (voter: ReplicaId): number => {
      const { match, isActive, isBehind } = this.#progress.get(voter)!;
      // A voter that was not heard from lately may be dead, however complete its log was. A voter
      // that is behind could not serve at once.
      return isActive && !isBehind ? match : match - this.#log.lastIndex - 1;
    };
    return this.#configuration.voters
      .filter((voter) => this.#progress.get(voter)?.state.kind === 'replicate')
      .toSorted((a, b) => rank(b) - rank(a))[0];
  }

  #maybeAskToCampaign(): void {
    const transfer = this.#transfer;
    if (transfer === undefined || transfer.isAsked) return;
    // Only a replica with the whole log is certain to win.
    if (this.#progress.get(transfer.target)!.match < this.#log.lastIndex) return;
    transfer.isAsked = true;
    this.#hasGivenUpLease = true;
    const to = transfer.target;
    this.#context.send({ kind: 'timeoutNow', from: this.#id, to, term: this.#term });
  }
}
