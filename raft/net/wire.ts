// Messages as bytes: a header of fixed size, and for an append the entries as the log writes them.
//
//     0  magic "HMSG"         4  version u8   5  kind u8        6  zero u16
//     8  group u32           12  cluster id (16)               28  from (20)   48  to (20)
//    68  zero u32            72  term u64                      80  sender's wall clock, ms u64
//    88  five fields u64, by kind                             128  entry count u32
//   132  bytes of rows and payloads u32                       136  crc of the rows u32
//   140  held index u64 (heartbeat replies)                  148  is behind u8 (the same)
//   149  state of the disk u8, 0 without a report (the same)
//   150  ailment u8, 0 for none (the same)                   151  has a bad link u8 (the same)
//   152  applied index u64, 0 if unknown (the same)
//   160  log bytes per second u64 (the same)                 168  promise in ms u32 (the same)
//   172  zero …
//   188  crc u32 over bytes 0–187
//
// Everything is checked before it is used: the header before anything is allocated for its body,
// the rows by their crc, each payload by the checksum that its leader computed.

import assert from 'node:assert/strict';
import type { Block, BufferPool } from '../buffer-pool.js';
import type {
  BacklogReport,
  Configuration,
  LogIndex,
  Message,
  MessageKind,
  ReplicaId,
} from '../core/index.js';
import { crc32 } from '../crc32.js';
import {
  type Entry,
  entryCountMax,
  entryPayloadBytesMax,
  entryRowBytes,
  readEntryRow,
  readUint64,
  writeUint64,
} from '../entry.js';
import { RaftError } from '../errors.js';
import {
  identityBytesLength,
  type ReplicaIdentity,
  readIdentityBytes,
  writeIdentityBytes,
} from '../identity.js';
import { alignFrame, frameHeaderBytes, writeEntryRows } from '../log/index.js';
import { configurationOf, decodeMembership } from '../membership.js';
import type { IncomingMessage } from '../transport.js';

/** As large as a frame's header, so that a received body is already where the log needs it. */
export const messageHeaderBytes = frameHeaderBytes;

const magic = 0x4753_4d48;
/** Version 2 has read-index requests. */
const version = 2;
const crcOffset = messageHeaderBytes - 4;
/** The identity of the sender and the id of the receiver. */
const endsOffset = 8;
const endsBytes = identityBytesLength + 20;
/** Term, wall clock and fields by kind: all u64 values of a header. */
const numbersOffset = 72;
const numbersEnd = 128;
/** Earlier releases write zeros here, and read nothing. */
const heldIndexOffset = 140;
const isBehindOffset = 148;
const diskStateOffset = 149;
const ailmentOffset = 150;
const hasBadLinkOffset = 151;
const appliedIndexOffset = 152;
const logRateOffset = 160;
const promiseOffset = 168;
/** In a heartbeat. A leader of an earlier release sends 0, and is assumed to hold a lease. */
const withoutLease = 1;
const diskStates = [undefined, 'ok', 'low', 'full'] as const;
const ailments = [undefined, 'stalled-disk', 'slow-disk', 'bad-link'] as const;
/** Stands for an unlimited rate. */
const logRateMax = Number.MAX_SAFE_INTEGER;
const bodyBytesMax = entryPayloadBytesMax + entryCountMax * entryRowBytes;

/** `appendReply` has a code for each outcome: its other fields fill the header. */
const kindCodes = {
  preVote: 1,
  preVoteReply: 2,
  vote: 3,
  voteReply: 4,
  append: 5,
  appendReply: 6,
  heartbeat: 8,
  heartbeatReply: 9,
  timeoutNow: 10,
  readIndex: 11,
  readIndexReply: 12,
} as const satisfies Record<MessageKind, number>;
const appendRejectedCode = 7;

export interface PacketHead {
  readonly identity: ReplicaIdentity;
  readonly wallMs: number;
}

/**
 * The rows of the entries follow the header in the same buffer; the payloads follow on the wire.
 */
