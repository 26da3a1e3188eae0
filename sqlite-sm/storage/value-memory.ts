// Which data stays in memory when not all of it fits.
//
// Values that were not used lately are left to live.db. The keys are visited in a circle, and a
// value that was read since the last visit stays for another pass
// (https://en.wikipedia.org/wiki/Page_replacement_algorithm#Clock). When names and short values
// take most of the memory, whole keys leave in the same way (memory/key-paging.ts). They go last,
// because even a SET or an EXISTS of such a key has to read it.
//
// Only values that live.db has unchanged may be dropped. When there are none, the next write-back
// begins. For long strings it begins earlier (`changedBytesMax`).

import type { MachineClock, MachineTimers } from '../base/effects.js';
import { stringType } from '../base/type-codes.js';
import { EntrySet } from '../memory/entry-set.js';
import type { Keys } from '../memory/keys.js';
import { ColdCounts } from './cold-counts.js';
import type { ElementLog } from './element-log.js';

/** The memory that all machines of a process use together, and its limit. */
export class MemoryBudget {
  limitBytes: number;
  usedBytes = 0;
  /**
   * The memory that stays in use when everything is left to the files that may be: the fingerprints
   * of cold keys, and the names and values that cannot leave.
   */
  neededBytes = 0;
  /** The size of all keys and values, also of those that are left to the files. */
  dataBytes = 0;
  /** The limit for `dataBytes`, which the owner enforces. */
  dataLimitBytes = Number.POSITIVE_INFINITY;
  /** Keys that have an expiry. */
  volatileCount = 0;
  /** @internal */
  readonly cold = new ColdCounts();
  /** One for each machine that may have values to drop. Called when the budget is exceeded. */
  readonly reclaimers = new Set<() => void>();
  /** Since when there is more data than there may be, on the monotonic clock. */
  #excessSinceMs: number | undefined;
  #pastExcessMs = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  /** Machines report here, so that a subclass can share the counts between threads. */
  add(count: 'usedBytes' | 'neededBytes' | 'dataBytes' | 'volatileCount', change: number): void {
    this[count] += change;
  }

  get isFull(): boolean {
    return this.usedBytes > this.limitBytes;
  }

  /** There is more data than there may be. */
  get hasExcess(): boolean {
    return this.dataBytes > this.dataLimitBytes;
  }

