// The types of the members that released-keyspace.ts adds. Every function that a program gives to
// the machine is declared with `Keyspace`, so they have to be part of that type.
//
// Servers do not have these members. test/architecture.test.ts keeps Holt from using them.

import type { Buffer } from 'node:buffer';
import type { CollectionData } from '../keyspace/containers/collection-data.js';
import type { Collection, CollectionType } from '../keyspace/containers/collection-type.js';
import type { KeyChanges } from '../keyspace/key-changes.js';
import type { KeyHead, KeyLength, KeyRow } from '../keyspace/key-head.js';
import type { Expiry } from '../memory/entries.js';
import type { Keys } from '../memory/keys.js';
import type { TwoPhaseState } from './two-phase-state.js';

interface ReleasedCollection extends Collection {
  /** @deprecated Use `data`. */
  readonly body: CollectionData;
}

declare module '../keyspace/containers/collection-type.js' {
  interface Collection {
    /** @deprecated Use `data`. */
    readonly body?: CollectionData;
    /** @deprecated Use `hasNewElements`. */
    readonly hasNews?: boolean;
  }
}

declare module '../keyspace/containers/collections.js' {
  interface Collections {
    typeOf(storedType: number): CollectionType<ReleasedCollection>;
    at(keys: Keys, entry: number): ReleasedCollection;
    keep(keys: Keys, entry: number): ReleasedCollection;
    discard(collection: Collection, ignoredType?: CollectionType): void;
  }
}

declare module '../keyspace/keyspace.js' {
  interface Keyspace {
    peekCollection(name: Buffer): ReleasedCollection | undefined;
    save(collection: Collection, ignoredType?: CollectionType): void;
    putInPlace(collection: Collection, ignoredType?: CollectionType): void;
    discard(collection: Collection, ignoredType?: CollectionType): void;
    /** @deprecated Use `SqliteStateMachine.twoPhase`. */
    readonly rounds: TwoPhaseState;
    /** @deprecated Use `needsNewerStamp`. */
    get needsTick(): boolean;
    /** @deprecated Use `changes.observers`. */
    get observers(): KeyChanges['observers'];
    /** @deprecated Use `changes.pending`. */
    describeChanges(from?: number): ReturnType<KeyChanges['pending']>;
    /** @deprecated Use `numbers.last`. */
    get counter(): number;
    /** @deprecated Use `strings.read`. */
    readString(name: Buffer): Buffer | null | undefined;
    /** @deprecated Use `strings.readLength`. */
    readLength(name: Buffer): KeyLength | undefined;
    /** @deprecated Use `strings.findValue`. */
    findValue(name: Buffer): KeyRow | undefined;
    /** @deprecated Use `strings.findLength`. */
    findLength(name: Buffer): KeyLength | undefined;
    /** @deprecated Use `strings.viewOf`. */
    stringOf(head: KeyHead): Buffer;
    /** @deprecated Use `strings.putPlain`. */
    putPlainString(name: Buffer, value: Buffer): boolean;
    /** @deprecated Use `strings.insert`. */
    insertString(name: Buffer, value: Buffer, expiresMs: Expiry): void;
    /** @deprecated Use `strings.replace`. */
    replaceString(head: KeyHead, value: Buffer, expiresMs: Expiry): void;
    /** @deprecated Use `strings.set`. */
    setValue(head: KeyHead, value: Buffer): void;
    /** @deprecated Use `databases.flushAll`. */
    flushAll(): void;
    /** @deprecated Use `databases.flush`. */
    flushDatabase(): void;
    /** @deprecated Use `SqliteStateMachine.hasDueKeys`. */
    hasDue(stampMs: number): boolean;
    /** @deprecated Apply `expireDueCommand`. */
    removeDue(limit: number): number;
    /** @deprecated Run the command RANDOMKEY. */
    readRandomName(): Buffer | undefined;
  }
}
