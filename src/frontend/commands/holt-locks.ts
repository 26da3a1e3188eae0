// HOLT LOANS: for `holt cluster free-slots`, at the ports of replicas.

import { errors, okReply, type Reply } from '../../../resp/internal.js';
import { auditOf } from '../audit.js';
import { noGroupReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { parseCount } from './numbers.js';
import { type Blocking, lowerCase } from './table.js';
import { whenSettled } from './when-settled.js';

export const locksHelp = [
  'LOANS LIST',
  '    Return the slots that this group has locked for commands over several groups, as JSON.',
  'LOANS DECISION <group> <loan>',
  '    Return what this replica has stored about a loan of that group, or an empty string.',
  'LOANS RELEASE <loan> [<decision>]',
  '    End a loan whose crossing group is lost. Use `holt cluster free-slots` instead.',
];

export function runLocks(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Reply | Blocking {
  const locks = context.replica?.locks;
  if (locks === undefined) return noGroupReply;
  const action = lowerCase(args[2]!);
  if (action === 'list' && args.length === 3) return Buffer.from(JSON.stringify(locks.list()));
  if (action === 'decision' && args.length === 5) {
    const [group, lock] = [parseCount(args[3]!), parseCount(args[4]!)];
    if (group === undefined || lock === undefined) return errors.notInteger;
    return whenSettled(
      context,
      locks.decision(group, lock),
      (release) => release ?? Buffer.alloc(0),
    );
  }
  if (action === 'release' && (args.length === 4 || args.length === 5)) {
    const lock = parseCount(args[3]!);
    if (lock === undefined) return errors.notInteger;
    const audit = auditOf(context, session, args.slice(0, 4));
    const released = locks.release(lock, args[4] && Buffer.from(args[4]));
    return whenSettled(context, released, () => okReply, audit);
  }
  return errors.syntax;
}