export function encodeHeaderAndRows(
  message: Message,
  entries: readonly Entry[],
  head: PacketHead,
): Buffer {
  const rowsBytes = entries.length * entryRowBytes;
  // From Node's pool: `Buffer.alloc` would ask the system for memory for each message.
  const target = Buffer.allocUnsafe(messageHeaderBytes + rowsBytes).fill(0);
  writeEntryRows(target, messageHeaderBytes, entries);
  const payloadBytes = entries.reduce((sum, entry) => sum + entry.byteLength, 0);
  writeHeader(target, message, head, {
    entryCount: entries.length,
    bodyBytes: rowsBytes + payloadBytes,
    rowsCrc: rowsBytes === 0 ? 0 : crc32(target.subarray(messageHeaderBytes)),
  });
  return target;
}

interface BodyHead {
  readonly entryCount: number;
  readonly bodyBytes: number;
  readonly rowsCrc: number;
}

function writeHeader(target: Buffer, message: Message, head: PacketHead, body: BodyHead): void {
  assert.equal(message.from, head.identity.replicaId);
  target.writeUInt32LE(magic, 0);
  target.writeUInt8(version, 4);
  target.writeUInt8(kindCode(message), 5);
  target.set(endsOf(head.identity, message.to), endsOffset);
  writeUint64(target, 72, message.term);
  writeUint64(target, 80, head.wallMs);
  const fields = messageFields(message);
  for (const [at, field] of fields.entries()) writeUint64(target, 88 + at * 8, field);
  target.writeUInt32LE(body.entryCount, 128);
  target.writeUInt32LE(body.bodyBytes, 132);
  target.writeUInt32LE(body.rowsCrc, 136);
  if (message.kind === 'heartbeatReply') {
    writeUint64(target, heldIndexOffset, message.heldIndex ?? 0);
    target.writeUInt8(Number(message.isBehind ?? 0), isBehindOffset);
    target.writeUInt32LE(message.promiseMs ?? 0, promiseOffset);
    target.writeUInt8(ailments.indexOf(message.ailment), ailmentOffset);
    target.writeUInt8(Number(message.hasBadLink ?? 0), hasBadLinkOffset);
    if (message.backlog !== undefined) writeBacklog(target, message.backlog);
  }
  target.writeUInt32LE(crc32(target.subarray(0, crcOffset)), crcOffset);
}

function writeBacklog(target: Buffer, backlog: BacklogReport): void {
  target.writeUInt8(diskStates.indexOf(backlog.disk), diskStateOffset);
  writeUint64(target, appliedIndexOffset, backlog.appliedIndex ?? 0);
  writeUint64(target, logRateOffset, Math.min(Math.floor(backlog.logBytesPerSecond), logRateMax));
}

function readBacklog(header: Buffer): BacklogReport | undefined {
  const disk = diskStates[header.readUInt8(diskStateOffset)];
  const appliedIndex = readUint64(header, appliedIndexOffset);
  const rate = readUint64(header, logRateOffset);
  if (disk === undefined || !Number.isSafeInteger(appliedIndex)) return undefined;
  return {
    appliedIndex: appliedIndex > 0 ? appliedIndex : undefined,
    logBytesPerSecond: rate < logRateMax ? rate : Number.POSITIVE_INFINITY,
    disk,
  };
}

/** By sender and receiver. Converting ids from hexadecimal text costs more than a whole header. */
const knownEnds = new WeakMap<ReplicaIdentity, Map<ReplicaId, Buffer>>();
/** Ids are never used again, so those of earlier members have to go some time. */
const knownReceiversMax = 64;

/** The part of a header that names its sender and its receiver. */
function endsOf(from: ReplicaIdentity, to: ReplicaId): Buffer {
  let byReceiver = knownEnds.get(from);
  const known = byReceiver?.get(to);
  if (known !== undefined) return known;
  if (byReceiver === undefined || byReceiver.size === knownReceiversMax) {
    byReceiver = new Map();
    knownEnds.set(from, byReceiver);
  }
  const ends = Buffer.alloc(endsBytes);
  writeIdentityBytes(ends, 0, from);
  ends.write(to, identityBytesLength, 'hex');
  byReceiver.set(to, ends);
  return ends;
}

