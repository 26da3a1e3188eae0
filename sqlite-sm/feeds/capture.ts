// Turns the changes of each record into events in the outboxes of the matching feeds.
//
//   record(command) ─▶ onTouch … ─▶ keyspace events      for each write, also those of a script
//   endRecord ─▶ one event for each changed key
//
// While a record runs, its changes are only noted, because an item in an outbox cannot be undone.
// When a command is undone, so are the notes about its changes. Dry runs do not go through
// `record`, so they leave no notes.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { mapKeyOfText } from '../base/map-key.js';
import { singleShardSlot } from '../base/slot.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { BulkChange } from '../keyspace/bulk-change.js';
import { keyEventsOf } from '../keyspace/command-api/key-events.js';
import type { Command } from '../keyspace/command-api/table.js';
import type { CaptureHooks, RunningCapture } from '../keyspace/feed-hooks.js';
import type { Feed } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys, TouchKind } from '../memory/keys.js';
import { isLocalFailure } from '../storage/error-kinds.js';
import { type CaptureContext, CapturedKey } from './captured-key.js';
import { endOverflow, flushItem, gapItem, isFilled, takesEvent } from './items.js';
import { type KeyEventFacts, keyEventItem, withoutLongValues } from './key-event.js';
import { feedLimits } from './limits.js';

/** A change of all keys of a feed. */
interface Marker {
  readonly feed: Feed;
  readonly kind: 'flush' | 'swap';
}

/** The estimated memory of a changed key besides name and value: its notes, and each event. */
const noteBytes = 160;
const eventBytes = 160;
/**
 * The work of one event, for `Budget.noteWork`. That reports progress, so that a replica does not
 * seem to hang while it makes the events of a long record.
 */
const eventSteps = 300;

export class FeedCapture implements CaptureHooks, RunningCapture, CaptureContext {
  readonly keyspace: Keyspace;
  valueBytes = 0;
  /** The memory of the notes, without values. */
  #noteBytes = 0;
  readonly #onFailure: (error: unknown) => void;
  /** In the order of their first change. */
  #changes: (CapturedKey | Marker)[] = [];
  /**
   * By database and name: the keys in `#changes` to which further changes are added. An expiry, a
   * flush or a swap removes a key from here, so that its next change gets an event of its own.
   */
  #open: (Map<string, CapturedKey> | undefined)[] = [];
  /** The keys that the running write has touched. */
  #touched: CapturedKey[] = [];
  /** The hashes in `#touched` whose changed fields are noted, by their collection numbers. */
  readonly #hashes = new Map<number, CapturedKey>();
  /** The ids of the keys for which the running write has called `expectExpiry`. */
  #expiring: Set<number> | undefined;
  /** The feeds that get a gap, because some changes of this record could not be noted. */
  readonly #lost = new Set<Feed>();
  /** The number of the last command for which `#saveForUndo` has added a step to the undo log. */
  #savedCommand = -1;
  /** How often the running write has touched matching keys. Long names count several times. */
  #matchCount = 0;

  constructor(keyspace: Keyspace, onFailure: (error: unknown) => void) {
    this.keyspace = keyspace;
    this.#onFailure = onFailure;
  }

  record(command: Command, args: readonly Buffer[], run: () => Reply): Reply {
    const { changes, undo, db } = this.keyspace;
    const { capture: outer } = changes;
    const firstUndoStep = undo.stepCount;
    const bytesBefore = this.#noteBytes + this.valueBytes;
    changes.capture = this;
    try {
      const reply = run();
      if (this.#matchCount === 0) return reply;
      this.#nameEvents(command, args, db, reply, firstUndoStep);
      this.#charge(this.#noteBytes + this.valueBytes - bytesBefore);
      return reply;
    } finally {
      changes.capture = outer;
      this.#expiring = undefined;
      if (this.#matchCount > 0) this.#endCommand();
    }
  }

  #endCommand(): void {
    this.#matchCount = 0;
    this.#touched = [];
    if (this.#hashes.size > 0) this.#hashes.clear();
  }

  /**
   * Charges the work budget for the notes of a write. A command outside a transaction or script may
   * have been answered at its commit, so it must not fail here. Its steps are subtracted without
   * the check of `spend`, and only `feedLimits` bounds its work.
   */
  #charge(byteLength: number): void {
    const { budget } = this.keyspace;
    const steps = budget.prices.feedMatch * this.#matchCount + budget.prices.feedByte * byteLength;
    const mustNotFail = budget.left.changeWeight === 0;
    if (mustNotFail) budget.left.steps -= steps;
    else budget.spend(steps);
  }

