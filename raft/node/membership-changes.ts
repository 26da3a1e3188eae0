// The membership of a group, and its changes: one server at a time, proposed here and awaited.
//
//   addLearner ──▶ … it catches up … ──▶ promote          remove
//
// Memberships are kept as the core keeps configurations: the newest one in the log is in effect,
// and truncating its entry undoes it. A change is complete when its entry is committed.
//
// A leader that is to be removed hands over first and leaves the removal to the next leader
// (dissertation §4.2.2 prefers that; in etcd the leader goes on until the entry takes effect). The
// caller gets `notLeader` and asks the next leader. When no replica takes over within an election
// timeout, the leader removes itself: it leads on without counting itself until that is committed,
// and then steps down.

import {
  type ConfigurationRefusal,
  Configurations,
  type LogIndex,
  type RaftCore,
  type ReplicaId,
  type Term,
} from '../core/index.js';
import type { Entry } from '../entry.js';
import type { Journal } from '../log/index.js';
import {
  configurationOf,
  decodeMembership,
  encodeMembership,
  type Member,
  type Membership,
} from '../membership.js';
import type { PeerAddress } from '../transport.js';

export type MembershipChange = {
  /**
   * The change is refused unless the membership in effect has this index: it may have changed since
   * the caller read it.
   */
  readonly expectedIndex?: LogIndex;
} & (
  | { readonly kind: 'addLearner'; readonly member: Member }
  | { readonly kind: 'promote'; readonly replicaId: ReplicaId }
  | { readonly kind: 'remove'; readonly replicaId: ReplicaId }
);

/** Why a change was not made. After `lost`, and only then, it may still take effect. */
export type MembershipRefusalCode =
  /**
   * This replica does not lead, or handed over because it is to be removed: ask the next leader.
   */
  | 'notLeader'
  /** Another change or a handing over is under way. */
  | 'busy'
  /** The leader is new, or too few of the voters that would be left were heard from lately. */
  | 'notReady'
  /** The membership in effect is not the expected one. */
  | 'stale'
  | 'unknownMember'
  | 'alreadyMember'
  | 'lastVoter'
  | 'notCaughtUp'
  /** The learner's server has too little memory for the state. */
  | 'tooSmall'
  /** The leadership ended before the change was committed. The membership will show the outcome. */
  | 'lost';

export interface MembershipRefusal {
  readonly kind: 'refused';
  readonly code: MembershipRefusalCode;
  /** A sentence without its full stop. */
  readonly text: string;
}

export type MembershipChangeResult =
  { readonly kind: 'done'; readonly membership: Membership } | MembershipRefusal;

type ChangeDone = (result: MembershipChangeResult) => void;

export interface MembershipChangesOptions {
  readonly self: ReplicaId;
  readonly core: RaftCore;
  /** As `membershipsAtStart` returns them. */
  readonly memberships: readonly Membership[];
  /** Hands the leadership over; false when no replica can take it. */
  readonly transfer: () => boolean;
  /** The entry of a configuration that the core appended at `index`. */
  readonly append: (index: LogIndex, payload: Buffer) => void;
  readonly setPeers: (peers: readonly PeerAddress[]) => void;
  readonly onChange: (membership: Membership) => void;
}

interface PendingChange {
  readonly membership: Membership;
  readonly term: Term;
  readonly done: ChangeDone;
}

interface HandingOver {
  readonly change: MembershipChange;
  readonly term: Term;
  readonly done: ChangeDone;
}

export class MembershipChanges {
  readonly #options: MembershipChangesOptions;
  readonly #memberships: Configurations<Membership>;
  #pending: PendingChange | undefined;
  /** Set while this replica hands over, before it is removed. */
  #handingOver: HandingOver | undefined;
  /** The membership that the owner was told last. */
  #announced: Membership | undefined;
  /** The peers that the transport was told last. */
  #peers: readonly PeerAddress[] = [];
  #departing = '';

  constructor(options: MembershipChangesOptions) {
    this.#options = options;
    this.#memberships = new Configurations(options.memberships);
  }

  /** The membership in effect: the newest one in the log, committed or not. */
  get latest(): Membership {
    return this.#memberships.latest;
  }

  /** The membership in effect for the entry at `index`, inclusive. */
  asOf(index: LogIndex): Membership {
    return this.#memberships.asOf(index);
  }

  /**
   * Calls `done` at once when the change is refused, or else when it is committed or its leader is
   * deposed.
   */
  change(change: MembershipChange, done: ChangeDone): void {
    if (this.#pending !== undefined || this.#handingOver !== undefined) {
      return done(refused('busy', 'Another change of the membership is under way'));
    }
    this.#begin(change, done, true);
  }

