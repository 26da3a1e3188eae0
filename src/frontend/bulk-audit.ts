// Puts flushes, swaps and dropped indexes into the audit trail. `holt history` says when they
// happened, but only the port of the client knows who sent them.

import { isErrorReply, type Reply } from '../../resp/internal.js';
import type { PendingCommand, ScriptActions } from '../link/index.js';
import { cutArguments } from '../statistics/index.js';
import { textOf } from './access.js';
import type { Session } from './connection/session.js';
import type { Transaction } from './connection/transaction.js';
import type { AuditRecord, ServerContext } from './server-context.js';

type Context = Pick<ServerContext, 'cluster'>;

type Call = ScriptActions['calls'][number];

const bulkCommands: ReadonlySet<string> = new Set([
  'flushall',
  'flushdb',
  'swapdb',
  'function|flush',
  'ft.dropindex',
  'ft.drop',
]);

export function isBulkCommand(name: string): boolean {
  return bulkCommands.has(name);
}

/** Writes the line when `pending` is answered. */
export function auditBulkCommand(
  context: Context,
  session: Session,
  pending: PendingCommand,
  args: readonly Buffer[],
): void {
  const record = recordOf(session, { database: session.database, args });
  whenAnswered(pending, (reply) => context.cluster.audit({ ...record, outcome: outcomeOf(reply) }));
}

export function auditBulkTransaction(
  context: Context,
  session: Session,
  pending: PendingCommand,
  { names, dataCommands }: Transaction,
): void {
  const audited = dataCommands.flatMap(({ db, args }, at) =>
    isBulkCommand(names[at]!) ? [{ at, record: recordOf(session, { database: db, args }) }] : [],
  );
  whenAnswered(pending, (reply) => {
    // Neither replies nor an error: a watched key has changed, and nothing ran.
    if (!Array.isArray(reply) && !isErrorReply(reply)) return;
    for (const { at, record } of audited) {
      const outcome = outcomeOf(Array.isArray(reply) ? (reply[at] ?? null) : reply);
      context.cluster.audit({ ...record, within: 'transaction', outcome });
    }
  });
}

/** `calls` have taken effect. */
export function auditBulkScript(context: Context, session: Session, calls: readonly Call[]): void {
  for (const call of calls) {
    context.cluster.audit({ ...recordOf(session, call), within: 'script', outcome: 'OK' });
  }
}

function recordOf(
  { userName, address }: Session,
  { database, args }: Call,
): Omit<AuditRecord, 'outcome'> {
  const words = cutArguments(args).map(String);
  const first = words[0]!.toUpperCase();
  const name = first.startsWith('FUNCTION') ? ['FUNCTION', 'FLUSH'] : [first];
  const by = { user: textOf(userName), address };
  return { audit: name.join(' '), arguments: words.slice(name.length), database, ...by };
}

function whenAnswered(pending: PendingCommand, tell: (reply: Reply) => void): void {
  const { onAnswered } = pending;
  pending.onAnswered = () => {
    onAnswered?.();
    tell(pending.reply ?? null);
  };
}

function outcomeOf(reply: Reply): string {
  return isErrorReply(reply) ? reply.text : 'OK';
}
