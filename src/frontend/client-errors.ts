// Errors that only a frontend gives. Those that groups give too are in `src/link/error-replies.ts`.

import { errorReply, type Reply } from '../../resp/internal.js';

export const notAuthenticated = errorReply('NOAUTH Authentication required.');
export const userIsGoneReply = errorReply('NOPERM The user of this connection was removed');
export const notInMultiReply = errorReply('ERR Command not allowed inside a transaction');
/** From a replica that waits to be added, or was removed. */
export const notMemberReply = errorReply(
  'CLUSTERDOWN This server is not a member of its cluster: ' +
    'ask another one. `holt cluster status` shows who takes part',
);
export const saveInProgressReply = errorReply('ERR Background save already in progress');

/** What the user may do would be longer than the rest of the log. */
export const tooManyRulesReply = errorReply(
  'ERR this user has too many rules to run scripts: use fewer selectors, or fewer patterns',
);

/** Redis' text, with up to 128 bytes of the name and of all arguments together. */
export function unknownCommand(args: readonly Buffer[]): Reply {
  const textMax = 128;
  const name = args[0]!.toString('utf8', 0, textMax);
  let preview = '';
  for (const arg of args.slice(1)) {
    if (preview.length >= textMax) break;
    preview += `'${arg.toString('utf8', 0, textMax - preview.length)}' `;
  }
  return errorReply(`ERR unknown command '${name}', with args beginning with: ${preview}`);
}

export function notWhileListening(commandName: string): Reply {
  return errorReply(
    `ERR Can't execute '${commandName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / ` +
      'RESET are allowed in this context',
  );
}

export const noStateReply = errorReply('ERR a proxy has no state of its own: ask a replica');
export const noGroupReply = errorReply(
  'ERR a base port belongs to no group: ask at the port of a replica',
);

/** The commands within a batch are not checked against the rules of users. */
export const limitedImporter = errorReply('NOPERM An import needs a user with ~* &* +@all');
