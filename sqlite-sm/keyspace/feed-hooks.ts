// What commands, slot moves and two-phase commits tell the change feeds (feeds/README.md).

import type { Buffer } from 'node:buffer';
import type { ErrorReply, Reply } from '../../resp/internal.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { KeyCapture } from '../memory/keys.js';
import type { BulkChange } from './bulk-change.js';
import type { FieldCapture } from './containers/collection-data.js';
import type { IncomingMove } from './group-state/slot-moves.js';

/** `KeyChanges.capture`, which is set while a write is executed. */
export interface RunningCapture extends KeyCapture {
  /** Undefined if no feed wants the fields of this collection. */
  fieldsOf(collection: number): FieldCapture | undefined;
  /** The running write removes this key because a coordinator has found it expired. */
  expectExpiry(db: number, name: Buffer): void;
  onBulkChange(change: BulkChange): void;
}

/** A row of the command table. Its full type depends on the keyspace, which imports this file. */
interface Command {
  readonly name: string;
}

export interface CaptureHooks {
  /** Calls `run`, which executes a write, and notes its changes. Calls nest. */
  record(command: Command, args: readonly Buffer[], run: () => Reply): Reply;
  /** Makes events of the changes since the last call, as far as they were not undone. */
  endRecord(timeMs: number): void;
}

/** Implemented by feeds/moved-feeds.ts and feeds/refusals.ts. */
export interface ShardingHooks {
  onHandOver(): void;
  onSlotsTaken(move: IncomingMove, feeds: Buffer | undefined): void;
  onSlotsLeft(slots: readonly SlotRange[]): void;
  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined;
}
