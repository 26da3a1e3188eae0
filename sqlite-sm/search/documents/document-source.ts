// Reads hashes and JSON documents from the keyspace, for indexes and queries.
//
// This may happen in the middle of a command that is being applied, and only on some replicas. So
// it leaves no trace: it charges no budget of a record, counts as no use of a key, and keeps no
// value in memory. A document that `isCold` has to be fetched or frozen before it is read.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { BeyondBudgetError } from '../../base/budget.js';
import type { ColdData } from '../../base/cold-data.js';
import { stagedKeyPrefix } from '../../base/staged-keys.js';
import { codeOf } from '../../base/type-codes.js';
import { finish, type Work } from '../../base/work.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { FrozenValue } from '../../keyspace/frozen-value.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import { type Hash, hashType } from '../../types/hash/hash.js';
import { type JsonDocument, jsonType } from '../../types/json/document.js';
import { JsonError } from '../../types/json/errors.js';
import { JsonText } from '../../types/json/json-text.js';
import { pieceOf } from '../../types/json/pieces/piece.js';
import type { Sequence } from '../../types/json/pieces/sequence.js';
import { PatternTooLargeError } from '../../types/json/regex/patterns.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { LongRead, withPauses } from '../base/long-read.js';
import type { KeyFacts } from '../contents/document-table.js';
import type { IndexDefinition } from '../schema/definition.js';
import { ReadContext, readLimits } from './read-context.js';
import { type StoredDocument, StoredHash } from './stored-document.js';
import { StoredJson } from './stored-json.js';

/** It has no side effects, because a long read calls it several times. */
type Use<Result> = (document: StoredDocument) => Result;

/** A read of a JSON document that needs more begins again, with pauses. */
const shortReadSteps = 100_000;
/** For finding a field of a hash. */
const lookupSteps = 100;

/** Returned instead of what is read from a document, if that has to be fetched first. */
export const notInMemory = Symbol('notInMemory');

/** A document that was not in memory when its key was deleted or replaced. */
export class FrozenDocument {
  readonly facts: KeyFacts;
  readonly value: FrozenValue;

  constructor(source: DocumentSource, key: Bytes, entry: number) {
    this.facts = source.factsOf(key, entry);
    this.value = new FrozenValue(source.keyspace, source.keys, entry);
  }

  get byteLength(): number {
    return this.value.byteLength;
  }
}

export type DocumentEntry = number | FrozenDocument;

/** The keys of one database that an index covers. */
export class DocumentSource {
  readonly keyspace: Keyspace;
  readonly keys: Keys;
  /** None begins with another one. */
  readonly prefixes: Bytes[] = [];
  readonly #typeCode: number;
  readonly #hidesStagedKeys: boolean;
  /** It stays, because an index is built again when a new version changes its paths. */
  readonly #applyVersion: number;
  readonly #context: ReadContext;
  /** Of the last long read, for the next one. Each needs its own while it is paused. */
  #spareContext: ReadContext | undefined;
  /** Their last read was long, so the next one does not try to be short. */
  readonly #slowUses = new WeakSet<Use<unknown>>();
  #allowance: { steps: number } | undefined;

  constructor(keyspace: Keyspace, db: number, { keyType, prefixes }: IndexDefinition) {
    this.keyspace = keyspace;
    this.#applyVersion = keyspace.applyVersion;
    this.#context = new ReadContext(this.#applyVersion);
    this.#hidesStagedKeys = keyspace.features.correctedSearch;
    this.keys = keyspace.databases.all[db]!;
    for (const prefix of prefixes.toSorted()) {
      const last = this.prefixes.at(-1);
      if (last === undefined || !prefix.startsWith(last)) this.prefixes.push(prefix);
    }
    this.#typeCode = (keyType === 'JSON' ? jsonType : hashType).code;
  }