  /** Tells the touched keys which keyspace events, such as `set`, the write has caused. */
  #nameEvents(
    command: Command,
    given: readonly Buffer[],
    database: number,
    reply: Reply,
    firstUndoStep: number,
  ): void {
    if (this.#touched.length === 0) return;
    const pending = this.keyspace.changes.pending(firstUndoStep);
    if (pending === 'all') return;
    // `onTouch` has already named the expiries, also those of `expectExpiry`.
    const changes = pending.filter(({ kind }) => kind !== 'expired');
    const args = plainArguments(given);
    for (const each of keyEventsOf({ command, args, database, reply, changes })) {
      if (this.#expiring !== undefined && each.event.endsWith('expired')) continue;
      const id = mapKeyOfText(each.name.toString('latin1'));
      this.#open[each.database]?.get(id)?.onEvent(each.event);
    }
    for (const key of this.#touched) key.onCommandEnd(command.name);
  }

  expectExpiry(db: number, name: Buffer): void {
    const keys = this.keyspace.databases.all[db]!;
    const entry = keys.find(name);
    this.#expiring ??= new Set();
    if (entry >= 0) this.#expiring.add(keys.entries.id(entry));
  }

  onTouch(keys: Keys, entry: number, kind: TouchKind): void {
    const { keyspace } = this;
    const db = keys === keyspace.keys ? keyspace.db : keyspace.databases.all.indexOf(keys);
    const { memory, start, nameLength } = keys.blocks.view(entry);
    if (!keyspace.feeds.mayMatch(db, memory.bytes, start, start + nameLength)) return;
    if (keyspace.slotMoves.isHidden(keys.slot(entry))) return;
    const name = memory.bytes.toString('latin1', start, start + nameLength);
    const id = mapKeyOfText(name);
    this.#matchCount += 1 + (nameLength >> 9);
    this.#saveForUndo();
    const key = this.#open[db]?.get(id) ?? this.#add(db, keys, entry, name, id);
    if (key === undefined) return;
    // `#nameEvents` finds the changes in the undo log, so each of them needs a step there.
    keyspace.changes.isCommandWanted = true;
    key.onTouch(entry, kind);
    this.#touched.push(key);
    if (kind === 'opened' && key.wantsFields) this.#hashes.set(keys.collection(entry), key);
    const isExpiry = kind === 'expired' || this.#expiring?.has(keys.entries.id(entry)) === true;
    if (!isExpiry) return;
    // An expiry is an event of its own. Otherwise a SET that finds its key expired would give only
    // a `set` event, and a reader that waits for the expiry would never see it.
    key.onEvent('expired');
    this.#setOpen(db, id, undefined);
  }

  #add(db: number, keys: Keys, entry: number, name: string, id: string): CapturedKey | undefined {
    const bytes = keys.blocks.name(entry);
    const feeds = this.keyspace.feeds.matching(db, bytes, name);
    if (feeds.length === 0) return undefined;
    if (!this.#reserve(feeds, name.length)) return undefined;
    const key = new CapturedKey(this, keys, bytes, feeds);
    this.#changes.push(key);
    this.#setOpen(db, id, key);
    return key;
  }

  /**
   * Returns false if the record has no space for another note, or the name is too long. The feeds
   * then get a gap.
   */
  #reserve(feeds: readonly Feed[], nameBytes: number): boolean {
    this.#noteBytes += noteBytes + (eventBytes + nameBytes) * feeds.length;
    if (this.#noteBytes <= feedLimits.recordBytes && nameBytes <= feedLimits.keyBytes) return true;
    for (const feed of feeds) {
      if (this.#lost.has(feed)) continue;
      this.#lost.add(feed);
      this.#onUndo(() => this.#lost.delete(feed));
    }
    return false;
  }

  #setOpen(db: number, id: string, key: CapturedKey | undefined): void {
    this.#open[db] ??= new Map();
    const open = this.#open[db];
    const before = open.get(id);
    const use = (each: CapturedKey | undefined): void => {
      if (each === undefined) open.delete(id);
      else open.set(id, each);
    };
    this.#onUndo(() => use(before));
    use(key);
  }

  /** Once for each command: lets an undo drop the changes that the command adds. */
  #saveForUndo(): void {
    const { commandNumber } = this.keyspace.undo;
    if (this.#savedCommand === commandNumber) return;
    this.#savedCommand = commandNumber;
    const changeCount = this.#changes.length;
    const notedBytes = this.#noteBytes;
    const { valueBytes } = this;
    this.#onUndo(() => {
      this.#changes.length = changeCount;
      this.#noteBytes = notedBytes;
      this.valueBytes = valueBytes;
    });
  }

  #onUndo(undo: () => void): void {
    this.keyspace.undo.push({ undo, settle: keep });
  }

