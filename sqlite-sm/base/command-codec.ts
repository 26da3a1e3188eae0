// The bytes of client commands in a Raft entry: single commands and transactions.
//
// An entry carries a batch: records like this one, one after another. The same bytes are in the log
// file and are sent between replicas, so the format must remain valid for files that exist already.
// It changes only together with the entry's own version.
//
//    0        4      5     6      7      8           12
//   ┌────────┬──────┬─────┬──────┬──────┬───────────┬────────┬───────┬────────┬───────┬─
//   │ length │ kind │ db  │ full │ user │ arguments │ length │ bytes │ length │ bytes │ …
//   │ u32    │ u8   │ u8  │ u8   │ u8   │ u32       │ u32    │       │ u32    │       │
//   └────────┴──────┴─────┴──────┴──────┴───────────┴────────┴───────┴────────┴───────┴─
//
// All numbers are little-endian. The first length is that of the whole record, including itself.
// The command's name is the first argument. `full` is 0, except for scripts: there it says which
// kinds of data the leader had no free space for (`Shortage`), so that all replicas refuse the same
// commands of the script.
//
// `user` is 0, or for scripts of a user who may not do everything: what the user may do
// (permissions-codec.ts) follows
//
//   1   as the rest of the record
//   2   as two numbers (u32), because a record before this one in the entry has it: how many bytes
//       it begins before this record, and its length
//
// MULTI … EXEC is one record: the keys that the client watches, each with the version that it saw,
// followed by the commands as records of their own. Each key and each command has its own database
// number, because they may be in different databases.
//
//    0        4      5      6      7      8          12
//   ┌────────┬──────┬──────┬──────┬──────┬──────────┬──────┬──────────────┬─┬──────────┐
//   │ length │ kind │ zero │ full │ user │ commands │ keys │ watched keys │…│ commands │
//   │ u32    │ u8   │ u8   │ u8   │ u8   │ u32      │ u32  │              │ │          │
//   └────────┴──────┴──────┴──────┴──────┴──────────┴──────┴──────────────┴─┴──────────┘
//
// A watched key is its version (u64), its database (u8), and the length (u32) and bytes of its
// name. A condition of EXEC has the same form, with its kind in the upper three bits of the
// database. The value to compare follows its name, and its length takes the place of the version.
//
// The records that a proxy sends for its clients are numbered, so that each takes effect at most
// once (proxy-sessions.ts): a head, followed by one record of the kinds above.
//
//    0        4      5       8         16       24          32
//   ┌────────┬──────┬───────┬─────────┬────────┬───────────┬────────┐
//   │ length │ kind │ zero  │ session │ number │ confirmed │ record │
//   │ u32    │ u8   │ u24   │ u64     │ u64    │ u64       │        │
//   └────────┴──────┴───────┴─────────┴────────┴───────────┴────────┘
//
// Decoding checks everything: the checksum of an entry proves that the bytes are those that the
// leader sent, not that the leader's encoder was correct. A malformed record is fatal, because
// skipping it would make this replica differ from one that can read it.
//
// The leader limits an entry to 1024 commands; nothing here depends on that.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { commandName, putUint32, uint32At, viewOf } from '../../resp/internal.js';
import { putBytes } from './bytes.js';
import { FatalMachineError } from './errors.js';
import { lazyArguments } from './lazy-arguments.js';

/** A command that may change state: every replica runs it. */
export const writeKind = 1;
/** A read that must see the writes before it. Only the replica that answers runs it. */
export const readKind = 2;
/** Commands that take effect together, or not at all when a watched key has changed. */
export const transactionKind = 3;
/** One of the above, sent by a proxy. Every replica runs it, and keeps its reply. */
export const numberedKind = 4;
export type CommandKind = typeof writeKind | typeof readKind;

/**
 * The kinds of data that a script may not add, for lack of free space. Every replica runs the
 * script, so all of them have to know.
 */
export const shortages = Object.freeze({
  none: 0,
  /** There is more data than `maxmemory`. */
  maxmemory: 1,
  /** The memory of a voter or the disk of the leader is full. */
  everything: 2,
});
export type Shortage = (typeof shortages)[keyof typeof shortages];

/**
 * Databases that SELECT can choose. The first 16 are those of Redis' default configuration. The
 * others are single-shard databases (`slot.ts`), and exist from apply version 3 on.
 */
