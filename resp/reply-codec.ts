// Replies as bytes without any loss, for storing them and for sending them between servers.
//
// RESP is not enough for that: only the server of a client knows which version the client speaks,
// and in each version some replies look the same (both nulls in RESP3, a map and an array in
// RESP2).
//
//   tag   the reply            after the tag
//   0–4   null, false, true, null array, OK
//   5     integer              i64
//   6     bulk string          length u32, bytes
//   7, 8  simple string, error length u32, UTF-8
//   9     double               f64
//   10    big number           length u32, hexadecimal digits, after `-` when it is negative
//   11,12 verbatim txt, mkd    length u32, UTF-8
//   13–15 array, set, push     count u32, replies
//   16    map                  count u32, each a reply as the key and one as the value
//   17    pairs                count u32, two replies each
//   18    several              count u32, replies
//   19    long double          f64
//   20    map of pairs         as a map
//   21    verbatim, others     length u32, three letters of the format, bytes
//
// All numbers are little-endian. A value may come back in another form that is the same on the
// wire: a text as bytes, a small bigint as a number.
//
// The same limits hold for both directions. A reply beyond them has the length Infinity, and the
// caller has to pack another one in its place.

import { Buffer, constants } from 'node:buffer';
import { BulkWriter, copyText, doubleOf, eachBulk } from './bulks.js';
import { constantMaps } from './constant-maps.js';
import {
  type BulksReply,
  bigNumber,
  byProtocol,
  double,
  errorReply,
  longDouble,
  mapReply,
  nullArrayReply,
  okReply,
  pairMapReply,
  pairsReply,
  pushReply,
  type Reply,
  setReply,
  severalReplies,
  simpleString,
  type TaggedReply,
  verbatimBytes,
} from './reply.js';
import { putUint32, uint32At } from './views.js';

const tag = Object.freeze({
  null: 0,
  false: 1,
  true: 2,
  nullArray: 3,
  ok: 4,
  integer: 5,
  bulk: 6,
  simple: 7,
  error: 8,
  double: 9,
  bigNumber: 10,
  verbatimText: 11,
  verbatimMarkdown: 12,
  array: 13,
  set: 14,
  push: 15,
  map: 16,
  pairs: 17,
  several: 18,
  longDouble: 19,
  pairMap: 20,
  verbatim: 21,
  byProtocol: 22,
});

/** Others have their format in front. */
const tagOfFormat: Readonly<Record<string, number | undefined>> = {
  txt: tag.verbatimText,
  mkd: tag.verbatimMarkdown,
};

type Entries = readonly (readonly [Reply, Reply])[];

/** Tag and length, or tag and count. */
const headBytes = 5;
const numberBytes = 9;

/**
 * Levels of nested arrays and similar replies that a script may return. Each takes stack, and V8
 * has room for many times as many.
 */
export const scriptReplyLevelsMax = 500;
/** Around that of a script are a transaction, and the replies of a session. */
const levelsMax = scriptReplyLevelsMax + 12;
/**
 * Digits of a big number, decimal ones where a script returns it. The time to write them grows
 * faster than their number.
 */
export const replyDigitsMax = 250_000;
/** Bytes of what is read as a string of JavaScript. */
const textBytesMax = constants.MAX_STRING_LENGTH;

/** The bytes are not a reply. The message says at which byte, and why. */
export class MalformedReplyError extends Error {
  override readonly name = 'MalformedReplyError';
}

/**
 * The number of bytes that `packReply` will write; Infinity when the reply is beyond a limit.
 * `level`: how many arrays and the like are around the reply.
 */
