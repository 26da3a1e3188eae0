// The replies to blocking commands that a leader has logged on behalf of a proxy
// (docs/decisions/requests.md#blocking-commands).
//
// Such a record has the proxy's session and the number of the wait, plus `waitNumberBase`. The
// leader may log it several times, and it runs until it finds something. That reply is kept, so
// later copies do nothing, and the proxy can get it from the next leader.

import { isErrorReply, type Reply } from '../../../resp/internal.js';
import { keptLength } from './kept-replies.js';

/** Above all numbers of commands. In a log only with the feature `delegatedWaits`. */
export const waitNumberBase = 2 ** 52;

/** Whether a blocking command with this reply has taken something. */
export function isServed(reply: Reply): boolean {
  if (reply === null || isErrorReply(reply)) return false;
  return typeof reply !== 'object' || !('kind' in reply) || reply.kind !== 'nullArray';
}

export class ServedWaits {
  /** The sum of their `keptLength`. */
  byteLength = 0;
  /** In the order in which they were served, which is also the order in which the proxy hears. */
  readonly replies = new Map<number, Reply>();

  add(number: number, reply: Reply, length = keptLength(reply)): void {
    this.replies.set(number, reply);
    this.byteLength += length;
  }

  /** Forgets this reply and all earlier ones. Returns false if it is not kept. */
  forget(confirmed: number): boolean {
    if (!this.replies.has(confirmed)) return false;
    for (const [number, reply] of this.replies) {
      this.replies.delete(number);
      this.byteLength -= keptLength(reply);
      if (number === confirmed) break;
    }
    return true;
  }
}
