// All that one record does to one key, which gives one event.
//
// The old value is copied before the first change, and the new one is read when the record ends. Of
// a hash only the changed fields are noted, unless it is deleted or replaced.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { FieldCapture } from '../keyspace/containers/collection-data.js';
import type { Feed } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys, TouchKind } from '../memory/keys.js';
import { type KeyEventFacts, typeName } from './key-event.js';
import { feedLimits } from './limits.js';
import {
  fieldBytes,
  isHash,
  latin1,
  mayHaveValue,
  readFields,
  readValue,
  type Value,
  valueBytes,
} from './values.js';

/** What the keys of a record share. */
export interface CaptureContext {
  readonly keyspace: Keyspace;
  /** The size of the values and fields that were read so far. */
  valueBytes: number;
}

/** What is known about the changes of the key so far. Undoing a command restores these. */
interface Notes {
  /** False while the key was only opened for editing. */
  isChanged: boolean;
  /** The key was created or removed in this record, so any value from before the record is gone. */
  isReplaced: boolean;
  isRemoved: boolean;
  /** The type of the key when it was last touched. The event of a deleted key reports it. */
  storedType: number;
  /** The value before the record. Null if the key did not exist, undefined if it was not read. */
  before: Value | null;
  /** The keyspace event that gives the feed's event its name. */
  event: string | undefined;
  /** All keyspace events of the key in this record, for feeds that have chosen only some. */
  events: readonly string[];
  /** The size of the changed fields, without and with their old values. */
  nameBytes: number;
  oldBytes: number;
}

const removals = new Set(['del', 'expired', 'move_from', 'rename_from']);

export class CapturedKey implements FieldCapture {
  readonly feeds: readonly Feed[];
  readonly #context: CaptureContext;
  readonly #keys: Keys;
  readonly #key: Buffer;
  readonly #wantsOld: boolean;
  readonly #wantsNew: boolean;
  #notes: Notes | undefined;
  /** The number of the command that may change `#notes` in place. See `#ownNotes`. */
  #command = 0;
  /** Of a hash that existed: the changed fields with their old values. */
  #fields: Map<string, string | null> | undefined;

  constructor(context: CaptureContext, keys: Keys, key: Buffer, feeds: readonly Feed[]) {
    this.#context = context;
    this.#keys = keys;
    this.#key = key;
    this.feeds = feeds;
    this.#wantsOld = feeds.some(({ definition }) => definition.wantsOld);
    this.#wantsNew = feeds.some(({ definition }) => definition.wantsNew);
  }

  get #currentNotes(): Notes {
    assert(this.#notes !== undefined, 'A captured key has been touched');
    return this.#notes;
  }

  get #changedFields(): Map<string, string | null> {
    assert(this.#fields !== undefined, 'Changed fields are used only if a feed wants them');
    return this.#fields;
  }

  get isChanged(): boolean {
    return this.#currentNotes.isChanged;
  }

  get wantsFields(): boolean {
    return this.#fields !== undefined && !this.#currentNotes.isReplaced;
  }

  onTouch(entry: number, kind: TouchKind): void {
    const notes = this.#notes === undefined ? this.#begin(entry, kind) : this.#ownNotes();
    if (kind === 'opened') return;
    notes.isChanged = true;
    notes.storedType = this.#keys.type(entry);
    if (kind === 'changed') return;
    // The hash goes away as a whole, so its event needs all old fields, not only the changed ones.
    if (this.wantsFields && notes.oldBytes <= feedLimits.valueBytes) {
      notes.before = this.#readOld(entry);
    }
    notes.isReplaced = true;
    notes.isRemoved = kind !== 'created';
    notes.event = undefined;
  }

