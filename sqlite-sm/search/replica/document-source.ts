// Reads hashes and JSON documents from the keyspace, for indexes and queries.
//
// This may happen in the middle of a command that is being applied, and only on some replicas. So
// it leaves no trace: it charges no budget of a record, counts as no use of a key, and keeps no
// value in memory.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { BeyondBudgetError, Budget } from '../../base/budget.js';
import { codeOf } from '../../base/type-codes.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import { type Hash, hashType } from '../../types/hash/hash.js';
import { type JsonDocument, jsonType } from '../../types/json/document.js';
import { JsonError } from '../../types/json/errors.js';
import { JsonText } from '../../types/json/json-text.js';
import { parseSearchPath, searchPatternStepsMax } from '../../types/json/path/in-search.js';
import type { Step } from '../../types/json/path/syntax.js';
import { pieceOf } from '../../types/json/pieces/piece.js';
import { Patterns, PatternTooLargeError } from '../../types/json/regex/patterns.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { KeyFacts } from '../contents/document-table.js';
import type { IndexDefinition } from '../schema/definition.js';
import { type StoredDocument, StoredHash, StoredJson } from './stored-document.js';

/** Reading a document cannot be paused. These keep it to some 30 ms. */
const readLimits = { steps: 3_000_000, bytes: 16 * 1024 * 1024 };
const cachedIdentifiersMax = 4096;
/** For finding a field of a hash. */
const lookupSteps = 100;

/** The keys of one database that an index covers. */
export class DocumentSource {
  readonly keyspace: Keyspace;
  readonly keys: Keys;
  /** None begins with another one. */
  readonly prefixes: Bytes[] = [];
  readonly #typeCode: number;
  /** It stays, because an index is built again when a new version changes its paths. */
  readonly #applyVersion: number;
  readonly #budget = new Budget(() => this.#applyVersion);
  readonly #patterns = new Patterns(this.#budget);
  /** By identifier: the name of a field, or the steps of a path. */
  readonly #names = new Map<Bytes, Buffer>();
  readonly #paths = new Map<Bytes, readonly Step[] | undefined>();
  #allowance: { steps: number } | undefined;

  constructor(keyspace: Keyspace, db: number, { keyType, prefixes }: IndexDefinition) {
    this.keyspace = keyspace;
    this.#applyVersion = keyspace.applyVersion;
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
    return this.prefixes.some((prefix) => key.startsWith(prefix)) ? key : undefined;
  }

  /** The entry of a key that has the type, whether or not it has expired; otherwise -1. */
  find(key: Bytes): number {
    const entry = this.keys.find(bufferOf(key));
    return entry >= 0 && codeOf(this.keys.type(entry)) === this.#typeCode ? entry : -1;
  }

  findFacts(key: Bytes): KeyFacts | undefined {
    const entry = this.find(key);
    return entry < 0 ? undefined : this.factsOf(key, entry);
  }

  factsOf(key: Bytes, entry: number): KeyFacts {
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
    entry: number,
    timeMs: number,
    use: (document: StoredDocument) => Result,
  ): Result | undefined {
    const { keyspace } = this;
    const { stampMs, nowMs } = keyspace;
    let result: Result | undefined;
    keyspace.stampMs = timeMs;
    keyspace.nowMs = timeMs;
    this.#budget.stepsMax = this.#allowance?.steps ?? readLimits.steps;
    this.#budget.begin(readLimits.bytes);
    this.#patterns.reset(searchPatternStepsMax(this.#budget));
    try {
      keyspace.budget.free(() => {
        const document = this.#open(key, entry);
        result = document && use(document);
      });
    } catch (error) {
      if (error instanceof PatternTooLargeError) throw new SearchError(error.message);
      if (!(error instanceof BeyondBudgetError || error instanceof JsonError)) throw error;
      throw new SearchError(`Reading the document ${shown(key)} takes too much time or memory`);
    } finally {
      keyspace.stampMs = stampMs;
      keyspace.nowMs = nowMs;
      if (this.#allowance !== undefined) this.#allowance.steps = this.#budget.left.steps;
    }
    return result;
  }

  #open(key: Bytes, entry: number): StoredDocument | undefined {
    const { keys, keyspace } = this;
    const value: Collection = keyspace.collections.at(keys, entry);
    if (value.count === 0) return undefined;
    if (this.#typeCode === hashType.code) {
      return new StoredHash(key, value as Hash, this.#budget, this.#nameOf);
    }
    const text = new JsonText((value as JsonDocument).text.sequence, this.#budget);
    const isPartial = keyspace.slotMoves.isHidden(keys.slot(entry)) && !isComplete(text);
    return isPartial ? undefined : new StoredJson(key, text, this.#pathOf);
  }

  readonly #nameOf = (identifier: Bytes): Buffer => {
    if (this.#allowance !== undefined) this.#budget.spend(lookupSteps);
    return cached(this.#names, identifier, bufferOf);
  };

  readonly #pathOf = (identifier: Bytes): readonly Step[] | undefined =>
    cached(this.#paths, identifier, () => {
      try {
        return parseSearchPath(identifier, this.#budget, this.#patterns).steps;
      } catch (error) {
        if (error instanceof JsonError) return undefined;
        throw error;
      }
    });
}

function cached<Value>(cache: Map<Bytes, Value>, key: Bytes, make: (key: Bytes) => Value): Value {
  if (key.length > 256) return make(key);
  if (!cache.has(key)) {
    if (cache.size === cachedIdentifiersMax) cache.clear();
    cache.set(key, make(key));
  }
  return cache.get(key) as Value;
}

/** Whether all its brackets are closed. The first piece has no summary of its own. */
function isComplete({ sequence: { pieces } }: JsonText): boolean {
  const first = pieceOf(pieces[0]!.text(), false).depthChange;
  return pieces.slice(1).reduce((depth, piece) => depth + piece.depthChange, first) === 0;
}
