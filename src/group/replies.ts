// Turns the events of Raft into replies to clients.
//
//   committed ─▶ OK, where the result cannot depend on the state     applied ─▶ the reply
//   unknown ─▶ UNCERTAIN
//   refused, or a lost read ─▶ stranded: MOVED once a leader is known, else CLUSTERDOWN
//
// It needs no sockets, so the simulation runs it unchanged.

import {
  entryPayloadBytesMax,
  type Fate,
  type RaftNode,
  type Timers,
} from '../../raft/internal.js';
import { errorReply, isErrorReply, okReply, type Reply } from '../../resp/internal.js';
import type { Topology } from '../cluster/index.js';
import {
  clusterDownReply,
  movedReply,
  type PendingCommand,
  uncertainReply,
} from '../link/index.js';
import { limits, type ServerOptions } from '../options/index.js';
import type { Statistics } from '../statistics/index.js';
import type { PortEvents } from './port-events.js';
import { InternalCommand } from './proposals.js';
import type { CommandContext } from './replicated-machine.js';

export interface RepliesOptions extends PortEvents {
  readonly node: Pick<
    RaftNode,
    'term' | 'leaderId' | 'isLeader' | 'isServing' | 'pendingBytes' | 'requestNewerStamp'
  >;
  readonly topology: Topology;
  readonly statistics: Statistics;
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs' | 'followerReadTimeoutMs'>>;
  readonly timers: Pick<Timers, 'every'>;
  readonly monotonicMs: () => number;
  /** A command is about to be answered. */
  readonly beforeReply?: (pending: PendingCommand) => void;
  /** A read was answered whose client wants to be told when the keys change. */
  readonly onTrackedRead?: (pending: PendingCommand, reply: Reply) => void;
  /** Whether the write gate is closed, so that waiting writes need not try. */
  readonly isThrottling?: () => boolean;
}

interface Stranded {
  readonly pending: PendingCommand;
  /** Milliseconds on the monotonic clock. */
  readonly until: number;
}

const recordTooLong = errorReply(
  `ERR The command needs a log record of more than ${entryPayloadBytesMax} bytes. Nothing was done`,
);

/** How often stranded commands are checked for those that have waited too long. */
const strandedCheckMs = 50;

export class Replies {
  readonly #options: RepliesOptions;
  /**
   * Commands that certainly have no effect. Their clients are sent to the leader once there is one.
   */
  #stranded: Stranded[] = [];
  #cancelStrandedChecks: (() => void) | undefined;
  #hasLed = false;

  constructor(options: RepliesOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#endStrandedChecks();
  }

  /** A command was applied. */
  onReply(context: CommandContext, reply: Reply): void {
    if (context instanceof InternalCommand) context.done();
    else this.settle(context, reply);
  }

  settle(pending: PendingCommand, reply: Reply): void {
    const { statistics, waiting } = this.#options;
    if (isErrorReply(reply)) {
      statistics.countError(reply.text, pending.connection.asksAgain === true);
      if (pending.statistics !== undefined) pending.statistics.failedCalls += 1;
    }
    this.#options.beforeReply?.(pending);
    pending.connection.settle(pending, reply);
    if (pending.tracked !== undefined) this.#options.onTrackedRead?.(pending, reply);
    waiting.markDirty(pending.connection);
  }

