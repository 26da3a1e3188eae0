// The messages between a frontend and the leader of a group. `frames.ts` has the frame layout.
//
// The detail byte of a frame:
//
//   opened         the version of the commands that the leader knows; 0 means 1
//   command, read  1 if the client has CLIENT NO-TOUCH
//   command,       plus 4 if the client has CLIENT TRACKING: a command's events are sent before
//   crossGroup     its reply, and those of a request name it. Older groups ignore it
//   wait           8 if the leader is to log the command (`sent-waits.ts`), plus 1 and 4 as above
//   leave          8 if the wait goes on, and only its delegation is recalled
//   events         1 if the number is that of this server's request to the coordinator
//   statistics     2 if the leader is to take a snapshot; older groups ignore it
//
// In requests that are not logged, `rest` is the end of the client's id, by which the leader keeps
// each client's reads in order. Older proxies send 0.
//
// Otherwise `rest` is 0, except in `opened`: there it is the end of the leader's term, which
// earlier releases neither send nor read.
//
//   proxy ─▶ group
//   open       number: of the link, rising; body: version u32, incarnation, server
//   command    number: of the command; body: its record
//   read       the same, outside the log
//   versions   the same, for the versions of keys that a client watches
//   statistics the same; the reply is `GroupStatistics`
//   confirm    number: replies up to it have arrived; those of delegated waits count separately.
//              body: none, or a `ReadConfirmation`, which releases before 0.22.0 ignore
//   ping       number and body: what the proxy wants (`PingBody`)
//   wait       number: of the wait; body: the record of a command that waits for its keys
//   leave      number: of a wait that is over
//   moment     as `read`, for a transaction of reads
//              (../frontend/base-port/cross-group/moment-reads.ts)
//   crossGroup as `command`, to the coordinator; body: ../transactions/requests.ts
//   twoPhase   as `read`, from the leader of another group;
//              body: ../group/two-phase-commit/messages.ts
//
//   group ─▶ proxy
//   opened        number: of the last command taken; body: session u64, kept replies
//   reply         number: of the command, or of a delegation; body: the reply
//   notLeader     number: term; body: the leader, or none
//   notOwner      number: of a command for another group; body: its slots (u32), each with the
//                 group that owns it (u32), or 0 when this one can soon say. Slots of which nothing
//                 is known are left out, and servers of earlier releases send none
//   otherVersion  number: the version of this side
//   pong          number: 1 when the group tells of changed keys from here on
//   call          number: of the wait: its keys have something, and it is its turn
//   events        number: of the command that changed keys, if it came on this link;
//                 body: `KeyEvents`
//   scripts       number: of a command, whose reply follows; body: `ScriptActions`
//   writeLimit    number: keys per second, or 0 for no limit; body: the prefixes of `WriteLimit`
//
// During an upgrade two versions of these frames meet. The head of a frame, `open` up to its
// version, and `otherVersion` are the same in all versions. A group that receives an `open` of
// another version answers with its own and ignores the rest.
//
// All numbers are little-endian. Many frames are sent in one write. The record of a command is the
// same as in an entry (`sqlite-sm/base/command-codec.ts`), and the leader copies it unchanged.

import assert from 'node:assert/strict';
import type { TermReport } from '../../raft/internal.js';
import {
  errorReply,
  MalformedReplyError,
  packedPieces,
  packedReply,
  packedReplyLength,
  packReply,
  type Reply,
  unpackReply,
} from '../../resp/internal.js';
import type { EventClass, Refusal, WriteLimit } from '../../sqlite-sm/internal.js';
import { FrameError } from './frame-reader.js';
import {
  encodeFrame,
  type Frame,
  frameBytesMax,
  frameHeadBytes,
  readNumber,
  writeFrameHead,
  writeNumber,
} from './frames.js';
import type { KeyEvents } from './key-events.js';
import type { ScriptActions } from './pending-command.js';

/** A peer refuses any other version, so new messages are negotiated instead (README.md). */
export const linkVersion = 4;

