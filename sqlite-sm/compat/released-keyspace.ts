// The keyspace that a program's own commands get (`MachineOptions.commands`). It also has the
// names of earlier releases, which released-members.ts declares.

import { Buffer } from 'node:buffer';
import type { Collection, CollectionType } from '../keyspace/containers/collection-type.js';
import { hasDue, removeDue } from '../keyspace/due-keys.js';
import type { KeyChanges } from '../keyspace/key-changes.js';
import type { KeyHead, KeyLength, KeyRow } from '../keyspace/key-head.js';
import { readRandomName } from '../keyspace/key-walks.js';
import { Keyspace, type KeyspaceOptions } from '../keyspace/keyspace.js';
import type { Expiry } from '../memory/entries.js';
import { TwoPhaseState } from './two-phase-state.js';

export class ReleasedKeyspace extends Keyspace {
  override readonly rounds = new TwoPhaseState(this.twoPhase);

  constructor(options: KeyspaceOptions) {
    super({ ...options, types: options.types.map(withReleasedNames) });
  }

  override get needsTick(): boolean {
    return this.needsNewerStamp;
  }

  override get observers(): KeyChanges['observers'] {
    return this.changes.observers;
  }

  override describeChanges(from = 0): ReturnType<KeyChanges['pending']> {
    return this.changes.pending(from);
  }

  override get counter(): number {
    return this.numbers.last;
  }

  override readString(name: Buffer): Buffer | null | undefined {
    return this.strings.read(name);
  }

  override readLength(name: Buffer): KeyLength | undefined {
    return this.strings.readLength(name);
  }

  override findValue(name: Buffer): KeyRow | undefined {
    return this.strings.findValue(name);
  }

  override findLength(name: Buffer): KeyLength | undefined {
    return this.strings.findLength(name);
  }

  override stringOf(head: KeyHead): Buffer {
    // The caller may keep it.
    return Buffer.from(this.strings.viewOf(head));
  }

  override putPlainString(name: Buffer, value: Buffer): boolean {
    return this.strings.putPlain(name, value);
  }

  override insertString(name: Buffer, value: Buffer, expiresMs: Expiry): void {
    this.strings.insert(name, value, expiresMs);
  }

  override replaceString(head: KeyHead, value: Buffer, expiresMs: Expiry): void {
    this.strings.replace(head, value, expiresMs);
  }

  override setValue(head: KeyHead, value: Buffer): void {
    this.strings.set(head, value);
  }

  override flushAll(): void {
    this.databases.flushAll();
  }

  override flushDatabase(): void {
    this.databases.flush(this.db);
  }

  override hasDue(stampMs: number): boolean {
    return hasDue(this, stampMs);
  }

  override removeDue(limit: number): number {
    return removeDue(this, limit);
  }

  override readRandomName(): Buffer | undefined {
    return readRandomName(this);
  }
}

const collectionGetters = {
  body: {
    get(this: Collection) {
      return this.data;
    },
  },
  hasNews: {
    get(this: Collection) {
      return this.hasNewElements;
    },
  },
};

/** The classes of collections are private to their types, so they are found by their instances. */
function withReleasedNames(type: CollectionType): CollectionType {
  const open: CollectionType['open'] = (data) => {
    const collection = type.open(data);
    if (collection.body === undefined) {
      Object.defineProperties(Object.getPrototypeOf(collection), collectionGetters);
    }
    return collection;
  };
  return { ...type, open };
}