export const databaseCount = 32;

const headBytes = 12;
const argumentLengthBytes = 4;
const transactionHeadBytes = 16;
const watchedHeadBytes = 13;
export const numberedHeadBytes = 32;
const shortageAt = 6;
const userAt = 7;
/** Values of `user`. */
const ownPermissions = 1;
const sharedPermissions = 2;
/** Bytes that `sharePermissions` adds to a record. */
export const sharedPermissionsBytes = 8;

/** With more arguments than one command may have, a transaction makes their views on access. */
const eagerArgumentsMax = 1024 * 1024;

/** A record has the position in this list, from 1 on. */
export const conditionKinds = ['nx', 'xx', 'ifeq', 'ifne'] as const;

/** What EXEC asks of a key. */
export interface KeyCondition {
  readonly kind: (typeof conditionKinds)[number];
  /** Empty unless `hasValueAsCondition`. */
  readonly value: Uint8Array;
}

export function hasValueAsCondition(kind: KeyCondition['kind']): boolean {
  return kind === 'ifeq' || kind === 'ifne';
}

/** A key as a client saw it. */
export interface WatchedVersion {
  /** 0 to `databaseCount - 1`. */
  readonly db: number;
  readonly name: Uint8Array;
  /** As `SqliteStateMachine.readVersions` returns it; 0 when there was no such key. */
  readonly version: number;
  /** @internal With one, the version does not count. */
  readonly condition?: KeyCondition | undefined;
}

/** What scripts may do. */
interface ScriptConditions {
  readonly shortage: Shortage;
  /** Of the user, as `encodePermissions` returns them. Left out: the user may do everything. */
  readonly permissions?: Buffer;
}

export interface DecodedTransaction extends ScriptConditions {
  readonly kind: typeof transactionKind;
  /** Names are views into the payload: valid only as long as it is. */
  readonly watched: readonly (WatchedVersion & { readonly name: Buffer })[];
  /** In their order; there may be none. */
  readonly commands: readonly DecodedCommand[];
  /** Where the next record starts. */
  readonly end: number;
}

export interface DecodedCommand extends ScriptConditions {
  readonly kind: CommandKind;
  /** 0 to `databaseCount - 1`. */
  readonly db: number;
  /** Name first. Views into the payload: valid only as long as it is. */
  readonly args: readonly Buffer[];
  /** Where the next record starts. */
  readonly end: number;
}

/** The numbers by which a command takes effect at most once. All are safe integers. */
export interface CommandNumbers {
  /** The session of its proxy, as `openSessionCommand` replied. */
  readonly session: number;
  /** From 1; higher than for all earlier commands of the session. */
  readonly number: number;
  /** The proxy has received the replies up to this number, or does not wait for them. */
  readonly confirmed: number;
}

export interface DecodedNumbered extends CommandNumbers {
  readonly kind: typeof numberedKind;
  readonly record: DecodedCommand | DecodedTransaction;
  /** Where the next record starts. */
  readonly end: number;
}

/** Bytes that `encodeCommand` will write. */
export function commandByteLength(args: readonly Uint8Array[]): number {
  let length = headBytes;
  for (const arg of args) length += argumentLengthBytes + arg.length;
  return length;
}

/**
 * Writes one record and returns the offset after it. The target must have `commandByteLength(args)`
 * free bytes at `offset`; nothing is allocated.
 */
export function encodeCommand(
  target: Buffer,
  offset: number,
  kind: CommandKind,
  db: number,
  args: readonly Uint8Array[],
): number {
  assert(args.length > 0, 'A command has at least its name');
  assert(db >= 0 && db < databaseCount, 'Database number out of range');
  let position = offset + headBytes;
  for (const arg of args) {
    position = putUint32(target, position, arg.length);
    putBytes(target, position, arg);
    position += arg.length;
  }
  putUint32(target, offset, position - offset);
  target[offset + 4] = kind;
  target[offset + 5] = db;
  target[offset + shortageAt] = 0;
  target[offset + userAt] = 0;
  putUint32(target, offset + 8, args.length);
  return position;
}

/** Another database for an encoded command; `offset` is that of its record. */
export function setCommandDatabase(target: Buffer, offset: number, db: number): void {
  assert(db >= 0 && db < databaseCount, 'Database number out of range');
  target[offset + 5] = db;
}

