// The events of which a replica tells its owner.

import type { LogIndex } from '../core/index.js';
import type { Membership } from '../membership.js';
import type { SnapshotEvent } from '../snapshot/index.js';
import type { ReadEvents } from './reads.js';

/** The outcome of commands that this replica will not answer by applying them. */
export type Fate =
  /** Never appended, or another entry was committed at their index: they never take effect. */
  | 'refused'
  /** Appended, and this replica cannot find out in time whether they will be committed. */
  | 'unknown';

export interface RaftNodeEvents extends ReadEvents {
  /** The leader or the term has changed, or whether commands are taken here. */
  onLeadershipChange(): void;
  onCommandsDropped(contexts: readonly unknown[], fate: Fate): void;
  /**
   * The command is longer than `entryPayloadBytesMax`, and never takes effect. Omitted: it is
   * dropped as `refused`.
   */
  onCommandTooLong?(context: unknown): void;
  /**
   * An entry with commands of this replica is on the disks of a majority, perhaps not yet on this
   * one, and will be applied. The contexts are passed to the state machine again when it is.
   */
  onCommitted(index: LogIndex, contexts: readonly unknown[]): void;
  /**
   * Another membership is in effect: its entry was appended or truncated, or it came with a
   * snapshot. Also called once at the start.
   */
  onMembershipChange(membership: Membership): void;
  /** A snapshot was begun, completed, or failed. */
  onSnapshot(event: SnapshotEvent): void;
  /** Commands were applied, so there may be room for more (see `pendingBytes`). */
  onApplied(): void;
  /** Messages or writes were handled, so `status` may have changed. */
  onTurn(): void;
  /** A write to the log took this long to be durable. For statistics. */
  onLogWritten?(milliseconds: number): void;
  /** An entry with commands took this long from being proposed to its commit. For statistics. */
  onCommitTimed?(milliseconds: number): void;
  /** This replica cannot go on. Nothing that it was about to send was sent. */
  onFatal(error: Error): void;
  /** Something that deserves a line in the log. */
  onWarning(text: string): void;
  /** Progress of a long operation: it began, goes on, or ended. */
  onInfo(text: string): void;
}
