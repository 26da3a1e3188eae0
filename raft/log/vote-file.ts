// Term and vote, in a small file of their own.
//
//   0 ┌──────────────┐ 4096 ┌──────────────┐
//     │ slot A       │      │ slot B       │      the newest sound slot counts
//     └──────────────┘      └──────────────┘
//
//   slot (little endian)
//     0  magic "HOLTVOTE"   8  format version u32   12  identity (40)
//    52  length of a promise for a lease in ms u32, or zero
//    56  sequence u64      64  term u64             72  has vote u8     73  zero (3)
//    76  voted for (20)    96  seal: inode, birth; this file: inode, birth (4 × f64, or zeros)
//  4092  crc u32
//
// A change is written to both slots, one after the other, each durable before the next. A crash in
// between leaves one sound slot: the new one, or the old one, in which case the replica has not
// sent anything about the change. If a sector is damaged later, the other slot still has the data.
//
// The sequence rises with every write, and every start writes. So it also serves as the replica's
// incarnation.

import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import type { HardState } from '../core/index.js';
import type { Done, FileHandle, Files } from '../effects/effects.js';
import { withFileSync } from '../effects/file-access.js';
import { readUint64, writeUint64 } from '../entry.js';
import { diskError, orClose, RaftError, rejoinAdvice } from '../errors.js';
import {
  checkIdentityBytes,
  identityBytesLength,
  type ReplicaIdentity,
  writeIdentityBytes,
} from '../identity.js';
import type { FileMark, Seal, SealRecord } from './seal.js';

const slotBytes = 4096;
const slotCount = 2;
const magic = Buffer.from('HOLTVOTE', 'latin1');
const formatVersion = 1;
const crcOffset = slotBytes - 4;
const recordOffset = 96;
const markBytes = 16;
const noFile: FileMark = { inode: -1, birthMs: 0 };

export interface VoteFileOptions {
  readonly path: string;
  readonly identity: ReplicaIdentity;
  readonly files: Files;
}

interface Slot extends HardState {
  /** The number of the write. It rises with every start, too. */
  readonly sequence: number;
  /** Undefined when a release without seals wrote it. */
  readonly record: SealRecord | undefined;
}

/** The contents of a vote file. */
export interface VoteFileContents extends HardState {
  /** How many of the two copies are sound. One is enough. */
  readonly soundCopies: 1 | 2;
}

export class VoteFile {
  readonly #identity: ReplicaIdentity;
  readonly #file: FileHandle;
  readonly #seal: Seal | undefined;
  #sequence: number;
  #durableSequence = 0;
  #hardState: HardState;
  #isWriting = false;

  /** Creates the file of a replica that has never taken part, in term 0 without a vote. Durable. */
  static create(options: VoteFileOptions): void {
    const { files, path, identity } = options;
    // Left by a start that ended before the replica was initialized, and so before it sent
    // anything.
    if (files.stat(path) !== undefined) files.remove(path);
    withFileSync(files, path, 'create', (file) => {
      const first = { sequence: 1, term: 0, votedFor: undefined, record: undefined };
      const slot = encodeSlot(identity, first);
      for (let at = 0; at < slotCount; at += 1) file.writeSync(slot, at * slotBytes);
      file.syncSync();
    });
    files.syncDirectorySync(dirname(path));
  }

  /**
   * Opens the file and writes it again, so that its contents are on the disk and not only in the
   * page cache. Synchronous. Throws `RaftError`. The seal is closed with the file.
   */
  static open(options: VoteFileOptions, seal?: Seal): VoteFile {
    assertExists(options);
    const file = options.files.open(options.path, 'durable');
    return orClose(file, () => {
      const newest = newestOf(readSlots(file, options), options.path);
      const voteFile = new VoteFile(options.identity, file, newest, seal);
      voteFile.#writeSync();
      return voteFile;
    });
  }

