// The options with which a core starts.

import type { ConfigurationAt } from './configurations.js';
import type { LogTerms } from './log-terms.js';
import type { HardState, LogIndex, ReplicaId } from './types.js';

export interface CoreOptions {
  readonly id: ReplicaId;
  /**
   * Ascending. The first configuration is in effect where the log begins, the others are entries of
   * the log.
   */
  readonly configurations: readonly ConfigurationAt[];
  readonly hardState: HardState;
  /** The terms of the log on disk. The core owns this object from now on. */
  readonly log: LogTerms;
  /** The last entry that the state machine has applied. It is certainly committed. */
  readonly appliedIndex: LogIndex;
  /** Rises with every start of this replica. */
  readonly incarnation: number;
  /** Payload bytes of an entry of the log, for flow control. */
  readonly byteLengthAt: (index: LogIndex) => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** The shortest election timeout. Each timeout is drawn from one to two times this. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Messages with entries under way per follower. */
  readonly inFlightMax: number;
  readonly inFlightBytesMax: number;
  /** Payload bytes in one append. A larger entry is sent alone. */
  readonly appendBytesMax: number;
  readonly appendEntriesMax: number;
  /**
   * Leaders may answer reads on a lease (`raft/node/lease.ts`). Rounds are then sent with every
   * heartbeat, and a replica that heard from a leader, or that just started and may have forgotten
   * that it did, waits until that leader's lease has ended before it votes. Default false.
   */
  readonly usesLease?: boolean;
  /**
   * Until this replica has seen a term, it campaigns after every heartbeat period instead of after
   * an election timeout. Set it for one founder of a group, so that votes are not split.
   */
  readonly isFirstCandidate?: boolean;
  /** How many entries a learner may lack when it is promoted. */
  readonly catchupMargin: number;
}
