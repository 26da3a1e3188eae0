// The initial scan of a feed with the option INITIAL. Each group walks through its keys in the
// order of their ids, one step per log record, and makes an event for each key of the feed.
//
// Such an event has the present value and is ordered with the changes of its key, so it does not
// matter whether clients write a key before or after its turn. Keys with higher ids than the walk's
// last one were created later, and have had their events.

import assert from 'node:assert/strict';
import { rangesOf, type SlotRange, slotsIn } from '../base/slot-ranges.js';
import type { Feed, InitialScan } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { gapItem, isFilled, scannedItem } from './items.js';
import { keyEventItem, typeName } from './key-event.js';
import { feedLimits } from './limits.js';
import { mayHaveValue, readValue } from './values.js';

/** The scan leaves most of the outbox to the changes, which cannot wait. */
const outboxShare = 1 / 32;

/** The cost of skipping a key that the scan does not report. Reporting a key costs 1. */
const passingCost = 1 / 8;

/** The largest number of keys that one step looks at. */
export function passedKeysMax(): number {
  return feedLimits.scannedKeys / passingCost;
}

/**
 * The scan pauses while slots are being handed over, because it is not yet known who has to scan
 * them: this group if they come back, and otherwise the target of the move.
 */
export function canScan({ feeds, slotMoves }: Keyspace, feed: Feed): boolean {
  if (feed.progress.scans.length === 0 || slotMoves.outgoing.length > 0) return false;
  return !feed.isOverflowing && !isFilled(feeds, feed, outboxShare);
}

function currentScanOf({ progress }: Feed): InitialScan {
  const [scan] = progress.scans;
  assert(scan !== undefined, 'Only a feed with an unfinished scan is scanned');
  return scan;
}

/**
 * The keys of the next step, and the id at which that step ends. `scanSome` ends the step earlier
 * if their values are large.
 */
export function nextKeys(keyspace: Keyspace, feed: Feed): { entries: number[]; endId: number } {
  const { db } = feed.definition;
  const { slots, afterId, lastId } = currentScanOf(feed);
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
    const keyCost = isWanted ? 1 : passingCost;
    // Each 4 KiB of a long name cost as much as a reported key.
    const nameCost = name.length >> 12;
    left -= keyCost + nameCost;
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
    // A value may have been read up to the limit before it turned out to be too large.
    const wasTooLarge = isRead && after === undefined;
    leftBytes -= wasTooLarge ? feedLimits.valueBytes : item.length;
    if (leftBytes > 0) continue;
    afterId = keys.entries.id(entry);
    break;
  }
  const scan = currentScanOf(feed);
  const later = progress.scans.slice(1);
  const isDone = afterId >= scan.lastId;
  if (isDone) items.push(scannedItem(scan.slots, timeMs));
  const scans = isDone ? later : [{ ...scan, afterId }, ...later];
  keyspace.feeds.update(feed, { scans });
  // Appending cannot be undone, so it comes after everything that may fail.
  for (const item of items) outbox.append(item);
}

export function withoutSlots(all: readonly SlotRange[], some: readonly SlotRange[]): SlotRange[] {
  const isLeft = slotsIn(all);
  for (const [first, last] of some) isLeft.fill(0, first, last + 1);
  return rangesOf(isLeft);
}
