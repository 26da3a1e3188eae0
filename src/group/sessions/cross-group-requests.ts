// What a link at the leader of a group needs for commands over several groups.

import type { Reply } from '../../../resp/index.js';
import {
  type CommandNumbers,
  type DecodedTransaction,
  type NamedKey,
  slotOf,
  usedKeys,
  writeKind,
} from '../../../sqlite-sm/index.js';
import type { LockedSlots } from '../../cluster/index.js';
import {
  type Author,
  commandOf,
  FrameError,
  type ReplyTarget,
  TransactionRead,
} from '../../link/index.js';

/** A frame that the rounds answer. */
export interface CrossGroupCall {
  readonly body: Buffer;
  /** What is not decided when it closes is never decided: the proxy asks on its next link. */
  readonly link: Pick<ReplyTarget, 'isClosed' | 'destroy'>;
  /** Of a request whose client tracks keys. */
  readonly author?: Author | undefined;
  numbers(): CommandNumbers;
  /** The caller makes sure that links are flushed. */
  answer(reply: Reply): void;
}

export interface CrossGroupHandler {
  /** `isLong`: a round has held slots for so long that a link must not wait for it. */
  readonly held: LockedSlots & { readonly isLong: boolean };
  /** As in `RoundWork`. */
  lastChangeOf(keys: readonly NamedKey[], nowMs: number): number;
  /** From a proxy to the crossing group. Both throw `FrameError` when the body is not valid. */
  onRequest(call: CrossGroupCall): void;
  /** From the leader of another group. */
  onMessage(call: CrossGroupCall): void;
}

/** The part of one group in a read over several (../../frontend/base-port/cross-group/moment-reads.ts). */
export class MomentRead extends TransactionRead {
  number = 0;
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