  requestNewerStamp(pending: PendingCommand): void {
    if (!this.#options.node.requestNewerStamp(pending)) this.#strand([pending]);
  }

  // ---------------------------------------------------------------------------- Raft's events

  /**
   * Writes that no state can refuse are answered now. A read that arrives after the reply sees the
   * write: its read index is at least the present commit index, whatever replica answers it.
   * A client with a cache is answered when the write is applied, together with the invalidation.
   */
  onCommitted(index: number, contexts: readonly unknown[]): void {
    for (const context of contexts as readonly CommandContext[]) {
      if (context instanceof InternalCommand || !context.repliesAtCommit) continue;
      const { session } = context.connection;
      if (session.tracking !== undefined) continue;
      session.lastWriteIndex = index;
      this.settle(context, okReply);
    }
  }

  onTurn(): void {
    this.#options.waiting.flush();
    this.#options.blocked.check();
  }

  onApplied(): void {
    const { waiting } = this.#options;
    waiting.flush();
    waiting.onApplied();
    this.#resumeIfThereIsSpace();
  }

  onReadsDropped(contexts: readonly unknown[]): void {
    this.#strand(contexts as readonly PendingCommand[]);
  }

  /** These reads have used a part of the time for which a command waits for a leader. */
  onReadsRedirected(contexts: readonly unknown[]): void {
    const { statistics, settings } = this.#options;
    const reads = contexts as readonly PendingCommand[];
    statistics.followerReadsRedirected += reads.length;
    this.#strand(reads, settings.followerReadTimeoutMs);
    this.#resolveStranded();
  }

  onLeadershipChange(): void {
    const { node, topology, blocked, waiting } = this.#options;
    const { term, leaderId, isLeader, isServing } = node;
    topology.onLeadership(leaderId, term);
    // A follower's clients go on waiting, whichever replica leads.
    if (this.#hasLed && !isLeader) blocked.onDemoted();
    this.#hasLed = isLeader;
    if (topology.leader === undefined) return;
    if (topology.leader === topology.self && !isServing) return;
    this.#resolveStranded();
    waiting.onLeader();
    waiting.flush();
  }

  /** The group is new, and commands may have arrived before its first entries. */
  onSlotsTaken(): void {
    const { waiting } = this.#options;
    waiting.onLeader();
    waiting.flush();
  }

  onCommandsDropped(contexts: readonly unknown[], fate: Fate): void {
    const { statistics, waiting } = this.#options;
    const commands: PendingCommand[] = [];
    for (const context of contexts as readonly CommandContext[]) {
      if (context instanceof InternalCommand) context.done();
      else commands.push(context);
    }
    // They counted as pending, and other clients may wait only for the space that they took.
    this.#resumeIfThereIsSpace();
    // Committed and answered, but not applied here: the other replicas apply them.
    const open = leaveToTargets(commands.filter(({ isSettled }) => !isSettled));
    if (fate === 'refused') return this.#strand(open);
    statistics.uncertainReplies += open.length;
    for (const pending of open) this.settle(pending, uncertainReply);
    waiting.flush();
  }

  onTooLong(context: CommandContext): void {
    this.onReply(context, recordTooLong);
    this.#options.waiting.flush();
  }

  #resumeIfThereIsSpace(): void {
    const { node, waiting } = this.#options;
    if (node.pendingBytes <= limits.pendingBytesMax / 2)
      waiting.onSpace(this.#options.isThrottling);
  }

  // ---------------------------------------------------------------------------- stranded

  /**
   * These commands certainly have no effect. Their clients are sent to the leader when it is known.
   */
  #strand(commands: readonly PendingCommand[], waitedMs = 0): void {
    const { settings, timers, monotonicMs } = this.#options;
    const until = monotonicMs() + settings.electionHoldMs - waitedMs;
    for (const pending of leaveToTargets(commands)) this.#stranded.push({ pending, until });
    this.#cancelStrandedChecks ??= timers.every(strandedCheckMs, () => this.#resolveStranded());
  }

  #resolveStranded(): void {
    const { node, topology, waiting, monotonicMs } = this.#options;
    const { leader } = topology;
    const isKnown = leader !== undefined && (leader !== topology.self || node.isServing);
    const now = monotonicMs();
    const left: Stranded[] = [];
    for (const stranded of this.#stranded) {
      const { pending, until } = stranded;
      if (isKnown) this.settle(pending, movedReply({ slot: pending.slot, to: leader }));
      else if (until <= now) this.settle(pending, clusterDownReply);
      else left.push(stranded);
    }
    this.#stranded = left;
    waiting.flush();
    if (left.length === 0) this.#endStrandedChecks();
  }

  #endStrandedChecks(): void {
    this.#cancelStrandedChecks?.();
    this.#cancelStrandedChecks = undefined;
  }
}

/**
 * A proxy that asks the next leader learns the outcome there, so its connection ends. Returns the
 * other commands.
 */
function leaveToTargets(commands: readonly PendingCommand[]): readonly PendingCommand[] {
  if (!commands.some(({ connection }) => connection.asksAgain === true)) return commands;
  for (const { connection } of commands) if (connection.asksAgain === true) connection.destroy();
  return commands.filter(({ connection }) => connection.asksAgain !== true);
}
