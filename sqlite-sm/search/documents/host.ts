import type { Buffer } from 'node:buffer';
import type { ErrorReply, Reply } from '../../../resp/internal.js';
import type { ColdData } from '../../base/cold-data.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

/** The state machine, as its search engine uses it. */
export interface SearchHost {
  /** Another one after a snapshot was installed. */
  readonly keyspace: Keyspace;
  /** False while the state is being replaced, and after a failure or `close`. */
  readonly isReadable: boolean;
  /** @internal */
  readonly appliedIndex: number;
  readonly isMidEntry: boolean;
  /** Between two records the state is whole, even in the middle of an entry. */
  readonly isMidTransaction: boolean;
  /** The time up to which keys have expired. */
  readonly stampMs: number;
  readonly ownedSlots: readonly SlotRange[];
  /** As in `IndexView`. */
  readonly isHidden: ((slot: number) => boolean) | undefined;
  /** Writes that need more memory are refused. */
  readonly isMemoryFull: boolean;
  /** @internal Of the whole server. */
  readonly memory: { readonly neededBytes: number; readonly limitBytes: number };
  /** Indexes count against the memory of the server, but not against `maxmemory`. */
  setIndexBytes(bytes: number): void;
  /** As `StateReader.readTransaction`. Undefined: it needs a newer stamp. */
  readTransaction(record: Buffer, nowMs: number): Reply | undefined;
  /** @internal What `readTransaction` would read from the disk. */
  coldDataOf?(record: Buffer): readonly ColdData[];
  /** Reading a value has failed, so the machine must stop. Returns the error for its owner. */
  fail(error: unknown): Error;
}

/** Ends a whole request with this reply. */
export class Abort extends Error {
  readonly reply: ErrorReply;

  constructor(reply: ErrorReply) {
    super(reply.text);
    this.reply = reply;
  }
}
