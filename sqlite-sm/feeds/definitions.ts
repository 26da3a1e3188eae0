// Creates and drops feeds in one group, and gives them new incarnations after a restore.

import { Buffer } from 'node:buffer';
import { errorReply, errors, okReply, type Reply } from '../../resp/internal.js';
import { slotCount, slotOf } from '../base/slot.js';
import type { Feed, FeedDefinition, Received } from '../keyspace/group-state/feed-catalog.js';
import { Outbox } from '../keyspace/group-state/feed-outbox.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { streamType } from '../types/stream/stream.js';
import { idMin } from '../types/stream/stream-ids.js';
import { scannedItem } from './items.js';
import { feedLimits } from './limits.js';

export type FeedChange =
  | { readonly kind: 'create'; readonly definition: FeedDefinition }
  | { readonly kind: 'drop'; readonly db: number; readonly name: string }
  | { readonly kind: 'restore'; readonly feeds: readonly RestoredFeed[] };

export interface RestoredFeed extends Pick<Received, 'seq' | 'gaps'> {
  readonly definition: FeedDefinition;
  readonly needsScan: boolean;
}

export const noSuchFeed = errorReply('ERR No such feed in this database');
const feedExists = errorReply('ERR A feed with this name already exists');

/**
 * A client's change runs in a two-phase commit that has locked all slots. A change that has passed
 * the dry run must not be refused at the commit: the other groups would still make it, and the
 * groups would then have different feeds.
 */
export function changeFeeds(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { feeds } = keyspace;
  const change = JSON.parse(String(args[1])) as FeedChange;
  if (change.kind === 'restore') {
    feeds.replace(change.feeds.map((restored) => startFeed(keyspace, restored, 'restored')));
    return okReply;
  }
  const { db, name } = change.kind === 'create' ? change.definition : change;
  const known = feeds.all.find(
    ({ definition }) => definition.db === db && definition.name === name,
  );
  if (change.kind === 'create') return known ? feedExists : create(keyspace, change.definition);
  if (known === undefined) return noSuchFeed;
  feeds.replace(feeds.all.filter((feed) => feed !== known));
  return okReply;
}

function create(keyspace: Keyspace, definition: FeedDefinition): Reply {
  const { feeds } = keyspace;
  if (feeds.all.length >= feedLimits.feeds) {
    return errorReply(`ERR There can be at most ${feedLimits.feeds} feeds`);
  }
  keyspace.select(definition.db);
  const key = streamKeyOf(definition);
  const exists = ownsStream(keyspace, definition) && keyspace.findLive(key) >= 0;
  const stream = exists ? keyspace.read(key, streamType) : undefined;
  if (stream === null) return errors.wrongType;
  const start = { definition, seq: 0, gaps: 0, needsScan: definition.isInitial };
  // A stream that has had entries may belong to a dropped feed with this name. Its readers have
  // missed the changes since the drop, so the new feed begins with a gap.
  const dueGap = stream !== undefined && stream.lastId > idMin ? 'recreated' : '';
  feeds.replace([...feeds.all, startFeed(keyspace, start, dueGap)]);
  return okReply;
}

function startFeed(keyspace: Keyspace, start: RestoredFeed, dueGap: Received['dueGap']): Feed {
  const { definition, seq, gaps, needsScan } = start;
  const slots = keyspace.ownedSlots.ranges;
  const unscanned = needsScan ? [[0, slotCount - 1] as const] : [];
  const received = { seq, numbers: {}, lastId: idMin, addedCount: 0, gaps, unscanned, dueGap };
  const scans = needsScan ? [{ slots, afterId: 0, lastId: keyspace.numbers.last }] : [];
  const outbox = new Outbox();
  // Only a delivery writes the gap to the stream. This item has no effect of its own, but causes a
  // delivery even if no key changes.
  if (dueGap !== '') outbox.append(scannedItem([], keyspace.stampMs));
  // The stream needs a unique name for each source. No other group owns this group's first slot.
  const progress = { source: `slot-${slots[0]?.[0]}`, scans, received, problem: '' };
  return { definition, outbox, progress, isOverflowing: false };
}

export function streamKeyOf({ name }: FeedDefinition): Buffer {
  return Buffer.from(name, 'latin1');
}

export function streamSlotOf(definition: FeedDefinition): number {
  return slotOf(definition.db, streamKeyOf(definition));
}

export function ownsStream({ ownedSlots }: Keyspace, definition: FeedDefinition): boolean {
  return ownedSlots.has(streamSlotOf(definition));
}