  #begin(entry: number, kind: TouchKind): Notes {
    const storedType = this.#keys.type(entry);
    let before: Value | null;
    if (kind === 'created') before = null;
    else if (!isHash(storedType)) before = this.#readOld(entry);
    else if (this.#wantsOld || this.#wantsNew) this.#fields = new Map();
    this.#command = this.#context.keyspace.undo.commandNumber;
    this.#notes = {
      isChanged: false,
      isReplaced: false,
      isRemoved: false,
      storedType,
      before,
      event: undefined,
      events: [],
      nameBytes: 0,
      oldBytes: 0,
    };
    return this.#notes;
  }

  #readOld(entry: number): Value {
    if (!this.#wantsOld || !this.#mayRead(entry)) return undefined;
    return this.#counted(readValue(this.#context.keyspace, this.#keys, entry, this.#fields));
  }

  #mayRead(entry: number): boolean {
    return (
      this.#context.valueBytes < feedLimits.recordValueBytes && mayHaveValue(this.#keys, entry)
    );
  }

  /** A value may have been read up to the limit before it turned out to be too large. */
  #counted(value: Value): Value {
    this.#context.valueBytes += value === undefined ? feedLimits.valueBytes : valueBytes(value);
    return value;
  }

  /**
   * Returns notes that the running command may change. They are copied at its first call, so that
   * undoing the command can restore the notes of the commands before it.
   */
  #ownNotes(): Notes {
    const { undo } = this.#context.keyspace;
    const notes = this.#currentNotes;
    if (this.#command === undo.commandNumber) return notes;
    this.#command = undo.commandNumber;
    const fieldCount = this.#fields?.size ?? 0;
    const restore = (): void => {
      this.#notes = notes;
      const fields = this.#fields;
      if (fields === undefined) return;
      // A map keeps the order of insertion, so the fields that the command has added come last.
      const added = [...fields.keys()].slice(fieldCount);
      for (const name of added) fields.delete(name);
    };
    undo.pushUndo(restore);
    this.#notes = { ...notes };
    return this.#notes;
  }

  onField(field: Uint8Array, old: Uint8Array | null): void {
    const notes = this.#ownNotes();
    const { valueBytes: bytesMax } = feedLimits;
    if (notes.nameBytes > bytesMax) return;
    const name = latin1(field.subarray(0, bytesMax));
    const fields = this.#changedFields;
    // Only the first change of a field shows the value that it had before the record.
    if (fields.has(name)) return;
    if (this.#context.valueBytes >= feedLimits.recordValueBytes) {
      // The list of changed fields is incomplete from now on. These sizes leave it out of the
      // event.
      notes.nameBytes = Number.POSITIVE_INFINITY;
      notes.oldBytes = Number.POSITIVE_INFINITY;
      return;
    }
    notes.nameBytes += fieldBytes(field, null);
    notes.oldBytes += fieldBytes(field, old);
    const keepsOld = old !== null && this.#wantsOld && notes.oldBytes <= bytesMax;
    const kept = keepsOld ? latin1(old) : null;
    fields.set(name, kept);
    this.#context.valueBytes += fieldBytes(name, kept);
  }

  /**
   * Chooses the name of the feed's event among the keyspace events. For a key that still exists the
   * first one wins, so SET with an expiry (`set`, `expire`) is a `set`. For a removed key the last
   * one wins, so an HDEL of the last field (`hdel`, `del`) is a `del`.
   */
  onEvent(event: string): void {
    const notes = this.#ownNotes();
    if (!notes.events.includes(event)) notes.events = [...notes.events, event];
    if (event === 'new') return;
    if (notes.isRemoved) notes.event = event;
    else if (!removals.has(event)) notes.event ??= event;
  }

  /** Some changes have no keyspace event, such as that of XACK. They get the command's name. */
  onCommandEnd(commandName: string): void {
    const { isChanged, isRemoved, event } = this.#currentNotes;
    if (!isChanged || event !== undefined) return;
    if (isRemoved) this.onEvent('del');
    else if (commandName.startsWith('holt|')) this.onEvent('restore');
    else this.onEvent(commandName);
  }

  /** The name of the event for this feed. Undefined if it has chosen none of the key's events. */
  eventFor({ definition: { events: chosen }, progress }: Feed): string | undefined {
    const { event = 'restore', events, isReplaced, isRemoved, before } = this.#currentNotes;
    if (chosen.length === 0 || chosen.includes(event)) return event;
    const otherEvent = events.find((each) => chosen.includes(each));
    if (otherEvent !== undefined) return otherEvent;
    // A replaced key has a new id, beyond the end of a running initial scan. If the feed ignored
    // this change, it might never report the key, so the change stands in for the scan's event.
    const escapesScan = progress.scans.length > 0 && isReplaced && !isRemoved && before !== null;
    return escapesScan ? 'initial' : undefined;
  }

  /** To be called at the end of the record, because it reads the new value. */
  facts(timeMs: number): KeyEventFacts {
    const keys = this.#keys;
    const notes = this.#currentNotes;
    const entry = notes.isRemoved ? -1 : keys.find(this.#key);
    const exists = entry >= 0;
    const storedType = exists ? keys.type(entry) : notes.storedType;
    const opIfExists = notes.before === null ? 'create' : 'update';
    const isPartial = exists && this.wantsFields && isHash(storedType);
    const hasOldFields = isPartial && notes.oldBytes <= feedLimits.valueBytes;
    return {
      key: this.#key.toString('latin1'),
      type: typeName(this.#context.keyspace, storedType),
      op: exists ? opIfExists : 'delete',
      timeMs,
      expiry: exists ? keys.expiry(entry) : null,
      isPartial,
      before: hasOldFields ? this.#fields : notes.before,
      after: exists ? this.#readNew(entry, isPartial) : null,
    };
  }

  #readNew(entry: number, isPartial: boolean): Value {
    const { keyspace } = this.#context;
    if (!this.#wantsNew || !this.#mayRead(entry)) return undefined;
    if (!isPartial) return this.#counted(readValue(keyspace, this.#keys, entry));
    if (this.#currentNotes.nameBytes > feedLimits.valueBytes) return undefined;
    const fields = this.#changedFields;
    if (fields.size === 0) return fields;
    const hash = keyspace.collections.at(this.#keys, entry);
    return this.#counted(readFields(hash, fields.keys()));
  }
}