/** Marks the record at `offset`, of a command or a transaction. */
export function setShortage(target: Buffer, offset: number, shortage: Shortage): void {
  target[offset + shortageAt] = shortage;
}

/**
 * Adds to the record at `offset`, of any kind, what its user may do. Returns the offset after it.
 * The target must have free space for `permissions` after the record.
 */
export function addPermissions(target: Buffer, offset: number, permissions: Uint8Array): number {
  const end = offset + target.readUInt32LE(offset);
  target.set(permissions, end);
  return extend(target, offset, ownPermissions, end + permissions.length);
}

/**
 * The same, where the target has these permissions already, in an earlier record of the same entry:
 * `length` bytes from `at` on. It must have `sharedPermissionsBytes` free bytes after the record.
 */
export function sharePermissions(
  target: Buffer,
  offset: number,
  at: number,
  length: number,
): number {
  const end = offset + target.readUInt32LE(offset);
  putUint32(target, end, plainOffset(target, offset) - at);
  putUint32(target, end + 4, length);
  return extend(target, offset, sharedPermissions, end + sharedPermissionsBytes);
}

function extend(target: Buffer, offset: number, user: number, end: number): number {
  const plain = plainOffset(target, offset);
  target[plain + userAt] = user;
  putUint32(target, plain, end - plain);
  putUint32(target, offset, end - offset);
  return end;
}

/** Where the command or transaction begins that the record is or has. */
export function plainOffset(payload: Buffer, offset: number): number {
  return payload[offset + 4] === numberedKind ? offset + numberedHeadBytes : offset;
}

/** Bytes that `encodeTransaction` will write, for commands of `commandBytes` bytes together. */
export function transactionByteLength(
  watched: readonly WatchedVersion[],
  commandBytes: number,
): number {
  let length = transactionHeadBytes + commandBytes;
  for (const { name, condition } of watched) {
    length += watchedByteLength(name) + (condition?.value.length ?? 0);
  }
  return length;
}

/** Bytes that a watched key takes in a transaction. */
export function watchedByteLength(name: Uint8Array): number {
  return watchedHeadBytes + name.length;
}

/**
 * Writes one transaction and returns the offset after it. `commands` are `commandCount` records of
 * `encodeCommand`, back to back. The target must have `transactionByteLength` free bytes.
 */
export function encodeTransaction(
  target: Buffer,
  offset: number,
  watched: readonly WatchedVersion[],
  commandCount: number,
  commands: Uint8Array,
): number {
  let position = offset + transactionHeadBytes;
  for (const { db, name, version, condition } of watched) {
    assert(db >= 0 && db < databaseCount, 'Database number out of range');
    const kindCode = condition === undefined ? 0 : 1 + conditionKinds.indexOf(condition.kind);
    position = target.writeBigUInt64LE(BigInt(condition?.value.length ?? version), position);
    position = target.writeUInt8(kindCode * databaseCount + db, position);
    position = putUint32(target, position, name.length);
    target.set(name, position);
    position += name.length;
    if (condition === undefined) continue;
    target.set(condition.value, position);
    position += condition.value.length;
  }
  target.set(commands, position);
  position += commands.length;
  putUint32(target, offset, position - offset);
  putUint32(target, offset + 4, transactionKind);
  putUint32(target, offset + 8, commandCount);
  putUint32(target, offset + 12, watched.length);
  return position;
}

/** Bytes that `encodeNumbered` will write, for a record of `recordBytes`. */
export function numberedByteLength(recordBytes: number): number {
  return numberedHeadBytes + recordBytes;
}

/**
 * Writes a numbered record and returns the offset after it. `record` is one of `encodeCommand` or
 * `encodeTransaction`. The target must have `numberedByteLength` free bytes. Of the record's end,
 * `permissionsBytes` are left out, which `addPermissions` has added.
 */
export function encodeNumbered(
  target: Buffer,
  offset: number,
  numbers: CommandNumbers,
  record: Uint8Array,
  permissionsBytes = 0,
): number {
  if (permissionsBytes > 0) {
    const plain = record.subarray(0, record.length - permissionsBytes);
    const end = encodeNumbered(target, offset, numbers, plain);
    return extend(target, offset, 0, end);
  }
  const start = offset + numberedHeadBytes;
  putUint32(target, offset, numberedHeadBytes + record.length);
  putUint32(target, offset + 4, numberedKind);
  writeSafeInteger(target, numbers.session, offset + 8);
  writeSafeInteger(target, numbers.number, offset + 16);
  writeSafeInteger(target, numbers.confirmed, offset + 24);
  target.set(record, start);
  return start + record.length;
}