function kindCode(message: Message): number {
  if (message.kind === 'appendReply' && message.rejected) return appendRejectedCode;
  return kindCodes[message.kind];
}

function messageFields(message: Message): readonly number[] {
  switch (message.kind) {
    case 'preVote':
      return [message.lastIndex, message.lastTerm];
    case 'vote':
      return [message.lastIndex, message.lastTerm, Number(message.isTransfer)];
    case 'preVoteReply':
    case 'voteReply':
      return [Number(message.granted)];
    case 'append':
      return [message.prevIndex, message.prevTerm, message.commit];
    case 'appendReply':
      return [
        message.index,
        message.hintIndex,
        message.hintTerm,
        message.lastIndex,
        message.incarnation,
      ];
    case 'heartbeat':
      return [message.commit, message.round, message.asksPromise ? 0 : withoutLease];
    case 'heartbeatReply': {
      const {
        limitBytes = 0,
        neededBytes = 0,
        groupBytes = 0,
        groupLimit = 0,
      } = message.memory ?? {};
      return [message.round, limitBytes, neededBytes, groupBytes, groupLimit];
    }
    case 'timeoutNow':
      return [];
    case 'readIndex':
      return [message.sequence, message.incarnation, Number(message.needsNewerStamp)];
    case 'readIndexReply':
      return [
        message.sequence,
        message.incarnation,
        Number(message.needsNewerStamp),
        message.index,
        message.clockMs,
      ];
  }
}

function decodeMessage(
  header: Buffer,
  from: ReplicaId,
  to: ReplicaId,
  entries: readonly Entry[],
): Message | undefined {
  // Each message names `from`, `to` and `term` itself. `...envelope` in front would give every
  // message a shape of its own, which takes V8 microseconds and slows down all its readers.
  const term = readUint64(header, 72);
  const field = (at: number): number => readUint64(header, 88 + at * 8);
  const code = header.readUInt8(5);
  switch (code) {
    case kindCodes.preVote:
      return { from, to, term, kind: 'preVote', lastIndex: field(0), lastTerm: field(1) };
    case kindCodes.preVoteReply:
      return { from, to, term, kind: 'preVoteReply', granted: field(0) === 1 };
    case kindCodes.vote:
      return {
        from,
        to,
        term,
        kind: 'vote',
        lastIndex: field(0),
        lastTerm: field(1),
        isTransfer: field(2) === 1,
      };
    case kindCodes.voteReply:
      return { from, to, term, kind: 'voteReply', granted: field(0) === 1 };
    case kindCodes.append:
      return {
        from,
        to,
        term,
        kind: 'append',
        prevIndex: field(0),
        prevTerm: field(1),
        commit: field(2),
        entries,
      };
    case kindCodes.appendReply:
    case appendRejectedCode:
      return {
        from,
        to,
        term,
        kind: 'appendReply',
        rejected: code === appendRejectedCode,
        index: field(0),
        hintIndex: field(1),
        hintTerm: field(2),
        lastIndex: field(3),
        incarnation: field(4),
      };
    case kindCodes.heartbeat:
      return {
        from,
        to,
        term,
        kind: 'heartbeat',
        commit: field(0),
        round: field(1),
        ...(field(2) !== withoutLease && { asksPromise: true }),
      };
    case kindCodes.heartbeatReply: {
      const groupLimit = field(4);
      const memory = {
        limitBytes: field(1),
        neededBytes: field(2),
        groupBytes: field(3),
        ...(groupLimit > 0 && { groupLimit }),
      };
      const heldIndex = readUint64(header, heldIndexOffset);
      const backlog = readBacklog(header);
      const promiseMs = header.readUInt32LE(promiseOffset);
      const ailment = ailments[header.readUInt8(ailmentOffset)];
      return {
        from,
        to,
        term,
        kind: 'heartbeatReply',
        round: field(0),
        ...(memory.limitBytes > 0 && { memory }),
        ...(heldIndex > 0 && { heldIndex }),
        ...(backlog !== undefined && { backlog }),
        ...(promiseMs > 0 && { promiseMs }),
        ...(ailment !== undefined && { ailment }),
        ...(header.readUInt8(hasBadLinkOffset) > 0 && { hasBadLink: true }),
        ...(header.readUInt8(isBehindOffset) > 0 && { isBehind: true }),
      };
    }
    case kindCodes.timeoutNow:
      return { from, to, term, kind: 'timeoutNow' };
    case kindCodes.readIndex:
      return {
        from,
        to,
        term,
        kind: 'readIndex',
        sequence: field(0),
        incarnation: field(1),
        needsNewerStamp: field(2) === 1,
      };
    case kindCodes.readIndexReply:
      return {
        from,
        to,
        term,
        kind: 'readIndexReply',
        sequence: field(0),
        incarnation: field(1),
        needsNewerStamp: field(2) === 1,
        index: field(3),
        clockMs: field(4),
      };
    default:
      return undefined;
  }
}

