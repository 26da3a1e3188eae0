// Finds the keys that exist for the running command: in its database, at its time.
//
// There is one object for the whole machine. `enter` sets it to a command's database and times,
// because a batch has hundreds of commands.
//
// Time. A key has expired when it is due at `stampMs`, the leader's clock in the last applied entry
// (while applying: in this entry). A read outside the log also brings the leader's present time,
// `nowMs`. A key that is due by the present but not yet by the stamp must not be shown. It must not
// be reported as expired either, because an earlier read on another replica, answered by the stamp
// alone, may have seen it. So the read sets `needsNewerStamp` and its result is dropped; the caller
// has the leader commit an entry with a newer stamp and reads again. While applying, the two times
// are the same.
//
// Reads leave expired keys alone, since a read runs on one replica only. Writes delete those that
// they find, because they run on every replica with the same stamp.
//
// The elements of a value may expire, too, each at a time of its own (`Expiring`). With the last of
// them the key is gone.
//
// An `entry` is a key's place in memory (memory/keys.ts); below 0 there is no key.

import type { Buffer } from 'node:buffer';
import { Budget } from '../base/budget.js';
import { DrawnNumbers } from '../base/drawn-numbers.js';
import { stringType } from '../base/type-codes.js';
import type { AccessClock } from '../memory/access-clock.js';
import type { KeyListeners, Keys } from '../memory/keys.js';
import { makeNameHash } from '../memory/name-hash.js';
import { Undo } from '../memory/undo.js';
import type { CollectionType } from './containers/collection-type.js';
import { Collections } from './containers/collections.js';
import { type DatabaseChanges, Databases } from './databases.js';
import type { RunningCapture } from './feed-hooks.js';
import { OwnedSlots } from './group-state/owned-slots.js';
import { SlotMoves } from './group-state/slot-moves.js';
import type { KeyHead, KeyLength } from './key-head.js';
import { KeyspaceCounts } from './keyspace-counts.js';
import type { PropagationHooks } from './propagation-hooks.js';

export interface KeyFinderOptions {
  /** All types except the string. */
  readonly types: readonly CollectionType[];
  readonly changes: DatabaseChanges;
  readonly listeners: KeyListeners;
  /**
   * In [0, 1), for RANDOMKEY and the positions of names. Random numbers never become part of the
   * state.
   */
  readonly random: () => number;
  readonly accesses: AccessClock;
  /**
   * Clients that wait for the key have to look at it: it has come to have elements, in whatever
   * way, is a list that has grown, or is gone. It may yet be undone.
   */
  readonly onNewElements: (db: number, name: Buffer) => void;
  /** As `onNewElements`, for all keys of a database: it was emptied. */
  readonly onFlush: (db: number) => void;
  /** A command has looked for a value that is not there. */
  readonly onMiss: (db: number, name: Buffer) => void;
}

export class KeyFinder {
  /** The database of the running command. */
  db = 0;
  /** The keys of database `db`. */
  keys: Keys;
  /** The time at which this is applied. */
  stampMs = 0;
  /**
   * The time from which TTL counts: the stamp while applying, the leader's present time for a read.
   */
  nowMs = 0;
  /** The group's agreement on what commands mean. */
  applyVersion = 1;
  /** The running read found a key that is due by `nowMs` and not by the stamp. */
  needsNewerStamp = false;
  /** The running command is not part of an entry: its reply cannot become state. */
  isOutsideLog = false;
  /** The running command does not count as a use of its keys: CLIENT NO-TOUCH. */
  isNoTouch = false;
  /** The lookups of the running command. The caller decides whether they count. */
  readonly counts = new KeyspaceCounts();
  /** Undoes the running command. */
  readonly undo = new Undo();
  /** The steps and bytes that are left for the running command. */
  readonly budget = new Budget(() => this.applyVersion);
  /** Ids and versions. */
  readonly numbers = new DrawnNumbers();
  readonly ownedSlots: OwnedSlots;
  readonly slotMoves: SlotMoves;
  /** Values with elements. */
  readonly collections: Collections;
  readonly databases: Databases;
  /** As in the options. */
  readonly onNewElements: (db: number, name: Buffer) => void;
  /** As in the options. A dry run replaces it while it lasts. */
  onMiss: (db: number, name: Buffer) => void;
  /** Set while a Redis follows the group. */
  propagation: PropagationHooks | undefined;
  readonly #accesses: AccessClock;

  constructor(options: KeyFinderOptions) {
    const { types, changes, listeners, random, accesses, onNewElements, onFlush, onMiss } = options;
    const { undo, numbers, budget } = this;
    const hash = makeNameHash(random);
    this.onNewElements = onNewElements;
    this.#accesses = accesses;
    this.onMiss = onMiss;
    this.ownedSlots = new OwnedSlots(undo);
    this.slotMoves = new SlotMoves(undo, this.ownedSlots);
    this.collections = new Collections(
      {
        elements: changes.elements,
        cold: changes.cold,
        recount: (collection) => {
          for (const { large } of this.databases.all) large.count(collection);
        },
        hash,
        undo,
        budget,
        applyVersion: () => this.applyVersion,
        drawNumber: () => numbers.draw(),
        isDue: (expiresMs) => this.isDue(expiresMs),
        notes: <Note>() => this.propagation?.notes as Note[] | undefined,
        fieldCapture: (collection) =>
          (listeners.capture as RunningCapture | undefined)?.fieldsOf(collection),
      },
      types,
    );
    this.databases = new Databases({
      hash,
      undo,
      changes,
      listeners,
      accesses,
      numbers,
      collections: this.collections,
      slotMoves: this.slotMoves,
      onReplace: () => this.select(this.db),
      onFlush,
    });
    this.keys = this.databases.all[0] as Keys;
  }