  /** The name of a key, if it has the type and one of the prefixes. */
  keyOf(entry: number): Bytes | undefined {
    const { keys } = this;
    if (codeOf(keys.type(entry)) !== this.#typeCode) return undefined;
    const { memory, start, nameLength } = keys.blocks.view(entry);
    const key = memory.bytes.toString('latin1', start, start + nameLength);
    if (this.#isStaged(key)) return undefined;
    return this.prefixes.some((prefix) => key.startsWith(prefix)) ? key : undefined;
  }

  /**
   * The entry of a key that has the type, whether or not it has expired; otherwise -1. It reads a
   * cold key at once.
   */
  find(key: Bytes): number {
    if (this.#isStaged(key)) return -1;
    const { keys } = this;
    const name = bufferOf(key);
    const entry = keys.paging.cold.collectionCount > 0 ? keys.find(name) : keys.findInMemory(name);
    return entry >= 0 && codeOf(this.keys.type(entry)) === this.#typeCode ? entry : -1;
  }

  #isStaged(key: Bytes): boolean {
    return this.#hidesStagedKeys && key.startsWith(stagedKeyPrefix);
  }

  findFacts(key: Bytes): KeyFacts | undefined {
    const entry = this.find(key);
    return entry < 0 ? undefined : this.factsOf(key, entry);
  }

  isCold(entry: number): boolean {
    return this.keys.blocks.isCold(entry) && this.keyspace.cold.canFetch;
  }

  /** Whether `find` would wait for the disk, which a fetch of `coldDataOf` avoids. */
  isColdKey(key: Bytes): boolean {
    return this.#coldIdsOf(key).length > 0;
  }

  #coldIdsOf(key: Bytes): readonly number[] {
    const { keys, keyspace } = this;
    const mayBeCold = keys.paging.cold.collectionCount > 0 && keyspace.cold.canFetch;
    // No fetch brings back the keys of a database that was flushed.
    return mayBeCold && keyspace.databases.all.includes(keys)
      ? keys.coldIdsOfName(bufferOf(key))
      : [];
  }

  coldDataOf(key: Bytes): ColdData | undefined {
    const ids = this.#coldIdsOf(key);
    if (ids.length > 0) return this.keys.paging.pieceOf(ids, 'scattered');
    const entry = this.find(key);
    return entry < 0 ? undefined : this.keys.blocks.coldData(entry);
  }

  factsOf(key: Bytes, entry: DocumentEntry): KeyFacts {
    if (typeof entry !== 'number') return entry.facts;
    const { keys } = this;
    const slot = keys.slot(entry);
    // A key that arrives in several parts has the same version after each.
    const version = this.keyspace.slotMoves.isHidden(slot)
      ? Number.NaN
      : keys.entries.version(entry);
    const expiresMs = keys.expiresMs(entry) ?? Number.POSITIVE_INFINITY;
    return { key, id: keys.entries.id(entry), version, slot, expiresMs };
  }

  /** The reads of `work` draw on the allowance. If that ends up negative, they were cut short. */
  within<Result>(allowance: { steps: number }, work: () => Result): Result {
    assert(allowance.steps <= readLimits.steps, 'An allowance raises the limit of a read');
    this.#allowance = allowance;
    try {
      return work();
    } finally {
      this.#allowance = undefined;
    }
  }

  /**
   * Fields that are due at `timeMs` do not exist. Returns undefined if no field is left, or the key
   * has not arrived completely. Throws `SearchError` if the reading takes too long.
   */
  read<Result>(
    key: Bytes,
    entry: DocumentEntry,
    timeMs: number,
    use: Use<Result>,
  ): Result | LongRead<Result> | undefined {
    const { keyspace } = this;
    const { stampMs, nowMs } = keyspace;
    const allowance = this.#allowance;
    const isJson = this.#typeCode === jsonType.code;
    let result: Result | LongRead<Result> | undefined;
    keyspace.stampMs = timeMs;
    keyspace.nowMs = timeMs;
    this.#context.begin(isJson ? shortReadSteps : (allowance?.steps ?? readLimits.steps));
    try {
      keyspace.budget.free(() => {
        const value =
          typeof entry === 'number'
            ? keyspace.collections.at(this.keys, entry)
            : (entry.value.open() as Collection);
        if (value.count === 0) return;
        result = isJson
          ? this.#readJson(key, entry, value as JsonDocument, use)
          : use(new StoredHash(key, value as Hash, this.#context.budget, this.#nameOf));
      });
    } catch (error) {
      throw errorOfRead(key, error);
    } finally {
      keyspace.stampMs = stampMs;
      keyspace.nowMs = nowMs;
      if (allowance !== undefined) {
        // The charge that ends a short read is for work that was not done.
        const { spentSteps } = this.#context;
        allowance.steps -= isJson ? Math.min(spentSteps, shortReadSteps) : spentSteps;
      }
    }
    return result;
  }

  #readJson<Result>(
    key: Bytes,
    entry: DocumentEntry,
    { data, text: { sequence } }: JsonDocument,
    use: Use<Result>,
  ): Result | LongRead<Result> | undefined {
    const context = this.#context;
    const isArriving =
      typeof entry === 'number'
        ? this.keyspace.slotMoves.isHidden(this.keys.slot(entry))
        : Number.isNaN(entry.facts.version);
    if (isArriving && !isComplete(sequence)) return undefined;
    try {
      if (!this.#slowUses.has(use))
        return use(new StoredJson(key, new JsonText(sequence, context.budget), context, finish));
    } catch (error) {
      if (!(error instanceof BeyondBudgetError)) throw error;
      this.#slowUses.add(use);
    }
    // The pieces of a large document never change. Those of a packed one are views of its key.
    if (data.large === undefined) for (const piece of sequence.pieces) piece.detach();
    return new LongRead(sequence.byteLength, () => this.#readLong(key, sequence, use));
  }

  *#readLong<Result>(key: Bytes, sequence: Sequence, use: Use<Result>): Work<Result> {
    // The attempt at a short read may have used up this step.
    yield;
    const context = this.#spareContext ?? new ReadContext(this.#applyVersion);
    this.#spareContext = undefined;
    context.begin(readLimits.steps);
    const text = new JsonText(sequence, context.budget);
    try {
      return yield* withPauses((run) => use(new StoredJson(key, text, context, run)));
    } catch (error) {
      throw errorOfRead(key, error);
    } finally {
      if (context.spentSteps <= shortReadSteps) this.#slowUses.delete(use);
      this.#spareContext = context;
    }
  }

  readonly #nameOf = (identifier: Bytes): Buffer => {
    if (this.#allowance !== undefined) this.#context.budget.spend(lookupSteps);
    return this.#context.nameOf(identifier);
  };
}

function errorOfRead(key: Bytes, error: unknown): unknown {
  if (error instanceof PatternTooLargeError) return new SearchError(error.message);
  if (!(error instanceof BeyondBudgetError || error instanceof JsonError)) return error;
  return new SearchError(`Reading the document ${shown(key)} takes too much time or memory`);
}

/** Whether all its brackets are closed. The first piece has no summary of its own. */
function isComplete({ pieces }: Sequence): boolean {
  const first = pieceOf(pieces[0]!.text(), false).depthChange;
  return pieces.slice(1).reduce((depth, piece) => depth + piece.depthChange, first) === 0;
}