/**
 * Reads the record at `offset`, of any kind. Throws `FatalMachineError` (`corruptEntry`) when the
 * bytes are not exactly one well-formed record. `memory` is the payload's `buffer`, for callers
 * that decode many records: see `viewOf`.
 */
export function decodeRecord(
  payload: Buffer,
  offset: number,
  memory = payload.buffer,
): DecodedCommand | DecodedTransaction | DecodedNumbered {
  return payload[offset + 4] === numberedKind
    ? decodeNumbered(payload, offset, memory)
    : decodePlain(payload, offset, memory);
}

/**
 * The name of the command in the record at `offset`, and where the next record starts, without
 * reading or checking more. No name: the record is a transaction, or damaged.
 */
export function peekRecord(
  payload: Buffer,
  offset: number,
): { readonly name: Buffer | undefined; readonly end: number } {
  const start = plainOffset(payload, offset);
  const nameStart = start + headBytes + argumentLengthBytes;
  const isCommand = nameStart <= payload.length && payload[start + 4] !== transactionKind;
  if (!isCommand) return { name: undefined, end: payload.length };
  const nameEnd = nameStart + uint32At(payload, start + headBytes);
  const end = offset + uint32At(payload, offset);
  const name = nameEnd <= end ? commandName(payload, nameStart, nameEnd) : undefined;
  return { name, end };
}

/** With its name, of a command whose name `peekRecord` has found. */
export function peekArgumentCount(payload: Buffer, offset: number): number {
  return uint32At(payload, plainOffset(payload, offset) + 8);
}

/** Where the next record starts. Of the record at `offset`, only the length must be well-formed. */
export function endOfRecord(payload: Buffer, offset: number): number {
  return recordEnd(payload, offset, headBytes);
}

/**
 * The numbers of the record at `offset`, whose rest may be malformed; undefined when it has none.
 */
export function readNumbers(payload: Buffer, offset: number): CommandNumbers | undefined {
  if (payload[offset + 4] !== numberedKind) return undefined;
  recordEnd(payload, offset, numberedHeadBytes);
  return numbersAt(payload, offset);
}

function numbersAt(payload: Buffer, offset: number): CommandNumbers {
  return {
    session: readSafeInteger(payload, offset, 8),
    number: readSafeInteger(payload, offset, 16),
    confirmed: readSafeInteger(payload, offset, 24),
  };
}

function decodePlain(
  payload: Buffer,
  offset: number,
  memory: ArrayBufferLike,
): DecodedCommand | DecodedTransaction {
  return payload[offset + 4] === transactionKind
    ? decodeTransaction(payload, offset)
    : decodeCommand(payload, offset, memory);
}

function decodeNumbered(payload: Buffer, offset: number, memory: ArrayBufferLike): DecodedNumbered {
  const end = recordEnd(payload, offset, numberedHeadBytes);
  if (uint32At(payload, offset + 4) !== numberedKind) {
    throw malformed(offset, 'its reserved bytes are set');
  }
  const { session, number, confirmed } = numbersAt(payload, offset);
  const start = offset + numberedHeadBytes;
  // A record that would reach beyond this one must find the payload ending there.
  const fits = start + headBytes <= end && start + uint32At(payload, start) <= end;
  const record = decodePlain(fits ? payload : payload.subarray(0, end), start, memory);
  if (record.end !== end) throw malformed(offset, `${end - record.end} bytes follow its record`);
  return { kind: numberedKind, session, number, confirmed, record, end };
}

// Read as two halves, because a bigint for every number would cost more than the rest of the head.

function writeSafeInteger(target: Buffer, value: number, offset: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, 'A number of a record is out of range');
  putUint32(target, offset, value >>> 0);
  putUint32(target, offset + 4, Math.floor(value / 2 ** 32));
}

/** `at` counts from the beginning of the record. */
function readSafeInteger(payload: Buffer, offset: number, at: number): number {
  const value = uint32At(payload, offset + at + 4) * 2 ** 32 + uint32At(payload, offset + at);
  if (!Number.isSafeInteger(value)) throw malformed(offset, `its number at byte ${at} is ${value}`);
  return value;
}