  /** To be called when the data or its limit may have changed. */
  timeExcess(clock: MachineClock): void {
    if (this.hasExcess === (this.#excessSinceMs !== undefined)) return;
    const nowMs = clock.monotonicMs();
    if (this.#excessSinceMs !== undefined) this.#pastExcessMs += nowMs - this.#excessSinceMs;
    this.#excessSinceMs = this.hasExcess ? nowMs : undefined;
  }

  /** For how long there has been excess, without a break and in all. */
  excessMs(clock: MachineClock): { readonly present: number; readonly total: number } {
    const since = this.#excessSinceMs;
    const present = since === undefined ? 0 : clock.monotonicMs() - since;
    return { present, total: this.#pastExcessMs + present };
  }

  /** Commands that need more memory should be refused. */
  get isExhausted(): boolean {
    return this.neededBytes > this.limitBytes;
  }
}

type MemoryUse = Readonly<
  Pick<MemoryBudget, 'usedBytes' | 'neededBytes' | 'dataBytes' | 'volatileCount'>
>;

const noUse = { usedBytes: 0, neededBytes: 0, dataBytes: 0, volatileCount: 0 };
const uses = ['usedBytes', 'neededBytes', 'dataBytes', 'volatileCount'] as const;

export interface ValueMemoryOptions {
  readonly budget: MemoryBudget;
  readonly clock: MachineClock;
  readonly timers: MachineTimers;
  readonly databases: () => readonly Keys[];
  /** See keyspace/containers/cold-collections.ts. */
  readonly collections: () => {
    evict(keys: Keys, entry: number, evictsNames: boolean): boolean;
    readonly recent: { readonly isEmpty: boolean; clear(): void };
  };
  readonly elements: () => ElementLog;
  /** A write-back is under way. */
  readonly isSaving: () => boolean;
  /** Begins a write-back, unless live.db has all entries. */
  readonly save: () => void;
  /** Begins a write-back of cold ranges, if no entry is going to cause one. */
  readonly saveRanges: () => void;
}

/**
 * How long to work without a pause, and how many entries to visit between two looks at the clock.
 */
const sliceMs = 2;
const sliceEntries = 500;
/**
 * Slices grow to this length while memory exceeds its limit by up to `urgentShare` of it. A
 * follower cannot slow the writers down, and evicting a small key takes as long as writing it.
 */
const urgentSliceMs = 20;
const urgentShare = 1 / 16;
/**
 * Whole keys and single elements leave when the values that may leave without their names take less
 * than this share of the memory.
 */
const valueShareMin = 1 / 4;
/**
 * The pass of the last eviction, one that takes the marks of use, and one that could evict those
 * values. What is still marked then is read all the time, as is a lock that clients poll, and would
 * keep the passes going for ever.
 */
const fruitlessPassesMax = 3;
/** Applied between two looks at the memory. Each entry counts for some bytes more than it has. */
const lookBytes = 64 * 1024;
const entryBytes = 1024;
/** The checksum of so many bytes of a collection takes as long as the visit of an entry. */
const bytesPerVisit = 128;
/** While a write-back is under way, memory has to grow by this before a failed pass is repeated. */
const regrowthBytes = 16 * 1024 * 1024;
/**
 * Changed elements are in memory twice, the second time as rows. When memory is full, they are
 * written back in batches of this share of the limit.
 */
const batchShare = 1 / 64;
const batchBytesMin = 6 * 1024 * 1024;
/**
 * With so many batches beyond the limit, new writes wait for a write-back. With more, so do
 * committed entries, because a follower cannot hold back the clients.
 */
export const excessBatchesMax = { forWrites: 4, forEntries: 6 };
/**
 * While collections grow, so many bytes of their rows are written back at once, even if memory is
 * free. Waiting would save no work for new elements, and a bulk load would keep them twice.
 */
const growthBatchBytes = 16 * 1024 * 1024;
/** With less growth, the rows mostly replace others, and a later write-back can merge them. */
const growthPerRowByte = 1 / 4;
/** A start after a crash reads the collections whose ranges were not stored yet. */
const unsavedRangesMax = 256;
/** Smaller write-backs would rewrite the same pages of the keys again and again. */
const changedBytesMin = 64 * 1024 * 1024;

export class ValueMemory {
  readonly #options: ValueMemoryOptions;
  /** As reported to the budget. */
  #use: MemoryUse = noUse;
  /** Since the last look. */
  #appliedBytes = 0;
  #indexBytes = 0;
  #coldBytes = 0;
  /** The present position in the circle. */
  #db = 0;
  #entry = 0;
  /** In this pass a value was dropped, or was found that can be dropped in the next. */
  #needsAnotherPass = false;
  /** The passes that have ended since something last left memory. */
  #passesSinceEviction = 0;
  #cancel: (() => void) | undefined;
  /** The memory in use when a pass last found nothing to drop. */
  #stuckBytes = Number.NEGATIVE_INFINITY;
  #leavableLargeBytes = 0;
  #leavableValueBytes = 0;
  /** At a start, by database: the entries before these were offered for eviction. */
  #loadCursors: { values: number; keys: number }[] = [];
  /** The size of the data when the rows for this write-back began to gather. */
  #batchStart = { writeBack: -1, dataBytes: 0 };
  /** Set by `distrustFile`. */
  #mayLeave: ((keys: Keys, entry: number) => boolean) | undefined;

  constructor(options: ValueMemoryOptions) {
    this.#options = options;
  }

  /** The bytes of this machine's state that must be in memory. */
  get neededBytes(): number {
    return this.#use.neededBytes;
  }

  /** The bytes of this machine's keys and values. */
  get dataBytes(): number {
    return this.#use.dataBytes;
  }

  /** The part of `dataBytes` that is only in live.db. */
  get coldBytes(): number {
    return this.#coldBytes;
  }

  /** Size of the values that a start may read. */
  get freeBytes(): number {
    const { limitBytes, usedBytes } = this.#options.budget;
    return Math.max(0, limitBytes - usedBytes);
  }

  /**
   * When changed values take this much, they should be written back. The other half of the memory
   * then takes what clients write meanwhile. If the write-back began only when memory is full of
   * changes, they would be slowed for as long as it lasts.
   */
  get changedBytesMax(): number {
    if (this.#coldBytes === 0) return Number.POSITIVE_INFINITY;
    const { limitBytes, neededBytes, dataBytes } = this.#options.budget;
    const ownShare = this.#use.dataBytes / Math.max(1, dataBytes);
    return Math.max(changedBytesMin, (ownShare * (limitBytes - neededBytes)) / 2);
  }

  /** How far changed collections and their rows are beyond the limit, in batches. */
  get excessBatches(): number {
    const { usedBytes, limitBytes, neededBytes } = this.#options.budget;
    const { byteLength, takenBytes } = this.#options.elements();
    const excess = Math.min(
      usedBytes - Math.max(limitBytes, neededBytes),
      this.#leavableLargeBytes,
    );
    return (excess + byteLength + takenBytes) / this.#batchBytes;
  }

  get #batchBytes(): number {
    return Math.max(batchBytesMin, batchShare * this.#options.budget.limitBytes);
  }

  /**
   * Memory may have the only intact copy of a value. Until `stop`, only those values leave it that
   * are cold now, and have not changed since this version, and collections with cold parts.
   */
  distrustFile(lastVersion: number): void {
    const cold = new WeakMap<Keys, EntrySet>();
    for (const keys of this.#options.databases()) {
      const set = new EntrySet();
      for (let entry = 0; entry < keys.entries.end; entry++) {
        if (keys.blocks.isCold(entry)) set.add(entry);
      }
      cold.set(keys, set);
    }
    this.#mayLeave = (keys, entry) =>
      isPartlyCold(keys, entry) ||
      (cold.get(keys)?.has(entry) === true && keys.entries.version(entry) <= lastVersion);
  }

  /** Counts anew. Unlike `look` it drops nothing, so it may be called while keys are loaded. */
  isFull(): boolean {
    this.#count();
    return this.#options.budget.isFull;
  }

  /**
   * At a start, later values and keys stay cold once memory is full. What remains of them needs
   * room too, so those that were loaded first leave for it.
   */
  onLoadedRows(isBeingLoaded: (keys: Keys, entry: number) => boolean): void {
    for (const [db, keys] of this.#options.databases().entries()) {
      if (keys.entries.end === 0) continue;
      this.#loadCursors[db] ??= { values: 0, keys: 0 };
      const cursors = this.#loadCursors[db];
      while (this.isFull()) {
        const what = this.#evictsKeysOf(keys) ? 'keys' : 'values';
        const end = Math.min(cursors[what] + sliceEntries, keys.entries.end);
        if (cursors[what] === end) break;
        for (let entry = cursors[what]; entry < end; entry++) {
          if (!isBeingLoaded(keys, entry)) this.#evict(keys, entry, what === 'keys');
        }
        cursors[what] = end;
      }
    }
  }

  /** As `Blocks.leaveToFile`, for any key. */
  #evict(keys: Keys, entry: number, evictsKeys: boolean, evictsMembers = false): boolean {
    if (evictsKeys && keys.paging.evict(entry)) return true;
    // A free entry has the type 0.
    if (keys.type(entry) <= stringType) return keys.blocks.leaveToFile(entry);
    return this.#options.collections().evict(keys, entry, evictsMembers);
  }

  #evictsKeysOf(keys: Keys): boolean {
    return this.#evictsNames && keys.leavableKeyBytes > 0;
  }

  get #evictsNames(): boolean {
    // With a damaged file, memory may have the only intact copy of a name.
    if (this.#mayLeave !== undefined) return false;
    return this.#leavableValueBytes < valueShareMin * this.#use.usedBytes;
  }

  onApplied(payloadBytes: number): void {
    this.#appliedBytes += entryBytes + payloadBytes;
    const isLimited = this.#options.budget.dataLimitBytes < Number.POSITIVE_INFINITY;
    if (this.#appliedBytes >= lookBytes || isLimited) this.look();
    // A limit can be set at any time, and must not refuse or evict because of deleted data.
    else this.#count();
  }

  /**
   * To be called when the state has grown or shrunk. Drops values in slices when it is too large.
   */
  look(): void {
    this.#appliedBytes = 0;
    this.#count();
    const { budget } = this.#options;
    budget.reclaimers.add(this.#reclaim);
    // The memory may be that of a machine which is idle, and does not look by itself.
    if (budget.isFull) for (const reclaim of budget.reclaimers) reclaim();
    else if (this.#isBatchDue || !this.#options.collections().recent.isEmpty) this.#reclaim();
  }

  /**
   * A write-back has ended, so its values may leave. Under heavy writing the next one begins at
   * once, and a pass that failed before must not count for it: writers would stay slowed for memory
   * that is ready to be freed.
   */
  onSaved(): void {
    this.#stuckBytes = Number.NEGATIVE_INFINITY;
    this.look();
  }

  get #isBatchDue(): boolean {
    const { byteLength } = this.#options.elements();
    const grownBytes = this.#use.dataBytes - this.#batchStart.dataBytes;
    if (byteLength > growthBatchBytes && grownBytes > growthPerRowByte * byteLength) return true;
    return byteLength > this.#batchBytes && byteLength > this.freeBytes - this.#batchBytes;
  }

  readonly #reclaim = (): void => {
    if (this.#cancel === undefined) this.#later();
  };

  /** This machine needs no memory any more. */
  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#options.budget.reclaimers.delete(this.#reclaim);
    this.#tell(noUse, 0);
    this.#mayLeave = undefined;
    this.#loadCursors = [];
  }

  get budget(): MemoryBudget {
    return this.#options.budget;
  }

  /** Search indexes have to be in memory, but are no data for `maxmemory`. */
  setIndexBytes(bytes: number): void {
    if (bytes === this.#indexBytes) return;
    this.#indexBytes = bytes;
    this.look();
  }

  #count(): void {
    const use = { ...noUse, usedBytes: this.#indexBytes, neededBytes: this.#indexBytes };
    let coldBytes = 0;
    this.#leavableLargeBytes = 0;
    this.#leavableValueBytes = 0;
    for (const keys of this.#options.databases()) {
      // This runs for every entry, and most databases have never had a key.
      if (keys.entries.end === 0 && keys.paging.cold.count === 0) continue;
      coldBytes += keys.coldBytes;
      this.#leavableLargeBytes += keys.leavableLargeBytes + keys.leavableMemberBytes;
      this.#leavableValueBytes += keys.leavableValueBytes;
      use.usedBytes += keys.usedBytes + uncountedBytesOf(keys);
      use.neededBytes += keys.neededBytes;
      use.dataBytes += keys.dataBytes;
      use.volatileCount += keys.orders.volatileCount;
    }
    const writeBack = this.#options.elements().nextWriteBack;
    if (writeBack !== this.#batchStart.writeBack) {
      this.#batchStart = { writeBack, dataBytes: use.dataBytes };
    }
    this.#tell(use, coldBytes);
  }

  #tell(use: MemoryUse, coldBytes: number): void {
    const { budget } = this.#options;
    for (const each of uses) budget.add(each, use[each] - this.#use[each]);
    this.#use = use;
    budget.cold.add('coldBytes', coldBytes - this.#coldBytes);
    this.#coldBytes = coldBytes;
    budget.timeExcess(this.#options.clock);
  }

  #later(): void {
    this.#cancel = this.#options.timers.after(0, () => {
      this.#cancel = undefined;
      const { budget, collections, elements, isSaving, save, saveRanges } = this.#options;
      collections().recent.clear();
      this.#count();
      if (!isSaving()) this.#stuckBytes = Number.NEGATIVE_INFINITY;
      if (budget.isFull && budget.usedBytes > this.#stuckBytes + regrowthBytes) this.#makeSpace();
      if (this.#isBatchDue) save();
      if (elements().rangeCount >= unsavedRangesMax) saveRanges();
    });
  }

  #makeSpace(): void {
    const { clock, save, budget } = this.#options;
    const excessShare = budget.usedBytes / Math.max(budget.limitBytes, budget.neededBytes, 1) - 1;
    const urgency = Math.min(1, excessShare / urgentShare);
    const endMs = clock.monotonicMs() + Math.max(sliceMs, urgency * urgentSliceMs);
    do {
      const coldBytes = this.#coldBytes;
      const isPassDone = !this.#evictVisitors() && this.#goOn();
      this.#count();
      if (this.#coldBytes > coldBytes) this.#passesSinceEviction = 0;
      if (!budget.isFull) return;
      if (!isPassDone) continue;
      this.#passesSinceEviction += 1;
      // All remaining values have changed since the last write-back, or are needed.
      if (!this.#needsAnotherPass || this.#passesSinceEviction >= fruitlessPassesMax) {
        this.#passesSinceEviction = 0;
        budget.reclaimers.delete(this.#reclaim);
        this.#stuckBytes = budget.usedBytes;
        return save();
      }
      this.#needsAnotherPass = false;
    } while (clock.monotonicMs() < endMs);
    this.#later();
  }

  #evictVisitors(): boolean {
    return this.#options.databases().some(({ paging }) => paging.evictVisitors(sliceEntries));
  }

  /** Visits some more entries. Returns whether a pass over all keys was completed. */
  #goOn(): boolean {
    const databases = this.#options.databases();
    const keys = databases[this.#db] as Keys;
    const { end } = keys.entries;
    const evictsKeys = this.#evictsKeysOf(keys);
    const evictsMembers = this.#evictsNames;
    for (let left = sliceEntries; left > 0 && this.#entry < end; left--, this.#entry++) {
      const entry = this.#entry;
      if (this.#mayLeave?.(keys, entry) === false) continue;
      const isCollection = keys.type(entry) > stringType;
      const { usedBytes, coldBytes } = keys.large;
      if (!this.#evict(keys, entry, evictsKeys, evictsMembers)) continue;
      this.#needsAnotherPass = true;
      if (!isCollection) continue;
      const hasLeft = keys.blocks.isCold(entry) || keys.type(entry) === 0;
      if (hasLeft) left -= keys.entries.valueLength(entry) / bytesPerVisit;
      // It leaves in parts, and may have more of them.
      else if (keys.large.usedBytes < usedBytes || keys.large.coldBytes > coldBytes) return false;
    }
    if (this.#entry < keys.entries.end) return false;
    this.#entry = 0;
    this.#db = (this.#db + 1) % databases.length;
    return this.#db === 0;
  }
}

/**
 * Lists of fingerprints take about a quarter more than their blocks: objects, free blocks and gaps
 * in the allocator. Data that can leave memory makes room for that. It is not counted as needed,
 * because no write should be refused for an estimate.
 */
function uncountedBytesOf(keys: Keys): number {
  if (keys.paging.cold.count === 0 && keys.large.pagedCount === 0) return 0;
  const { usedBytes, neededBytes } = keys;
  return Math.floor(Math.min(neededBytes / 4, usedBytes - neededBytes));
}

function isPartlyCold(keys: Keys, entry: number): boolean {
  if (keys.type(entry) <= stringType) return false;
  return (keys.large.get(keys.collection(entry))?.coldBytes ?? 0) > 0;
}