export const frameKind = Object.freeze({
  open: 1,
  /** The command goes into an entry and takes effect at most once. */
  command: 2,
  /** The read may be repeated. */
  read: 3,
  /** The record is an EXISTS with the keys. */
  versions: 4,
  confirm: 5,
  ping: 6,
  statistics: 7,
  /**
   * The same again: its command has found nothing, and waits on in its place. Numbers of waits are
   * their own.
   */
  wait: 8,
  leave: 9,
  /** These three are only for leaders that have the feature `twoPhaseCommit`. */
  moment: 10,
  crossGroup: 11,
  twoPhase: 12,
  opened: 17,
  reply: 18,
  notLeader: 19,
  pong: 20,
  /** The command had no effect, because another group owns its slot. */
  notOwner: 21,
  otherVersion: 22,
  call: 23,
  /** Only for a proxy that wants it. */
  events: 24,
  /** The same. */
  scripts: 25,
  writeLimit: 26,
});

/** The group stores the replies to these requests. Others are simply repeated on a new link. */
export function isAtMostOnce(kind: number): boolean {
  return kind === frameKind.command || kind === frameKind.crossGroup;
}

export function isCrossGroup(kind: number): boolean {
  return kind === frameKind.moment || kind === frameKind.crossGroup || kind === frameKind.twoPhase;
}

/** The detail of a `statistics` request whose leader begins a snapshot. */
export const savingDetail = 2;
/** Bits of the detail of a command. */
export const noTouchDetail = 1;
export const trackingDetail = 4;
/** Of a read of all keys: the reply is that of a `CoverageRead`. Older leaders ignore it. */
export const coverageDetail = 16;
/** Of a command about all keys: no other group gets it. Older leaders ignore it. */
export const soleOwnerDetail = 32;
/** Of a read that no client has sent, and that statistics leave out. */
export const probeDetail = 64;
/** Of `wait` and `leave`. Only for leaders that have the feature `delegatedWaits`. */
export const delegatedDetail = 8;
/** Of a `moment` that is a whole transaction. Leaders before 0.18.0 ignore it. */
export const wholeDetail = 16;
/** The detail of an `events` frame whose number is of a request to the coordinator. */
export const coordinatorDetail = 1;

const idBytes = 16;
const slotOwnerBytes = 8;
const openBodyBytes = 4 + 2 * idBytes;
export interface OpenBody {
  /** 16 bytes each. */
  readonly incarnation: Buffer;
  readonly server: Buffer;
}

/** The `applyVersion` of the newest commands that the leader knows, from an `opened` frame. */
export function readKnownVersion({ detail }: Frame): number {
  // Release 0.1.0 sends 0.
  return Math.max(detail, 1);
}

/**
 * Tells leaderships of the same replica apart, from an `opened` frame. Undefined when the leader is
 * of an earlier release.
 */
export function readTermEnd({ rest }: Frame): number | undefined {
  return rest === 0 ? undefined : rest;
}

/** Never 0. */
function termEnd(term: number): number {
  return 1 + (term % 0xffff);
}

export interface OpenedBody {
  readonly session: number;
  readonly replies: ReadonlyMap<number, Reply>;
}

export function openFrame(linkNumber: number, incarnation: Buffer, server: Buffer): Buffer {
  assert(incarnation.length === idBytes && server.length === idBytes);
  const version = Buffer.alloc(4);
  version.writeUInt32LE(linkVersion);
  return encodeFrame(frameKind.open, linkNumber, Buffer.concat([version, incarnation, server]));
}

/** Undefined when the proxy speaks another version. */
export function readOpen({ body }: Frame): OpenBody | undefined {
  if (body.length >= 4 && body.readUInt32LE(0) !== linkVersion) return undefined;
  if (body.length !== openBodyBytes) throw new FrameError(`a greeting has ${body.length} bytes`);
  return {
    // These are copied, because they are kept.
    incarnation: Buffer.from(body.subarray(4, 4 + idBytes)),
    server: Buffer.from(body.subarray(4 + idBytes)),
  };
}

export function otherVersionFrame(): Buffer {
  return encodeFrame(frameKind.otherVersion, linkVersion);
}

/** The term of the sender's own replica. On a link: `lastNumber` u64, term u64, replica id. */
export interface ReadConfirmation extends TermReport {
  /** The requests up to this number had begun when the replica had this term. */
  readonly lastNumber: number;
}

