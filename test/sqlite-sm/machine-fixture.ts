// A state machine with a stand-in for everything around it.
//
// Time is a number that a test sets; timers fire when the test says so; the files are real, in a
// directory of their own below the system's temporary one. Commands are written as strings, and
// replies come back in a form that reads well in an assertion: bulk strings as text, simple strings
// with a `+`, errors with a `-`, as on the wire.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { doubleText, isErrorReply, longDoubleText, type Reply } from '../../resp/index.js';
import {
  addPermissions,
  applyVersionMax,
  type CommandKind,
  type CommandNumbers,
  commandByteLength,
  encodeCommand,
  encodeNumbered,
  encodeTransaction,
  type MachineClock,
  type MachineEntry,
  type MachineFiles,
  type MachineOptions,
  type MachineTimers,
  needsNewerStamp,
  numberedByteLength,
  raiseVersionArgs,
  readKind,
  SlicedRead,
  SqliteStateMachine,
  transactionByteLength,
  type WatchedVersion,
  writeKind,
} from '../../sqlite-sm/index.js';
import { checkMarker, writeMarker } from '../../sqlite-sm/storage/disk/marker.js';
import { machineFiles } from '../../src/disk/files.js';

export type Argument = string | Buffer;
export type ShownReply = null | boolean | number | bigint | string | ShownReply[];

export const bootId = '0f1e2d3c';

/** The program's own, without waiting for the disk. */
export const realFiles: MachineFiles = {
  ...machineFiles,
  writeFileDurably: (name, bytes) => fs.writeFileSync(name, bytes),
  unlinkDurably: (name) => fs.rmSync(name, { force: true }),
  makeDurable() {},
};

/** Fired by hand, in the order in which they are due. */
export class ManualTimers implements MachineTimers {
  #nowMs = 0;
  readonly #pending = new Set<{ readonly dueMs: number; readonly callback: () => void }>();

  after(milliseconds: number, callback: () => void): () => void {
    const timer = { dueMs: this.#nowMs + milliseconds, callback };
    this.#pending.add(timer);
    return () => this.#pending.delete(timer);
  }

  get isPending(): boolean {
    return this.#pending.size > 0;
  }

  fire(): void {
    const [next] = [...this.#pending].sort((a, b) => a.dueMs - b.dueMs);
    assert(next !== undefined, 'No timer is pending');
    this.#pending.delete(next);
    this.#nowMs = Math.max(this.#nowMs, next.dueMs);
    next.callback();
  }
}

/** What waits for its turn has it at once; what waits for a quiet time waits for ever. */
export const hastyTimers: MachineTimers = {
  after(milliseconds, callback) {
    if (milliseconds >= 1000) return () => {};
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  },
};

const directories: string[] = [];
process.once('exit', removeDirectories);

/** Removed by `removeDirectories`, and at the latest when the process ends. */
export function makeDirectory(): string {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'holt-sqlite-sm-'));
  directories.push(directory);
  return directory;
}

export function removeDirectories(): void {
  for (const directory of directories.splice(0)) fs.rmSync(directory, { recursive: true });
}

/** The directory as a process would find it that starts after this one was killed right now. */
export function copyAsAfterKill(directory: string): string {
  const copy = makeDirectory();
  for (const name of fs.readdirSync(directory)) {
    fs.copyFileSync(path.join(directory, name), path.join(copy, name));
  }
  return copy;
}

/** The same, with a marker that fits the copy if there is one that fits what was copied. */
export function copyTrustedAsAfterKill(directory: string): string {
  const copy = copyAsAfterKill(directory);
  const { isTrusted } = checkMarker(realFiles, `${directory}/live.db`, bootId);
  if (isTrusted) writeMarker(realFiles, `${copy}/live.db`, bootId);
  return copy;
}

/** Has the next start believe live.db, however it was changed since it was closed. */
export function trustAsAfterKill(directory: string): void {
  writeMarker(realFiles, `${directory}/live.db`, bootId);
}

export function machineDefaults(directory: string): MachineOptions {
  return {
    directory,
    bootId,
    files: realFiles,
    timers: hastyTimers,
    clock: hastyClock(),
    random: seededFraction(1),
    // Small, so that tests meet pages that left the cache.
    cacheBytes: 256 * 1024,
  };
}

