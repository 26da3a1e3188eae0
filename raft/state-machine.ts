// The interface of a state machine that Raft replicates.

import type { EntryKind, LogIndex, Term } from './core/index.js';

/** An entry that is on the disks of a majority, and of this replica. */
export interface CommittedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** The leader's clock, milliseconds since the epoch: the only time that `apply` may use. */
  readonly stamp: number;
  readonly payload: Buffer;
}

export interface StateMachine {
  /** The last entry applied. At a start, the last one that the state already includes. */
  readonly appliedIndex: LogIndex;
  /**
   * The machine does not read the payloads of entries up to here any more, so their memory is
   * reused. `appliedIndex`, unless the machine goes on reading them after `apply`.
   */
  readonly flushedIndex: LogIndex;
  /**
   * Entries up to here are in files of the machine's own, from which a restart goes on. The log
   * must keep those above. Default `flushedIndex`.
   */
  readonly savedIndex?: LogIndex;
  /** Stamp of the last entry applied, in milliseconds since the epoch. */
  readonly lastStamp: number;
  /**
   * The machine is still applying earlier entries and takes no more until
   * `RaftNode.resumeApplying`. Omit it when `apply` has finished all work when it returns.
   */
  readonly isBusy?: boolean;
  /**
   * The entry that the machine does not take, because it ended the process before, or should not
   * have taken. The replica goes on voting and storing, and its leader sends a snapshot that is
   * beyond the entry as soon as there is one. When the machine takes the entry after all,
   * `RaftNode.resumeApplying` has to follow.
   */
  readonly heldIndex?: LogIndex | undefined;
  /**
   * The state is lost, and no snapshot here can replace it. Nothing is applied until the leader has
   * sent one that reaches `heldIndex`, which must be set, and not below the base of the log.
   */
  readonly awaitsSnapshot?: boolean;
  /**
   * Whether applying the entry may block the loop for longer than some milliseconds. The other
   * replicas are then told first that it is committed, so that all of them execute it at the same
   * time. Omit it when every command may.
   */
  mayTakeLong?(entry: CommittedEntry): boolean;
  /**
   * @internal Called before the next entry is applied, possibly several times. False: the machine
   * is not ready for it until `RaftNode.resumeApplying`, but can be read. `entryAt` returns the
   * committed entries that are in memory.
   */
  prepare?(entryAt: (index: LogIndex) => CommittedEntry | undefined): boolean;
  /**
   * Reads the state into memory, interleaved with other work, once at the start. Nothing is applied
   * or read until `done`, but the replica already takes part in its group; the indexes are known
   * before. Omit it when the state is there from the start.
   */
  loadState?(done: (error: Error | undefined) => void): void;
  /**
   * Applies the entry: in index order, exactly once, with the same result on every replica.
   *
   * `contexts` are those that were passed to this replica's `reserve` with each command of the
   * entry, in order; undefined on a replica that did not propose it. An exception ends the process.
   */
  apply(entry: CommittedEntry, contexts: readonly unknown[] | undefined): void;
  /**
   * Writes the state into files in `directory`, which exists and is empty, while entries go on
   * being applied. `written` gets the last entry that the files include. The machine need not make
   * anything durable: Raft syncs the files, and computes the checksums that the machine did not.
   */
  writeSnapshot(
    directory: string,
    done: (error: Error | undefined, written: WrittenSnapshot | undefined) => void,
  ): void;
  /**
   * @internal As `writeSnapshot`, for a snapshot that nobody has asked for. It may lack the latest
   * entries, if that lets it begin sooner.
   */
  writeRecentSnapshot?: StateMachine['writeSnapshot'];
  /**
   * Replaces the state with that of a directory that `writeSnapshot` filled. Nothing is applied or
   * read until `done`; afterwards `appliedIndex`, `lastStamp` … are those of the snapshot. The
   * directory is not changed.
   */
  readSnapshot(directory: string, done: (error: Error | undefined) => void): void;
}

export interface WrittenSnapshot extends SnapshotEnd {
  /**
   * Checksums by file name, for files that the machine summed while it wrote them. They are not
   * read again, and damage by the disk shows when they are verified. Default: none.
   */
  readonly sums?: ReadonlyMap<string, FileSum>;
}

/** Size and checksum of a file, by which it can be verified later. */
export interface FileSum {
  readonly byteLength: number;
  /** CRC-32 as zlib's. */
  readonly crc32: number;
}

/** The last entry whose effects are in a snapshot. */
export interface SnapshotEnd {
  readonly index: LogIndex;
  readonly term: Term;
  /** Milliseconds since the epoch. */
  readonly stamp: number;
}