  private constructor(
    identity: ReplicaIdentity,
    file: FileHandle,
    newest: Slot,
    seal: Seal | undefined,
  ) {
    this.#identity = identity;
    this.#file = file;
    this.#seal = seal;
    this.#sequence = newest.sequence;
    const { term, votedFor, promiseMs = 0 } = newest;
    this.#hardState = { term, votedFor, ...(promiseMs > 0 && { promiseMs }) };
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** Rises with every start. */
  get incarnation(): number {
    return this.#sequence;
  }

  /** The number of the last durable write. */
  get durableSequence(): number {
    return this.#durableSequence;
  }

  get isWriting(): boolean {
    return this.#isWriting;
  }

  /** Calls `done` when both slots are durable. At most one call at a time. */
  write(hardState: HardState, done: Done): void {
    assert(!this.#isWriting, 'At most one write in flight');
    assert(hardState.term >= this.#hardState.term, 'A term never decreases');
    this.#isWriting = true;
    this.#hardState = hardState;
    this.#sequence += 1;
    const slot = this.#encode();
    const writeSlot = (at: number): void => {
      this.#file.write([slot], at * slotBytes, (error) => {
        if (error === undefined && at + 1 < slotCount) return writeSlot(at + 1);
        this.#isWriting = false;
        if (error !== undefined) return done(diskError('write the vote file', error));
        this.#durableSequence = this.#sequence;
        done(undefined);
      });
    };
    writeSlot(0);
  }

  /** For a replica that cannot go on: nothing is written any more, not even the seal's name. */
  stop(): void {
    this.#seal?.stop();
  }

  closeSync(): void {
    assert(!this.#isWriting, 'A write is in flight');
    this.#file.closeSync();
    this.#seal?.closeSync();
  }

  #writeSync(): void {
    this.#sequence += 1;
    const slot = this.#encode();
    for (let at = 0; at < slotCount; at += 1) this.#file.writeSync(slot, at * slotBytes);
    this.#durableSequence = this.#sequence;
  }

  #encode(): Buffer {
    const record = this.#seal?.record;
    return encodeSlot(this.#identity, { ...this.#hardState, sequence: this.#sequence, record });
  }
}

/** Reads the file of a stopped replica, and changes nothing. Throws `RaftError`. */
export function inspectVoteFile(options: VoteFileOptions): VoteFileContents {
  const slots = soundSlots(options);
  const { term, votedFor } = newestOf(slots, options.path);
  return { term, votedFor, soundCopies: slots.length === slotCount ? 2 : 1 };
}

/** The contents of the last write. Changes nothing. Throws `RaftError`. */
export function lastWrite(options: VoteFileOptions): Pick<Slot, 'sequence' | 'record'> {
  return newestOf(soundSlots(options), options.path);
}

function soundSlots(options: VoteFileOptions): Slot[] {
  assertExists(options);
  return withFileSync(options.files, options.path, 'read', (file) => readSlots(file, options));
}

/**
 * Makes the next start accept the directory as it is, and make another seal. Durable. A damaged
 * copy is left to the start.
 */
export function breakSeal(files: Files, path: string): void {
  const file = files.open(path, 'durable');
  for (let at = 0; at < slotCount; at += 1) {
    const block = Buffer.alloc(slotBytes);
    file.readSync(block, at * slotBytes);
    if (!isSound(block)) continue;
    writeRecord(block, { seal: noFile, voteFile: noFile });
    writeSum(block);
    file.writeSync(block, at * slotBytes);
  }
  file.closeSync();
}

function assertExists({ files, path }: VoteFileOptions): void {
  if (files.stat(path) !== undefined) return;
  throw new RaftError(
    'MISSING',
    `Cannot open the vote file "${path}": it is missing, but this replica has run before. ` +
      rejoinAdvice,
  );
}

/** Returns the sound slots. */
function readSlots(file: FileHandle, options: VoteFileOptions): Slot[] {
  const slots: Slot[] = [];
  for (let at = 0; at < slotCount; at += 1) {
    const block = Buffer.alloc(slotBytes);
    const read = file.readSync(block, at * slotBytes);
    const slot = decodeSlot(block.subarray(0, read), options);
    if (slot !== undefined) slots.push(slot);
  }
  return slots;
}

function newestOf(slots: readonly Slot[], path: string): Slot {
  const [first, second] = slots;
  if (first === undefined) {
    throw new RaftError(
      'DAMAGED',
      `Cannot trust the vote file "${path}": both copies are damaged. ${rejoinAdvice}`,
    );
  }
  return second !== undefined && second.sequence > first.sequence ? second : first;
}

function encodeSlot(identity: ReplicaIdentity, slot: Slot): Buffer {
  const block = Buffer.alloc(slotBytes);
  magic.copy(block, 0);
  block.writeUInt32LE(formatVersion, 8);
  writeIdentityBytes(block, 12, identity);
  block.writeUInt32LE(slot.promiseMs ?? 0, 52);
  writeUint64(block, 56, slot.sequence);
  writeUint64(block, 64, slot.term);
  if (slot.votedFor !== undefined) {
    block.writeUInt8(1, 72);
    block.write(slot.votedFor, 76, 'hex');
  }
  if (slot.record !== undefined) writeRecord(block, slot.record);
  writeSum(block);
  return block;
}

/** Undefined when the slot is damaged. */
function decodeSlot(block: Buffer, options: VoteFileOptions): Slot | undefined {
  if (block.length < slotBytes) return undefined;
  if (block.compare(magic, 0, magic.length, 0, magic.length) !== 0) return undefined;
  if (!isSound(block)) return undefined;
  const version = block.readUInt32LE(8);
  if (version !== formatVersion) {
    throw new RaftError('VERSION', `Cannot open "${options.path}": it has version ${version}`);
  }
  checkIdentityBytes(block.subarray(12, 12 + identityBytesLength), options.identity, options.path);
  const sequence = readUint64(block, 56);
  const term = readUint64(block, 64);
  // Such a number is impossible.
  if (!Number.isSafeInteger(sequence) || !Number.isSafeInteger(term)) return undefined;
  return {
    sequence,
    term,
    votedFor: block.readUInt8(72) === 1 ? block.toString('hex', 76, 96) : undefined,
    promiseMs: block.readUInt32LE(52),
    record: decodeRecord(block),
  };
}

function decodeRecord(block: Buffer): SealRecord | undefined {
  const seal = readMark(block, recordOffset);
  // No file has inode 0.
  if (seal.inode === 0) return undefined;
  return { seal, voteFile: readMark(block, recordOffset + markBytes) };
}

function writeRecord(block: Buffer, { seal, voteFile }: SealRecord): void {
  writeMark(block, recordOffset, seal);
  writeMark(block, recordOffset + markBytes, voteFile);
}

function isSound(block: Buffer): boolean {
  return crc32(block.subarray(0, crcOffset)) === block.readUInt32LE(crcOffset);
}

function writeSum(block: Buffer): void {
  block.writeUInt32LE(crc32(block.subarray(0, crcOffset)), crcOffset);
}

function writeMark(block: Buffer, offset: number, { inode, birthMs }: FileMark): void {
  block.writeDoubleLE(inode, offset);
  block.writeDoubleLE(birthMs, offset + 8);
}

function readMark(block: Buffer, offset: number): FileMark {
  return { inode: block.readDoubleLE(offset), birthMs: block.readDoubleLE(offset + 8) };
}