function decodeTransaction(payload: Buffer, offset: number): DecodedTransaction {
  const end = recordEnd(payload, offset, transactionHeadBytes);
  if (payload[offset + 5] !== 0) throw malformed(offset, 'its reserved byte is set');
  const shortage = readShortage(payload, offset);
  const commandCount = payload.readUInt32LE(offset + 8);
  const watchedCount = payload.readUInt32LE(offset + 12);
  const bytesMin = commandCount * headBytes + watchedCount * watchedHeadBytes;
  if (bytesMin > end - offset - transactionHeadBytes) {
    throw malformed(
      offset,
      `it claims ${commandCount} commands and ${watchedCount} keys in ${end - offset} bytes`,
    );
  }

  let position = offset + transactionHeadBytes;
  const readWatched = (at: number): DecodedTransaction['watched'][number] => {
    const start = position + watchedHeadBytes;
    if (start > end) throw malformed(offset, `watched key ${at} starts behind its end`);
    const version = Number(payload.readBigUInt64LE(position));
    const dbAndKind = payload[position + 8] as number;
    position = start + payload.readUInt32LE(position + 9);
    if (position > end) throw malformed(offset, `watched key ${at} ends behind its end`);
    if (!Number.isSafeInteger(version)) throw malformed(offset, `a version is ${version}`);
    const db = dbAndKind % databaseCount;
    const name = payload.subarray(start, position);
    if (dbAndKind < databaseCount) return { db, name, version };
    const kind = conditionKinds[Math.floor(dbAndKind / databaseCount) - 1];
    if (kind === undefined) {
      throw malformed(offset, `a watched key's database number is ${dbAndKind}`);
    }
    const valueStart = position;
    position += version;
    if (position > end) throw malformed(offset, `condition ${at} ends behind its end`);
    const value = payload.subarray(valueStart, position);
    return { db, name, version: 0, condition: { kind, value } };
  };
  const watched: ReturnType<typeof readWatched>[] = [];
  while (watched.length < watchedCount) watched.push(readWatched(watched.length));
  // Cut at its end, so that no command can reach beyond it. A transaction in it is not decoded.
  const commands = decodeCommands(payload.subarray(0, end), position, commandCount);
  position = commands.at(-1)?.end ?? position;
  const transaction: DecodedTransaction = {
    kind: transactionKind,
    shortage,
    watched,
    commands,
    end,
  };
  if (payload[offset + userAt] !== 0) {
    return { ...transaction, permissions: readPermissions(payload, offset, position, end) };
  }
  if (position !== end) throw malformed(offset, `${end - position} bytes follow its commands`);
  return transaction;
}

/** The `count` commands of a transaction, from `offset` on. */
export function decodeCommands(payload: Buffer, offset: number, count: number): DecodedCommand[] {
  const memory = payload.buffer;
  let argumentCount = 0;
  for (let at = 0, start = offset; at < count; at++) {
    const end = recordEnd(payload, start, headBytes);
    argumentCount += uint32At(payload, start + 8);
    start = end;
  }
  const commands: DecodedCommand[] = [];
  for (let position = offset; commands.length < count;) {
    const command = decodeCommand(payload, position, memory, argumentCount > eagerArgumentsMax);
    if (command.permissions !== undefined) throw malformed(position, 'it has a user of its own');
    position = command.end;
    commands.push(command);
  }
  return commands;
}

/**
 * Reads the command at `offset`. Throws `FatalMachineError` (`corruptEntry`) when the bytes are not
 * exactly one well-formed command. `isLazy`: see lazy-arguments.ts.
 */
