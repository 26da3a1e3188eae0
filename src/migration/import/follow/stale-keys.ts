// The keys of a shard whose values Holt cannot compute from the replication stream.
//
// Redis replicates some commands as they were given, although their results depend on the source's
// version, sorting algorithm or arithmetic. Others read keys that are excluded. Such a
// command is dropped, and the keys that it writes become stale. So does every key that a later
// command computes from a stale one. A stale key is then read from the source, and gets that value
// when the stream has reached the offset at which it was read.
// docs/decisions/migration.md#undefined-results has the reasons.

import {
  dependsOnModuleVersion,
  isLexRangeWrite,
  type NamedKey,
} from '../../../../sqlite-sm/internal.js';
import type { Exclusion } from '../exclusion.js';
import { type Call, callOf, idOf, isKeyword, keyOfId, keysOf, writtenKeys } from './calls.js';
import { NeedsCopyError, type StaleState } from './position.js';

/** Values that the source had at some offset from `first` to `last`. */
export interface SourceValues {
  readonly replicationId: string;
  readonly first: number;
  readonly last: number;
  /** For each key, the transactions that give it its value. */
  readonly values: readonly (readonly [NamedKey, Call[][]])[];
}

export interface StaleRules {
  readonly exclusion: Exclusion;
  /** Holt has met a lexicographical range over different scores. */
  readonly readsLexRanges: boolean;
  /** How much of the position the names of the keys may take. */
  readonly namesBytesMax: number;
}

interface Entry extends NamedKey {
  /** The offset before the transaction that made it stale. */
  readonly since: number;
  /** The offset after the last transaction that wrote it. */
  readonly written: number;
}

/** Equal weights and distances have no defined order, and distances depend on the C library. */
const sorting = new Set(['georadius', 'georadiusbymember', 'geosearchstore', 'sort']);

function dependsOnSource({ command: { name }, args }: Call): boolean {
  if (name === 'xadd' || name === 'xtrim') return hasWrongThreshold(args);
  if (name !== 'zunionstore' && name !== 'zinterstore') return sorting.has(name);
  // Sets of equal size are added in no defined order. Some processors fuse a weight with the sum.
  const keyCount = Number(String(args[2]));
  return keyCount > 2 || (keyCount === 2 && args.slice(5).some((it) => isKeyword(it, 'weights')));
}

/**
 * Redis replicates `MINID ~` as `MINID =` with the first id of what is left. With ACKED or DELREF,
 * it has also removed later entries.
 */
function hasWrongThreshold(args: readonly Buffer[]): boolean {
  const isExact = args.some((it, at) => isKeyword(it, '=') && isKeyword(args[at - 1], 'minid'));
  return isExact && args.some((it) => isKeyword(it, 'acked') || isKeyword(it, 'delref'));
}

export class StaleKeys {
  readonly #rules: StaleRules;
  /** In the order of `since`. */
  #entries = new Map<string, Entry>();
  /** All that were stale at some time since the last `takeStates`. */
  #recent = new Map<string, Entry>();

  constructor(rules: StaleRules, offset: number, stored: StaleState | undefined) {
    this.#rules = rules;
    if (stored === undefined) return;
    if (stored.keys === undefined) {
      throw new NeedsCopyError('the import was interrupted with too many keys left to read');
    }
    for (const id of stored.keys) this.#mark(keyOfId(id), stored.since, offset);
  }

  /** Those that have been stale for the longest. */
  oldest(count: number): NamedKey[] {
    const keys: NamedKey[] = [];
    for (const entry of this.#entries.values()) if (keys.push(entry) === count) break;
    return keys;
  }

  /** Returns what Holt can execute of the transaction between the two offsets. */
  filter(calls: Call[], start: number, end: number): Call[] {
    const isAllKnown = this.#entries.size === 0 && this.#rules.exclusion.isEmpty;
    if (isAllKnown && !calls.some((call) => this.#isUnknown(call))) return calls;
    return calls.flatMap((call) => this.#filter(call, start, end));
  }

  /** The stream must have reached `last`. A key that was written after `first` stays stale. */
  refresh({ first, values }: SourceValues): Call[][] {
    return values.flatMap(([key, transactions]) => {
      const entry = this.#entries.get(idOf(key));
      if (entry === undefined || entry.written > first) return [];
      this.#entries.delete(idOf(key));
      return transactions;
    });
  }

  /**
   * For the position: the present state, and one that holds for every transaction since the last
   * call. Reading a key needlessly does no harm.
   */
  takeStates(): { now: StaleState | undefined; meanwhile: StaleState | undefined } {
    const states = { now: this.#stateOf(this.#entries), meanwhile: this.#stateOf(this.#recent) };
    // A name takes over four bytes. Beyond the limit none is stored, so the rest need no copy.
    this.#recent = new Map();
    for (const [id, entry] of this.#entries) {
      if (this.#recent.set(id, entry).size > this.#rules.namesBytesMax / 4) break;
    }
    return states;
  }

  #stateOf(entries: ReadonlyMap<string, Entry>): StaleState | undefined {
    const [oldest] = entries.values();
    if (oldest === undefined) return undefined;
    let byteLength = 0;
    for (const id of entries.keys()) {
      byteLength += 1 + Buffer.byteLength(JSON.stringify(id));
      if (byteLength > this.#rules.namesBytesMax) return { since: oldest.since };
    }
    return { since: oldest.since, keys: [...entries.keys()] };
  }

  #isUnknown(call: Call): boolean {
    if (dependsOnSource(call) || dependsOnModuleVersion(call.command, call.args)) return true;
    return this.#rules.readsLexRanges && isLexRangeWrite(call.command, call.args);
  }

  #filter(call: Call, start: number, end: number): Call[] {
    const { exclusion } = this.#rules;
    const { command, db, args } = call;
    const keys = keysOf(call);
    if (keys.length === 0) {
      this.#changeDatabases(call, end);
      return [call];
    }
    if (command.name === 'del' || command.name === 'unlink') {
      const names = args.slice(1).filter((name) => !exclusion.has(name));
      for (const name of names) this.#entries.delete(idOf({ db, name }));
      return names.length === 0 ? [] : [callOf(db, [args[0]!, ...names])];
    }
    const isMissing = (key: NamedKey) => exclusion.has(key.name) || this.#entries.has(idOf(key));
    if (!this.#isUnknown(call) && !keys.some(isMissing)) return [call];
    for (const key of writtenKeys(call)) if (!exclusion.has(key.name)) this.#mark(key, start, end);
    return [];
  }

  #changeDatabases({ command: { name }, db, args }: Call, end: number): void {
    if (name !== 'flushall' && name !== 'flushdb' && name !== 'swapdb') return;
    const entries = [...this.#entries.values()];
    this.#entries = new Map();
    const [one, other] = [Number(String(args[1])), Number(String(args[2]))];
    for (const entry of name === 'flushall' ? [] : entries) {
      if (name === 'swapdb' && (entry.db === one || entry.db === other)) {
        this.#mark({ db: one + other - entry.db, name: entry.name }, entry.since, end);
      } else if (name === 'swapdb' || entry.db !== db) this.#entries.set(idOf(entry), entry);
    }
  }

  #mark({ db, name }: NamedKey, start: number, written: number): void {
    const id = idOf({ db, name });
    const since = this.#entries.get(id)?.since ?? start;
    // The name may be a view of a large chunk of the stream.
    const entry = { db, name: Buffer.from(name), since, written };
    this.#entries.set(id, entry);
    if (!this.#recent.has(id)) this.#recent.set(id, entry);
  }
}
