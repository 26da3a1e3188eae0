// The waits that a proxy has registered with a group. `src/group/sessions/link-waits.ts` has the
// leader's end.
//
// While a wait is delegated, only the leader may log its command. A delegation ends with one reply,
// whose number is that of the wait plus `waitNumberBase`: what the command has taken, or null after
// a recall. Like the reply to a command, it is not lost with the leader.

import { nullArrayReply, type Reply } from '../../resp/internal.js';
import { waitNumberBase } from '../../sqlite-sm/internal.js';
import { uncertainReply } from './error-replies.js';
import {
  delegatedDetail,
  leaveFrame,
  noTouchDetail,
  trackingDetail,
  waitFrame,
} from './messages.js';
import type { PendingCommand } from './pending-command.js';

interface Delegation {
  readonly pending: PendingCommand;
  isRecalled: boolean;
}

export class SentWaits {
  /** The records of their commands, by the number of the wait, in the order of arrival. */
  readonly records = new Map<number, Buffer>();
  readonly #delegations = new Map<number, Delegation>();

  get isAnyDelegated(): boolean {
    return this.#delegations.size > 0;
  }

  add(number: number, record: Buffer, pending: PendingCommand | undefined): void {
    this.records.set(number, record);
    if (pending !== undefined) this.#delegations.set(number, { pending, isRecalled: false });
  }

  /** Returns whether there was such a wait. */
  remove(number: number): boolean {
    this.#delegations.delete(number);
    return this.records.delete(number);
  }

  frameOf(number: number): Buffer {
    const pending = this.#delegations.get(number)?.pending;
    let detail = pending === undefined ? 0 : delegatedDetail;
    if (pending?.isNoTouch === true) detail |= noTouchDetail;
    if (pending?.connection.session.tracking !== undefined) detail |= trackingDetail;
    return waitFrame(number, this.records.get(number)!, detail);
  }

  /** Returns the frame to send, unless the wait is not delegated or was recalled before. */
  recall(number: number): Buffer | undefined {
    const delegation = this.#delegations.get(number);
    if (delegation === undefined || delegation.isRecalled) return undefined;
    delegation.isRecalled = true;
    return leaveFrame(number, delegatedDetail);
  }

  /** By the number of the reply. */
  pendingOf(number: number): PendingCommand | undefined {
    return this.#delegations.get(number - waitNumberBase)?.pending;
  }

  /** Ends the delegation that a reply with this number answers. */
  end(number: number): PendingCommand | undefined {
    const pending = this.pendingOf(number);
    this.#delegations.delete(number - waitNumberBase);
    return pending;
  }

  /** The numbers of the replies that recalls wait for. */
  get recalled(): number[] {
    const recalled = [...this.#delegations].filter(([, { isRecalled }]) => isRecalled);
    return recalled.map(([number]) => waitNumberBase + number);
  }

  /**
   * The replies that follow from a new link. `kept` is undefined if the group has forgotten the
   * session. `mayDelegate`: whether the new leader takes delegations.
   */
  repliesAtOpen(
    kept: ReadonlyMap<number, Reply> | undefined,
    mayDelegate: boolean,
  ): (readonly [number, Reply])[] {
    const replies = [...(kept ?? [])].filter(([number]) => number >= waitNumberBase);
    for (const [wait, { isRecalled }] of this.#delegations) {
      const number = waitNumberBase + wait;
      if (kept === undefined) replies.push([number, uncertainReply]);
      else if (kept.has(number)) continue;
      else if (isRecalled || !mayDelegate) replies.push([number, nullArrayReply]);
    }
    return replies;
  }
}
