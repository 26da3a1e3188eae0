// Records of commands, as frames carry them and entries hold them.

import { releasedPayloadBytesMax } from '../../raft/internal.js';
import type { ErrorReply } from '../../resp/internal.js';
import {
  type Command,
  commandByteLength,
  commandKeys,
  commandSlots,
  type DecodedCommand,
  type DecodedTransaction,
  decodeRecord,
  encodeCommand,
  featureVersions,
  findCommand,
  findSlotMoveCommand,
  findSubcommand,
  keyInOtherDatabase,
  needsSpace,
  numberedByteLength,
  numberedKind,
  readKind,
  slotOf,
  transactionKind,
  versionOfCommand,
  type writeKind,
} from '../../sqlite-sm/internal.js';
import { limitedUserReply, unknownElsewhereReply } from './error-replies.js';
import { FrameError } from './frame-reader.js';

/** Throws unless a client may send the command, or a group whose slots move here. */
export function commandOf({ args, kind }: Pick<DecodedCommand, 'args' | 'kind'>): Command {
  const command = findCommand(args[0]!) ?? findSlotMoveCommand(args[0]!);
  if (command === undefined) throw new FrameError('it sends an unknown command');
  if (command.isWrite === (kind === readKind)) throw new FrameError('a record is of another kind');
  return command;
}

/** Followers of release 0.1.0 take no longer ones. */
const releasedRecordBytesMax = releasedPayloadBytesMax - numberedByteLength(0);

/**
 * The lowest `applyVersion` at which a group has the command, or all commands of the transaction,
 * and takes a record of `byteLength`.
 */
export function versionOf(record: DecodedCommand | DecodedTransaction, byteLength: number): number {
  const ofCalls =
    record.kind === transactionKind ? versionOfTransaction(record) : versionOfCalls([record]);
  const ofLength = byteLength > releasedRecordBytesMax ? featureVersions.longRecords : 1;
  const version = Math.max(ofLength, ofCalls);
  return record.permissions === undefined
    ? version
    : Math.max(version, featureVersions.scriptUsers);
}

/** An earlier release would take a condition for a malformed record. */
export function versionOfTransaction(transaction: {
  readonly commands: Parameters<typeof versionOfCalls>[0];
  readonly watched: DecodedTransaction['watched'];
}): number {
  const hasConditions = transaction.watched.some(({ condition }) => condition !== undefined);
  const ofConditions = hasConditions ? featureVersions.execConditions : 1;
  return Math.max(ofConditions, versionOfCalls(transaction.commands));
}

export function versionOfCalls(
  calls: readonly Pick<DecodedCommand, 'args' | 'db' | 'kind'>[],
): number {
  let version = 1;
  for (const call of calls) {
    const found = commandOf(call);
    // MOVE and COPY may name a single-shard database.
    const db = Math.max(call.db, keyInOtherDatabase(found, call.args)?.db ?? 0);
    version = Math.max(version, versionOfCommand(found, db, call.args));
  }
  return version;
}

/** The answer where the group has not that version. */
export function unknownReply({ permissions }: DecodedCommand | DecodedTransaction): ErrorReply {
  return permissions === undefined ? unknownElsewhereReply : limitedUserReply;
}

/** Whether the command is refused when there is no free space. */
export function isGrowing(record: Pick<DecodedCommand, 'args' | 'kind'>): boolean {
  const command = commandOf(record);
  return needsSpace(findSubcommand(command, record.args) ?? command);
}

export function isAboutAllKeys(record: DecodedCommand | DecodedTransaction): boolean {
  if (record.kind === transactionKind) return record.commands.some(isAboutAllKeys);
  return concernsAllKeys(commandOf(record));
}

/** Scripts are told which resource is exhausted. */
export function hasScripts(record: DecodedCommand | DecodedTransaction): boolean {
  if (record.kind === transactionKind) return record.commands.some(hasScripts);
  return commandOf(record).isLogged === true;
}

/** For a transaction, those of the watched keys and of its commands. */
export function slotsOf(record: DecodedCommand | DecodedTransaction): readonly number[] {
  if (record.kind !== transactionKind) {
    const command = commandOf(record);
    const slots = commandSlots(command, record.db, record.args);
    const other = keyInOtherDatabase(command, record.args);
    return other === undefined ? slots : [...slots, slotOf(other.db, other.name)];
  }
  const slots = record.watched.map(({ db, name }) => slotOf(db, name));
  for (const command of record.commands) for (const slot of slotsOf(command)) slots.push(slot);
  return slots;
}

/** The proxy wrote this record itself, so it is valid. */
export function decodeOwn(record: Buffer): DecodedCommand | DecodedTransaction {
  const decoded = decodeRecord(record, 0);
  if (decoded.kind === numberedKind) throw new Error('A proxy has sent a numbered record');
  return decoded;
}

/** Whether it has a command for which `isOfKeyspace` holds. */
export function looksAtAllKeys(record: DecodedCommand | DecodedTransaction): boolean {
  if (record.kind === transactionKind) return record.commands.some(looksAtAllKeys);
  return isOfKeyspace(commandOf(record));
}

/** As `looksAtAllKeys`, except for the keys of a single-shard database. */
export function needsAllSlots(record: DecodedCommand | DecodedTransaction): boolean {
  if (record.kind === transactionKind) return record.commands.some(needsAllSlots);
  return looksAtAllKeys(record) && slotsOf(record).length === 0;
}

export function isFlush({ name }: Pick<Command, 'name'>): boolean {
  return name === 'flushall' || name === 'flushdb';
}

/** FLUSHALL, or FUNCTION LOAD, but no script. */
export function concernsAllKeys({ flags, keySpecs, movesSlots }: Command): boolean {
  return keySpecs.length === 0 && flags.includes('write') && movesSlots !== true;
}

/** It sees or changes keys which it does not name, as DBSIZE and FLUSHDB do. */
export function isOfKeyspace({ keySpecs, subcommands, categories }: Command): boolean {
  return keySpecs.length === 0 && subcommands === undefined && categories.includes('@keyspace');
}

/** It names no keys, and is no script, which may use keys all the same. */
export function isKeyless(command: Command, args: readonly Buffer[]): boolean {
  return !command.hasCountedKeys && commandKeys(command, args).length === 0;
}

export function encodedCommand(
  kind: typeof readKind | typeof writeKind,
  database: number,
  args: readonly Buffer[],
): Buffer {
  const record = Buffer.allocUnsafe(commandByteLength(args));
  encodeCommand(record, 0, kind, database, args);
  return record;
}
