import {
  type ErrorReply,
  errorReply,
  isBulks,
  type Reply,
  type TaggedReply,
} from '../../resp/internal.js';
import { featuresAt } from '../base/versions.js';

/**
 * Bytes of the replies of one transaction. Beyond it only its writes go on, and are answered with
 * an error: a transaction of a megabyte may ask for a terabyte.
 */
export const transactionReplyBytesMax = 100 * 1024 * 1024;
/** Without the feature `packedReplyLimit`. */
const releasedReplyBytesMax = 256 * 1024 * 1024;

export function replyBytesMaxAt(applyVersion: number): number {
  return featuresAt(applyVersion).packedReplyLimit
    ? transactionReplyBytesMax
    : releasedReplyBytesMax;
}

export function internalError(commandName: string): ErrorReply {
  return errorReply(`ERR internal error in '${commandName}' command`);
}

/** Only for reads outside the log, whose replies no other replica has to match. */
export function localFailure(commandName: string): ErrorReply {
  return errorReply(
    `ERR this server lacks a file or resource for the '${commandName}' command: see its log`,
  );
}

/** Likewise only for reads outside the log. */
export const beyondMemory = errorReply(
  'OOM This command reads more data than fits into the memory of the server. Read it in parts',
);

/** A group does not know commands that its members have not agreed on. */
export function notAgreed(commandName: string): Reply {
  return errorReply(`ERR unknown command '${commandName}'`);
}

export const disguisedWrite = errorReply('ERR internal error: a write was logged as a read');

export const replyTooLong = errorReply(
  'ERR the replies of the transaction are too long: the command took effect if it is a write',
);

/** Counts only bulk strings, because they make a reply long. */
export function replyBytes(reply: Reply): number {
  if (typeof reply === 'string') return reply.length;
  if (reply instanceof Uint8Array) return reply.length;
  if (isBulks(reply)) return reply.as === 'set' ? 0 : reply.textBytes;
  let sum = 0;
  if (Array.isArray(reply)) {
    for (const element of reply as readonly Reply[]) sum += replyBytes(element);
  } else if (typeof reply === 'object' && reply !== null && 'kind' in reply) {
    // Release 0.1.0 does not count the words in the map of LCS, and its replicas must cut where
    // this one does.
    for (const part of pairsOf(reply).flat()) if (part instanceof Uint8Array) sum += part.length;
  }
  return sum;
}

function pairsOf(reply: TaggedReply): readonly (readonly [Reply, Reply])[] {
  if (reply.kind === 'map' || reply.kind === 'pairMap') return reply.entries;
  return reply.kind === 'pairs' ? reply.pairs : [];
}
