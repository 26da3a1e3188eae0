// Commands that are answered when their work in the background has ended.

import { errorReply, type Reply } from '../../../resp/internal.js';
import type { ServerContext } from '../server-context.js';
import type { Blocking } from './table.js';

const goesOn = errorReply('UNCERTAIN The command is still under way');

/**
 * Blocks until there is an outcome, also if the replica loses its leadership meanwhile. `underWay`
 * is the reply when the wait ends before that.
 */
export function untilOutcome(outcome: () => Reply | undefined, underWay: Reply): Blocking {
  return {
    isDone: () => outcome() !== undefined,
    reply: () => {
      const reply = outcome();
      return reply === undefined ? underWay : reply;
    },
    timeoutMs: 0,
    outlivesLeadership: true,
  };
}

/** The message of a rejection becomes an error reply. */
export function whenSettled<Value>(
  context: Pick<ServerContext, 'blocked'>,
  promise: Promise<Value>,
  replyTo: (value: Value) => Reply,
  onOutcome?: (reply: Reply) => void,
): Blocking {
  let outcome: Reply | undefined;
  void promise
    .then(replyTo, ({ message }: Error) => errorReply(`ERR ${message}`))
    .then((reply) => {
      outcome = reply;
      onOutcome?.(reply);
      context.blocked.check();
    });
  return untilOutcome(() => outcome, goesOn);
}