export function packedReplyLength(reply: Reply, level = 0): number {
  if (reply === okReply || reply === null || typeof reply === 'boolean') return 1;
  if (typeof reply === 'number') return numberBytes;
  if (typeof reply === 'string') return headBytes + Buffer.byteLength(reply);
  if (reply instanceof Uint8Array) return headBytes + reply.length;
  if (typeof reply === 'bigint') return isLong(reply) ? numberBytes : digitsLength(reply);
  if (isArray(reply)) return elementsLength(reply, level);
  switch (reply.kind) {
    case 'nullArray':
      return 1;
    case 'double':
    case 'longDouble':
      return numberBytes;
    case 'bigNumber':
      return digitsLength(reply.value);
    case 'simple':
    case 'error':
      return upTo(textBytesMax, Buffer.byteLength(reply.text));
    case 'verbatim': {
      const length = reply.bytes?.length ?? Buffer.byteLength(reply.text);
      return upTo(textBytesMax, tagOfFormat[reply.format] === undefined ? 3 + length : length);
    }
    case 'set':
      return elementsLength(reply.members, level);
    case 'push':
      return elementsLength(reply.items, level);
    case 'several':
    case 'byProtocol':
      return elementsLength(reply.replies, level);
    case 'map': {
      const lengths = constantMaps.get(reply)?.lengths;
      if (lengths === undefined) return entriesLength(reply.entries, level);
      lengths[level] ??= entriesLength(reply.entries, level);
      return lengths[level];
    }
    case 'pairMap':
      return entriesLength(reply.entries, level);
    case 'pairs':
      return entriesLength(reply.pairs, level);
    case 'bulks': {
      const { as, count, textBytes } = reply;
      const otherBytes = as === 'pairs' ? (headBytes + numberBytes) / 2 : headBytes;
      return headBytes + otherBytes * count + textBytes;
    }
  }
}

function upTo(limit: number, length: number): number {
  return length > limit ? Number.POSITIVE_INFINITY : headBytes + length;
}

function digitsLength(value: bigint): number {
  return upTo(replyDigitsMax, digitsOf(value).length);
}

function elementsLength(elements: readonly Reply[], level: number): number {
  if (level === levelsMax) return Number.POSITIVE_INFINITY;
  let length = headBytes;
  for (const element of elements) length += packedReplyLength(element, level + 1);
  return length;
}

function entriesLength(entries: Entries, level: number): number {
  if (level === levelsMax) return Number.POSITIVE_INFINITY;
  let length = headBytes;
  for (const [key, value] of entries) {
    length += packedReplyLength(key, level + 1) + packedReplyLength(value, level + 1);
  }
  return length;
}

/**
 * Writes a reply at `offset`, where there is room for `packedReplyLength`. Returns the end
 * position.
 */
export function packReply(target: Buffer, offset: number, reply: Reply): number {
  if (reply === okReply) return target.writeUInt8(tag.ok, offset);
  if (reply === null) return target.writeUInt8(tag.null, offset);
  switch (typeof reply) {
    case 'boolean':
      return target.writeUInt8(reply ? tag.true : tag.false, offset);
    case 'number':
      if (!Number.isSafeInteger(reply)) return packDouble(target, offset, reply);
      target[offset] = tag.integer;
      target.writeUInt32LE(reply >>> 0, offset + 1);
      return target.writeInt32LE(Math.floor(reply / 2 ** 32), offset + 5);
    case 'bigint':
      if (!isLong(reply)) return packText(target, offset, tag.bigNumber, digitsOf(reply));
      target[offset] = tag.integer;
      return target.writeBigInt64LE(reply, offset + 1);
    case 'string':
      return packText(target, offset, tag.bulk, reply);
  }
  if (reply instanceof Uint8Array) {
    target.set(reply, packHead(target, offset, tag.bulk, reply.length));
    return offset + headBytes + reply.length;
  }
  if (isArray(reply)) return packElements(target, offset, tag.array, reply);
  return packTagged(target, offset, reply);
}

