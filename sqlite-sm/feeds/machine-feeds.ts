// The change feeds of a state machine, as its owner sees them.

import type { Buffer } from 'node:buffer';
import type { ErrorReply } from '../../resp/internal.js';
import type { NamedKey } from '../base/named-key.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { Command } from '../keyspace/command-api/table.js';
import type { Feed } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { FeedCapture } from './capture.js';
import { canScan } from './initial-scan.js';
import { outboxLimit } from './items.js';
import { leaveSlots, onHandOver, packFeeds, takeFeeds } from './moved-feeds.js';
import { isRefusing, refusalOfKeys, refusalOfWrite } from './refusals.js';
import { type FeedReport, feedReportOf } from './statistics.js';
import { type FeedStatus, feedStatuses } from './status.js';

/** `onFailure` is told of a bug that has cost the feeds some events. */
export function attachFeeds(keyspace: Keyspace, onFailure: (error: unknown) => void): void {
  keyspace.feeds.attach(new FeedCapture(keyspace, onFailure), {
    onHandOver: () => onHandOver(keyspace),
    onSlotsTaken: (move, feeds) => takeFeeds(keyspace, move, feeds),
    onSlotsLeft: (slots) => leaveSlots(keyspace, slots),
    refusalOf: (command: Command, db, args) => refusalOfWrite(keyspace.feeds, command, db, args),
  });
}

export class MachineFeeds {
  /** Whether `refusalOf` may refuse anything, as of the last applied entry. */
  mayRefuse = false;
  readonly #state: { readonly keyspace: Keyspace };

  constructor(state: { readonly keyspace: Keyspace }) {
    this.#state = state;
  }

  /** The feeds are replicated state, so the caller must not change them. */
  get all(): readonly Feed[] {
    return this.#state.keyspace.feeds.all;
  }

  get statuses(): FeedStatus[] {
    return feedStatuses(this.#state.keyspace);
  }

  /** Whether any feed reports the changes of this key. */
  reports({ db, name }: NamedKey): boolean {
    return this.#state.keyspace.feeds.matching(db, name).length > 0;
  }

  /**
   * A group without slots takes no part in dropping a feed, so it may still have feeds that no
   * longer exist. Such a group reports only the feeds that have a backlog.
   */
  statisticsAt(nowMs: number): FeedReport[] {
    const { ownedSlots } = this.#state.keyspace;
    return this.statuses
      .filter(({ backlog }) => backlog > 0 || ownedSlots.ranges.length > 0)
      .map((status) => feedReportOf(status, nowMs));
  }

  /** The share of the feed's outbox that is in use. */
  fillOf(feed: Feed): number {
    return feed.outbox.byteLength / outboxLimit(this.#state.keyspace.feeds, feed);
  }

  /** Whether `feedArgs.scan` would do something. */
  canScan(feed: Feed): boolean {
    return canScan(this.#state.keyspace, feed);
  }

  onApplied(): void {
    const { feeds } = this.#state.keyspace;
    this.mayRefuse = feeds.all.some((feed) => isRefusing(feeds, feed));
  }

  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    if (!this.mayRefuse) return undefined;
    return refusalOfWrite(this.#state.keyspace.feeds, command, db, args);
  }

  /** For a write that runs in another group, on copies of these keys. */
  refusalOfKeys(keys: readonly NamedKey[]): ErrorReply | undefined {
    return this.mayRefuse ? refusalOfKeys(this.#state.keyspace.feeds, keys) : undefined;
  }

  /** The state of the feeds that goes to the target group after these slots were handed over. */
  pack(slots: readonly SlotRange[]): Buffer {
    return packFeeds(this.#state.keyspace, slots);
  }
}
