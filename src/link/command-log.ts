// How a frontend hands commands to groups.

import type { ErrorReply } from '../../resp/internal.js';
import type { Command, DecodedCommand, Shortage } from '../../sqlite-sm/internal.js';
import type { PendingCommand, PendingRead } from './pending-command.js';
import type { WriteLimits } from './write-limits.js';

/** A record that writes itself to where it is appended, so that it is copied only once. */
export interface OutgoingRecord {
  /** Without the permissions. */
  readonly byteLength: number;
  /** The lowest apply version that can execute it. */
  readonly applyVersion: number;
  /** What its scripts may do. Undefined: everything. */
  readonly permissions?: Buffer | undefined;
  /** `shortage` is for its scripts, if it has any. */
  write(target: Buffer, offset: number, shortage: Shortage): void;
}

/** All methods may be called only in the turn in which the slot was routed here. */
export interface CommandLog {
  readonly writeLimits: WriteLimits;
  /** Whether the group that owns the slot can execute commands of this apply version. */
  hasVersion(version: number, slot: number): boolean;
  appendCommand(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    permissions: Buffer | undefined,
  ): void;
  appendRecord(pending: PendingCommand, record: OutgoingRecord): void;
  requestRead(pending: PendingRead): void;
}

/** Why a group cannot take a request now. A slot handover is waited for like an election. */
export type Delay = 'election' | 'overload' | 'backpressure';

/** A replica on the caller's thread. Its admission checks come before each append. */
export interface LocalReplica extends CommandLog {
  /** It leads its group and takes writes. */
  readonly isServing: boolean;
  readonly appliedIndex: number;
  delayOf(isWrite: boolean, changesAllKeys: boolean): Delay | undefined;
  /** `refusalOf` may take long for this command, and others need a turn first. As `overload`. */
  postponesCheckOf(command: Command): boolean;
  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined;
  /** The refusal for a transaction that may need more memory or disk space. */
  readonly refusalOfGrowth: ErrorReply | undefined;
  /** The last check of a transaction, because it may make a dry run or raise the apply version. */
  refusalOfTransaction(transaction: {
    readonly dataCommands: readonly DecodedCommand[];
  }): ErrorReply | undefined;
  /** Raises the apply version of the group. Appending does that too. */
  useVersion(version: number): void;
}