export function confirmFrame(number: number, reads?: ReadConfirmation): Buffer {
  if (reads === undefined) return encodeFrame(frameKind.confirm, number);
  const body = Buffer.allocUnsafe(16 + reads.replicaId.length);
  writeNumber(body, 0, reads.lastNumber);
  writeNumber(body, 8, reads.term);
  body.write(reads.replicaId, 16, 'latin1');
  return encodeFrame(frameKind.confirm, number, body);
}

export function readConfirm({ body }: Frame): ReadConfirmation | undefined {
  if (body.length === 0) return undefined;
  if (body.length <= 16 || body.length > 256) throw new FrameError('a term report is malformed');
  const replicaId = body.toString('latin1', 16);
  return { lastNumber: readNumber(body, 0), term: readNumber(body, 8), replicaId };
}

/**
 * All but the last travel as the number of the frame, which groups of release 0.1.0 ignore. Older
 * groups ignore the body.
 */
export interface PingBody {
  /** The clients of the proxy are paused: no key may be deleted because it has expired. */
  readonly isPaused: boolean;
  /**
   * A command that takes at least this many microseconds is slow for the proxy; Infinity: none is.
   */
  readonly slowFrom: number;
  /** The proxy wants to be told of changed keys. */
  readonly wantsEvents?: boolean;
  /** And of keys that were looked for in vain. */
  readonly wantsMisses?: boolean;
  /** And of what scripts have read, and of the commands that they have called. */
  readonly wantsReads?: boolean;
  readonly wantsCalls?: boolean;
  /** An earlier leader has told the proxy of changed keys until the link to it was lost. */
  readonly wasTold?: boolean;
  /** The proxy slows writers while indexes are far behind. */
  readonly wantsWriteLimits?: boolean;
}

const slowFromMax = 2 ** 40;

export function pingFrame({ isPaused, slowFrom, ...wants }: PingBody): Buffer {
  const slow = slowFrom <= slowFromMax ? slowFrom + 1 : 0;
  const { wantsEvents, wantsMisses, wantsReads, wantsCalls, wasTold, wantsWriteLimits } = wants;
  const body = [wantsEvents, wantsMisses, wantsReads, wantsCalls, wasTold, wantsWriteLimits];
  const bytes = Buffer.from(body.map((isWanted) => (isWanted === true ? 1 : 0)));
  return encodeFrame(
    frameKind.ping,
    2 * slow + (isPaused ? 1 : 0),
    bytes.subarray(0, bytes.lastIndexOf(1) + 1),
  );
}

export function readPing({ number, body }: Frame): Required<PingBody> {
  const slow = Math.floor(number / 2);
  return {
    isPaused: number % 2 === 1,
    slowFrom: slow === 0 ? Number.POSITIVE_INFINITY : slow - 1,
    wantsEvents: body[0] === 1,
    wantsMisses: body[1] === 1,
    wantsReads: body[2] === 1,
    wantsCalls: body[3] === 1,
    wasTold: body[4] === 1,
    wantsWriteLimits: body[5] === 1,
  };
}

export function pongFrame(reportsEvents = false): Buffer {
  return encodeFrame(frameKind.pong, reportsEvents ? 1 : 0);
}

export function eventsFrame(number: number, { names, events }: KeyEvents, detail = 0): Buffer {
  const namesPart = names === 'all' ? null : names.map((name) => Buffer.from(name, 'latin1'));
  const eventsPart = events.map(({ eventClass, event, database, name }) => [
    eventClass,
    event,
    database,
    name,
  ]);
  const keyEvents: Reply = [namesPart, eventsPart];
  const isTooLong = frameHeadBytes + packedReplyLength(keyEvents) > frameBytesMax;
  return encodeFrame(
    frameKind.events,
    number,
    packedReply(isTooLong ? [null, []] : keyEvents),
    detail,
  );
}

type PackedKeyEvents = readonly [
  names: readonly Buffer[] | null,
  events: readonly (readonly [Buffer, Buffer, number, Buffer])[],
];

function isPackedKeyEvents(value: unknown): value is PackedKeyEvents {
  if (!Array.isArray(value)) return false;
  const [names, events] = value;
  return (
    (names === null || (Array.isArray(names) && names.every(Buffer.isBuffer))) &&
    Array.isArray(events) &&
    events.every((event) => Array.isArray(event) && Buffer.isBuffer(event[3]))
  );
}