function packTagged(target: Buffer, offset: number, reply: TaggedReply): number {
  switch (reply.kind) {
    case 'nullArray':
      return target.writeUInt8(tag.nullArray, offset);
    case 'simple':
      return packText(target, offset, tag.simple, reply.text);
    case 'error':
      return packText(target, offset, tag.error, reply.text);
    case 'double':
      return packDouble(target, offset, reply.value);
    case 'longDouble':
      return packDouble(target, offset, reply.value, tag.longDouble);
    case 'bigNumber':
      return packText(target, offset, tag.bigNumber, digitsOf(reply.value));
    case 'verbatim': {
      const { format, text } = reply;
      const bytes = reply.bytes ?? text;
      const kind = tagOfFormat[format];
      if (kind !== undefined) return packText(target, offset, kind, bytes);
      return packText(
        target,
        offset,
        tag.verbatim,
        Buffer.concat([Buffer.from(format), Buffer.from(bytes)]),
      );
    }
    case 'set':
      return packElements(target, offset, tag.set, reply.members);
    case 'push':
      return packElements(target, offset, tag.push, reply.items);
    case 'several':
      return packElements(target, offset, tag.several, reply.replies);
    case 'map':
      return packEntries(target, offset, tag.map, reply.entries);
    case 'byProtocol':
      return packElements(target, offset, tag.byProtocol, reply.replies);
    case 'pairMap':
      return packEntries(target, offset, tag.pairMap, reply.entries);
    case 'pairs':
      return packEntries(target, offset, tag.pairs, reply.pairs);
    case 'bulks':
      return packBulks(target, offset, reply);
  }
}

/** As the array, set, map or pairs that it is. */
function packBulks(target: Buffer, offset: number, reply: BulksReply): number {
  const { as, count } = reply;
  const hasPairs = as === 'map' || as === 'pairs';
  let at = packHead(target, offset, tag[as], hasPairs ? count / 2 : count);
  let isDouble = false;
  eachBulk(reply, (bytes, start, end) => {
    if (isDouble) at = packDouble(target, at, doubleOf(bytes.subarray(start, end)));
    else at = copyText(target, packHead(target, at, tag.bulk, end - start), bytes, start, end);
    isDouble = as === 'pairs' && !isDouble;
  });
  return at;
}

function packHead(target: Buffer, offset: number, kind: number, length: number): number {
  target[offset] = kind;
  return putUint32(target, offset + 1, length);
}

function packText(target: Buffer, offset: number, kind: number, text: string | Uint8Array): number {
  const length = typeof text === 'string' ? target.write(text, offset + headBytes) : text.length;
  if (typeof text !== 'string') target.set(text, offset + headBytes);
  return packHead(target, offset, kind, length) + length;
}

function packDouble(
  target: Buffer,
  offset: number,
  value: number,
  kind: number = tag.double,
): number {
  target[offset] = kind;
  return target.writeDoubleLE(value, offset + 1);
}

function packElements(
  target: Buffer,
  offset: number,
  kind: number,
  elements: readonly Reply[],
): number {
  let end = packHead(target, offset, kind, elements.length);
  for (const element of elements) end = packReply(target, end, element);
  return end;
}

function packEntries(target: Buffer, offset: number, kind: number, entries: Entries): number {
  let end = packHead(target, offset, kind, entries.length);
  for (const [key, value] of entries) end = packReply(target, packReply(target, end, key), value);
  return end;
}

/** The packed reply in a buffer of its own. */
export function packedReply(reply: Reply): Buffer {
  const bytes = Buffer.allocUnsafe(packedReplyLength(reply));
  packReply(bytes, 0, reply);
  return bytes;
}

/** Longer strings are pieces of their own, and not copied. */
const keptStringBytesMin = 16 * 1024;
const pieceBytes = 1024 * 1024;
/** The elements of a transaction's reply may be lists themselves. */
const dividedLevels = 2;

/**
 * The bytes of `packedReply` in pieces, without copies of long strings in lists: these must not
 * change. `byteLength`: the `packedReplyLength`.
 */
