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
   * As leader, this replica answers reads on a lease (`raft/node/lease.ts`). Every heartbeat then
   * begins a round, and asks for a promise. Default false.
   */
  readonly usesLease?: boolean;
  /**
   * A follower that is asked for a promise does not vote for `electionTicks`. This is the length
   * that it reports for them. Without it, a leader cannot base a lease on this replica.
   */
  readonly promiseMs?: number;
  /** Equal in all replicas of a group. It decides who campaigns first when the leader has gone. */
  readonly successionShift?: number;
  /** The ticks that it takes to keep the promise in `hardState`. */
  readonly earlierPromiseTicks?: number;
  /**
   * Until this replica has seen a term, it campaigns after every heartbeat period instead of after
   * an election timeout. Set it for one founder of a group, so that votes are not split.
   */
  readonly isFirstCandidate?: boolean;
  /** How many entries a learner may lack when it is promoted. */
  readonly catchupMargin: number;
}