export function readEvents({ body }: Frame): KeyEvents {
  const keyEvents: unknown = unpackReply(body);
  if (!isPackedKeyEvents(keyEvents)) throw new FrameError('a key notification is malformed');
  const [names, events] = keyEvents;
  return {
    names: names === null ? 'all' : names.map((name) => name.toString('latin1')),
    events: events.map(([eventClass, event, database, name]) => ({
      eventClass: String(eventClass) as EventClass,
      event: String(event),
      database,
      name,
    })),
  };
}

export function scriptsFrame(
  number: number,
  { reads, calls, refusals, bulkCalls }: ScriptActions,
): Buffer {
  const actions: Reply = [
    reads.map((name) => Buffer.from(name, 'latin1')),
    calls.map(({ database, args }) => [database, args]),
    refusals.map(({ lacks, name }) => [Buffer.from(lacks), Buffer.from(name, 'latin1')]),
    ...(bulkCalls.length > 0 ? [bulkCalls.map(({ database, args }) => [database, args])] : []),
  ];
  return encodeFrame(frameKind.scripts, number, packedReply(actions));
}

type PackedActions = readonly [
  reads: readonly Buffer[],
  calls: readonly (readonly [database: number, args: readonly Buffer[]])[],
  /** Leaders of earlier releases send none. */
  refusals?: readonly (readonly [lacks: Buffer, name: Buffer])[],
  bulkCalls?: readonly (readonly [database: number, args: readonly Buffer[]])[],
];

function isActions(value: unknown): value is PackedActions {
  if (!Array.isArray(value)) return false;
  const [reads, calls, refusals = [], bulkCalls = []] = value;
  return (
    areTexts(reads) &&
    Array.isArray(refusals) &&
    refusals.every((each) => areTexts(each) && each.length === 2) &&
    Array.isArray(calls) &&
    Array.isArray(bulkCalls) &&
    [...calls, ...bulkCalls].every(
      (call) => Array.isArray(call) && areTexts(call[1]) && call[1].length > 0,
    )
  );
}

function areTexts(value: unknown): value is readonly Buffer[] {
  return Array.isArray(value) && value.every(Buffer.isBuffer);
}

export function readScripts({ body }: Frame): ScriptActions {
  const actions: unknown = unpackReply(body);
  if (!isActions(actions)) throw new FrameError('a script report is malformed');
  const [reads, calls, refusals = [], bulkCalls = []] = actions;
  return {
    reads: reads.map((name) => name.toString('latin1')),
    calls: calls.map(([database, args]) => ({ database, args })),
    bulkCalls: bulkCalls.map(([database, args]) => ({ database, args })),
    refusals: refusals.map(([lacks, name]) => ({
      lacks: lacks.toString() as Refusal['lacks'],
      name: name.toString('latin1'),
    })),
  };
}

/** Hashes, documents, and all keys. Releases before 0.19.0 take the last for hashes. */
const keyTypes = [false, true, undefined];

export function writeLimitFrame(limit: WriteLimit | undefined): Buffer {
  if (limit === undefined) return encodeFrame(frameKind.writeLimit, 0);
  const prefixes = limit.prefixes.map(([db, isJson, prefix]) => {
    return [db, keyTypes.indexOf(isJson), Buffer.from(prefix, 'latin1')];
  });
  return encodeFrame(frameKind.writeLimit, limit.keysPerSecond, packedReply(prefixes));
}

export function readWriteLimit({ number, body }: Frame): WriteLimit | undefined {
  if (number === 0) return undefined;
  const list: unknown = readReply(body);
  const isPrefix = (each: unknown): each is [number, number, Buffer] =>
    Array.isArray(each) && typeof each[0] === 'number' && Buffer.isBuffer(each[2]);
  if (!Array.isArray(list) || !list.every(isPrefix)) throw new FrameError('a limit is malformed');
  return {
    keysPerSecond: number,
    prefixes: list.map(([db, type, prefix]) => [db, keyTypes[type], prefix.toString('latin1')]),
  };
}

