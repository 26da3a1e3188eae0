// Some keys as of one moment, for a reader that takes them in order and may wait for the disk in
// between. A key that changes before its turn is frozen first.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import type { KeyObserver, Keys } from '../memory/keys.js';
import type { Collection } from './containers/collection-type.js';
import { FrozenValue } from './frozen-value.js';
import type { Keyspace } from './keyspace.js';

const frozenBytesMax = 64 * 1024 * 1024;
/** After so many changes without a call of `watch`, the reader is taken to have left. */
const changesMax = 1_000_000;

export type Excerpts = ReturnType<NonNullable<Collection['excerpts']>>;

export class QueuedKey {
  readonly keys: Keys;
  readonly id: number;
  /** These are set by `load`. The entry is valid until the next pause, or until it is frozen. */
  entry: number;
  version = 0;
  type = 0;
  expiryMs = 0;
  stringLength = 0;
  frozen: FrozenValue | undefined;
  /** Instead of `frozen`, for a reader that needs only parts of a large collection. */
  excerpts: Excerpts;
  #name: Buffer | undefined;

  /** `entry`: -1 for a cold key. */
  constructor(keys: Keys, id: number, entry: number) {
    this.keys = keys;
    this.id = id;
    this.entry = entry;
    if (entry >= 0) this.load();
  }

  /** To be called before it is looked at, because it may be cold. May throw `ColdMiss`. */
  load(): this {
    if (this.hasChanged) return this;
    const { keys } = this;
    const entry = keys.orders.entryOf(this);
    this.entry = entry;
    this.version = keys.entries.version(entry);
    this.type = keys.type(entry);
    this.expiryMs = keys.entries.expiryMs(entry);
    this.stringLength = keys.stringLength(entry);
    return this;
  }

  get hasChanged(): boolean {
    return this.frozen !== undefined || this.excerpts !== undefined;
  }

  /** Valid until the next change, as is `value`. */
  get name(): Buffer {
    if (this.#name !== undefined) return this.#name;
    const { memory, start, nameLength } = this.keys.blocks.view(this.entry);
    return memory.bytes.subarray(start, start + nameLength);
  }

  get isCold(): boolean {
    return !this.hasChanged && this.keys.blocks.isCold(this.entry);
  }

  /** A frozen one must be ready. Otherwise it may throw `ColdMiss`. */
  value({ collections }: Keyspace): Buffer | Collection {
    const { keys, entry, frozen } = this;
    assert(this.excerpts === undefined, 'The whole value was kept');
    if (frozen !== undefined) return frozen.open();
    return this.type === stringType ? keys.blocks.peekValue(entry) : collections.at(keys, entry);
  }

  freeze(keyspace: Keyspace): FrozenValue {
    this.load();
    this.#name ??= this.keys.blocks.name(this.entry);
    this.frozen ??= new FrozenValue(keyspace, this.keys, this.entry);
    return this.frozen;
  }

  /** As `freeze`. */
  keepExcerpts(excerpts: NonNullable<Excerpts>): void {
    this.load();
    this.#name ??= this.keys.blocks.name(this.entry);
    this.excerpts = excerpts;
  }
}

export class KeyQueue implements KeyObserver {
  readonly #keyspace: Keyspace;
  readonly #databases: readonly Keys[];
  readonly #excerptsOf: ((collection: Collection) => Excerpts) | undefined;
  /** The first is at the end. */
  readonly #left: QueuedKey[];
  /** By id, those that are left and not frozen. A key may be in the queue several times. */
  #watched: Map<number, Set<QueuedKey>> | undefined;
  #frozenBytes = 0;
  #changes = 0;

  /**
   * `excerptsOf` returns all that the reader needs of a collection. Freezing a large one instead
   * would have its later changes duplicate all of its memory.
   */
  constructor(
    keyspace: Keyspace,
    keys: readonly QueuedKey[],
    excerptsOf?: (collection: Collection) => Excerpts,
  ) {
    this.#excerptsOf = excerptsOf;
    this.#keyspace = keyspace;
    this.#databases = keyspace.databases.all;
    this.#left = keys.toReversed();
  }

  /** It is loaded, which may throw `ColdMiss`. */
  get first(): QueuedKey | undefined {
    return this.#left.at(-1)?.load();
  }

  /** Databases were flushed or swapped, or too much has changed. */
  get isLost(): boolean {
    if (this.#watched === undefined || this.#left.length === 0) return false;
    const { databases, changes } = this.#keyspace;
    return databases.all !== this.#databases || !changes.observers.has(this);
  }

  shift(): void {
    const key = this.#left.pop()!;
    this.#watched?.get(key.id)?.delete(key);
    if (this.#left.length === 0) this.#end();
  }

  clear(): void {
    this.#left.length = 0;
    this.#end();
  }

  /** The cold keys after the first, and the cold values of the others. */
  *following(hasStrings: boolean): Iterable<ColdData> {
    const coldIds = new Map<Keys, number[]>();
    const values: ColdData[] = [];
    for (const key of this.#left.slice(0, -1).reverse()) {
      if (key.hasChanged) continue;
      const { keys } = key;
      const entry = keys.orders.entryInMemory(key);
      if (entry < 0) {
        if (!coldIds.has(keys)) coldIds.set(keys, []);
        coldIds.get(keys)!.push(key.id);
      } else if (keys.blocks.isCold(entry) && (hasStrings || keys.type(entry) !== stringType)) {
        values.push(keys.blocks.coldData(entry)!);
      }
    }
    for (const [keys, ids] of coldIds) yield* keys.paging.dataOf(ids, 'adjacent');
    yield* values;
  }

  /** To be called before each pause. */
  watch(): void {
    this.#changes = 0;
    if (this.#watched !== undefined || this.#left.length === 0) return;
    this.#watched = new Map();
    for (const key of this.#left)
      this.#watched.set(key.id, (this.#watched.get(key.id) ?? new Set<QueuedKey>()).add(key));
    this.#keyspace.changes.observers.add(this);
  }

  #end(): void {
    this.#keyspace.changes.observers.delete(this);
  }

  onChange(keys: Keys, entry: number): void {
    if (++this.#changes > changesMax || this.isLost || !this.#databases.includes(keys))
      return this.#end();
    const id = keys.entries.id(entry);
    const changing = this.#watched!.get(id);
    if (changing === undefined || changing.size === 0) return;
    this.#watched!.delete(id);
    if (this.#frozenBytes > frozenBytesMax) return this.#end();
    // A large value in memory is shared, not copied.
    const isCopied = keys.blocks.isCold(entry) || keys.blocks.largeMemory(entry) === undefined;
    if (isCopied) this.#frozenBytes += keys.entries.valueLength(entry);
    // Only this replica reads, so the command that changes the key must not pay for it.
    this.#keyspace.budget.free(() => this.#keep(changing, keys, entry));
  }

  #keep(changing: Iterable<QueuedKey>, keys: Keys, entry: number): void {
    const hasElements = keys.type(entry) !== stringType && !keys.blocks.isCold(entry);
    const { collections } = this.#keyspace;
    const excerpts = hasElements ? this.#excerptsOf?.(collections.at(keys, entry)) : undefined;
    let frozen: FrozenValue | undefined;
    for (const key of changing) {
      if (excerpts !== undefined) key.keepExcerpts(excerpts);
      else {
        key.load().frozen ??= frozen;
        frozen = key.freeze(this.#keyspace);
      }
    }
  }

  onEdit(keys: Keys, entry: number): void {
    this.onChange(keys, entry);
  }
}
