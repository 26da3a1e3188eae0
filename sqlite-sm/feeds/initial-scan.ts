// INITIAL: each group walks its keys by id, a slice per log record, and makes an event of each.
//
// Such an event has the present value and is ordered with the changes of its key, so it does not
// matter whether clients write a key before or after its turn. Keys with higher ids than the walk's
// last one were created later, and have had their events.

import { rangesOf, type SlotRange, slotsIn } from '../base/slot-ranges.js';
import type { Feed } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { gapItem, isFilled, scannedItem } from './items.js';
import { keyEventItem, typeName } from './key-event.js';
import { feedLimits } from './limits.js';
import { mayHaveValue, readValue } from './values.js';

/** The scan leaves most of the outbox to the changes, which cannot wait. */
const outboxShare = 1 / 32;

/** Passing a key costs much less than reporting it. */
const passingCost = 1 / 8;

/** A step looks at so many keys at most. */
export function passedKeysMax(): number {
  return feedLimits.scannedKeys / passingCost;
}

/** Slots that are being handed over may come back, or else the target scans them. */
export function canScan({ feeds, slotMoves }: Keyspace, feed: Feed): boolean {
  if (feed.progress.scans.length === 0 || slotMoves.outgoing.length > 0) return false;
  return !feed.isOverflowing && !isFilled(feeds, feed, outboxShare);
}

/** The keys that the next step reports at most, and the id at which it ends then. */
export function nextKeys(keyspace: Keyspace, feed: Feed): { entries: number[]; endId: number } {
  const { db } = feed.definition;
  const { slots, afterId, lastId } = feed.progress.scans[0]!;
  const keys = keyspace.databases.all[db]!;
  const isScanned = slotsIn(slots);
  const entries: number[] = [];
  let endId = lastId;
  let left = feedLimits.scannedKeys;
  keys.orders.walkById(afterId, (entry) => {
    const id = keys.entries.id(entry);
    if (id > lastId) return false;
    const name = keys.blocks.name(entry);
    const isWanted =
      isScanned[keys.slot(entry)] === 1 && keyspace.feeds.matching(db, name).includes(feed);
    if (isWanted) entries.push(entry);
    left -= (isWanted ? 1 : passingCost) + (name.length >> 12);
    if (left <= 0) endId = id;
    return left > 0;
  });
  return { entries, endId };
}

export function scanSome(keyspace: Keyspace, feed: Feed): void {
  if (!canScan(keyspace, feed)) return;
  const { definition, progress, outbox } = feed;
  const keys = keyspace.databases.all[definition.db]!;
  const timeMs = keyspace.stampMs;
  const items: string[] = [];
  const next = nextKeys(keyspace, feed);
  let afterId = next.endId;
  let leftBytes = feedLimits.scannedBytes;
  for (const entry of next.entries) {
    if (keys.blocks.view(entry).nameLength > feedLimits.keyBytes) {
      items.push(gapItem('overflow', timeMs));
      continue;
    }
    const isRead = definition.wantsNew && mayHaveValue(keys, entry);
    const after = isRead ? readValue(keyspace, keys, entry) : undefined;
    const item = keyEventItem(definition, 'initial', {
      key: keys.blocks.name(entry).toString('latin1'),
      type: typeName(keyspace, keys.type(entry)),
      op: 'create',
      timeMs,
      expiry: keys.expiry(entry),
      isPartial: false,
      before: null,
      after,
    });
    items.push(item);
    leftBytes -= isRead && after === undefined ? feedLimits.valueBytes : item.length;
    if (leftBytes > 0) continue;
    afterId = keys.entries.id(entry);
    break;
  }
  const [scan, ...later] = progress.scans;
  const isDone = afterId >= scan!.lastId;
  if (isDone) items.push(scannedItem(scan!.slots, timeMs));
  keyspace.feeds.update(feed, { scans: isDone ? later : [{ ...scan!, afterId }, ...later] });
  for (const item of items) outbox.append(item);
}

export function withoutSlots(all: readonly SlotRange[], some: readonly SlotRange[]): SlotRange[] {
  const isLeft = slotsIn(all);
  for (const [first, last] of some) isLeft.fill(0, first, last + 1);
  return rangesOf(isLeft);
}
