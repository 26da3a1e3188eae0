// The words of the Raft paper as types: what replicas send to each other and what they agree on.
//
// Nothing here has behaviour. Messages are plain data, so that a test can write one down, the
// simulator can delay it, and `raft/net/` can encode it.

/** 40 lower-case hexadecimal digits, random, never reused. Doubles as the Redis Cluster node id. */
export type ReplicaId = string;

/** Raft's logical clock. Starts at 0 (no election yet), never decreases on one replica. */
export type Term = number;

/** Position in the log. The first entry has index 1; 0 stands for "before the log". */
export type LogIndex = number;

/**
 * - `noop`: appended by every new leader (Raft §5.4.2), and whenever the state machine's clock must
 *   move without a command.
 * - `command`: a batch of the state machine's commands, opaque to Raft.
 * - `configuration`: a `Configuration`, in effect from the moment the entry is appended.
 */
export type EntryKind = 'noop' | 'command' | 'configuration';

/** The members. Voters count for quorums; learners only receive the log. */
export interface Configuration {
  readonly voters: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
}

/** An entry without its payload, which stays outside the core. */
export interface EntryHead {
  readonly term: Term;
  /** Payload bytes, for flow control. */
  readonly byteLength: number;
  /**
   * For a configuration entry: what takes effect when the entry is appended (dissertation §4.1).
   */
  readonly configuration?: Configuration;
}

/** The state that must survive a crash, besides the log (Raft figure 2: currentTerm, votedFor). */
export interface HardState {
  readonly term: Term;
  readonly votedFor: ReplicaId | undefined;
  /**
   * @internal The length of the promises that this replica makes for a leader's lease, if it makes
   * any. After a restart with a lower election timeout, it must still keep the last one.
   */
  readonly promiseMs?: number;
}

interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  /** The sender's term; in a pre-vote and a granted pre-vote reply, the term campaigned for. */
  readonly term: Term;
}

/** Would you vote for me in `term`? Changes no replica's state (Raft dissertation §9.6). */
export interface PreVote extends Envelope {
  readonly kind: 'preVote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

export interface PreVoteReply extends Envelope {
  readonly kind: 'preVoteReply';
  readonly granted: boolean;
}

export interface Vote extends Envelope {
  readonly kind: 'vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * The leader itself asked for this campaign: voters skip leader stickiness (dissertation §3.10).
   */
  readonly isTransfer: boolean;
}

export interface VoteReply extends Envelope {
  readonly kind: 'voteReply';
  readonly granted: boolean;
}

/** Entries `prevIndex + 1` … `prevIndex + entries.length`. Without entries it is a probe. */
export interface Append extends Envelope {
  readonly kind: 'append';
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly commit: LogIndex;
  readonly entries: readonly EntryHead[];
}

export interface AppendReply extends Envelope {
  readonly kind: 'appendReply';
  readonly rejected: boolean;
  /**
   * Accepted: the follower's log is durable and equal to the leader's up to this index. Rejected:
   * the `prevIndex` of the append.
   */
  readonly index: LogIndex;
  /**
   * Rejected: where the leader may look next, the largest index ≤ prevIndex whose term ≤ prevTerm.
   * Accepted: received up to here, though perhaps not durable yet.
   */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
  /** Where this log ends on disk. */
  readonly lastIndex: LogIndex;
  /**
   * Rises with every start of the sender. It distinguishes a log that lost its end from an old
   * message.
   */
  readonly incarnation: number;
}

export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** Never beyond what the follower has acknowledged to this leader. */
  readonly commit: LogIndex;
  /** The latest ReadIndex round. */
  readonly round: number;
  /** @internal The leader reads on a lease, and asks the follower not to elect another for now. */
  readonly asksPromise?: true;
}

/** The memory that the states of a server need, in bytes. */
export interface MemoryUse {
  /** The most that all states there may need together; above 0. */
  readonly limitBytes: number;
  readonly neededBytes: number;
  /** The part of `neededBytes` that the state of this group needs. */
  readonly groupBytes: number;
  /** The owner's limit for the state of this group, packed into a number; left out: none. */
  readonly groupLimit?: number;
}

/** How far a member is behind, and how much more its disk can take. */
export interface BacklogReport {
  /** Undefined while it cannot apply entries, as during the installation of a snapshot. */
  readonly appliedIndex: LogIndex | undefined;
  /** How fast its log may grow. It may be infinite. */
  readonly logBytesPerSecond: number;
  /** `low`: the data does not fit. `full`: it stores no commands at all. */
  readonly disk: 'ok' | 'low' | 'full';
}

/** A fault of its host because of which a replica should not lead. */
export type Ailment = 'stalled-disk' | 'slow-disk' | 'bad-link';

export interface HeartbeatReply extends Envelope {
  readonly kind: 'heartbeatReply';
  readonly round: number;
  /**
   * The sender's state machine lacks much of the log, so another replica should lead. Earlier
   * releases do not tell.
   */
  readonly isBehind?: true;
  /** The memory of the sender's server. The core ignores it, and release 0.1.0 does not send it. */
  readonly memory?: MemoryUse;
  /** The entry that the sender cannot apply. The core ignores it, and release 0.1.0 has none. */
  readonly heldIndex?: LogIndex;
  /** @internal The core ignores it, and releases before 0.24.0 do not send it. */
  readonly backlog?: BacklogReport;
  /**
   * @internal The sender elects no other leader for this long after the heartbeat was sent.
   * Releases before 0.24.0 promise nothing.
   */
  readonly promiseMs?: number;
  /** @internal The core ignores it, and releases before 0.24.0 do not send it. */
  readonly ailment?: Ailment;
  /** @internal The messages of the leader are often late. The core ignores this too. */
  readonly hasBadLink?: true;
}

/** Campaign now: the leader hands over (dissertation §3.10). */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeoutNow';
}

/**
 * Up to which index must I have applied to answer reads that arrived before this request? From a
 * follower or learner to its leader (dissertation §6.4).
 */
export interface ReadIndex extends Envelope {
  readonly kind: 'readIndex';
  /** The sender's own number. It rises with each request. */
  readonly sequence: number;
  /** Rises with every start of the sender. An answer for an earlier start is ignored. */
  readonly incarnation: number;
  /** An entry that is appended after the request has to be committed first, for its newer stamp. */
  readonly needsNewerStamp: boolean;
}

/**
 * From a leader that still leads and has committed an entry of its term. Repeats fields of the
 * request.
 */
export interface ReadIndexReply extends Envelope {
  readonly kind: 'readIndexReply';
  readonly sequence: number;
  readonly incarnation: number;
  readonly needsNewerStamp: boolean;
  /** Everything that was acknowledged before the question is at or below this. */
  readonly index: LogIndex;
  /**
   * The leader's clock for stamps, in milliseconds since the epoch. The core has no clock; the loop
   * that sends the message fills it in.
   */
  readonly clockMs: number;
}

export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply;

export type MessageKind = Message['kind'];
