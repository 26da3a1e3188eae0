// Hears what Raft tells, and passes it to the parts of the replica. Where one event concerns
// several of them, the order in which they hear of it is here.
//
// Most of these parts put commands into the log. So they are made from the Raft node, which is made
// from this object, and they are attached when all of them are there. Raft tells nothing that
// concerns them before it is started.

import type {
  Fate,
  Membership,
  RaftNode,
  RaftNodeEvents,
  SnapshotEvent,
} from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { KeyWatch } from '../../frontend/index.js';
import type { FeedDelivery } from '../../group/index.js';
import {
  type CapacityWatch,
  type CommandContext,
  type Housekeeping,
  type KeyChanges,
  type Logger,
  logSnapshot,
  type MovingSlots,
  type OwnCapacity,
  type ReplicaGate,
  type ReplicatedMachine,
  settleConfirmations,
  type TwoPhaseCommit,
} from '../../group/index.js';
import type { Measurements } from '../../statistics/index.js';
import type { GroupView } from './group-view.js';
import type { ReplicaEvents } from './replica-config.js';

export interface RaftObserverOptions {
  readonly machine: SqliteStateMachine;
  readonly replicated: Pick<ReplicatedMachine, 'hasFailed'>;
  readonly group: GroupView;
  readonly watch: KeyWatch;
  readonly keyChanges: Pick<KeyChanges, 'onServing'>;
  readonly measurements: Measurements;
  readonly events: ReplicaEvents;
  readonly log: Logger;
}

/** The parts that are made from the Raft node, and the node. */
export interface LogUsers {
  readonly node: RaftNode;
  readonly gate: ReplicaGate;
  readonly capacityWatch: CapacityWatch;
  readonly ownCapacity: Pick<OwnCapacity, 'keeper'>;
  readonly slots: MovingSlots;
  readonly twoPhase: Pick<TwoPhaseCommit, 'onLeadershipChange'>;
  readonly feeds: Pick<FeedDelivery, 'onApplied' | 'onLeadershipChange'>;
  readonly housekeeping: Pick<Housekeeping, 'onServing'>;
}

export class RaftObserver implements RaftNodeEvents {
  readonly #options: RaftObserverOptions;
  #users: LogUsers | undefined;
  #wasServing = false;

  constructor(options: RaftObserverOptions) {
    this.#options = options;
  }

  attach(users: LogUsers): void {
    this.#users = users;
  }

  // ---------------------------------------------------------------------------- the group

  onLeadershipChange(): void {
    const { log, events, group, machine, watch, keyChanges } = this.#options;
    const { node, gate, slots, twoPhase, feeds, housekeeping } = this.#users!;
    const { term, leaderId, isServing } = node;
    log.info({ term, leaderId, isServing }, 'leadership changed');
    if (isServing && !this.#wasServing) {
      machine.usage.forgetUses(node.nowMs());
      housekeeping.onServing();
    }
    if (isServing !== this.#wasServing) keyChanges.onServing(isServing);
    this.#wasServing = isServing;
    if (leaderId !== undefined) this.#options.measurements.raft.onLeader(term);
    // Without a leader this replica does not hear of changes, and clients must not rely on it.
    if (leaderId === undefined) watch.tracking.forgetAll();
    else events.onLeadership({ group: group.topology.group, term, leaderId });
    gate.onLeadershipChange();
    slots.onLeadershipChange(node.isLeader);
    twoPhase.onLeadershipChange();
    feeds.onLeadershipChange();
  }

  onMembershipChange(membership: Membership): void {
    this.#options.group.onMembership(membership);
  }

  // ---------------------------------------------------------------------------- commands and reads

  onCommandsDropped(contexts: readonly unknown[], fate: Fate): void {
    this.#users!.gate.replies.onCommandsDropped(contexts, fate);
  }

  onCommandTooLong(context: unknown): void {
    this.#users!.gate.replies.onTooLong(context as CommandContext);
  }

  onCommitted(index: number, contexts: readonly unknown[]): void {
    this.#users!.gate.replies.onCommitted(index, contexts);
  }

  onReadable(contexts: readonly unknown[], clockMs: number): void {
    this.#users!.gate.onReadable(settleConfirmations(contexts, true), clockMs);
  }

  onReadsDropped(contexts: readonly unknown[]): void {
    this.#users!.gate.replies.onReadsDropped(settleConfirmations(contexts, false));
  }

  onReadsRedirected(contexts: readonly unknown[]): void {
    this.#users!.gate.replies.onReadsRedirected(settleConfirmations(contexts, false));
  }

  /** The gate lets waiting commands go on, so space is freed first. */
  onApplied(): void {
    const { gate, capacityWatch, feeds } = this.#users!;
    capacityWatch.evict(gate);
    gate.onApplied();
    feeds.onApplied();
  }

  onTurn(): void {
    this.#users!.gate.replies.onTurn();
  }

  // ---------------------------------------------------------------------------- the disk, the log

  onSnapshot(event: SnapshotEvent): void {
    const { log, measurements } = this.#options;
    logSnapshot(log, event);
    if (event.kind === 'taken') {
      measurements.raft.snapshotsTaken += 1;
      this.#users!.ownCapacity.keeper.onSnapshotTaken(event.byteLength, event.milliseconds);
    }
    if (event.kind === 'failed') measurements.raft.snapshotsFailed += 1;
  }

  onLogWritten(milliseconds: number): void {
    const { measurements } = this.#options;
    measurements.addLatency('aof-fsync-always', milliseconds);
    measurements.raft.logWrites.add(milliseconds);
  }

  onCommitTimed(milliseconds: number): void {
    this.#options.measurements.raft.commits.add(milliseconds);
  }

  /** An entry that cannot be applied concerns this replica alone, anything else the process. */
  onFatal(error: Error): void {
    const { replicated, events } = this.#options;
    if (replicated.hasFailed) events.onFailed(error);
    else events.onFatal(error);
  }

  onWarning(text: string): void {
    this.#options.log.warn(text);
  }

  onInfo(text: string): void {
    this.#options.log.info(text);
  }
}
