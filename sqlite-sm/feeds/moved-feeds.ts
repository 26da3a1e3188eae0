// What goes with slots to another group: the definitions, the rest of the initial scans, what a
// moved stream has received, and the last item that the target's events have to wait for.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { hash } from 'node:crypto';
import { type SlotRange, slotsIn } from '../base/slot-ranges.js';
import type { Feed, FeedDefinition, Received } from '../keyspace/group-state/feed-catalog.js';
import { Outbox } from '../keyspace/group-state/feed-outbox.js';
import type { IncomingMove } from '../keyspace/group-state/slot-moves.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { streamSlotOf } from './definitions.js';
import { withoutSlots } from './initial-scan.js';
import { afterItem, endOverflow } from './items.js';

/** Its JSON is in logs, so the names of its members stay. */
interface MovedFeed {
  readonly definition: FeedDefinition;
  readonly source: string;
  /** 0 if all items of the source are delivered. */
  readonly lastNumber: number;
  readonly unscanned: readonly SlotRange[];
  readonly received: Received;
}

/**
 * Appends the gap of each overflowing feed now. The target's events wait only for the items that
 * exist at the hand-over, so they could overtake a gap that is appended later.
 */
export function onHandOver({ feeds, stampMs }: Keyspace): void {
  for (const feed of feeds.all) endOverflow(feed, stampMs);
}

/** Called in the source group after it has handed over these slots. `takeFeeds` gets the result. */
export function packFeeds({ feeds }: Keyspace, slots: readonly SlotRange[]): Buffer {
  const moved = feeds.all.map(({ definition, progress, outbox }): MovedFeed => {
    const { source, scans, received } = progress;
    const pending = scans.flatMap((scan) => scan.slots);
    const scanned = withoutSlots(slots, pending);
    const unscanned = withoutSlots(slots, scanned);
    const lastNumber = outbox.count > 0 ? outbox.last : 0;
    return { definition, source, lastNumber, unscanned, received };
  });
  return Buffer.from(JSON.stringify(moved));
}

/**
 * Called in the target group. It must be the last step of finishing a move: it appends items to
 * outboxes, which could not be undone if a later step failed.
 */
export function takeFeeds(
  keyspace: Keyspace,
  move: IncomingMove,
  packed: Buffer | undefined,
): void {
  const { feeds, numbers, stampMs } = keyspace;
  const given = JSON.parse(String(packed ?? '[]')) as MovedFeed[];
  if (given.length + feeds.all.length === 0) return;
  const isMoved = slotsIn(move.slots);
  // Identifies this move, in the same way on all replicas.
  const occasion = `${move.slots[0]} ${move.number} ${numbers.last} ${stampMs}`;
  feeds.replace(given.map((moved) => feeds.find(moved.definition.id) ?? newFeed(moved, occasion)));
  for (const [at, { definition, source, lastNumber, unscanned, received }] of given.entries()) {
    const feed = feeds.all[at];
    assert(feed !== undefined, 'The catalog has one feed for each moved feed, in the same order');
    if (isMoved[streamSlotOf(definition)] === 1) feeds.update(feed, { received });
    // The moved keys got new ids in this group, all of which were drawn after the move's number.
    const scan = { slots: unscanned, afterId: move.number, lastId: numbers.last };
    if (unscanned.length > 0) feeds.update(feed, { scans: [...feed.progress.scans, scan] });
    if (lastNumber > 0) feed.outbox.append(afterItem(source, lastNumber, stampMs));
  }
}

/**
 * For a feed that this group does not have yet. Its items are numbered from 1, so it needs a source
 * name that the stream has never seen. Otherwise the stream would drop them as repeats.
 */
function newFeed({ definition, source, received }: MovedFeed, occasion: string): Feed {
  const digest = hash('sha256', `${source} ${occasion}`);
  const ownSource = `move-${digest.slice(0, 16)}`;
  const progress = { source: ownSource, scans: [], received, problem: '' };
  return { definition, outbox: new Outbox(), progress, isOverflowing: false };
}

/** Removes slots from this group's initial scans. The group that has taken them scans them. */
export function leaveSlots({ feeds }: Keyspace, slots: readonly SlotRange[]): void {
  for (const feed of feeds.all) {
    const scans = feed.progress.scans
      .map((scan) => ({ ...scan, slots: withoutSlots(scan.slots, slots) }))
      .filter((scan) => scan.slots.length > 0);
    feeds.update(feed, { scans });
  }
}
