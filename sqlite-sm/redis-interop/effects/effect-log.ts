// The effects of a group's entries for one Redis replica: commands in RESP, and between them the
// marks that order them with those of other groups (src/migration/export/follow/merge.ts).

import { Buffer } from 'node:buffer';
import { encodeReply } from '../../../resp/internal.js';
import { putBytes } from '../../base/bytes.js';
import { databaseCount } from '../../base/command-codec.js';
import { firstSingleShardDatabase } from '../../base/slot.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import type { RdbFormat } from '../../rdb/file-parts.js';
import { type EffectWriter, effectBytesMax, type Word } from '../../types/shared/effects.js';

export type EffectMark =
  /** At the coordinator: these commits are one transaction. */
  | { readonly kind: 'decision'; readonly commits: readonly (readonly [number, number])[] }
  /** At a participant, with the number of the lock that the commit releases. */
  | { readonly kind: 'commit'; readonly loan: number }
  | {
      readonly kind: 'handOver' | 'takeOver';
      /** The other group, and the number of the move at its target. */
      readonly group: number;
      readonly number: number;
      readonly slots: readonly SlotRange[];
    }
  /** The next bytes, such as a flush, are valid only if the owners of all slots have the same. */
  | { readonly kind: 'barrier'; readonly slotCount: number }
  /** Only at the start, and as the only mark: the commands are no transaction. */
  | { readonly kind: 'separate' };

/**
 * The effects of one record, which are a transaction, or of consecutive records with one command
 * each. So an entry may have several. They travel as JSON. A number stands for so many bytes, which
 * select their own database.
 */
export type EntryEffects = readonly [index: number, ...items: Item[]];
type Item = number | EffectMark;

export interface FollowerAbilities {
  readonly format: RdbFormat;
  readonly hasAllDatabases: boolean;
  /** Its Lua has the global variable `server`. */
  readonly isValkey?: boolean;
  /** It has the modules of Redis 8. */
  readonly hasModules?: boolean;
}

/** They are called while an entry is applied, and must not call the machine. */
export interface EffectLogEvents {
  /** An entry with effects is complete. */
  onEntry(): void;
  /** The Redis replica cannot store something. Once for each reason. */
  onLoss(reason: string): void;
  /** Effects are missing, and the log is closed. */
  onFailure(reason: string): void;
}

const idleBytes = 512 * 1024;
/** `$`, a length, and two line ends. */
const wordOverhead = 16;

const selections = Array.from({ length: databaseCount }, (_, db) =>
  encodeReply(['SELECT', String(db)], 2),
);

const tooLarge = `the effects of an entry have over ${effectBytesMax} bytes`;
const needsAllDatabases =
  'databases 16 to 31 are in use. Start the follower with `databases 32`, and set ' +
  '`follower-databases 32` here';

/** Why a server gets no data. `isReplica`: otherwise it is to load an exported file. */
export function needsModuleText(module: string, isReplica: boolean): string {
  const remedy = isReplica ? 'set `follower-modules yes` here' : 'use `holt export --with-modules`';
  return (
    `the data has keys of the Redis module ${module}. ` +
    `If the server has the modules of Redis 8, ${remedy}`
  );
}

export class EffectLog implements EffectWriter {
  readonly format: RdbFormat;
  isClosed = false;
  readonly hasAllDatabases: boolean;
  readonly isValkey: boolean;
  readonly #hasModules: boolean;
  readonly #events: EffectLogEvents;
  readonly #losses = new Set<string>();
  #bytes = Buffer.allocUnsafeSlow(idleBytes);
  #end = 0;
  #entries: EntryEffects[] = [];
  #entriesEnd = 0;
  /** Of the finished records of the running entry. */
  readonly #records: Item[][] = [];
  /** The length of the separate commands that follow `#records`. */
  #separateBytes = 0;
  #recordStart = 0;
  /** The database that was selected when the running record began. */
  #recordDb = -1;
  /** Of the running record, with their offsets from `#recordStart`. */
  #marks: [offset: number, mark: EffectMark | undefined][] = [];
  /** Of the running record, without SELECT. */
  #commandCount = 0;
  #settledCount = 0;
  #settledEnd = 0;
  #settledMarks = 0;
  /** In the running entry. They have cost time that no budget counts. */
  #undoneBytes = 0;
  #db = -1;

  constructor(abilities: FollowerAbilities, events: EffectLogEvents) {
    this.format = abilities.format;
    this.hasAllDatabases = abilities.hasAllDatabases;
    this.isValkey = abilities.isValkey === true;
    this.#hasModules = abilities.hasModules === true;
    this.#events = events;
  }

  get byteLength(): number {
    return this.#entriesEnd;
  }

