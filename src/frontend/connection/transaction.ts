// The commands that a client has queued since MULTI.
//
// Data commands are stored as the records that EXEC puts into the entry, one after another. So they
// are copied twice, but a short command does not keep a large chunk of the client's input in
// memory.
//
//   items     [ record at 0 ][ PING ][ record at 40 ][ SELECT 3 ][ record at 71 ]
//   records   [ SET a 1 ·············│ GET a ·······│ INCR b ······│   free ]
//
// Server commands stay here. They run when the replies of the data commands are known, in their
// order, on the replica that answers. One of them may change the meaning of commands after EXEC
// (SELECT, HELLO), so these wait for it; see `Connection.hasOpenTransaction`.

import { allocateKept } from '../../../resp/internal.js';
import {
  type Command,
  commandByteLength,
  type DecodedCommand,
  decodeCommands,
  encodeCommand,
  findSubcommand,
  needsSpace,
  type Permissions,
  readKind,
  versionOfCommand,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import { concernsAllKeys, isOfKeyspace } from '../../link/index.js';
import type { Fieldsets } from './fieldsets.js';

/** Commands that run inside MULTI instead of being queued. */
const immediate: ReadonlySet<string> = new Set([
  'discard',
  'exec',
  'multi',
  'quit',
  'reset',
  'watch',
]);

/** For the name of a server command in lower case. Data commands are always queued. */
export function isQueuedInMulti(name: string): boolean {
  return !immediate.has(name);
}

/** A server command, name first. */
type ServerCall = readonly Buffer[];

/** Approximate memory of a queued command besides its bytes. */
const itemBytes = 64;
/** The same for each member of `slots`. */
const slotBytes = 40;
const recordsBytesMin = 512;
const noRecords = Buffer.alloc(0);
/** Outside the log a transaction cannot pause. A pipeline of reads also runs 64 at a time. */
const plainReadsMax = { all: 1000, slow: 64 };

export class Transaction {
  /** The database of the next command: each SELECT that is queued changes it. */
  database: number;
  /** Those of its client after the queued HIMPORT commands. Undefined if there are none. */
  fieldsets: Fieldsets | undefined;
  /** Its server commands that read indexes. */
  readonly searches: { readonly db: number; readonly args: ServerCall }[] = [];
  /** A command was refused when it was to be queued, so EXEC will be refused. */
  isFlawed = false;
  /** It contains a command that needs disk space. */
  isGrowing = false;
  /** It contains a command that CLIENT PAUSE WRITE holds. */
  isPausedAsWrite = false;
  /** It contains a write that concerns all keys. */
  isAboutAllKeys = false;
  /** It contains a command that sees or changes keys which it does not name. */
  looksAtAllKeys = false;
  /** It contains a command without keys that each group has to run, such as SCRIPT EXISTS. */
  needsAllGroups = false;
  /** It contains a script, which may need some. */
  hasScripts = false;
  /** The same, or a script that only reads. */
  runsScripts = false;
  /** EXEC may wait for that, and must not send them again when it is retried. */
  hasSharedScripts = false;
  /** The least version of a group that has all of its commands. */
  applyVersion = 1;
  /** The keys that it reads, as latin1, if its client keeps what it reads. */
  readonly readKeys: string[] = [];
  /** Number of data commands that only read: their replies may be large. */
  readCount = 0;
  /** The names of the data commands, in lower case and in order. */
  readonly names: string[] = [];
  /** The keys that its commands name, with repetitions. */
  keyCount = 0;
  /** Those of its keys. */
  readonly slots = new Set<number>();
  /** In order. A number is the offset of a record. */
  readonly #items: (number | ServerCall)[] = [];
  #records: Buffer = noRecords;
  #recordsEnd = 0;
  #serverCallBytes = 0;
  #serverCallCount = 0;
  #hasSlicedReads = false;
  #slowCount = 0;

  /** What its client might do when MULTI came. Undefined: everything. */
  readonly permissions: Permissions | undefined;

  constructor(database: number, permissions: Permissions | undefined) {
    this.database = database;
    this.permissions = permissions;
  }

  get count(): number {
    return this.#items.length;
  }

  get dataCommandCount(): number {
    return this.#items.length - this.#serverCallCount;
  }

  get hasWrites(): boolean {
    return this.dataCommandCount > this.readCount;
  }

  /** It only reads the keys that it names, with the same results outside the log as in it. */
  get isPlainRead(): boolean {
    if (this.hasWrites || this.hasServerCommands || this.slots.size === 0) return false;
    if (this.count > plainReadsMax.all || this.#slowCount > plainReadsMax.slow) return false;
    return !(
      this.runsScripts ||
      this.looksAtAllKeys ||
      this.needsAllGroups ||
      this.#hasSlicedReads
    );
  }

  get hasServerCommands(): boolean {
    return this.#serverCallCount > 0;
  }

  /** Approximate memory, never less than `records`. */
  get byteLength(): number {
    const overhead = this.#items.length * itemBytes + this.slots.size * slotBytes;
    return this.#recordsEnd + this.#serverCallBytes + overhead;
  }

  /** In order. A number stands for a data command. */
  get items(): readonly (number | ServerCall)[] {
    return this.#items;
  }

  /** The data commands, for another check. */
  get dataCommands(): readonly DecodedCommand[] {
    return decodeCommands(this.records, 0, this.dataCommandCount);
  }

  /** The data commands in the form that `encodeTransaction` takes. */
  get records(): Buffer {
    return this.#records.subarray(0, this.#recordsEnd);
  }

  queueData(command: Command, args: readonly Buffer[]): void {
    if (!command.isWrite) this.readCount += 1;
    if (needsSpace(findSubcommand(command, args) ?? command)) this.isGrowing = true;
    if (concernsAllKeys(command)) this.isAboutAllKeys = true;
    if (isOfKeyspace(command)) this.looksAtAllKeys = true;
    if (!command.flags.includes('fast')) this.#slowCount += 1;
    if (command.begin !== undefined) this.#hasSlicedReads = true;
    if (command.isLogged) this.hasScripts = true;
    if (command.runsScripts) this.runsScripts = true;
    this.applyVersion = Math.max(this.applyVersion, versionOfCommand(command, this.database, args));
    const start = this.#recordsEnd;
    this.#grow(commandByteLength(args));
    const kind = command.isWrite ? writeKind : readKind;
    this.#recordsEnd = encodeCommand(this.#records, start, kind, this.database, args);
    this.#items.push(start);
    this.names.push(command.name);
  }

  queueServer(args: readonly Buffer[], isSearch = false): void {
    const copies = args.map((arg) => Buffer.from(arg));
    if (isSearch) this.searches.push({ db: this.database, args: copies });
    this.#serverCallBytes += commandByteLength(args);
    this.#serverCallCount += 1;
    this.#items.push(copies);
  }

  #grow(byteLength: number): void {
    const needed = this.#recordsEnd + byteLength;
    if (needed <= this.#records.length) return;
    const larger = allocateKept(Math.max(needed, this.#records.length * 2, recordsBytesMin));
    if (this.#recordsEnd > 0) this.#records.copy(larger, 0, 0, this.#recordsEnd);
    this.#records = larger;
  }
}