/**
 * Splits a byte stream into packets. A large body is gathered once, in the buffer from which the
 * log will write it. Returns what is wrong with the stream, which cannot be used any more after
 * that.
 */
export class PacketReader {
  readonly #pool: BufferPool;
  readonly #onPacket: (packet: IncomingMessage) => void;
  readonly #expected: ReplicaIdentity;
  readonly #peer: ReplicaIdentity;
  readonly #header = Buffer.alloc(messageHeaderBytes);
  /** Views of the header, made once. */
  readonly #checked = this.#header.subarray(0, crcOffset);
  readonly #ends = this.#header.subarray(endsOffset, endsOffset + endsBytes);
  readonly #expectedEnds: Buffer;
  #headerFilled = 0;
  #block: Block | undefined;
  #bodyFilled = 0;

  /** `self` and `peer` were established by the handshake. Every message must repeat them. */
  constructor(options: {
    readonly pool: BufferPool;
    readonly self: ReplicaIdentity;
    readonly peer: ReplicaIdentity;
    readonly onPacket: (packet: IncomingMessage) => void;
  }) {
    this.#pool = options.pool;
    this.#expected = options.self;
    this.#peer = options.peer;
    this.#expectedEnds = endsOf(options.peer, options.self.replicaId);
    this.#onPacket = options.onPacket;
  }

