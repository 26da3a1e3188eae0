// Reads keys as they were at one moment, while writes go on: just before a key changes, what its
// reader needs of it is copied.

import type { KeyObserver, Keys } from '../../memory/keys.js';
import { isFatal } from '../../storage/error-kinds.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { DocumentSource } from './document-source.js';
import type { StoredDocument } from './stored-document.js';

export interface Sized {
  readonly byteLength: number;
}

/** Returns a function that gives what `load` makes of a key of the view, as of the moment. */
export type Keep = <Value extends Sized>(
  load: (document: StoredDocument) => Value,
) => (key: Bytes) => Value;

/** What all readers of a replica keep together. */
export interface KeptTotal {
  bytes: number;
}

const keptBytesMax = 64 * 1024 * 1024;
const totalBytesMax = 2 * keptBytesMax;
/** Of the objects for one key, roughly. */
const keyBytes = 256;

export class TooManyChanges extends SearchError {
  constructor() {
    super('TRYAGAIN Too many documents have changed while the query ran');
  }
}

export class KeptValues<Value extends Sized> implements KeyObserver {
  readonly #source: DocumentSource;
  readonly #total: KeptTotal;
  readonly #load: (key: Bytes, entry: number) => Value | undefined;
  readonly #isWanted: ((key: Bytes) => boolean) | undefined;
  /** Keys with higher ids did not exist at the moment. */
  readonly #lastId: number;
  readonly #kept = new Map<Bytes, Value | Error | undefined>();
  #keptBytes = 0;
  #hasOverflowed = false;

  /** The moment is now, between two commands. `close` must follow. */
  constructor(
    source: DocumentSource,
    total: KeptTotal,
    load: (key: Bytes, entry: number) => Value | undefined,
    isWanted?: (key: Bytes) => boolean,
  ) {
    this.#source = source;
    this.#total = total;
    this.#load = load;
    this.#isWanted = isWanted;
    this.#lastId = source.keyspace.numbers.last;
    source.keyspace.changes.observers.add(this);
  }

  /** Undefined if the key did not exist. Throws what `load` throws, and `TooManyChanges`. */
  get(key: Bytes): Value | undefined {
    if (this.#hasOverflowed) throw new TooManyChanges();
    if (this.#kept.size > 0 && this.#kept.has(key)) {
      const kept = this.#kept.get(key);
      if (kept instanceof Error) throw kept;
      return kept;
    }
    const entry = this.#source.find(key);
    return entry >= 0 && this.#existed(entry) ? this.#load(key, entry) : undefined;
  }

  close(): void {
    this.#source.keyspace.changes.observers.delete(this);
    this.#kept.clear();
    this.#count(-this.#keptBytes);
  }

  onEdit(keys: Keys, entry: number): void {
    this.onChange(keys, entry);
  }

  onChange(keys: Keys, entry: number): void {
    if (keys !== this.#source.keys || !this.#existed(entry)) return;
    const key = this.#source.keyOf(entry);
    if (key === undefined || this.#kept.has(key) || this.#isWanted?.(key) === false) return;
    if (this.#total.bytes > totalBytesMax) return this.#overflow();
    try {
      const value = this.#load(key, entry);
      this.#kept.set(key, value);
      this.#count(value?.byteLength ?? 0);
    } catch (error) {
      // Any other error would fail the command that is being applied, on this replica alone.
      if (isFatal(error)) throw error;
      this.#kept.set(key, error as Error);
    }
    this.#count(keyBytes + key.length);
    if (this.#keptBytes > keptBytesMax) this.#overflow();
  }

  #count(bytes: number): void {
    this.#keptBytes += bytes;
    this.#total.bytes += bytes;
  }

  #overflow(): void {
    this.#hasOverflowed = true;
    this.close();
  }

  #existed(entry: number): boolean {
    return this.#source.keys.entries.id(entry) <= this.#lastId;
  }
}
