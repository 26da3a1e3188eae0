// What a replica asks of an owner that keeps an account of the disk. Raft knows what its files are
// for, but not how much space there is, nor who else needs it.

import type { BacklogReport, ReplicaId } from '../core/index.js';

export interface LogSpace {
  /**
   * False: a follower ignores commands from its leader, as if they were lost on the way. The leader
   * repeats them, so the follower goes on by itself when it has space again.
   */
  readonly takesCommands: boolean;
  /**
   * The log needs its space back: it is cut up to the newest snapshot, whatever older ones exist.
   */
  readonly isTight: boolean;
  /** Sent to the leader with each answer to a heartbeat. */
  readonly report: Omit<BacklogReport, 'appliedIndex'>;
  /** As leader: whether entries that this member lacks are kept, although a snapshot has them. */
  keepsLogFor(member: ReplicaId): boolean;
  /** Why a snapshot of the leader does not fit, as the end of a sentence; undefined if it does. */
  whyNoRoomToReceive(snapshotBytes: number): string | undefined;
}