  /** Prepares for one command. Times in milliseconds since the epoch, `nowMs >= stampMs`. */
  enter(db: number, stampMs: number, nowMs: number): void {
    this.db = db;
    this.keys = this.databases.all[db] as Keys;
    const { clockMs } = this.slotMoves;
    this.stampMs = Math.max(stampMs, clockMs);
    this.nowMs = Math.max(nowMs, clockMs);
    this.needsNewerStamp = false;
    this.isOutsideLog = false;
    this.isNoTouch = false;
    const accesses = this.#accesses;
    // An entry has the time of its proposal, and reads that were answered since are later.
    accesses.nowMs = Math.max(accesses.nowMs, nowMs);
    this.counts.reset();
  }

  /** For a script: the commands that follow use another database. */
  select(db: number): void {
    this.db = db;
    this.keys = this.databases.all[db] as Keys;
  }

  // ---------------------------------------------------------------------------- lookups

  /** For a read. -1 when there is no such key, or it has expired. */
  findLive(name: Buffer): number {
    const entry = this.keys.find(name);
    return entry < 0 || this.isDue(this.endMs(this.keys, entry)) ? -1 : entry;
  }

  /** As `findLive`, for a read that counts and is a use of the key. */
  findUsed(name: Buffer): number {
    const entry = this.findLive(name);
    this.countFound(entry >= 0, name);
    if (entry >= 0 && !this.isNoTouch) this.keys.use(entry);
    return entry;
  }

  /** For a write. -1 when there is no such key, or it had expired and is deleted now. */
  findOrExpire(keys: Keys, name: Buffer): number {
    const entry = keys.find(name);
    if (entry < 0) return -1;
    const endMs = this.endMs(keys, entry);
    if (endMs === null || endMs > this.stampMs) {
      if (!this.isNoTouch) keys.use(entry);
      return entry;
    }
    this.expireEntry(keys, entry);
    return -1;
  }

  countFound(isFound: boolean, name: Buffer | undefined): void {
    if (isFound) {
      this.counts.hits += 1;
      return;
    }
    this.counts.misses += 1;
    // Otherwise the read will run again.
    if (name !== undefined && !this.needsNewerStamp) this.onMiss(this.db, name);
  }

  headOf<Detail>(keys: Keys, entry: number, detail: Detail): KeyHead<Detail> {
    return [
      keys.entries.id(entry),
      keys.slot(entry),
      keys.type(entry),
      keys.expiresMs(entry),
      detail,
      entry,
    ];
  }

  lengthOf(entry: number): KeyLength {
    return this.headOf(this.keys, entry, this.keys.entries.valueLength(entry));
  }

  // ---------------------------------------------------------------------------- time

  /** May set `needsNewerStamp`, as every read does. */
  isDue(expiresMs: number | null): boolean {
    if (expiresMs === null || expiresMs > this.nowMs) return false;
    if (expiresMs > this.stampMs) this.needsNewerStamp = true;
    return true;
  }

  /** When the key is gone: at its own expiry, or with the last of its elements. */
  endMs(keys: Keys, entry: number): number | null {
    const expiresMs = keys.expiresMs(entry);
    // The last element is not due before the first one.
    if (!this.areElementsDue(keys, entry, this.nowMs)) return expiresMs;
    this.budget.spend(this.budget.prices.expiringKey);
    this.collections.use(keys, entry, true);
    const lastDueMs = this.collections.at(keys, entry).expiring?.lastDueMs;
    if (lastDueMs === undefined) return expiresMs;
    return expiresMs === null ? lastDueMs : Math.min(expiresMs, lastDueMs);
  }

  /** Whether some of them are. */
  areElementsDue(keys: Keys, entry: number, nowMs: number): boolean {
    const dueMs = keys.entries.elementsDueMs(entry);
    return dueMs !== 0 && dueMs <= nowMs;
  }

  /** Deletes a key that is due, or whose elements all are. */
  expireEntry(keys: Keys, entry: number): void {
    if (this.areElementsDue(keys, entry, this.stampMs)) {
      this.counts.expiredElements += this.collections.at(keys, entry).expiring?.dueCount ?? 0;
    }
    this.propagation?.onExpired(keys, keys.blocks.name(entry));
    this.removeEntry(keys, entry, 'expired');
    this.counts.expired += 1;
  }

  /** Tells clients that wait for the key: the group that they read with is gone, too. */
  removeEntry(keys: Keys, entry: number, kind?: 'expired'): void {
    const name = keys.type(entry) === stringType ? undefined : keys.blocks.name(entry);
    keys.remove(entry, undefined, kind);
    if (name !== undefined) this.onNewElements(this.databases.all.indexOf(keys), name);
  }
}