export function packedPieces(reply: Reply, byteLength: number): Buffer[] {
  const pieces: Buffer[] = [];
  let short: Reply[] = [];
  let shortBytes = 0;
  const endPiece = (): void => {
    if (shortBytes === 0) return;
    const piece = Buffer.allocUnsafeSlow(shortBytes);
    let offset = 0;
    for (const each of short) offset = packReply(piece, offset, each);
    pieces.push(piece);
    short = [];
    shortBytes = 0;
  };
  const addHead = (kind: number, length: number): void => {
    endPiece();
    const head = Buffer.allocUnsafe(headBytes);
    packHead(head, 0, kind, length);
    pieces.push(head);
  };
  const add = (each: Reply, eachBytes: number, levels: number): void => {
    if (each instanceof Uint8Array && each.length >= keptStringBytesMin) {
      addHead(tag.bulk, each.length);
      pieces.push(Buffer.from(each.buffer, each.byteOffset, each.length));
    } else if (levels > 0 && eachBytes >= keptStringBytesMin && Array.isArray(each)) {
      addHead(tag.array, each.length);
      for (const element of each as readonly Reply[]) {
        add(element, packedReplyLength(element), levels - 1);
      }
    } else {
      short.push(each);
      shortBytes += eachBytes;
      if (shortBytes >= pieceBytes) endPiece();
    }
  };
  add(reply, byteLength, dividedLevels);
  endPiece();
  return pieces;
}

/**
 * The reply that consists of exactly these bytes. Bulk strings are views, valid only as long as the
 * bytes. Throws `MalformedReplyError`.
 */
export function unpackReply(bytes: Buffer): Reply {
  return unpackToSend(bytes, Number.POSITIVE_INFINITY);
}

/**
 * As `unpackReply`, for a map of replies that were kept. A value that cannot be read is undefined.
 * `isWhole`: otherwise the bytes are damaged, and what follows cannot be found.
 */
export function unpackKept(bytes: Buffer): {
  readonly entries: readonly (readonly [key: Reply, value: Reply | undefined])[];
  readonly isWhole: boolean;
} {
  const entries: [Reply, Reply | undefined][] = [];
  const reader = new Reader(bytes);
  try {
    for (let left = reader.readMapHead(); left > 0; left--) {
      entries.push([reader.readReply(1), reader.readOrSkip(1)]);
    }
    reader.expectEnd();
    return { entries, isWhole: true };
  } catch (error) {
    if (!(error instanceof MalformedReplyError)) throw error;
    return { entries, isWhole: false };
  }
}

/**
 * As `unpackReply`, but every list, set or map that has nothing but bulk strings becomes a
 * `BulksReply`. `fromLevel`: only if there are so many levels around it.
 */
export function unpackToSend(bytes: Buffer, fromLevel = 0): Reply {
  const reader = new Reader(bytes, fromLevel);
  const reply = reader.readReply(0);
  reader.expectEnd();
  return reply;
}

/** For those who only look for the end of a reply. */
const numbers: ReadonlySet<number> = new Set([tag.integer, tag.double, tag.longDouble]);
const lists: ReadonlySet<number> = new Set([
  tag.array,
  tag.set,
  tag.push,
  tag.several,
  tag.byProtocol,
]);
const listsOfPairs: ReadonlySet<number> = new Set([tag.map, tag.pairs, tag.pairMap]);

class Reader {
  readonly #bytes: Buffer;
  /** From this level on, a `BulksReply` will do. */
  readonly #bulksLevel: number;
  #offset = 0;

  constructor(bytes: Buffer, bulksLevel = Number.POSITIVE_INFINITY) {
    this.#bytes = bytes;
    this.#bulksLevel = bulksLevel;
  }

