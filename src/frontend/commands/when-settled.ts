// A command that is answered when a promise is settled.

import { errorReply, type Reply } from '../../../resp/index.js';
import type { ServerContext } from '../server-context.js';
import type { Blocking } from './table.js';

const goesOn = errorReply('UNCERTAIN The command is still under way');

/** The message of a rejection becomes an error reply. */
export function whenSettled<Value>(
  context: Pick<ServerContext, 'blocked'>,
  promise: Promise<Value>,
  replyTo: (value: Value) => Reply,
): Blocking {
  let outcome: Reply | undefined;
  void promise
    .then(replyTo, ({ message }: Error) => errorReply(`ERR ${message}`))
    .then((reply) => {
      outcome = reply;
      context.blocked.check();
    });
  return {
    isDone: () => outcome !== undefined,
    reply: () => (outcome === undefined ? goesOn : outcome),
    timeoutMs: 0,
    outlivesLeadership: true,
  };
}
