// Gathers the replies to a command that was split among groups without two-phase commit.

import { errorReply, isErrorReply, type Reply } from '../../../resp/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { PendingCommand } from '../../link/index.js';
import { type Spread, spreadOf } from '../../transactions/index.js';
import type { Gathering, SpreadOf } from '../routing-policy.js';
import { StandIn } from './cross-group/stand-in.js';

interface SpreadingOptions {
  readonly view: ClusterView;
  readonly random: () => number;
  /** Answers a client. */
  readonly settle: (pending: PendingCommand, reply: Reply) => void;
}

/** How the dispatcher of a proxy splits commands. */
export function spreading({ view, random, settle }: SpreadingOptions): SpreadOf {
  return (command, args) => {
    const spread = spreadOf(command, args, view, random);
    if ('kind' in spread) return spread;
    const onReplies = (whole: PendingCommand, replies: readonly Reply[]): void =>
      settle(whole, merged(replies, spread, whole.isWrite));
    return { parts: spread.parts, gather: (whole) => gather(whole, spread, onReplies) };
  };
}

/**
 * Collects the replies to the parts of a command, in place of a client, until all have
 * arrived.
 */
function gather(
  whole: PendingCommand,
  spread: Spread,
  onReplies: (whole: PendingCommand, replies: readonly Reply[]) => void,
): Gathering {
  const parts: PendingCommand[] = [];
  const replies: Reply[] = [];
  let left = spread.parts.length;
  const target = new StandIn(whole.connection, (reply, part) => {
    replies[parts.indexOf(part)] = reply;
    left -= 1;
    if (left === 0) onReplies(whole, replies);
  });
  return Object.assign(target, { add: (part: PendingCommand) => parts.push(part) });
}

function merged(replies: readonly Reply[], spread: Spread, isWrite: boolean): Reply {
  const errors = replies.filter(isErrorReply);
  if (errors.length === 0) return spread.merge(replies);
  const uncertain = errors.find(({ text }) => text.startsWith('UNCERTAIN'));
  if (uncertain !== undefined) return uncertain;
  const isWhole = errors.length === replies.length || !isWrite;
  return isWhole
    ? errors[0]!
    : errorReply(`UNCERTAIN Some of the keys were written, and others not: ${errors[0]!.text}`);
}