  #begin(change: MembershipChange, done: ChangeDone, mayHandOver: boolean): void {
    const { self, core, transfer, append } = this.#options;
    // This check comes first, because the membership of other replicas may be outdated.
    if (core.role !== 'leader') return done(whyRefused('notLeader', core));
    const next = changed(this.latest, change);
    if ('code' in next) return done(next);
    const configuration = configurationOf(next);
    const refusal = core.configurationRefusal(configuration);
    if (refusal !== undefined) return done(whyRefused(refusal, core));
    const { term } = core;
    if (mayHandOver && !configuration.voters.includes(self) && transfer()) {
      this.#handingOver = { change, term, done };
      return;
    }
    const payload = encodeMembership(next);
    const index = core.proposeConfiguration(configuration, payload.length);
    const membership = { ...next, index };
    this.#memberships.append(membership);
    this.#pending = { membership, term, done };
    append(index, payload);
  }

  // ---------------------------------------------------------------------------- the log

  /** Entries of another leader were appended to the log here. */
  onAppended(entries: readonly Entry[]): void {
    for (const { kind, payload, index } of entries) {
      if (kind === 'configuration') this.#memberships.append(decodeMembership(payload, index));
    }
  }

  /** Entries above `lastIndex` were truncated. */
  truncateAfter(lastIndex: LogIndex): void {
    this.#memberships.truncateAfter(lastIndex);
  }

  /** A snapshot replaces the beginning of the log, and `membership` is in effect at its end. */
  onInstalled(membership: Membership, isLogKept: boolean): void {
    this.#memberships.install(membership, isLogKept);
  }

  // ---------------------------------------------------------------------------- outcomes

  /**
   * At the end of every turn: reports the outcome of a change, and the membership when it is new.
   */
  settle(): void {
    this.#settleHandingOver();
    this.#settlePending();
    this.#announce();
  }

  /** This replica stops. */
  drop(): void {
    const waiting = this.#pending ?? this.#handingOver;
    this.#pending = undefined;
    this.#handingOver = undefined;
    waiting?.done(lost);
  }

  #settleHandingOver(): void {
    const handingOver = this.#handingOver;
    if (handingOver === undefined) return;
    const { core } = this.#options;
    const { change, term, done } = handingOver;
    const isLeading = core.role === 'leader' && core.term === term;
    if (isLeading && core.isTransferring) return;
    this.#handingOver = undefined;
    if (isLeading) this.#begin(change, done, false);
    else done(refused('notLeader', handedOver));
  }

  #settlePending(): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    const { core } = this.#options;
    const { membership, term, done } = pending;
    const { index } = membership;
    const isCommitted = core.commitIndex >= index && core.termAt(index) === term;
    if (!isCommitted && core.role === 'leader' && core.term === term) return;
    this.#pending = undefined;
    done(isCommitted ? { kind: 'done', membership } : lost);
  }

  #announce(): void {
    const { core, onChange } = this.#options;
    const { latest } = this;
    const departing = core.departing;
    const isNew = latest !== this.#announced;
    if (isNew || departing.join() !== this.#departing) this.#setPeers(departing);
    this.#announced = latest;
    if (isNew) onChange(latest);
  }

  /** The peers to be connected to: the other members, and removed ones until they were told. */
  #setPeers(departing: readonly ReplicaId[]): void {
    const { self, setPeers } = this.#options;
    const { voters, learners } = this.latest;
    const others = [...voters, ...learners].filter(({ replicaId }) => replicaId !== self);
    const leaving = this.#peers.filter(({ replicaId }) => departing.includes(replicaId));
    this.#peers = [...others, ...leaving];
    this.#departing = departing.join();
    setPeers(this.#peers);
  }
}

/**
 * The memberships at a start: `base`, which the group began with or a snapshot has, and those in
 * entries of the log. Ascending; the last one is in effect. Throws `RaftError`.
 */
export function membershipsAtStart(base: Membership, journal: Journal): Membership[] {
  const inLog = journal
    .readKindSync('configuration')
    .map(({ payload, index }) => decodeMembership(payload, index))
    .filter(({ index }) => index > base.index);
  return [base, ...inLog];
}

// ------------------------------------------------------------------------------ one change

/** The membership after the change, still with the old index; or why it cannot be made. */
function changed(current: Membership, change: MembershipChange): Membership | MembershipRefusal {
  const { expectedIndex } = change;
  if (expectedIndex !== undefined && expectedIndex !== current.index) {
    const text = `The membership in effect is that of index ${current.index}, not ${expectedIndex}`;
    return refused('stale', text);
  }
  const { voters, learners } = current;
  const replicaId = change.kind === 'addLearner' ? change.member.replicaId : change.replicaId;
  const known = memberIn(current, replicaId);
  const isVoter = known !== undefined && voters.includes(known);
  if (change.kind === 'addLearner') {
    if (known !== undefined) return refused('alreadyMember', `${replicaId} is a member already`);
    return { ...current, learners: [...learners, change.member] };
  }
  if (known === undefined) return refused('unknownMember', `${replicaId} is not a member`);
  const isOther = (member: Member): boolean => member !== known;
  if (change.kind === 'promote') {
    if (isVoter) return refused('alreadyMember', `${replicaId} is a voter already`);
    return { ...current, voters: [...voters, known], learners: learners.filter(isOther) };
  }
  return { ...current, voters: voters.filter(isOther), learners: learners.filter(isOther) };
}

function memberIn({ voters, learners }: Membership, replicaId: ReplicaId): Member | undefined {
  return [...voters, ...learners].find((member) => member.replicaId === replicaId);
}

const handedOver =
  'This leader is to be removed and handed the leadership over first: the next leader removes it';

const lost: MembershipRefusal = refused(
  'lost',
  'The leadership ended before the change was committed: ' +
    'the membership shows whether it took effect',
);

function whyRefused(refusal: ConfigurationRefusal, core: RaftCore): MembershipRefusal {
  switch (refusal) {
    case 'notLeader':
      return refused('notLeader', 'Only the leader changes the membership');
    case 'handingOver':
      return refused('busy', 'The leadership is being handed over');
    case 'busy': {
      const index = core.configurationIndex;
      return refused('busy', `The membership of index ${index} is not committed yet`);
    }
    case 'notReady':
      return refused('notReady', 'The leader has not committed an entry of its term yet');
    case 'noMajority':
      return refused('notReady', 'Of the voters after the change, no majority was heard from');
    case 'lastVoter':
      return refused('lastVoter', 'The last voter cannot be removed');
    case 'notCaughtUp':
      return refused('notCaughtUp', 'The learner lacks too much of the log, or is not heard from');
  }
}

function refused(code: MembershipRefusalCode, text: string): MembershipRefusal {
  return { kind: 'refused', code, text };
}
