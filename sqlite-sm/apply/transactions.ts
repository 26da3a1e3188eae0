// Runs the commands of a transaction, unless a watched key has changed or a condition fails.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  nullArrayReply,
  packedReplyLength,
  type Reply,
} from '../../resp/internal.js';
import { beyondBudget } from '../base/budget.js';
import { type DecodedTransaction, readKind, writeKind } from '../base/command-codec.js';
import { keptReplyBytesMax } from '../keyspace/group-state/proxy-sessions.js';
import { meetsCondition } from '../keyspace/key-conditions.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { type CommandRunner, withPlainArguments } from './command-runner.js';
import { expireDueCommand } from './internal-commands/expire-due.js';
import { replyBytes, replyTooLong } from './replies.js';
import { TransactionAllowances } from './transaction-allowances.js';

/** How many of its commands a transaction has run. */
export interface TransactionProgress {
  readonly done: number;
  readonly count: number;
}

/** The commands of a transaction, with the reply at the end. Between two there may be a pause. */
export type Steps = Generator<TransactionProgress, Reply>;

const expireDueArgs = [Buffer.from(expireDueCommand.name)];

/**
 * When the replies are longer than `replyBytesMax`, the reads behind are left out. `isOnlyKept`:
 * no client waits here, so they are also left out when the replies are too long to be kept.
 */
export function* transact(
  runner: CommandRunner,
  keyspace: Keyspace,
  transaction: DecodedTransaction,
  stamp: number,
  replyBytesMax: number,
  isOnlyKept = false,
): Steps {
  for (const watched of transaction.watched) {
    const verdict = isAsExpected(runner, keyspace, watched, stamp);
    if (verdict !== true) return verdict === false ? nullArrayReply : verdict;
  }
  const { budget } = keyspace;
  const allowances = new TransactionAllowances(keyspace, transaction.commands);
  const count = transaction.commands.length;
  const replies: Reply[] = [];
  let bytesLeft = replyBytesMax;
  let keptBytesLeft = isOnlyKept ? keptReplyBytesMax : Number.POSITIVE_INFINITY;
  for (const [at, command] of transaction.commands.entries()) {
    // Nothing can make them shorter again.
    if (keptBytesLeft < 0) {
      runner.isReplyLocal = true;
      if (command.kind === readKind) continue;
      replies.length = 0;
    }
    budget.left = allowances.of(at);
    if (budget.isSpent) {
      replies.push(beyondBudget);
      continue;
    }
    if (command.kind === readKind && bytesLeft <= 0) {
      replies.push(replyTooLong);
      continue;
    }
    const reply = runner.execute(withPlainArguments(command), stamp);
    bytesLeft -= measure(keyspace, reply);
    const given = bytesLeft > 0 ? reply : replyTooLong;
    if (isOnlyKept) keptBytesLeft -= packedReplyLength(given, 2);
    replies.push(given);
    if (at + 1 < count) yield { done: at + 1, count };
  }
  return replies;
}

function isAsExpected(
  runner: CommandRunner,
  keyspace: Keyspace,
  { db, name, version, condition }: DecodedTransaction['watched'][number],
  stamp: number,
): boolean | ErrorReply {
  keyspace.enter(db, stamp, stamp);
  if (condition !== undefined) return meetsCondition(keyspace, name, condition);
  if (keyspace.readVersion(name) !== version) return false;
  if (!keyspace.hasDueElements(name)) return true;
  // When they are deleted, the key has another version, and the next try may succeed.
  runner.execute({ kind: writeKind, db, args: expireDueArgs }, stamp);
  return false;
}

function measure(keyspace: Keyspace, reply: Reply): number {
  return keyspace.features.packedReplyLimit ? packedReplyLength(reply, 1) : replyBytes(reply);
}
