// What goes with slots to another group: the definitions, the rest of the initial scans, what a
// moved stream has received, and the last item that the target's events have to wait for.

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

/** A gap in the events of these slots has to precede the target's events. */
export function onHandOver({ feeds, stampMs }: Keyspace): void {
  for (const feed of feeds.all) endOverflow(feed, stampMs);
}

/** After the hand-over of these slots. */
export function packFeeds({ feeds }: Keyspace, slots: readonly SlotRange[]): Buffer {
  const moved = feeds.all.map(({ definition, progress, outbox }): MovedFeed => {
    const { source, scans, received } = progress;
    const pending = scans.flatMap((scan) => scan.slots);
    const unscanned = withoutSlots(slots, withoutSlots(slots, pending));
    const lastNumber = outbox.count > 0 ? outbox.last : 0;
    return { definition, source, lastNumber, unscanned, received };
  });
  return Buffer.from(JSON.stringify(moved));
}

/** The last step of finishing a move, because appended items cannot be undone. */
export function takeFeeds(
  keyspace: Keyspace,
  move: IncomingMove,
  packed: Buffer | undefined,
): void {
  const { feeds, numbers, stampMs } = keyspace;
  const given = JSON.parse(String(packed ?? '[]')) as MovedFeed[];
  if (given.length + feeds.all.length === 0) return;
  const isMoved = slotsIn(move.slots);
  const occasion = `${move.slots[0]} ${move.number} ${numbers.last} ${stampMs}`;
  feeds.replace(given.map((moved) => feeds.find(moved.definition.id) ?? newFeed(moved, occasion)));
  for (const [at, { definition, source, lastNumber, unscanned, received }] of given.entries()) {
    const feed = feeds.all[at]!;
    if (isMoved[streamSlotOf(definition)] === 1) feeds.update(feed, { received });
    // The keys have got their ids since the move began.
    const scan = { slots: unscanned, afterId: move.number, lastId: numbers.last };
    if (unscanned.length > 0) feeds.update(feed, { scans: [...feed.progress.scans, scan] });
    if (lastNumber > 0) feed.outbox.append(afterItem(source, lastNumber, stampMs));
  }
}

function newFeed({ definition, source, received }: MovedFeed, occasion: string): Feed {
  const own = `move-${hash('sha256', `${source} ${occasion}`).slice(0, 16)}`;
  const progress = { source: own, scans: [], received, problem: '' };
  return { definition, outbox: new Outbox(), progress, isOverflowing: false };
}

/** Another group has taken these slots, and scans them if this one has not. */
export function leaveSlots({ feeds }: Keyspace, slots: readonly SlotRange[]): void {
  for (const feed of feeds.all) {
    const scans = feed.progress.scans
      .map((scan) => ({ ...scan, slots: withoutSlots(scan.slots, slots) }))
      .filter((scan) => scan.slots.length > 0);
    feeds.update(feed, { scans });
  }
}
