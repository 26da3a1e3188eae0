// The Raft side of a replica, as the dispatcher sees it. A proxy has another implementation.

import type { ErrorReply } from '../../resp/index.js';
import type { Command, DecodedCommand } from '../../sqlite-sm/index.js';
import type { PendingCommand, PendingRead, ReplyTarget } from '../link/index.js';
import type { Session } from './connection/session.js';

/** A command that several groups carry out, each a part of it. */
export interface SpreadCommand {
  readonly parts: readonly { readonly slot: number; readonly args: Buffer[] }[];
  /** Returns what receives the replies of the parts. It answers `whole` when it has all. */
  readonly gather: (whole: PendingCommand) => Gathering;
}

export interface Gathering extends ReplyTarget {
  /** In the order of the parts. */
  add(part: PendingCommand): void;
}

/** An error when the command cannot be split, or is wrong as a whole. */
export type SpreadOf = (command: Command, args: readonly Buffer[]) => SpreadCommand | ErrorReply;

/** Commands that came after release 0.1.0 exist for a group when all its members know them. */
export interface CommandVersions {
  /** Whether commands of this `applyVersion` may be given for keys of a slot. */
  has(version: number, slot: number): boolean;
  /** Called before a command of this `applyVersion` comes into the log. */
  use(version: number): void;
  /** Whether the group is at this version already. Omitted: whenever it `has` it. */
  isInUse?(version: number): boolean;
  /**
   * Called at the leader before a transaction with scripts comes into the log. Returns an error if
   * the group's apply version would let it run for too long.
   */
  refusalOfScripts?(transaction: {
    readonly dataCommands: readonly DecodedCommand[];
  }): ErrorReply | undefined;
}

/** For a log whose members all know every command. */
export const allVersions: CommandVersions = { has: () => true, use: () => {} };

export interface CommandLog {
  /** Whether commands are taken here. */
  readonly isServing: boolean;
  /** Whether reads are taken here although another replica leads. */
  readonly servesFollowerReads: boolean;
  /**
   * Answers to reads come all at once, even when their client takes none, so there may only be few.
   */
  readonly cannotPark?: true;
  /** The last entry applied here. */
  readonly appliedIndex: number;
  /** Bytes of commands taken and not applied yet. */
  readonly pendingBytes: number;
  /** Reserves room in the open entry. Returns the offset in `batchBuffer`. */
  reserve(byteLength: number, context: PendingCommand): number;
  readonly batchBuffer: Buffer;
  /** As in `RaftNode`. Omitted: records do not stay together, so none can refer to another. */
  offsetOfNext?(byteLength: number): number | undefined;
  /**
   * Whether a command for the slot could overtake the unanswered writes of its client, because they
   * take different ways. EXEC counts as a write. Omitted: there is one way.
   */
  wouldOvertake?(session: Session, slot: number, isWrite: boolean): boolean;
  /** Whether a read stays behind the unanswered reads of its client. Omitted: it does. */
  admitsRead?(session: Session, slot: number, keys: readonly Buffer[]): boolean;
  /** Only while `isServing` or `servesFollowerReads`. */
  requestRead(context: PendingRead): void;
}
