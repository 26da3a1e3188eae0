// What a link at the leader of a group needs for commands over several groups.

import type { Reply } from '../../../resp/internal.js';
import {
  type CommandNumbers,
  type DecodedTransaction,
  type NamedKey,
  slotOf,
  usedKeys,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import type { LockedSlots } from '../../cluster/index.js';
import {
  type Author,
  commandOf,
  FrameError,
  type ReplyTarget,
  TransactionRead,
} from '../../link/index.js';

/** A frame that the coordinator or the participant answers. */
export interface CrossGroupCall {
  readonly body: Buffer;
  /** A request that is undecided when the link closes is aborted: the proxy resends it. */
  readonly link: Pick<ReplyTarget, 'isClosed' | 'destroy'>;
  /** Of a request whose client tracks keys. */
  readonly author?: Author | undefined;
  numbers(): CommandNumbers;
  /** The caller makes sure that links are flushed. */
  answer(reply: Reply): void;
}

export interface CrossGroupHandler {
  /** `isLong`: a lock has been held for so long that a link must not wait for it. */
  readonly held: LockedSlots & { readonly isLong: boolean };
  /** As in `TwoPhaseWork`. */
  lastChangeOf(keys: readonly NamedKey[], nowMs: number): number;
  /** From a proxy to the coordinator. Both throw `FrameError` when the body is not valid. */
  onRequest(call: CrossGroupCall): void;
  /** From the leader of another group. */
  onMessage(call: CrossGroupCall): void;
}

/**
 * One group's part of a cross-group read (../../frontend/base-port/cross-group/moment-reads.ts).
 */
export class MomentRead extends TransactionRead {
  number = 0;
  /** It is a whole transaction, so the proxy need not know when its keys have changed. */
  isWhole = false;
  readonly keys: readonly NamedKey[];

  constructor(link: ReplyTarget, record: Buffer, { watched, commands }: DecodedTransaction) {
    super(link, 0, 0, record);
    const used = commands.flatMap((call) => usedKeys(commandOf(call), call.db, call.args));
    if (commands.some(({ kind }) => kind === writeKind)) {
      throw new FrameError('a write is sent as a read');
    }
    this.keys = [...watched, ...used];
  }

  override get neededSlots(): readonly number[] {
    return this.keys.map(({ db, name }) => slotOf(db, name));
  }
}
