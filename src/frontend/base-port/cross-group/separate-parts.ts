// Commands over several groups whose parts are sent separately, without two-phase commit.

import { type ErrorReply, isErrorReply, okReply, type Reply } from '../../../../resp/internal.js';
import { type DecodedCommand, readKind, slotOf } from '../../../../sqlite-sm/internal.js';
import {
  commandOf,
  encodedCommand,
  frameKind,
  type GroupLink,
  PendingCommand,
  slotNotServedReply,
  type WatchedKey,
  WatchRead,
} from '../../../link/index.js';
import type { SpreadOf } from '../../routing-policy.js';
import { StandIn } from './stand-in.js';

/** The link is open, or opens now. Undefined when no group owns the slot. */
type LinkTo = (slot: number) => GroupLink | undefined;

/** Sends the parts (src/transactions/spread.ts) as the dispatcher does. An error if none. */
export function sendParts(
  pending: PendingCommand,
  command: DecodedCommand,
  { spreadOf, linkTo }: { readonly spreadOf: SpreadOf; readonly linkTo: LinkTo },
  done: (reply: Reply) => void,
): ErrorReply | undefined {
  const spread = spreadOf(commandOf(command), command.args);
  if ('kind' in spread) return spread;
  if (spread.parts.some(({ slot }) => linkTo(slot) === undefined)) return slotNotServedReply;
  const whole = new PendingCommand(new StandIn(pending.connection, done));
  whole.isWrite = pending.isWrite;
  const gathering = spread.gather(whole);
  const kind = command.kind === readKind ? frameKind.read : frameKind.command;
  for (const { slot, args } of spread.parts) {
    const part = new PendingCommand(gathering, pending.database, slot);
    part.tracked = pending.tracked;
    gathering.add(part);
    linkTo(slot)!.send(kind, encodedCommand(command.kind, command.db, args), part);
  }
  return undefined;
}

/**
 * Versions need not be of one moment, because EXEC fails if one of them has changed since. Returns
 * the reply when no group is asked.
 */
export function watchInGroups(
  whole: WatchRead,
  linkTo: LinkTo,
  done: (reply: Reply) => void,
): Reply | undefined {
  const byLink = new Map<GroupLink, WatchedKey[]>();
  for (const key of whole.watched) {
    const link = linkTo(slotOf(key.db, key.name));
    if (link === undefined) return slotNotServedReply;
    if (!byLink.has(link)) byLink.set(link, []);
    byLink.get(link)!.push(key);
  }
  if (byLink.size === 0) return okReply;
  const replies: Reply[] = [];
  const target = new StandIn(whole.connection, (reply) => {
    if (replies.push(reply) === byLink.size) done(replies.find(isErrorReply) ?? okReply);
  });
  for (const [link, keys] of byLink) {
    const { db, name } = keys[0]!;
    link.requestRead(new WatchRead(target, db, slotOf(db, name), [], keys));
  }
  return undefined;
}