export function openMachine(
  directory: string,
  options: Partial<MachineOptions> = {},
): SqliteStateMachine {
  return SqliteStateMachine.open({ ...machineDefaults(directory), ...options });
}

export interface BatchOptions {
  readonly db?: number;
  readonly kind?: CommandKind;
  /** What the user of each script may do. */
  readonly permissions?: Buffer;
}

export function encodeBatch(commands: readonly Argument[][], options: BatchOptions = {}): Buffer {
  const batch = commands.map((args) => args.map(toBuffer));
  const { permissions } = options;
  const lengthOf = (args: readonly Buffer[]) =>
    commandByteLength(args) + (permissions?.length ?? 0);
  const length = batch.reduce((sum, args) => sum + lengthOf(args), 0);
  const payload = Buffer.alloc(length);
  let offset = 0;
  for (const args of batch) {
    const start = offset;
    offset = encodeCommand(payload, start, options.kind ?? writeKind, options.db ?? 0, args);
    if (permissions !== undefined) offset = addPermissions(payload, start, permissions);
  }
  assert.equal(offset, length);
  return payload;
}

/**
 * One transaction: the commands of `records`, each as `encodeBatch` gives it. `permissions`: what
 * the user of its scripts may do.
 */
export function encodeTransactionRecord(
  records: readonly Buffer[],
  watched: readonly WatchedVersion[] = [],
  permissions?: Buffer,
): Buffer {
  const commands = Buffer.concat(records);
  const length = transactionByteLength(watched, commands.length) + (permissions?.length ?? 0);
  // Filled with ones: every byte of it must be written, not left as it was.
  const bytes = Buffer.alloc(length, 0xff);
  let end = encodeTransaction(bytes, 0, watched, records.length, commands);
  if (permissions !== undefined) end = addPermissions(bytes, 0, permissions);
  assert.equal(end, bytes.length);
  return bytes;
}

/** A record of `encodeBatch` or `encodeTransactionRecord`, as a proxy sends it. */
export function encodeNumberedRecord(numbers: CommandNumbers, record: Buffer): Buffer {
  const bytes = Buffer.alloc(numberedByteLength(record.length), 0xff);
  assert.equal(encodeNumbered(bytes, 0, numbers, record), bytes.length);
  return bytes;
}

/** A machine and a clock, driven by commands. */
export class MachineHarness {
  machine: SqliteStateMachine;
  readonly directory: string;
  /** Stamp of the next entries. */
  nowMs = 1_000_000;
  #lastEntry: MachineEntry | undefined;

  constructor(options: Partial<MachineOptions> = {}) {
    this.directory = makeDirectory();
    this.machine = openMachine(this.directory, options);
  }

  /** Runs one command in an entry of its own. */
  run(...args: Argument[]): ShownReply {
    const replies = this.runBatch([args]);
    assert.equal(replies.length, 1);
    return replies[0] as ShownReply;
  }

  /** As the leader of a group does whose members all know this build's commands. */
  raiseVersion(): void {
    assert.equal(this.run(...raiseVersionArgs(applyVersionMax)), applyVersionMax);
  }

  /** Runs commands in one entry. */
  runBatch(commands: readonly Argument[][], options: BatchOptions = {}): ShownReply[] {
    return this.runPayload(encodeBatch(commands, options));
  }

  /** Runs the records of a payload in one entry. */
  runPayload(payload: Buffer): ShownReply[] {
    const replies: ShownReply[] = [];
    this.#lastEntry = this.entry(payload);
    this.machine.apply(this.#lastEntry, {
      reply(position, reply) {
        assert.equal(position, replies.length);
        assert(!viewsInto(reply, payload), 'A reply outlives its entry, whose memory is reused');
        replies.push(show(reply));
      },
    });
    return replies;
  }

  /** One command in another database. */
  runIn(db: number, ...args: Argument[]): ShownReply {
    return this.runBatch([args], { db })[0] as ShownReply;
  }

  /** An entry without commands moves the applied stamp. */
  moveStamp(): void {
    this.machine.apply({ ...this.entry(Buffer.alloc(0)), kind: 'noop' });
  }

  /** A read outside the log, by a reader whose clock shows `nowMs`. */
  read(...args: Argument[]): ShownReply | typeof needsNewerStamp {
    const reply = readWhole(this.machine, args.map(toBuffer), this.nowMs);
    return reply === needsNewerStamp ? needsNewerStamp : show(reply);
  }

  entry(payload: Buffer): MachineEntry {
    const index = this.machine.appliedIndex + 1;
    return { index, term: 1, stamp: this.nowMs, kind: 'command', payload };
  }

  /** What `run` and its like applied last, for another replica. */
  lastEntry(): MachineEntry {
    assert(this.#lastEntry !== undefined);
    return this.#lastEntry;
  }

  reopen(options: Partial<MachineOptions> = {}): void {
    this.machine.close();
    this.machine = openMachine(this.directory, options);
    assert.equal(this.machine.startedFrom, 'live');
  }
}

