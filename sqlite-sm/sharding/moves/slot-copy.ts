// Reads the keys of some slots for another group, in batches, while clients go on changing them.
//
//   all keys of a slot, then the next slot ─┐
//   keys that have changed since            ├─▶ next ─▶ batch ─▶ …
//   the rest of a long collection           ┘
//
// The target has everything as of now when there is no next batch. A key that changes after it was
// sent is sent again, but of a large collection only the changes (collection-transfer.ts). None
// of this is state: it lives and ends with the leader that makes the copy, and the next leader
// begins anew.

import type { Buffer } from 'node:buffer';
import { type ColdData, ColdMiss } from '../../base/cold-data.js';
import { databaseCount } from '../../base/command-codec.js';
import { copyElement, type Element } from '../../base/element.js';
import { mapKeyOf } from '../../base/map-key.js';
import type { NamedKey } from '../../base/named-key.js';
import { slotOf } from '../../base/slot.js';
import { type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { stringType } from '../../base/type-codes.js';
import { featuresAt } from '../../base/versions.js';
import type { Collections } from '../../keyspace/containers/collections.js';
import type { KeyChanges } from '../../keyspace/key-changes.js';
import type { Keys } from '../../memory/keys.js';
import { collectionDefinitionOf } from '../../types/registry.js';
import { CollectionTransfer, walkUntilCold } from './collection-transfer.js';
import {
  applyVersionOfPieces,
  byteLengthOfElement,
  headBytes,
  headOf,
  type KeyPiece,
  type MovedHead,
  packPieces,
} from './moved-keys.js';

/** The state that `SlotCopy` reads. It is another object after a snapshot was installed. */
export interface CopiedKeyspace {
  /** `all` is another list after each FLUSHALL and FLUSHDB. */
  readonly databases: { readonly all: readonly Keys[] };
  readonly collections: Collections;
  /** Without it, the owner of the copy calls `onChange`. */
  readonly changes?: Pick<KeyChanges, 'subscribe'>;
}

/** A key that does not fit into one piece. */
interface LongKey extends NamedKey {
  /** When the key has changed, the rest is of no use. */
  readonly version: number;
  /** The next element, or byte of a string. */
  readonly from: number;
}

/**
 * Keys and elements in a batch. The source packs a batch at once and the target stores it at once,
 * while the other clients of their threads wait. For short values that time depends on their
 * number.
 */
const itemsMax = 256;
/** Longer strings are cut. Groups with a member of release 0.1.0 take all others. */
const wholeBytesMax = 64 * 1024 * 1024;

export class SlotCopy {
  readonly #keyspace: () => CopiedKeyspace;
  readonly #databases: readonly Keys[];
  readonly #isCopied: Uint8Array;
  /** Slots that are still to be visited. */
  readonly #slots: number[];
  /** Keys of the slot that is being visited, in one database after the other. */
  #ids: { readonly db: number; readonly ids: readonly number[]; next: number }[] = [];
  /** Keys that have changed since they were read, or were not read yet. */
  readonly #changed = new Map<string, NamedKey>();
  #long: LongKey | undefined;
  /** By the same ids as `#changed`. */
  readonly #transfers = new Map<string, CollectionTransfer>();
  #hasParts = false;
  #applyVersion = 1;
  /** How many more keys and elements fit into the current batch. */
  #itemsLeft = 0;
  readonly #unsubscribe: (() => void) | undefined;
  readonly #onEnd: ((copy: SlotCopy) => void) | undefined;

  /** `keyspace` returns the present keyspace. */
  constructor(
    keyspace: () => CopiedKeyspace,
    slots: readonly SlotRange[],
    onEnd?: (copy: SlotCopy) => void,
  ) {
    this.#keyspace = keyspace;
    this.#onEnd = onEnd;
    this.#databases = keyspace().databases.all;
    this.#isCopied = slotsIn(slots);
    this.#slots = [...this.#isCopied.keys()].filter((slot) => this.#isCopied[slot] === 1).reverse();
    this.#unsubscribe = keyspace().changes?.subscribe({
      onChanges: ({ keys }) => {
        for (const { database, name } of keys) this.#onChanged(database, name);
      },
      // `isLost` notices it.
      onReplaced: () => {},
    });
  }

  /** Keys were flushed, or the whole state was replaced: the copy has to begin anew. */
  get isLost(): boolean {
    return this.#keyspace().databases.all !== this.#databases;
  }

  /** The first pass over all keys is done. Only changes are left. */
  get isRoundDone(): boolean {
    return this.#slots.length === 0 && this.#ids.length === 0;
  }

  /** Whether what is left has at most this size. */
  isNearlyDone(bytesMax: number): boolean {
    if (!this.isRoundDone) return false;
    let bytes = this.#long === undefined ? 0 : this.#sizeOf(this.#long);
    if (bytes > bytesMax) return false;
    for (const named of this.#changed.values()) {
      bytes += this.#sizeOf(named);
      if (bytes > bytesMax) return false;
    }
    return true;
  }

  #sizeOf({ db, name }: NamedKey): number {
    const keys = this.#databases[db] as Keys;
    const entry = keys.findInMemory(name);
    const transfer = this.#transferOf(db, name, entry);
    if (transfer !== undefined)
      return transfer.bytesLeft(this.#keyspace().collections.at(keys, entry));
    return headBytes + name.length + (entry < 0 ? 0 : sizeOf(keys, entry));
  }

  /** @deprecated The copy subscribes to `CopiedKeyspace.changes`. */
  onChange(keys: Keys, entry: number): void {
    const db = this.#databases.indexOf(keys);
    if (db >= 0) this.#onChanged(db, keys.blocks.name(entry));
  }

  #onChanged(db: number, name: Buffer): void {
    if (this.#isCopied[slotOf(db, name)] === 0) return;
    this.#changed.set(`${db} ${mapKeyOf(name)}`, { db, name });
  }

  /**
   * The next keys, packed: about this size, or less when they are short. Undefined when the target
   * has everything as of now. After a `ColdMiss` it can be called again.
   */
  next(bytesMax: number): Buffer | undefined {
    const pieces: KeyPiece[] = [];
    let bytes = 0;
    this.#itemsLeft = itemsMax;
    while (bytes < bytesMax && this.#itemsLeft > 0) {
      const piece = this.#nextPieceInMemory(bytesMax - bytes, pieces.length === 0);
      if (piece === undefined) break;
      pieces.push(piece);
      bytes += byteLengthOf(piece);
      if (piece.kind === 'patch') this.#itemsLeft -= piece.removed.length;
      this.#itemsLeft -= 'elements' in piece ? Math.max(1, piece.elements.length) : 1;
    }
    this.#hasParts = pieces.some(({ kind }) => kind === 'moreBytes');
    this.#applyVersion = applyVersionOfPieces(pieces);
    return pieces.length === 0 ? undefined : packPieces(pieces);
  }

  /** @internal After a `ColdMiss`: the other cold values of a batch of this size. */
  *following(bytesMax: number): Iterable<ColdData> {
    if (this.#long !== undefined) return;
    let [count, bytes] = [0, 0];
    const coldIds = new Map<Keys, number[]>();
    for (const [keys, id] of this.#nextIds()) {
      if (bytes >= bytesMax || ++count > itemsMax) break;
      const entry = keys.orders.findIdInMemory(id);
      if (entry < 0) {
        if (!coldIds.has(keys)) coldIds.set(keys, []);
        if (keys.orders.isCold(id)) coldIds.get(keys)!.push(id);
        continue;
      }
      bytes += headBytes + sizeOf(keys, entry);
      const data = keys.blocks.coldData(entry);
      if (data !== undefined && count > 1) yield data;
    }
    for (const [keys, ids] of coldIds) yield* keys.paging.dataOf(ids, 'scattered');
  }

  /** @internal The last batch that `next` returned has the most keys and elements allowed. */
  get isCutByCount(): boolean {
    return this.#itemsLeft <= 0;
  }

  /** The last batch that `next` returned is for `slotMoveArgs.takeParts`. */
  get hasParts(): boolean {
    return this.#hasParts;
  }

  /** It is for `slotMoveArgs.takeStreams`. */
  get hasNewerStreams(): boolean {
    return featuresAt(this.#applyVersion).redis88Streams;
  }

  /** The lowest apply version at which a group can store the last batch. */
  get applyVersion(): number {
    return this.#applyVersion;
  }

  end(): void {
    this.#unsubscribe?.();
    for (const transfer of this.#transfers.values()) transfer.end();
    this.#onEnd?.(this);
  }

  // ---------------------------------------------------------------------------- inside

  /** In the order of `#nextPiece`. */
  *#nextIds(): Iterable<readonly [Keys, number]> {
    for (const { db, ids, next } of this.#ids.toReversed()) {
      for (let at = next; at < ids.length; at++) yield [this.#databases[db]!, ids[at]!];
    }
    const used = this.#databases.filter(({ orders }) => orders.count > 0).reverse();
    for (const slot of this.#slots.toReversed()) {
      for (const keys of used) for (const id of keys.idsInSlot(slot, itemsMax)) yield [keys, id];
    }
    for (const { db, name } of this.#changed.values()) {
      const keys = this.#databases[db]!;
      const entry = keys.findInMemory(name);
      if (entry >= 0) yield [keys, keys.entries.id(entry)];
      else for (const id of keys.coldIdsOfName(name)) yield [keys, id];
    }
  }

  /** A batch ends before cold data, unless it would be empty. */
  #nextPieceInMemory(bytesMax: number, isFirst: boolean): KeyPiece | undefined {
    const long = this.#long;
    try {
      return this.#nextPiece(bytesMax);
    } catch (thrown) {
      this.#long = long;
      if (isFirst || !(thrown instanceof ColdMiss)) throw thrown;
      return undefined;
    }
  }

  #nextPiece(bytesMax: number): KeyPiece | undefined {
    const rest = this.#restOfLong(bytesMax);
    if (rest !== undefined) return rest;
    for (;;) {
      const list = this.#ids.at(-1);
      if (list === undefined) {
        if (this.#visitNextSlot()) continue;
        return this.#nextChanged(bytesMax);
      }
      const id = list.ids[list.next];
      if (id === undefined) {
        this.#ids.pop();
        continue;
      }
      const keys = this.#databases[list.db] as Keys;
      // A key that is gone has changed, and is sent as that.
      const entry = keys.orders.findId(id);
      const piece = entry < 0 ? undefined : this.#pieceOf(list.db, keys, entry, bytesMax);
      list.next += 1;
      if (piece !== undefined) return piece;
    }
  }

  #visitNextSlot(): boolean {
    const slot = this.#slots.pop();
    if (slot === undefined) return false;
    for (let db = 0; db < databaseCount; db++) {
      const keys = this.#databases[db] as Keys;
      if (keys.countInSlot(slot) === 0) continue;
      this.#ids.push({ db, ids: keys.idsInSlot(slot), next: 0 });
    }
    return true;
  }

  #nextChanged(bytesMax: number): KeyPiece | undefined {
    const [first] = this.#changed;
    if (first === undefined) return undefined;
    const [id, { db, name }] = first;
    const keys = this.#databases[db] as Keys;
    const entry = keys.find(name);
    if (entry >= 0) return this.#pieceOf(db, keys, entry, bytesMax);
    this.#endTransfer(id);
    this.#changed.delete(id);
    return { kind: 'removed', head: { db, name } };
  }

  #pieceOf(db: number, keys: Keys, entry: number, bytesMax: number): KeyPiece {
    const name = keys.blocks.name(entry);
    const piece =
      this.#restOfTransfer({ db, name }, bytesMax) ??
      this.#firstPieceOf(headOf(db, keys, entry, name), keys, entry, bytesMax);
    this.#changed.delete(`${db} ${mapKeyOf(name)}`);
    return piece;
  }

  #firstPieceOf(head: MovedHead, keys: Keys, entry: number, bytesMax: number): KeyPiece {
    if (head.type === stringType) {
      return { kind: 'string', head, value: this.#bytesOf(head, keys, entry, 0, bytesMax) };
    }
    const elements = this.#elementsOf(head, keys, entry, Number.NEGATIVE_INFINITY, bytesMax);
    if (this.#long !== undefined) this.#beginTransfer(head, keys, entry, this.#long.from);
    return { kind: 'elements', head, elements };
  }

  #beginTransfer(head: MovedHead, keys: Keys, entry: number, next: number): void {
    // A packed collection is short.
    if (keys.large.get(keys.collection(entry)) === undefined) return;
    const collection = this.#keyspace().collections.at(keys, entry);
    const { patchVersion = Infinity } = collectionDefinitionOf(head.type);
    if (collection.data.owner.applyVersion() < patchVersion) return;
    this.#transfers.set(
      `${head.db} ${mapKeyOf(head.name)}`,
      new CollectionTransfer(collection, head, next),
    );
  }

  /** Undefined unless the target has a part of this very collection. */
  #transferOf(db: number, name: Buffer, entry: number): CollectionTransfer | undefined {
    if (this.#transfers.size === 0) return undefined;
    const keys = this.#databases[db] as Keys;
    const id = `${db} ${mapKeyOf(name)}`;
    const transfer = this.#transfers.get(id);
    const isCollection = entry >= 0 && keys.type(entry) !== stringType;
    if (isCollection && keys.collection(entry) === transfer?.collection) return transfer;
    this.#endTransfer(id);
    return undefined;
  }

  #endTransfer(id: string): void {
    this.#transfers.get(id)?.end();
    this.#transfers.delete(id);
  }

  #restOfTransfer({ db, name }: NamedKey, bytesMax: number): KeyPiece | undefined {
    if (this.#transfers.size === 0) return undefined;
    const keys = this.#databases[db] as Keys;
    const entry = keys.find(name);
    const transfer = this.#transferOf(db, name, entry);
    if (transfer === undefined) return undefined;
    const head = headOf(db, keys, entry, name);
    const collection = this.#keyspace().collections.at(keys, entry);
    const piece = transfer.nextPiece(collection, head, bytesMax, this.#itemsLeft);
    this.#changed.delete(`${db} ${mapKeyOf(name)}`);
    this.#long = transfer.hasMore ? { db, name, version: head.version, from: 0 } : undefined;
    return piece;
  }

  #restOfLong(bytesMax: number): KeyPiece | undefined {
    const long = this.#long;
    if (long === undefined) return undefined;
    const ofTransfer = this.#restOfTransfer(long, bytesMax);
    if (ofTransfer !== undefined) return ofTransfer;
    this.#long = undefined;
    const { db, name, version, from } = long;
    const keys = this.#databases[db] as Keys;
    const entry = keys.find(name);
    // A key that has changed is sent as a whole later, also when its version is the same.
    const hasChanged = this.#changed.has(`${db} ${mapKeyOf(name)}`);
    if (hasChanged || entry < 0 || keys.entries.version(entry) !== version) return undefined;
    const head = headOf(db, keys, entry, name);
    if (head.type === stringType) {
      const value = this.#bytesOf(head, keys, entry, from, bytesMax);
      return { kind: 'moreBytes', head, value, length: keys.stringLength(entry) };
    }
    const elements = this.#elementsOf(head, keys, entry, from, bytesMax);
    return { kind: 'moreElements', head, elements };
  }

  /** From a byte on: all, or when the string is cut, at most so many. */
  #bytesOf(
    { db, name, version }: MovedHead,
    keys: Keys,
    entry: number,
    from: number,
    bytesMax: number,
  ): Buffer {
    const length = keys.stringLength(entry);
    if (length <= wholeBytesMax) return keys.blocks.peekValue(entry);
    const end = Math.min(length, from + bytesMax);
    if (end < length) this.#long = { db, name, version, from: end };
    // As a use, so that a value of which live.db has the only copy is not read for each part.
    return keys.blocks.usedValue(entry).subarray(from, end);
  }

  /** The elements from a number on: at least one. The others follow in later pieces. */
  #elementsOf(
    { db, name, version }: MovedHead,
    keys: Keys,
    entry: number,
    from: number,
    bytesMax: number,
  ): Element[] {
    const elements: Element[] = [];
    let bytes = 0;
    const collection = this.#keyspace().collections.at(keys, entry);
    const isCut = walkUntilCold(collection, from, (element) => {
      if ((bytes >= bytesMax || elements.length >= this.#itemsLeft) && elements.length > 0) {
        this.#long = { db, name, version, from: element.number };
        return false;
      }
      elements.push(copyElement(element));
      bytes += byteLengthOfElement(element);
      return true;
    });
    if (isCut) this.#long = { db, name, version, from: elements.at(-1)!.number + 1 };
    return elements;
  }
}

function sizeOf(keys: Keys, entry: number): number {
  const packedBytes = keys.entries.valueLength(entry);
  if (keys.type(entry) === stringType) return packedBytes;
  const large = keys.large.get(keys.collection(entry));
  return packedBytes + (large?.usedBytes ?? 0) + (large?.coldBytes ?? 0);
}

function byteLengthOf(piece: KeyPiece): number {
  const byteLength = headBytes + piece.head.name.length;
  if (piece.kind === 'removed') return byteLength;
  if ('value' in piece) return byteLength + piece.value.length;
  return piece.elements.reduce((sum, element) => sum + byteLengthOfElement(element), byteLength);
}