  /** Removes the complete entries. */
  take(): { readonly entries: EntryEffects[]; readonly bytes: Buffer } {
    const old = this.#bytes;
    const length = this.#entriesEnd;
    const bytes = Buffer.from(old.subarray(0, length));
    this.#end -= length;
    this.#settledEnd -= length;
    this.#recordStart -= length;
    this.#entriesEnd = 0;
    if (old.length > 8 * idleBytes && this.#end < idleBytes) {
      this.#bytes = Buffer.allocUnsafeSlow(idleBytes);
    }
    old.copy(this.#bytes, 0, length, length + this.#end);
    return { entries: this.#entries.splice(0), bytes };
  }

  fail(reason: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#events.onFailure(reason);
  }

  lose(reason: string): void {
    if (this.#losses.has(reason)) return;
    this.#losses.add(reason);
    this.#events.onLoss(reason);
  }

  // ---------------------------------------------------------------------------- writing

  add(db: number, words: readonly Word[]): void {
    this.begin(db, words.length);
    for (const word of words) {
      this.addWord(typeof word === 'object' ? word : Buffer.from(String(word), 'latin1'));
    }
  }

  /** `count` calls of `addWord` follow. */
  begin(db: number, count: number): void {
    this.select(db);
    this.#commandCount += 1;
    if (this.#reserve(0)) this.#putLength(0x2a, count);
  }

  /** Also for a database that is only an argument: SELECT shows whether the replica has it. */
  select(db: number): void {
    if (db === this.#db) return;
    this.checkDatabase(db);
    this.#db = db;
    this.#insert(this.#end, selections[db]!);
  }

  addWord(word: Uint8Array): void {
    if (!this.#reserve(word.length)) return;
    this.#putLength(0x24, word.length);
    putBytes(this.#bytes, this.#end, word);
    this.#endLine(this.#end + word.length);
  }

  /** After a failed SELECT, the Redis replica would write to the wrong database. */
  checkDatabase(db: number): void {
    if (db >= firstSingleShardDatabase && !this.hasAllDatabases) this.fail(needsAllDatabases);
  }

  /** The Redis replica is about to get a command or a value of this module, if it is one. */
  checkModule(module: string | undefined): void {
    if (module !== undefined && !this.#hasModules) this.fail(needsModuleText(module, true));
  }

  /** Without a mark, it only separates bytes. */
  mark(mark?: EffectMark): void {
    this.#marks.push([this.#end - this.#recordStart, mark]);
    this.#db = -1;
  }

  settle(): void {
    this.#settledEnd = this.#end;
    this.#settledMarks = this.#marks.length;
    this.#settledCount = this.#commandCount;
  }

  rollBack(): void {
    this.#undoneBytes += this.#end - this.#settledEnd;
    if (this.#undoneBytes > effectBytesMax) this.fail(tooLarge);
    this.#end = this.#settledEnd;
    this.#marks.length = this.#settledMarks;
    this.#commandCount = this.#settledCount;
    this.#db = -1;
  }

  /** Between two records. It does nothing unless there were effects since the last call. */
  endRecord(): void {
    const length = this.#end - this.#recordStart;
    if (this.isClosed || (length === 0 && this.#marks.length === 0)) return;
    if (this.#commandCount <= 1 && this.#marks.length === 0) this.#separateBytes += length;
    else this.#endTransaction();
    this.#recordStart = this.#end;
    this.#recordDb = this.#db;
    this.#commandCount = 0;
    this.settle();
  }

  endEntry(index: number): void {
    this.#undoneBytes = 0;
    this.endRecord();
    this.#endSeparate();
    if (this.isClosed || this.#records.length === 0) return;
    for (const items of this.#records.splice(0)) this.#entries.push([index, ...items]);
    this.#entriesEnd = this.#end;
    this.#db = -1;
    this.#recordDb = -1;
    this.#events.onEntry();
  }

  #endTransaction(): void {
    this.#endSeparate();
    this.mark();
    let start = 0;
    // The writes of other groups may come between it and the SELECT that it has relied on.
    if (this.#recordDb >= 0 && this.#marks[0]![0] > 0) {
      const selection = selections[this.#recordDb]!;
      this.#insert(this.#recordStart, selection);
      start = -selection.length;
    }
    const items: Item[] = [];
    for (const [offset, mark] of this.#marks.splice(0)) {
      if (offset > start) items.push(offset - start);
      if (mark !== undefined) items.push(mark);
      start = offset;
    }
    this.#records.push(items);
  }

  #endSeparate(): void {
    if (this.#separateBytes > 0) this.#records.push([{ kind: 'separate' }, this.#separateBytes]);
    this.#separateBytes = 0;
  }

  #insert(at: number, bytes: Buffer): void {
    if (!this.#reserve(bytes.length)) return;
    if (at < this.#end) this.#bytes.copyWithin(at + bytes.length, at, this.#end);
    putBytes(this.#bytes, at, bytes);
    this.#end += bytes.length;
  }

  #reserve(byteLength: number): boolean {
    const needed = this.#end + byteLength + wordOverhead;
    if (needed <= this.#bytes.length) return true;
    if (needed > effectBytesMax) this.fail(tooLarge);
    if (this.isClosed) return false;
    const larger = Buffer.allocUnsafeSlow(Math.min(2 * needed, effectBytesMax));
    this.#bytes.copy(larger, 0, 0, this.#end);
    this.#bytes = larger;
    return true;
  }

  #putLength(type: number, length: number): void {
    const bytes = this.#bytes;
    const start = this.#end;
    let end = start + 2;
    for (let power = 10; power <= length; power *= 10) end++;
    bytes[start] = type;
    for (let at = end - 1, rest = length; at > start; at--, rest = (rest / 10) | 0) {
      bytes[at] = 0x30 + (rest % 10);
    }
    this.#endLine(end);
  }

  #endLine(at: number): void {
    this.#bytes[at] = 0x0d;
    this.#bytes[at + 1] = 0x0a;
    this.#end = at + 2;
  }
}
