// Moves whole keys between memory and live.db (docs/decisions/memory.md#cold-keys).
//
//   entry ── evict ──▶ cold key (cold-keys.ts) ── load ──▶ another entry
//
// A key is either in memory or cold. Only a string or a small collection that live.db has unchanged
// may become cold. A collection comes back with its elements, and a string with its value unless
// that is long. Neither step is a change of the key, so nobody is told, and nothing is undone. Code
// that remembers a key beyond the running command therefore keeps its id, and not only its entry.
//
// A checksum of the row stays in memory. Without it, a damaged name would look like another name
// with the same fingerprint, and the key would seem to be missing.

import type { Buffer } from 'node:buffer';
import { ChurnMap } from '../base/churn-map.js';
import {
  type ColdData,
  type ColdKeyReader,
  type ColdReader,
  collectionHeadBytes,
  type StoredKey,
} from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import { type Blocks, isSmallCollection, nameLengthBytes } from './blocks.js';
import { type ColdKey, ColdKeys } from './cold-keys.js';
import {
  type Entries,
  expiryBytes,
  headBytes,
  slotMask,
  textFlag,
  typeMask,
  typeShift,
  usedFlag,
  valueInFileBytesMin,
  writtenIntoFlag,
} from './entries.js';
import type { NameHash } from './name-hash.js';

export interface KeyPagingOptions {
  readonly entries: Entries;
  readonly blocks: Blocks;
  readonly hash: NameHash;
  readonly cold: ColdReader;
  /** False once the database was flushed: its rows may be gone. */
  readonly isLive: () => boolean;
  /** Undefined for a collection that is not packed. */
  readonly stored: (entry: number) => StoredKey | undefined;
  /** Adds the key to memory, and returns its entry. */
  readonly attach: (key: StoredKey) => number;
  /** Frees the entry, without a change of its key. */
  readonly detach: (entry: number, hash: number) => void;
}

/**
 * Why keys are loaded. Those that a command has `named` count as used. Those of a walk are the
 * first to leave again, or a SCAN would replace the keys that clients use. Their rows are
 * `adjacent` in a walk by id, and `scattered` otherwise.
 */
export type KeyLoad = 'named' | 'adjacent' | 'scattered';

/** One thread reads so many rows, one after another. */
const keysPerPiece = { named: 8, scattered: 8, adjacent: 128 };
/** An estimate, because the length of a cold key is not known. */
const rowBytes = 256;
/** The least that a key takes in the table of names. */
const tableBytes = 10;
/** What a key takes in memory besides its name and value. */
export const keyOverheadBytes = headBytes + nameLengthBytes + tableBytes;
/** Earlier ones leave like all other keys. */
const visitorsMax = 32 * 1024;

/**
 * Longer names stay in memory, because a walk loads thousands of keys without knowing their size.
 */
const nameBytesMax = 1024;

export function isPageableName(nameLength: number): boolean {
  return nameLength <= nameBytesMax;
}

export class KeyPaging {
  readonly cold: ColdKeys;
  /** What the cold keys would take in memory. */
  dataBytes = 0;
  /** No cold key has a longer value. */
  lengthMax = 0;
  readonly #options: KeyPagingOptions;
  /** How often each id is pinned (base/cold-data.ts). */
  readonly #pins = new ChurnMap<number, number>();
  /** The keys that walks have loaded, oldest first. */
  readonly #visitors: { readonly entry: number; readonly id: number }[] = [];

  constructor(options: KeyPagingOptions) {
    this.#options = options;
    this.cold = new ColdKeys(options.cold.keys?.fingerprintBits ?? 32);
  }

  // ---------------------------------------------------------------------------- leaving memory

  /** As `Blocks.leaveToFile`, for the whole key. Nobody may be using its entry. */
  evict(entry: number): boolean {
    const { entries, blocks } = this.#options;
    if (!blocks.isEvictable(entry) || this.#isPinned(entries.id(entry))) return false;
    return this.#isPageable(entry) && (blocks.takeUse(entry) || this.#evict(entry));
  }

  #isPageable(entry: number): boolean {
    const { entries, blocks } = this.#options;
    if (!isPageableName(blocks.view(entry).nameLength)) return false;
    if (((entries.info(entry) >>> typeShift) & typeMask) === stringType) return true;
    // The order of the keys with elements that expire has only entries.
    return isSmallCollection(entries.valueLength(entry)) && entries.elementsDueMs(entry) === 0;
  }