/** A harness for a `describe` block, fresh for each test and gone after it. */
export function useMachine(options: Partial<MachineOptions> = {}): () => MachineHarness {
  let harness: MachineHarness | undefined;
  beforeEach(() => {
    harness = new MachineHarness(options);
  });
  afterEach(() => {
    harness?.machine.close();
    removeDirectories();
  });
  return () => {
    assert(harness !== undefined);
    return harness;
  };
}

export function viewsInto(value: unknown, payload: Buffer): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (!ArrayBuffer.isView(value))
    return Object.values(value).some((each) => viewsInto(each, payload));
  const offset = value.byteOffset - payload.byteOffset;
  return value.buffer === payload.buffer && offset > 0 && offset < payload.length;
}

export function show(reply: Reply): ShownReply {
  if (reply === null || typeof reply !== 'object') return reply;
  if (reply instanceof Uint8Array) return Buffer.from(reply).toString('latin1');
  if (Array.isArray(reply)) return reply.map(show);
  if (isErrorReply(reply)) return `-${reply.text}`;
  if ('kind' in reply && reply.kind === 'byProtocol') return show(reply.replies[0]);
  if ('kind' in reply && reply.kind === 'nullArray') return '*-1';
  if ('kind' in reply && reply.kind === 'map') return reply.entries.flat().map(show);
  if ('kind' in reply && reply.kind === 'pairMap') return reply.entries.map(show);
  if ('kind' in reply && reply.kind === 'pairs') return reply.pairs.flat().map(show);
  if ('kind' in reply && reply.kind === 'set') return reply.members.map(show);
  if ('kind' in reply && reply.kind === 'double') return `,${doubleText(reply.value)}`;
  if ('kind' in reply && reply.kind === 'longDouble') return `,${longDoubleText(reply.value)}`;
  if ('kind' in reply && reply.kind === 'bigNumber') return `(${reply.value}`;
  assert('kind' in reply && reply.kind === 'simple', 'A reply that no command gives yet');
  return `+${reply.text}`;
}

export function toBuffer(argument: Argument): Buffer {
  return typeof argument === 'string' ? Buffer.from(argument, 'latin1') : argument;
}

/** A read in database 0 outside the log, to its end when it comes in slices. */
export function readWhole(
  { reader }: Pick<SqliteStateMachine, 'reader'>,
  args: readonly Buffer[],
  nowMs: number,
  db = 0,
): Reply | typeof needsNewerStamp {
  const first = reader.read(db, args, nowMs);
  if (!(first instanceof SlicedRead)) return first;
  for (;;) {
    const reply = reader.readSlice(db, first, nowMs);
    if (reply !== undefined) return reply;
  }
}

/** A second goes by whenever it is asked: nothing that has a pace is held up. */
function hastyClock(): MachineClock {
  let nowMs = 0;
  return {
    monotonicMs() {
      nowMs += 1000;
      return nowMs;
    },
  };
}

/** In [0, 1), the same in every run. */
function seededFraction(seed: number): () => number {
  const random = new SeededRandom(seed);
  return () => random.below(2 ** 30) / 2 ** 30;
}

/** Numbers that are the same in every run with the same seed (mulberry32). */
export class SeededRandom {
  #state: number;

  constructor(seed: number) {
    this.#state = seed;
  }

  /** 0 to `limit - 1`. */
  below(limit: number): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let x = this.#state;
    x = Math.imul(x ^ (x >>> 15), x | 1);
    x ^= x + Math.imul(x ^ (x >>> 7), x | 61);
    return Math.floor((((x ^ (x >>> 14)) >>> 0) / 2 ** 32) * limit);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }
}

export { readKind, writeKind };
