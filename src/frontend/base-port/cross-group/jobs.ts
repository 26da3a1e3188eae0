// A client's command or transaction over several groups, as a transaction, and the way back from
// the replies of that to the client's.

import { isErrorReply, okReply, type Reply } from '../../../../resp/internal.js';
import {
  commandKeys,
  type DecodedCommand,
  type DecodedTransaction,
  isOfImporter,
  transactionKind,
} from '../../../../sqlite-sm/internal.js';
import { commandOf, type PendingCommand } from '../../../link/index.js';
import type { CrossGroupTransaction } from '../../../transactions/index.js';
import { streamPartsOf } from '../stream-parts.js';

export interface Job {
  readonly pending: PendingCommand;
  /** The client's. It is filled after `reserve`, and read at the end of the turn. */
  readonly record: Buffer;
  /** When the client sent it, on the monotonic clock. */
  readonly startedMs: number;
  /** From this time on, on the monotonic clock, it is not tried again. */
  untilMs: number;
  /** How often it was deferred, and how often that was because of other transactions. */
  tries: number;
  conflicts: number;
  /** How often it read keys that changed meanwhile. */
  readTries: number;
  /** With others it was refused, so it is tried alone. */
  isAlone: boolean;
  /** As in `History`. */
  copiesKeys: boolean;
}

export interface Asked extends CrossGroupTransaction {
  /** `replies`: one for each command, a null array or an error. */
  replyOf(replies: Reply): Reply;
}

/** The keys that its commands name. */
export function keyCountOf(record: DecodedCommand | DecodedTransaction): number {
  const commands = record.kind === transactionKind ? record.commands : [record];
  return commands.reduce((sum, call) => sum + commandKeys(commandOf(call), call.args).length, 0);
}

export function argumentCountOf(record: DecodedCommand | DecodedTransaction): number {
  const commands = record.kind === transactionKind ? record.commands : [record];
  return commands.reduce((sum, { args }) => sum + args.length, 0);
}

const msetName = Buffer.from('mset');

export function askedBy(record: DecodedCommand | DecodedTransaction): Asked {
  if (record.kind === transactionKind) {
    const [first] = record.commands;
    const abortsOnError = first !== undefined && isOfImporter(commandOf(first));
    return { ...record, abortsOnError, replyOf: (replies) => replies };
  }
  const streams = streamPartsOf(record);
  if (streams !== undefined) return { watched: [], ...streams };
  const { kind, db, args, permissions } = record;
  if (commandOf(record).name !== 'msetnx' || args.length % 2 === 0) {
    const replyOf = (replies: Reply): Reply => (Array.isArray(replies) ? replies[0] : replies);
    return { watched: [], commands: [record], permissions, replyOf };
  }
  // A key that does not exist has the version 0, so no value has to travel.
  const names = args.filter((_, at) => at % 2 === 1);
  return {
    watched: names.map((name) => ({ db, name, version: 0 })),
    commands: [{ kind, db, args: [msetName, ...args.slice(1)] }],
    replyOf: (replies) => {
      if (!Array.isArray(replies)) return isErrorReply(replies) ? replies : 0;
      return replies[0] === okReply ? 1 : replies[0];
    },
  };
}