export function decodeCommand(
  payload: Buffer,
  offset: number,
  memory = payload.buffer,
  isLazy = false,
): DecodedCommand {
  const end = recordEnd(payload, offset, headBytes);
  const kind = payload[offset + 4];
  if (kind !== writeKind && kind !== readKind) throw malformed(offset, `its kind is ${kind}`);
  const db = payload[offset + 5] as number;
  if (db >= databaseCount) throw malformed(offset, `its database number is ${db}`);
  const shortage = readShortage(payload, offset);
  const count = uint32At(payload, offset + 8);
  // The count determines an allocation, so it is first checked against the number of bytes.
  if (count === 0 || count > (end - offset - headBytes) / argumentLengthBytes) {
    throw malformed(offset, `it claims ${count} arguments in ${end - offset} bytes`);
  }

  const views = new Array<Buffer>(isLazy ? 1 : count);
  const { byteOffset } = payload;
  let position = offset + headBytes;
  for (let i = 0; i < count; i++) {
    const start = position + argumentLengthBytes;
    if (start > end) throw badArgument(offset, i, 'starts');
    position = start + uint32At(payload, position);
    if (position > end) throw badArgument(offset, i, 'ends');
    if (i === 0) views[0] = commandName(payload, start, position);
    else if (!isLazy) views[i] = viewOf(memory, byteOffset + start, position - start);
  }
  const args = isLazy ? argumentsAt(payload, offset, views[0] as Buffer) : views;
  if (payload[offset + userAt] !== 0) {
    const permissions = readPermissions(payload, offset, position, end);
    return { kind, db, shortage, args, end, permissions };
  }
  if (position !== end) throw malformed(offset, `${end - position} bytes follow its arguments`);
  return { kind, db, shortage, args, end };
}

/** Of the command at `offset`, which has been checked. */
function argumentsAt(payload: Buffer, offset: number, name: Buffer): readonly Buffer[] {
  const { buffer, byteOffset } = payload;
  /** Where the arguments begin, with their lengths, as far as they were needed. */
  const offsets = [offset + headBytes];
  const view = (at: number): Buffer =>
    viewOf(buffer, byteOffset + at + argumentLengthBytes, uint32At(payload, at));
  const next = (at: number): number => at + argumentLengthBytes + uint32At(payload, at);
  const count = uint32At(payload, offset + 8);
  return lazyArguments({
    count,
    one(index) {
      while (offsets.length <= index) offsets.push(next(offsets.at(-1) as number));
      return index === 0 ? name : view(offsets[index] as number);
    },
    all() {
      const views = new Array<Buffer>(count).fill(name);
      let at = offset + headBytes;
      for (let index = 1; index < count; index++) {
        at = next(at);
        views[index] = view(at);
      }
      return views;
    },
  });
}

/** What follows from `position` on to the `end` of the record at `offset`. */
function readPermissions(payload: Buffer, offset: number, position: number, end: number): Buffer {
  const user = payload[offset + userAt];
  if (position === end) throw malformed(offset, 'its permissions are missing');
  if (user === ownPermissions) return payload.subarray(position, end);
  if (user !== sharedPermissions) throw malformed(offset, `its user is ${user}`);
  if (end - position !== sharedPermissionsBytes) {
    throw malformed(offset, `${end - position} bytes say where its permissions are`);
  }
  const distance = payload.readUInt32LE(position);
  const length = payload.readUInt32LE(position + 4);
  if (distance > offset || length > distance) {
    throw malformed(offset, `its permissions are ${length} bytes from ${distance} before it on`);
  }
  return payload.subarray(offset - distance, offset - distance + length);
}

function readShortage(payload: Buffer, offset: number): Shortage {
  const shortage = payload[offset + shortageAt] as number;
  if (shortage > shortages.everything) throw malformed(offset, `its shortage is ${shortage}`);
  return shortage as Shortage;
}

/** The end of the record at `offset`, according to its length. */
function recordEnd(payload: Buffer, offset: number, recordHeadBytes: number): number {
  const left = payload.length - offset;
  if (left < recordHeadBytes) {
    throw malformed(offset, `${left} bytes are left, less than a record's head`);
  }
  const length = uint32At(payload, offset);
  if (length < recordHeadBytes || length > left) {
    throw malformed(offset, `its length is ${length} in a payload of ${payload.length} bytes`);
  }
  return offset + length;
}

/** Not inline: V8 would convert the number to a string for every argument, before the checks. */
function badArgument(offset: number, at: number, verb: string): FatalMachineError {
  return malformed(offset, `argument ${at} ${verb} behind its end`);
}

function malformed(offset: number, reason: string): FatalMachineError {
  return new FatalMachineError(
    'corruptEntry',
    `Cannot decode the command at byte ${offset} of an entry: ${reason}`,
  );
}

export interface RecordPlace {
  /** The entry. */
  readonly index: number;
  /** The 0-based number of the record within it. */
  readonly position: number;
}
