// All that one record does to one key, which gives one event.
//
// The old value is copied before the first change, and the new one is read when the record ends. Of
// a hash only the changed fields are noted, unless it is deleted or replaced.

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

/** The part that an undone command restores. */
interface Notes {
  /** False while it was only opened for editing. */
  isChanged: boolean;
  /** The value that it had before the record is gone. */
  isReplaced: boolean;
  isRemoved: boolean;
  /** Before the last change. */
  storedType: number;
  before: Value | null;
  /** The keyspace event that names the change, and all that there were. */
  event: string | undefined;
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
  /** The command that may change `#notes` in place. */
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

  get isChanged(): boolean {
    return this.#notes!.isChanged;
  }

  get wantsFields(): boolean {
    return this.#fields !== undefined && !this.#notes!.isReplaced;
  }

  onTouch(entry: number, kind: TouchKind): void {
    const notes = this.#notes === undefined ? this.#begin(entry, kind) : this.#ownNotes();
    if (kind === 'opened') return;
    notes.isChanged = true;
    notes.storedType = this.#keys.type(entry);
    if (kind === 'changed') return;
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

  #ownNotes(): Notes {
    const { undo } = this.#context.keyspace;
    const notes = this.#notes!;
    if (this.#command === undo.commandNumber) return notes;
    this.#command = undo.commandNumber;
    const fieldCount = this.#fields?.size ?? 0;
    const restore = (): void => {
      this.#notes = notes;
      const added = [...(this.#fields?.keys() ?? [])].slice(fieldCount);
      for (const name of added) this.#fields!.delete(name);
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
    if (this.#fields!.has(name)) return;
    if (this.#context.valueBytes >= feedLimits.recordValueBytes) {
      notes.nameBytes = Number.POSITIVE_INFINITY;
      notes.oldBytes = Number.POSITIVE_INFINITY;
      return;
    }
    notes.nameBytes += fieldBytes(field, null);
    notes.oldBytes += fieldBytes(field, old);
    const kept = old !== null && this.#wantsOld && notes.oldBytes <= bytesMax ? latin1(old) : null;
    this.#fields!.set(name, kept);
    this.#context.valueBytes += fieldBytes(name, kept);
  }

  /** SET with an expiry is a `set`, and an HDEL of the last field is a `del`. */
  onEvent(event: string): void {
    const notes = this.#ownNotes();
    if (!notes.events.includes(event)) notes.events = [...notes.events, event];
    if (event === 'new') return;
    if (notes.isRemoved) notes.event = event;
    else if (!removals.has(event)) notes.event ??= event;
  }

  /** Some changes have no keyspace event, such as that of XACK. They get the command's name. */
  onCommandEnd(commandName: string): void {
    const { isChanged, isRemoved, event } = this.#notes!;
    if (!isChanged || event !== undefined) return;
    this.onEvent(isRemoved ? 'del' : commandName.replace(/^holt\|.*/, 'restore'));
  }

  /** Undefined if the feed has not chosen any of its events. */
  eventFor({ definition: { events: chosen }, progress }: Feed): string | undefined {
    const { event = 'restore', events, isReplaced, isRemoved, before } = this.#notes!;
    if (chosen.length === 0 || chosen.includes(event)) return event;
    // A replaced key has a new id, so the initial scan would not come to it.
    const escapesScan = progress.scans.length > 0 && isReplaced && !isRemoved && before !== null;
    return events.find((each) => chosen.includes(each)) ?? (escapesScan ? 'initial' : undefined);
  }

  /** At the end of the record. */
  facts(timeMs: number): KeyEventFacts {
    const keys = this.#keys;
    const notes = this.#notes!;
    const entry = notes.isRemoved ? -1 : keys.find(this.#key);
    const isPartial = entry >= 0 && this.wantsFields && isHash(keys.type(entry));
    const hasOldFields = isPartial && notes.oldBytes <= feedLimits.valueBytes;
    return {
      key: this.#key.toString('latin1'),
      type: typeName(this.#context.keyspace, entry < 0 ? notes.storedType : keys.type(entry)),
      op: entry < 0 ? 'delete' : notes.before === null ? 'create' : 'update',
      timeMs,
      expiry: entry < 0 ? null : keys.expiry(entry),
      isPartial,
      before: hasOldFields ? this.#fields : notes.before,
      after: entry < 0 ? null : this.#readNew(entry, isPartial),
    };
  }

  #readNew(entry: number, isPartial: boolean): Value {
    const { keyspace } = this.#context;
    if (!this.#wantsNew || !this.#mayRead(entry)) return undefined;
    if (!isPartial) return this.#counted(readValue(keyspace, this.#keys, entry));
    if (this.#notes!.nameBytes > feedLimits.valueBytes) return undefined;
    if (this.#fields!.size === 0) return this.#fields;
    const hash = keyspace.collections.at(this.#keys, entry);
    return this.#counted(readFields(hash, this.#fields!.keys()));
  }
}