  /**
   * Evicts keys that only walks have loaded. Returns false if there are none that can leave now.
   */
  evictVisitors(limit = visitorsMax): boolean {
    if (this.#visitors.length === 0) return false;
    const { entries } = this.#options;
    let count = 0;
    for (const { entry, id } of this.#visitors) {
      if (count === limit || this.#isPinned(id)) break;
      count += 1;
      if (entries.id(entry) === id && !(entries.info(entry) & usedFlag)) this.evict(entry);
    }
    this.#visitors.splice(0, count);
    return count > 0;
  }

  /** For a walk that does not pause. Nobody may be using the entries of keys that it has passed. */
  relieveMemory(): void {
    if (this.#options.cold.isMemoryShort) this.evictVisitors();
  }

  /** At a start, for a string that does not fit into memory. */
  addCold(key: StoredKey, slot: number, access: number): void {
    this.#add(key, slot, access, 0);
  }

  #evict(entry: number): boolean {
    const { entries, stored, detach } = this.#options;
    const key = stored(entry);
    if (key === undefined) return false;
    const info = entries.info(entry);
    const marks = (info & writtenIntoFlag ? 1 : 0) | (info & textFlag ? 2 : 0);
    detach(entry, this.#add(key, info & slotMask, entries.access(entry), marks));
    return true;
  }

  /** Returns the hash of the name. */
  #add(key: StoredKey, slot: number, access: number, marks: number): number {
    const hash = this.#options.hash(key.name);
    const checksum = this.#checksumOf(key, hash);
    const collectionBytes = key.type === stringType ? 0 : key.valueLength;
    this.cold.add(
      { id: key.id, slot, checksum, collectionBytes, access, marks },
      hash,
      Number(key.expiry ?? 0),
    );
    this.dataBytes += dataBytesOf(key, collectionBytes);
    this.lengthMax = Math.max(this.lengthMax, key.valueLength);
    return hash;
  }

  #isPinned(id: number): boolean {
    return this.#pins.size > 0 && this.#pins.has(id);
  }

  // ---------------------------------------------------------------------------- coming back

  /** Brings these cold keys into memory. May throw `ColdMiss`. */
  load(ids: readonly number[], why: KeyLoad): void {
    const pieces = this.dataOf(ids, why);
    for (const data of pieces) data.keep(this.#options.cold.read(data, () => pieces));
  }

  /** For a fetch of these cold keys. */
  dataOf(ids: readonly number[], why: KeyLoad): ColdData[] {
    const pieces: ColdData[] = [];
    for (let at = 0; at < ids.length; at += keysPerPiece[why]) {
      pieces.push(this.pieceOf(ids.slice(at, at + keysPerPiece[why]), why));
    }
    return pieces;
  }

  /** As `dataOf`, for a few keys that one thread reads. */
  pieceOf(keyIds: readonly number[], why: KeyLoad): ColdData {
    const pins = this.#pins;
    return {
      rows: { keyIds },
      byteLength: rowBytes * keyIds.length,
      pin() {
        for (const id of keyIds) pins.set(id, (pins.get(id) ?? 0) + 1);
      },
      unpin() {
        for (const id of keyIds) {
          const count = pins.get(id)! - 1;
          if (count === 0) pins.delete(id);
          else pins.set(id, count);
        }
      },
      keep: (bytes) => this.#keep(keyIds, bytes, why),
    };
  }

  #keep(ids: readonly number[], bytes: Buffer, why: KeyLoad): void {
    if (!this.#options.isLive()) return;
    const reader = this.#options.cold.keys!;
    const rows = reader.unpack(bytes);
    let at = 0;
    for (const id of ids) {
      const row = rows[at]?.id === id ? rows[at++] : undefined;
      // Another command may have loaded the key, and even deleted it, since the fetch began.
      const key = this.cold.find(id);
      if (key !== undefined) this.#attach(key, row, why, reader);
    }
    if (this.#visitors.length > visitorsMax) this.#visitors.splice(0, visitorsMax / 2);
  }

  #attach(key: ColdKey, row: StoredKey | undefined, why: KeyLoad, reader: ColdKeyReader): void {
    const { entries, attach } = this.#options;
    if (row === undefined) throw reader.damage(key.id, undefined);
    const hash = this.#options.hash(row.name);
    if (this.#checksumOf(row, hash) !== key.checksum) {
      const isNameIntact = this.cold.matches(key.slot, hash).includes(key.id);
      throw reader.damage(key.id, isNameIntact ? undefined : row.name);
    }
    const entry = attach(row);
    this.cold.remove(key, hash, Number(row.expiry ?? 0));
    this.dataBytes -= dataBytesOf(row, key.collectionBytes);
    const form = (key.marks & 1 ? writtenIntoFlag : 0) | (key.marks & 2 ? textFlag : 0);
    entries.setInfo(entry, entries.info(entry) | form | (why === 'named' ? usedFlag : 0));
    entries.setAccess(entry, key.access);
    if (why !== 'named') this.#visitors.push({ entry, id: key.id });
  }

  /** It has 24 bits. A long value has a checksum of its own, in live.db. */
  #checksumOf({ type, version, expiry, value, valueLength }: StoredKey, nameHash: number): number {
    const { hash } = this.#options;
    const isShort = valueLength < valueInFileBytesMin && value !== undefined;
    const sum =
      type === stringType
        ? mix(mix(nameHash, isShort ? hash(value) : 0), valueLength)
        : mix(nameHash, hash(value!.subarray(0, collectionHeadBytes)));
    return mix(mix(mix(sum, type), version), Number(expiry ?? 0)) >>> 8;
  }
}

function dataBytesOf({ name, valueLength, expiry }: StoredKey, collectionBytes: number): number {
  return (
    keyOverheadBytes +
    name.length +
    (collectionBytes || valueLength) +
    (expiry === null ? 0 : expiryBytes)
  );
}

/** Adds a whole number of up to 64 bits to a sum of 32 bits. */
function mix(sum: number, number: number): number {
  const low = Math.imul(sum ^ number, 0x9e3779b1);
  const high = Math.imul(low ^ (low >>> 15) ^ (number / 2 ** 32), 0x85ebca6b);
  return high ^ (high >>> 13);
}
