// The replicated state of change feeds (feeds/README.md).
//
// Every group with slots has the same definitions, because they change only by two-phase commit and
// come along with moved slots. The progress and the outbox of a feed belong to one group.

import type { Buffer } from 'node:buffer';
import { PrefixTree } from '../../base/prefix-tree.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import { stagedKeyPrefix } from '../../base/staged-keys.js';
import type { Undo } from '../../memory/undo.js';
import type { FeedRow } from '../../storage/disk/feed-tables.js';
import type { CaptureHooks, ShardingHooks } from '../feed-hooks.js';
import { Outbox } from './feed-outbox.js';

/** Names are latin1. Its JSON is in logs and in live.db, so the names of its members stay. */
export interface FeedDefinition {
  /** Names an incarnation. Each creation and each restore gives another one. */
  readonly id: string;
  readonly db: number;
  /** Also the key of its stream. */
  readonly name: string;
  /** None of them begins with another one. */
  readonly prefixes: readonly string[];
  /** Empty for all events. */
  readonly events: readonly string[];
  readonly wantsOld: boolean;
  readonly wantsNew: boolean;
  /** 0 for no limit. */
  readonly maxLength: number;
  readonly maxAgeMs: number;
  readonly isInitial: boolean;
  readonly refusesWrites: boolean;
}

/** What is left of the walk through the keys that existed before the feed. */
export interface InitialScan {
  readonly slots: readonly SlotRange[];
  readonly afterId: number;
  readonly lastId: number;
}

/** What the stream has received. It is current only in the group that owns the stream's slot. */
export interface Received {
  /** Of the last event. */
  readonly seq: number;
  /** By source: the number of its last item. */
  readonly numbers: Readonly<Record<string, number>>;
  /** The stream's last id and count of added entries, by which a replaced stream is noticed. */
  readonly lastId: string;
  readonly addedCount: number;
  readonly gaps: number;
  /** The slots whose existing keys have not all come yet. */
  readonly unscanned: readonly SlotRange[];
  /** Unless it is empty, the next event is preceded by a gap with this reason. */
  readonly dueGap: '' | 'restored' | 'recreated';
}

/** Never changed in place. Its JSON is in live.db too. */
export interface FeedProgress {
  /** Names this group to the stream. The number of a removed group could be used again. */
  readonly source: string;
  readonly scans: readonly InitialScan[];
  readonly received: Received;
  /** Why the last attempt to deliver has failed; empty after a success. */
  readonly problem: string;
}

export interface Feed {
  readonly definition: FeedDefinition;
  readonly outbox: Outbox;
  progress: FeedProgress;
  /** Events are being dropped, until the outbox has space for a gap and what follows it. */
  isOverflowing: boolean;
}

/** The feeds of one database. */
interface Matcher {
  readonly byPrefix: PrefixTree<Feed>;
  readonly streams: Set<string>;
}

export class FeedCatalog {
  /** In the order of their creation. Each change makes a new list. */
  all: readonly Feed[] = [];
  /** Undefined without feeds, so that commands do nothing for them. */
  capture: CaptureHooks | undefined;
  /** Undefined in a scratch keyspace. */
  sharding: ShardingHooks | undefined;
  readonly #undo: Undo;
  #hooks: CaptureHooks | undefined;
  #matchers: (Matcher | undefined)[] = [];

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  attach(hooks: CaptureHooks, sharding: ShardingHooks): void {
    this.sharding = sharding;
    this.#hooks = hooks;
    this.#use(this.all);
  }

  find(id: string): Feed | undefined {
    return this.all.find(({ definition }) => definition.id === id);
  }

  /** A quick test of the key from `start` up to `end`. If it fails, no feed is `matching`. */
  mayMatch(db: number, bytes: Uint8Array, start = 0, end = bytes.length): boolean {
    return this.#matchers[db]?.byPrefix.covers(bytes, start, end) === true;
  }

  /** The feeds that report changes of this key. No feed reports the stream of a feed. */
  matching(db: number, key: Buffer, name = key.toString('latin1')): Feed[] {
    const matcher = this.#matchers[db];
    const feeds: Feed[] = [];
    if (matcher?.streams.has(name) === false && !name.startsWith(stagedKeyPrefix)) {
      matcher.byPrefix.visit(key, (feed) => feeds.push(feed));
    }
    return feeds;
  }

  replace(feeds: readonly Feed[]): void {
    const before = this.all;
    this.#undo.pushUndo(() => this.#use(before));
    this.#use(feeds);
  }

  update(feed: Feed, changes: Partial<FeedProgress>): void {
    const { progress } = feed;
    this.#undo.pushUndo(() => Object.assign(feed, { progress }));
    feed.progress = { ...progress, ...changes };
  }

  /** For the next write-back. */
  takeRows(): FeedRow[] {
    return this.all.map((feed) => {
      const { first, last } = feed.outbox;
      const items = feed.outbox.takeUnsaved();
      return { id: feed.definition.id, state: stateOf(feed), first, last, items };
    });
  }

  load(rows: readonly FeedRow[]): void {
    this.#use(rows.map(feedOf));
  }

  #use(feeds: readonly Feed[]): void {
    this.all = feeds;
    this.capture = feeds.length > 0 ? this.#hooks : undefined;
    this.#matchers = [];
    for (const feed of feeds) {
      const { db, name, prefixes } = feed.definition;
      this.#matchers[db] ??= { byPrefix: new PrefixTree(), streams: new Set() };
      this.#matchers[db].streams.add(name);
      for (const prefix of prefixes) this.#matchers[db].byPrefix.add(prefix, feed);
    }
  }
}

/** All but the outbox, for live.db and the digest. */
export function stateOf({ definition, progress, isOverflowing }: Feed): string {
  return JSON.stringify({ definition, progress, isOverflowing });
}

export function feedOf({ state, first, items }: FeedRow): Feed {
  const { definition, progress, isOverflowing } = JSON.parse(state) as Omit<Feed, 'outbox'>;
  return { definition, outbox: new Outbox(first, items), progress, isOverflowing };
}
