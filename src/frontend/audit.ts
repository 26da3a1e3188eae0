// The audit trail: who changed options, users, members or slots, when, and from where. Each change
// is a line in the server's log, whatever `log-level` is. Refused ones are there, too.

import { isErrorReply, type Reply } from '../../resp/internal.js';
import { cutArguments } from '../statistics/index.js';
import { textOf } from './access.js';
import { lowerCase } from './commands/table.js';
import type { Session } from './connection/session.js';
import { shownArguments } from './redaction.js';
import type { ServerContext } from './server-context.js';

/**
 * Returns a function that writes the line. It is to be called when the outcome is known, also if
 * the client is gone by then.
 */
export function auditOf(
  { cluster }: Pick<ServerContext, 'cluster'>,
  { address, userName }: Session,
  args: readonly Buffer[],
): (reply: Reply) => void {
  const isSetuser = isOfUser(args);
  const words = isSetuser
    ? ['ACL', 'SETUSER', ...shownRules(args)]
    : cutArguments(shownArguments(args)).map(String);
  const commandLength = words[0]!.toLowerCase() === 'holt' ? 3 : 2;
  const command = words.slice(0, commandLength).join(' ').toUpperCase();
  const given = words.slice(commandLength);
  const by = { user: textOf(userName), address };
  return (reply) => {
    if (!isErrorReply(reply)) {
      return cluster.audit({ audit: command, arguments: given, ...by, outcome: 'OK' });
    }
    // A password without its `>` is a mistake: neither the rules nor the error may be shown then.
    const shown = isSetuser ? given.slice(0, 1) : given;
    const outcome = reply.text.replace(/(ACL SETUSER modifier) '.*'(?=: )/gs, '$1');
    cluster.audit({ audit: command, arguments: shown, ...by, outcome });
  };
}

function isOfUser([container, subcommand]: readonly Buffer[]): boolean {
  return lowerCase(container!) === 'acl' && lowerCase(subcommand!) === 'setuser';
}

const rulesMax = 100;
const ruleBytesMax = 128;

/** The user's name, and what it may do. SLOWLOG shows neither, as in Redis. */
function shownRules(args: readonly Buffer[]): string[] {
  const [name, ...rules] = args
    .slice(2, 2 + rulesMax)
    .map((arg) => textOf(arg.toString('latin1', 0, ruleBytesMax)));
  const rest = args.length - 2 - rulesMax;
  return [
    name!,
    ...rules.map((rule) => (/^[<>#!]/.test(rule) ? '(redacted)' : rule)),
    ...(rest > 0 ? [`... (${rest} more arguments)`] : []),
  ];
}