  fieldsOf(collection: number): CapturedKey | undefined {
    const key = this.#hashes.get(collection);
    return key?.wantsFields ? key : undefined;
  }

  onBulkChange({ command, databases }: BulkChange): void {
    if (command !== 'flushall' && command !== 'flushdb' && command !== 'swapdb') return;
    const isChanged = (db: number): boolean => command === 'flushall' || databases.includes(db);
    this.#matchCount += 1;
    this.#saveForUndo();
    const before = this.#open;
    this.#onUndo(() => {
      this.#open = before;
    });
    this.#open = before.map((open, db) => (isChanged(db) ? undefined : open));
    for (const feed of this.keyspace.feeds.all) {
      if (!isChanged(feed.definition.db)) continue;
      if (!this.#reserve([feed], 0)) continue;
      this.#changes.push({ feed, kind: command === 'swapdb' ? 'swap' : 'flush' });
    }
  }

  endRecord(timeMs: number): void {
    const changes = this.#changes;
    if (this.#noteBytes === 0) return;
    const { feeds, budget } = this.keyspace;
    const chargedValueBytes = this.valueBytes;
    this.#changes = [];
    this.#open = [];
    this.#noteBytes = 0;
    try {
      budget.free(() => {
        for (const change of changes) {
          if (!(change instanceof CapturedKey)) this.#emitMarker(change, timeMs);
          else if (change.isChanged) this.#emitKey(change, timeMs);
        }
      });
    } catch (error) {
      // The record has already taken effect. If a bug were thrown from here, it would stop every
      // replica, and again at each start when the record is replayed. So the feeds get a gap.
      if (isLocalFailure(error)) throw error;
      this.#onFailure(error);
      for (const feed of feeds.all) this.#lost.add(feed);
    }
    // The record can no longer fail for exceeding its budget. Reading the new values is charged all
    // the same, because the cost of records decides when the replica pauses between them.
    budget.left.steps -= budget.prices.feedByte * (this.valueBytes - chargedValueBytes);
    this.valueBytes = 0;
    if (this.#lost.size === 0) return;
    for (const feed of this.#lost) {
      feed.isOverflowing = true;
      if (!isFilled(feeds, feed, 1 / 2)) endOverflow(feed, timeMs);
    }
    this.#lost.clear();
  }

  #emitKey(key: CapturedKey, timeMs: number): void {
    const { feeds, budget } = this.keyspace;
    let facts: KeyEventFacts | undefined;
    for (const feed of key.feeds) {
      const event = key.eventFor(feed);
      if (event === undefined || !takesEvent(feeds, feed)) continue;
      budget.noteWork(eventSteps);
      facts ??= key.facts(timeMs);
      // A short command can have a long event, such as an APPEND to a long string. Such commands
      // may fill the outbox before writers are slowed, so long values are left out near its limit.
      const shown = isFilled(feeds, feed, 3 / 4) ? withoutLongValues(facts) : facts;
      feed.outbox.append(keyEventItem(feed.definition, event, shown));
    }
  }

  #emitMarker({ feed, kind }: Marker, timeMs: number): void {
    const slots = ownedSlotsOf(this.keyspace, feed.definition.db);
    if (slots.length === 0 || !takesEvent(this.keyspace.feeds, feed)) return;
    feed.outbox.append(kind === 'flush' ? flushItem(slots, timeMs) : gapItem('swapdb', timeMs));
  }
}

function keep(): void {}

/** The slots in which this group can have keys of the database. */
function ownedSlotsOf({ ownedSlots }: Keyspace, db: number): readonly SlotRange[] {
  const slot = singleShardSlot(db);
  if (slot === undefined) return ownedSlots.ranges;
  return ownedSlots.has(slot) ? [[slot, slot]] : [];
}
