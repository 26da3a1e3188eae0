// SHUTDOWN stops this server as SIGTERM does. Every acknowledged write is durable already, so SAVE
// and NOSAVE make no difference.

import { errorReply, errors, okReply, type Reply } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import { auditOf } from '../audit.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { type CommandRow, lowerCase } from './table.js';

const nothingToAbort = errorReply('ERR No shutdown in progress.');
const modifiers = ['nosave', 'save', 'now', 'force'];

function shutdown(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const words = new Set(args.slice(1).map(lowerCase));
  if (words.size === 1 && words.has('abort')) return nothingToAbort;
  const isKnown = [...words].every((word) => modifiers.includes(word));
  if (!isKnown || (words.has('save') && words.has('nosave'))) return errors.syntax;
  auditOf(context, session, args)(okReply);
  // As in Redis, clients take a connection that closes without a reply for success.
  session.silentReplies = 1;
  session.isClosing = true;
  context.process.stop();
  return okReply;
}

export const shutdownCommand: CommandRow = {
  name: 'shutdown',
  arity: -1,
  arguments: [
    arg.oneOfTokens('save-selector', ['NOSAVE', 'SAVE'], arg.optional),
    ...['NOW', 'FORCE', 'ABORT'].map((word) =>
      arg.token(word, { since: '7.0.0', ...arg.optional }),
    ),
  ],
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy'],
  since: '1.0.0',
  summary: 'Hand over the leaderships of this server, and stop it.',
  complexity: 'O(1)',
  isBarrier: true,
  run: shutdown,
};