  /** Returns the number of entries. */
  readMapHead(): number {
    if (this.#bytes[this.#take(1)] !== tag.map) throw this.#malformed('it is no map');
    return this.#readCount(2);
  }

  /** Undefined when the reply has its end, but cannot be read. */
  readOrSkip(level: number): Reply | undefined {
    const start = this.#offset;
    try {
      return this.readReply(level);
    } catch (error) {
      if (!(error instanceof MalformedReplyError)) throw error;
      this.#offset = start;
      this.#skip();
      return undefined;
    }
  }

  /** Of any depth. */
  #skip(): void {
    for (let left = 1; left > 0; left--) {
      const kind = this.#bytes[this.#take(1)]!;
      if (kind <= tag.ok) continue;
      if (numbers.has(kind)) this.#take(8);
      else if (lists.has(kind)) left += this.#readCount(1);
      else if (listsOfPairs.has(kind)) left += 2 * this.#readCount(2);
      else if (kind <= tag.verbatim) this.#readBytes();
      else throw this.#malformed(`${kind} is no tag`);
    }
  }

  readReply(level: number): Reply {
    const kind = this.#bytes[this.#take(1)];
    switch (kind) {
      case tag.null:
        return null;
      case tag.false:
        return false;
      case tag.true:
        return true;
      case tag.nullArray:
        return nullArrayReply;
      case tag.ok:
        return okReply;
      case tag.integer:
        return this.#readInteger();
      case tag.bulk:
        return this.#readBytes();
      case tag.simple:
        return simpleString(this.#readText());
      case tag.error:
        return errorReply(this.#readText());
      case tag.double:
        return double(this.#bytes.readDoubleLE(this.#take(8)));
      case tag.longDouble:
        return longDouble(this.#bytes.readDoubleLE(this.#take(8)));
      case tag.bigNumber:
        return bigNumber(this.#readDigits());
      case tag.verbatimText:
        return verbatimBytes(this.#readTextBytes(), 'txt');
      case tag.verbatimMarkdown:
        return verbatimBytes(this.#readTextBytes(), 'mkd');
      case tag.verbatim:
        return this.#readVerbatim();
      case tag.array:
        return this.#readBulks('array', level) ?? this.#readElements(level);
      case tag.set:
        return this.#readBulks('set', level) ?? setReply(this.#readElements(level));
      case tag.push:
        return pushReply(this.#readElements(level));
      case tag.several:
        return severalReplies(this.#readElements(level));
      case tag.map:
        return this.#readBulks('map', level) ?? mapReply(this.#readEntries(level));
      case tag.byProtocol: {
        const [resp2 = null, resp3 = null] = this.#readElements(level);
        return byProtocol(resp2, resp3);
      }
      case tag.pairs:
        return this.#readBulks('pairs', level) ?? pairsReply(this.#readEntries(level));
      case tag.pairMap:
        return pairMapReply(this.#readEntries(level));
      default:
        this.#offset--;
        throw this.#malformed(`${kind} is no tag`);
    }
  }

  expectEnd(): void {
    const left = this.#bytes.length - this.#offset;
    if (left > 0) throw this.#malformed(`${left} bytes follow it`);
  }

  #readInteger(): number | bigint {
    const offset = this.#take(8);
    const value = this.#bytes.readInt32LE(offset + 4) * 2 ** 32 + this.#bytes.readUInt32LE(offset);
    return Number.isSafeInteger(value) ? value : this.#bytes.readBigInt64LE(offset);
  }

  #readBytes(): Buffer {
    const length = uint32At(this.#bytes, this.#take(4));
    const offset = this.#take(length);
    return this.#bytes.subarray(offset, offset + length);
  }

  #readText(): string {
    return this.#readTextBytes().toString();
  }

  #readTextBytes(): Buffer {
    const bytes = this.#readBytes();
    if (bytes.length > textBytesMax) throw this.#malformed('it ends a text that is too long');
    return bytes;
  }

  #readVerbatim(): Reply {
    const bytes = this.#readTextBytes();
    const format = bytes.toString('latin1', 0, 3);
    if (format.length < 3) throw this.#malformed('it ends a text without a format');
    return verbatimBytes(bytes.subarray(3), format);
  }

  #readDigits(): bigint {
    const digits = this.#readBytes();
    const text = digits.toString('latin1', 0, replyDigitsMax + 1);
    if (text.length > replyDigitsMax || !/^-?[0-9a-f]+$/.test(text)) {
      throw this.#malformed('it ends a number that is none, or too long');
    }
    return text.startsWith('-') ? -BigInt(`0x${text.slice(1)}`) : BigInt(`0x${text}`);
  }

  /**
   * Of `pairs`, each is a bulk string and a double. Undefined: there is something else in it, or an
   * end is missing.
   */
  #readBulks(as: BulksReply['as'], level: number): BulksReply | undefined {
    if (level < this.#bulksLevel || level === levelsMax) return undefined;
    const bytes = this.#bytes;
    const end = this.#endOfBulks(as);
    if (end === undefined) return undefined;
    const bulks = new BulkWriter();
    for (let at = this.#offset + 4; at < end;) {
      const start = at + headBytes;
      at = start + bytes.readUInt32LE(at + 1);
      bulks.add(bytes, start, at);
      if (as !== 'pairs') continue;
      bulks.addDouble(bytes.readDoubleLE(at + 1));
      at += numberBytes;
    }
    this.#offset = end;
    return bulks.reply(as);
  }

  #endOfBulks(as: BulksReply['as']): number | undefined {
    const bytes = this.#bytes;
    let at = this.#offset + 4;
    if (at > bytes.length) return undefined;
    for (let left = bytes.readUInt32LE(at - 4) * (as === 'map' ? 2 : 1); left > 0; left--) {
      if (at + headBytes > bytes.length || bytes[at] !== tag.bulk) return undefined;
      at += headBytes + bytes.readUInt32LE(at + 1);
      if (as !== 'pairs') continue;
      if (bytes[at] !== tag.double) return undefined;
      at += numberBytes;
    }
    return at > bytes.length ? undefined : at;
  }

  #readElements(level: number): Reply[] {
    const count = this.#readCount(1, level);
    const elements: Reply[] = [];
    for (let i = 0; i < count; i++) elements.push(this.readReply(level + 1));
    return elements;
  }

  #readEntries(level: number): [Reply, Reply][] {
    const count = this.#readCount(2, level);
    const entries: [Reply, Reply][] = [];
    for (let i = 0; i < count; i++) {
      entries.push([this.readReply(level + 1), this.readReply(level + 1)]);
    }
    return entries;
  }

  /** Reads the number of elements that take at least `bytesMin` bytes each. */
  #readCount(bytesMin: number, level = 0): number {
    if (level === levelsMax) throw this.#malformed(`more than ${levelsMax} levels`);
    const count = uint32At(this.#bytes, this.#take(4));
    const left = this.#bytes.length - this.#offset;
    if (count * bytesMin > left) throw this.#malformed(`${count} elements in ${left} bytes`);
    return count;
  }

  /** Skips `length` bytes and returns where they begin. */
  #take(length: number): number {
    const start = this.#offset;
    const left = this.#bytes.length - start;
    if (length > left) throw this.#malformed(`${length} bytes are expected, ${left} are left`);
    this.#offset = start + length;
    return start;
  }

  #malformed(reason: string): MalformedReplyError {
    return new MalformedReplyError(`Cannot read a reply at byte ${this.#offset}: ${reason}`);
  }
}

/** Whether the value fits 64 bits. */
function isLong(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

function digitsOf(value: bigint): string {
  return value.toString(16);
}

/** `Array.isArray` does not narrow readonly arrays. */
function isArray(reply: readonly Reply[] | TaggedReply): reply is readonly Reply[] {
  return Array.isArray(reply);
}