export function openedFrame(
  session: number,
  lastTaken: number,
  replies: ReadonlyMap<number, Reply>,
  knownVersion = 0,
  term?: number,
): Buffer {
  let byteLength = 8;
  for (const reply of replies.values()) byteLength += 12 + packedReplyLength(reply);
  const body = Buffer.allocUnsafe(byteLength);
  let offset = writeNumber(body, 0, session);
  for (const [number, reply] of replies) {
    offset = writeNumber(body, offset, number);
    const end = packReply(body, offset + 4, reply);
    body.writeUInt32LE(end - offset - 4, offset);
    offset = end;
  }
  const bytes = encodeFrame(frameKind.opened, lastTaken, body);
  bytes[5] = knownVersion;
  if (term !== undefined) bytes.writeUInt16LE(termEnd(term), 6);
  return bytes;
}

export function readOpened({ body }: Frame): OpenedBody {
  if (body.length < 8) throw new FrameError('a handshake reply is truncated');
  const replies = new Map<number, Reply>();
  for (let offset = 8; offset < body.length;) {
    if (offset + 12 > body.length) throw new FrameError('a kept reply is truncated');
    const start = offset + 12;
    const end = start + body.readUInt32LE(offset + 8);
    if (end > body.length) throw new FrameError('a kept reply is truncated');
    replies.set(readNumber(body, offset), readReply(body.subarray(start, end)));
    offset = end;
  }
  return { session: readNumber(body, 0), replies };
}

/** `leaderId` has 40 hexadecimal digits; undefined when no leader is known. */
export function notLeaderFrame(term: number, leaderId: string | undefined): Buffer {
  return encodeFrame(frameKind.notLeader, term, Buffer.from(leaderId ?? '', 'latin1'));
}

export function readLeaderId({ body }: Frame): string | undefined {
  return body.length === 0 ? undefined : body.toString('latin1');
}

/** `record`: of a command with `awaits`. */
export function waitFrame(number: number, record: Buffer, detail = 0): Buffer {
  return encodeFrame(frameKind.wait, number, record, detail);
}

export function leaveFrame(number: number, detail = 0): Buffer {
  return encodeFrame(frameKind.leave, number, undefined, detail);
}

export function callFrame(number: number): Buffer {
  return encodeFrame(frameKind.call, number);
}

/** The slots of a command, each with the group that owns it; 0: the same group can soon say. */
export type SlotOwners = ReadonlyMap<number, number>;

export function notOwnerFrame(number: number, owners: SlotOwners): Buffer {
  const body = Buffer.allocUnsafe(slotOwnerBytes * owners.size);
  let at = 0;
  for (const [slot, owner] of owners) {
    at = body.writeUInt32LE(slot, at);
    at = body.writeUInt32LE(owner, at);
  }
  return encodeFrame(frameKind.notOwner, number, body);
}

export function readOwners({ body }: Frame): SlotOwners {
  const owners = new Map<number, number>();
  for (let at = 0; at + slotOwnerBytes <= body.length; at += slotOwnerBytes) {
    owners.set(body.readUInt32LE(at), body.readUInt32LE(at + 4));
  }
  return owners;
}

const unreadableReply = errorReply(
  'UNCERTAIN The reply cannot be read: the command took effect if it is a write',
);

/**
 * A reply that cannot be read is lost. The link stays, because the next leader would answer the
 * same.
 */
export function readReply(body: Buffer, unpack: (bytes: Buffer) => Reply = unpackReply): Reply {
  try {
    return unpack(body);
  } catch (error) {
    if (!(error instanceof MalformedReplyError)) throw error;
    return unreadableReply;
  }
}

/** The number of bytes that `writeReply` will write. */
export function replyFrameLength(reply: Reply): number {
  return frameHeadBytes + packedReplyLength(reply);
}

/** Returns the offset after the frame. */
export function writeReply(target: Buffer, offset: number, number: number, reply: Reply): number {
  const end = packReply(target, offset + frameHeadBytes, reply);
  writeFrameHead(target, offset, frameKind.reply, number, end - offset - frameHeadBytes);
  return end;
}

/** As `writeReply`, without copying long strings: they must not change any more. */
export function longReplyFrame(number: number, reply: Reply, byteLength: number): Buffer[] {
  const head = Buffer.allocUnsafe(frameHeadBytes);
  writeFrameHead(head, 0, frameKind.reply, number, byteLength - frameHeadBytes);
  return [head, ...packedPieces(reply, byteLength - frameHeadBytes)];
}
