// XREAD and XREADGROUP with streams of several groups, as one command for each stream. So each
// group reads its own, and no stream has to be copied to another group.

import { isErrorReply, nullArrayReply, pairMapReply, type Reply } from '../../../resp/internal.js';
import { commandByteLength, commandKeys, ReplyCaps } from '../../../sqlite-sm/internal.js';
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
  const caps = command.replyCaps?.(args);
  // Entries that a group has delivered cannot be left out of the reply afterwards.
  if (caps !== undefined && command.isWrite) return undefined;
  const argsFor = withFewerKeys(command, args);
  return {
    commands: keys.map((_, place) => ({ kind, db, args: argsFor([place]) })),
    abortsOnError: command.isWrite,
    replyOf: (replies) =>
      Array.isArray(replies)
        ? merged(replies, command.isWrite, caps && new ReplyCaps(caps))
        : replies,
  };
}

function merged(replies: readonly Reply[], isOfGroup: boolean, caps: ReplyCaps | undefined): Reply {
  const all = replies.flatMap(streamsIn);
  const streams = caps === undefined ? all : capped(all, caps);
  const error = replies.find(isErrorReply);
  // A coordinator of release 0.5.0 commits despite the error. Entries that count as delivered must
  // reach the consumer, so the error has to wait.
  const hasDelivered = isOfGroup && streams.some(([, entries]) => (entries as Reply[]).length > 0);
  if (error !== undefined && !hasDelivered) return error;
  return streams.length === 0 ? nullArrayReply : pairMapReply(streams);
}

/** Each group has applied MAXCOUNT and MAXSIZE to its own stream only. */
function capped(streams: Streams, caps: ReplyCaps): Streams {
  return streams.flatMap(([name, entries]) => {
    const taken: Reply[] = [];
    for (const entry of entries as (readonly [id: Reply, fields: Buffer[]])[]) {
      if (caps.isReached) break;
      caps.add(entry[1]);
      taken.push(entry);
    }
    return taken.length === 0 ? [] : [[name, taken] as const];
  });
}

function streamsIn(reply: Reply): Streams {
  const isMap =
    typeof reply === 'object' && reply !== null && 'entries' in reply && 'kind' in reply;
  return isMap ? (reply.entries as Streams) : [];
}