  feed(chunk: Buffer): string | undefined {
    let offset = 0;
    while (offset < chunk.length) {
      if (this.#headerFilled < messageHeaderBytes) {
        const taken = chunk.copy(this.#header, this.#headerFilled, offset);
        this.#headerFilled += taken;
        offset += taken;
        if (this.#headerFilled < messageHeaderBytes) return undefined;
        const wrong = this.#checkHeader();
        if (wrong !== undefined) return wrong;
      }
      const bodyBytes = this.#header.readUInt32LE(132);
      if (bodyBytes > 0) {
        // Room for the header of a log frame before the body, and for its padding behind it.
        this.#block ??= this.#pool.take(alignFrame(messageHeaderBytes + bodyBytes));
        const missing = bodyBytes - this.#bodyFilled;
        const end = Math.min(chunk.length, offset + missing);
        const target = messageHeaderBytes + this.#bodyFilled;
        const taken = chunk.copy(this.#block.buffer, target, offset, end);
        this.#bodyFilled += taken;
        offset += taken;
        if (this.#bodyFilled < bodyBytes) return undefined;
      }
      const wrong = this.#finishPacket();
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  }

  #checkHeader(): string | undefined {
    const header = this.#header;
    if (header.readUInt32LE(0) !== magic) return 'a message without its magic number';
    if (crc32(this.#checked) !== header.readUInt32LE(crcOffset)) {
      return 'a message with a damaged header';
    }
    if (header.readUInt8(4) !== version) return `messages of version ${header.readUInt8(4)}`;
    if (!this.#ends.equals(this.#expectedEnds)) {
      const from = readIdentityBytes(this.#ends);
      const to = this.#ends.toString('hex', identityBytesLength);
      return (
        `a message from ${from.replicaId} to ${to}, ` +
        'which are not at the ends of this connection'
      );
    }
    for (let at = numbersOffset; at < numbersEnd; at += 8) {
      if (!Number.isSafeInteger(readUint64(header, at))) {
        return 'a message with a number that is too large';
      }
    }
    if (!Number.isSafeInteger(readUint64(header, heldIndexOffset))) {
      return 'a message with a number that is too large';
    }
    const entryCount = header.readUInt32LE(128);
    const bodyBytes = header.readUInt32LE(132);
    if (entryCount > entryCountMax || bodyBytes > bodyBytesMax)
      return 'a message beyond the limits';
    if (entryCount * entryRowBytes > bodyBytes) return 'a message shorter than its entries';
    // Checked before a buffer is allocated for it.
    if (entryCount === 0 && bodyBytes > 0) return 'a message longer than its entries';
    if (entryCount > 0 && header.readUInt8(5) !== kindCodes.append) {
      return 'entries in a message that has none';
    }
    return undefined;
  }

  #finishPacket(): string | undefined {
    const block = this.#block;
    const bodyBytes = this.#bodyFilled;
    this.#block = undefined;
    this.#headerFilled = 0;
    this.#bodyFilled = 0;
    const entries = block === undefined ? [] : this.#decodeEntries(block.buffer, bodyBytes);
    if (typeof entries === 'string') return entries;
    const message = decodeMessage(
      this.#header,
      this.#peer.replicaId,
      this.#expected.replicaId,
      entries,
    );
    if (message === undefined) {
      return `a message of the unknown kind ${this.#header.readUInt8(5)}`;
    }
    this.#onPacket({ message, wallMs: readUint64(this.#header, 80), entries, block });
    return undefined;
  }

  #decodeEntries(body: Buffer, bodyBytes: number): Entry[] | string {
    const entryCount = this.#header.readUInt32LE(128);
    const rowsEnd = messageHeaderBytes + entryCount * entryRowBytes;
    if (crc32(body.subarray(messageHeaderBytes, rowsEnd)) !== this.#header.readUInt32LE(136)) {
      return 'a message with damaged rows';
    }
    const entries: Entry[] = [];
    const end = messageHeaderBytes + bodyBytes;
    const firstIndex = readUint64(this.#header, 88) + 1;
    const messageTerm = readUint64(this.#header, 72);
    let previousTerm = readUint64(this.#header, 96);
    let offset = rowsEnd;
    for (let at = 0; at < entryCount; at += 1) {
      const row = readEntryRow(body, messageHeaderBytes + at * entryRowBytes);
      if (row === undefined) return 'an entry of an unknown kind';
      if (row.index !== firstIndex + at) return 'entries out of order';
      if (!Number.isSafeInteger(row.index) || !Number.isSafeInteger(row.stamp)) {
        return 'an entry with a number that is too large';
      }
      if (row.term < previousTerm || row.term > messageTerm) return 'entries of impossible terms';
      previousTerm = row.term;
      if (offset + row.byteLength > end) return 'a message shorter than its entries';
      const payload = body.subarray(offset, offset + row.byteLength);
      if (crc32(payload) !== row.checksum) return `entry ${row.index} damaged in transit`;
      if (row.kind === 'configuration') {
        const configuration = readConfiguration(payload, row.index);
        if (typeof configuration === 'string') return configuration;
        entries.push({ ...row, payload, configuration });
      } else {
        // Without `...`, as in `decodeMessage`.
        const { index, term, stamp, kind, byteLength, checksum } = row;
        entries.push({ index, term, stamp, kind, byteLength, checksum, payload });
      }
      offset += row.byteLength;
    }
    return offset === end ? entries : 'a message longer than its entries';
  }
}

/** Returns the configuration, or what is wrong with it. */
function readConfiguration(payload: Buffer, index: LogIndex): Configuration | string {
  try {
    return configurationOf(decodeMembership(payload, index));
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    return `an invalid membership: ${error.message}`;
  }
}
