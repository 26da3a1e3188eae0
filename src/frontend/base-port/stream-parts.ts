// XREAD and XREADGROUP with streams of several groups, as one command for each stream. So each
// group reads its own, and no stream has to be copied to another group.

import { isErrorReply, nullArrayReply, pairMapReply, type Reply } from '../../../resp/internal.js';
import { commandByteLength, commandKeys } from '../../../sqlite-sm/internal.js';
import { commandOf } from '../../link/index.js';
import { type Call, withFewerKeys } from '../../transactions/index.js';

type Streams = readonly (readonly [name: Reply, entries: Reply])[];

export interface StreamParts {
  readonly commands: readonly Call[];
  /** XREADGROUP changes no stream when one of them gives an error. */
  readonly abortsOnError: boolean;
  /** `replies`: one for each command, or an error. */
  replyOf(replies: Reply): Reply;
}

/** Each command repeats the options, and a client chooses how long they are. */
const repeatedBytesMax = 8 * 1024 * 1024;

/** Undefined for other commands, and for one that has to stay whole. */
export function streamPartsOf({ kind, db, args }: Call): StreamParts | undefined {
  const command = commandOf({ kind, args });
  if (command.name !== 'xread' && command.name !== 'xreadgroup') return undefined;
  // With wrong options it has no keys.
  const keys = commandKeys(command, args);
  if (keys.length < 2) return undefined;
  const options = args.slice(0, -2 * keys.length);
  if (commandByteLength(options) * keys.length > repeatedBytesMax) return undefined;
  const argsFor = withFewerKeys(command, args);
  return {
    commands: keys.map((_, place) => ({ kind, db, args: argsFor([place]) })),
    abortsOnError: command.isWrite,
    replyOf: (replies) => (Array.isArray(replies) ? merged(replies, command.isWrite) : replies),
  };
}

function merged(replies: readonly Reply[], isOfGroup: boolean): Reply {
  const streams = replies.flatMap(streamsIn);
  const error = replies.find(isErrorReply);
  // A coordinator of release 0.5.0 commits despite the error. Entries that count as delivered must
  // reach the consumer, so the error has to wait.
  const hasDelivered = isOfGroup && streams.some(([, entries]) => (entries as Reply[]).length > 0);
  if (error !== undefined && !hasDelivered) return error;
  return streams.length === 0 ? nullArrayReply : pairMapReply(streams);
}

function streamsIn(reply: Reply): Streams {
  const isMap =
    typeof reply === 'object' && reply !== null && 'entries' in reply && 'kind' in reply;
  return isMap ? (reply.entries as Streams) : [];
}
