// Replies become values of Lua, and values become replies.
// https://redis.io/docs/latest/develop/interact/programmability/lua-api/#data-type-conversion

import { Buffer } from 'node:buffer';
import { BudgetError, type Heap, LuaTable, type Value } from '../../lua/index.js';
import {
  type BulksReply,
  double,
  doubleText,
  eachBulk,
  errorReply,
  longDoubleText,
  mapReply,
  nullArrayReply,
  type ProtocolVersion,
  type Reply,
  replyDigitsMax,
  scriptReplyLevelsMax,
  setReply,
  simpleString,
  type TaggedReply,
  verbatim,
  verbatimBytes,
  withoutBulks,
} from '../../resp/internal.js';
import { toBuffer } from '../base/bytes.js';
import { luaPrices } from '../base/prices/scripts.js';
import { luaText } from './short-texts.js';

const valueBytes = 16;
/** The memory of each text in a script's reply, besides its bytes. */
const bufferBytes = 40;

/** `protocol`: what the script has chosen by `redis.setresp`. */
export function toValue(heap: Heap, reply: Reply, protocol: ProtocolVersion): Value {
  heap.spend(luaPrices.convertedValue);
  if (reply instanceof Uint8Array) return bytesToText(heap, reply);
  if (typeof reply === 'string') return bytesOf(reply);
  if (typeof reply === 'number') return reply;
  if (typeof reply === 'bigint') return Number(reply);
  if (reply === null) return protocol === 2 ? false : undefined;
  if (typeof reply === 'boolean') return protocol === 2 ? Number(reply) : reply;
  return plainToValue(heap, reply, protocol);
}

/** As `toValue`, for a reply that is counted already. */
function plainToValue(
  heap: Heap,
  reply: readonly Reply[] | TaggedReply,
  protocol: ProtocolVersion,
): Value {
  return isList(reply) ? listToTable(heap, reply, protocol) : taggedToValue(heap, reply, protocol);
}

function isList(reply: readonly Reply[] | TaggedReply): reply is readonly Reply[] {
  return Array.isArray(reply);
}

function bytesToText(heap: Heap, bytes: Uint8Array): string {
  heap.allocate(24 + bytes.length);
  return luaText(bytes instanceof Buffer ? bytes : toBuffer(bytes));
}

function listToTable(heap: Heap, replies: readonly Reply[], protocol: ProtocolVersion): LuaTable {
  return LuaTable.of(
    heap,
    replies.map((each) => toValue(heap, each, protocol)),
  );
}

function taggedToValue(heap: Heap, reply: TaggedReply, protocol: ProtocolVersion): Value {
  const isResp2 = protocol === 2;
  switch (reply.kind) {
    case 'simple':
      return tableWith(heap, 'ok', bytesOf(reply.text));
    case 'error': {
      const table = tableWith(heap, 'err', bytesOf(reply.text));
      // Redis marks errors that it has counted, and scripts can see it.
      table.set('ignore_error_stats_update', true);
      return table;
    }
    case 'nullArray':
      return isResp2 ? false : undefined;
    case 'double':
      return isResp2 ? doubleText(reply.value) : tableWith(heap, 'double', reply.value);
    case 'longDouble':
      return isResp2 ? longDoubleText(reply.value) : tableWith(heap, 'double', reply.value);
    case 'bigNumber': {
      const text = String(reply.value);
      return isResp2 ? text : tableWith(heap, 'big_number', text);
    }
    case 'verbatim': {
      if (isResp2) return reply.text;
      const parts = tableWith(heap, 'string', reply.text);
      parts.set('format', reply.format);
      return tableWith(heap, 'verbatim_string', parts);
    }
    case 'map':
    case 'pairMap': {
      if (isResp2) {
        const { kind, entries } = reply;
        return listToTable(heap, kind === 'map' ? entries.flat() : entries, protocol);
      }
      const map = new LuaTable(heap);
      for (const [key, value] of reply.entries) {
        map.set(toValue(heap, key, protocol), toValue(heap, value, protocol));
      }
      return tableWith(heap, 'map', map);
    }
    case 'pairs':
      return listToTable(heap, isResp2 ? reply.pairs.flat() : reply.pairs, protocol);
    case 'set': {
      if (isResp2) return listToTable(heap, reply.members, protocol);
      const set = new LuaTable(heap);
      for (const member of reply.members) set.set(toValue(heap, member, protocol), true);
      return tableWith(heap, 'set', set);
    }
    case 'byProtocol':
      return toValue(heap, reply.replies[isResp2 ? 0 : 1], protocol);
    // These are for clients alone.
    case 'push':
      return listToTable(heap, reply.items, protocol);
    case 'several':
      return listToTable(heap, reply.replies, protocol);
    case 'bulks': {
      const isFlat = reply.as === 'array' || (isResp2 && reply.as !== 'pairs');
      return isFlat ? bulksToTable(heap, reply) : plainToValue(heap, withoutBulks(reply), protocol);
    }
  }
}

/** Costs what `listToTable` does, and needs no buffer for each element. */
function bulksToTable(heap: Heap, reply: BulksReply): LuaTable {
  const texts: string[] = [];
  eachBulk(reply, (bytes, start, end) => {
    heap.spend(luaPrices.convertedValue);
    heap.allocate(24 + end - start);
    texts.push(luaText(bytes, start, end));
  });
  return LuaTable.of(heap, texts);
}

export function tableWith(heap: Heap, name: string, value: Value): LuaTable {
  const table = new LuaTable(heap);
  table.set(name, value);
  return table;
}

// ------------------------------------------------------------------------------ results

/** How the values of one script become its reply. */
export interface Returning {
  readonly heap: Heap;
  /** As for `toValue`. */
  readonly protocol: ProtocolVersion;
  /** Otherwise as in releases without the feature `correctedLua`. */
  readonly isCorrected: boolean;
  /**
   * The bytes that the reply may still take. The memory of the script does not show it, because a
   * table may have the same text a thousand times.
   */
  bytesLeft: number;
}

/** Converts a value that a script has returned. */
export function toReply(returning: Returning, value: Value, depth = 0): Reply {
  const { heap, protocol } = returning;
  heap.spend(luaPrices.convertedValue);
  heap.allocate(valueBytes);
  takeBytes(returning, valueBytes);
  if (typeof value === 'string') {
    heap.spend(value.length >> 6);
    takeBytes(returning, bufferBytes + value.length);
    return Buffer.from(value, 'latin1');
  }
  if (typeof value === 'number') return toInteger(value);
  if (typeof value === 'boolean') {
    if (protocol === 3) return value;
    return value ? 1 : null;
  }
  if (!(value instanceof LuaTable)) return null;
  // Redis has this limit, too, where Lua's stack ends.
  if (depth === scriptReplyLevelsMax) return errorReply('ERR reached lua stack limit');
  return tableToReply(returning, value, depth + 1);
}

function takeBytes(returning: Returning, bytes: number): void {
  returning.bytesLeft -= bytes;
  if (returning.isCorrected && returning.bytesLeft < 0) throw new BudgetError('memory');
}

const integerMin = -(2n ** 63n);

/** Without its fraction. A number that C cannot convert becomes the lowest one. */
function toInteger(value: number): number | bigint {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) return whole + 0;
  return Math.abs(whole) < 2 ** 63 ? BigInt(whole) : integerMin;
}

function tableToReply(returning: Returning, table: LuaTable, depth: number): Reply {
  const { heap } = returning;
  const inner = (value: Value): Reply => toReply(returning, value, depth);
  const error = table.get('err');
  if (typeof error === 'string') {
    heap.spend(error.length >> 6);
    takeBytes(returning, error.length);
    return errorReply(readableText(error));
  }
  const status = table.get('ok');
  if (typeof status === 'string') {
    heap.spend(status.length >> 6);
    takeBytes(returning, status.length);
    return simpleString(readableText(status));
  }
  const number = table.get('double');
  if (typeof number === 'number') return double(number);
  const special = bigNumberOf(heap, table) ?? verbatimOf(returning, table);
  if (special !== undefined) return special;
  const map = table.get('map');
  if (map instanceof LuaTable) {
    const entries: [Reply, Reply][] = [];
    for (let at = map.after(-1); at >= 0; at = map.after(at)) {
      entries.push([inner(map.keyAt(at)), inner(map.valueAt(at))]);
    }
    return mapReply(entries);
  }
  const set = table.get('set');
  if (set instanceof LuaTable) {
    const members: Reply[] = [];
    for (let at = set.after(-1); at >= 0; at = set.after(at)) members.push(inner(set.keyAt(at)));
    return setReply(members);
  }
  const elements: Reply[] = [];
  for (let at = 1; ; at++) {
    const value = table.get(at);
    if (value === undefined) return elements;
    elements.push(inner(value));
  }
}

const tooManyDigits = errorReply(`ERR a big number has more than ${replyDigitsMax} digits`);

function bigNumberOf(heap: Heap, table: LuaTable): Reply | undefined {
  const digits = table.get('big_number');
  if (typeof digits !== 'string') return undefined;
  // The time for reading digits grows with the square of their number.
  heap.spend(Math.floor(digits.length ** 2 / 10_000));
  if (digits.length > replyDigitsMax) return tooManyDigits;
  return /^-?\d+$/.test(digits) ? { kind: 'bigNumber', value: BigInt(digits) } : nullArrayReply;
}

function verbatimOf(returning: Returning, table: LuaTable): Reply | undefined {
  const parts = table.get('verbatim_string');
  if (!(parts instanceof LuaTable)) return undefined;
  const text = parts.get('string');
  const format = parts.get('format');
  if (typeof text !== 'string' || typeof format !== 'string') return undefined;
  returning.heap.spend(text.length >> 6);
  takeBytes(returning, text.length);
  if (!returning.isCorrected) return verbatim(readableText(text), format === 'txt' ? 'txt' : 'mkd');
  return verbatimBytes(Buffer.from(text, 'latin1'), format);
}

/** A text of ours, each byte as a character. */
function bytesOf(text: string): string {
  return isAscii.test(text) ? text : Buffer.from(text).toString('latin1');
}

const isAscii = /^[\0-\x7f]*$/;

/** The text of an uncaught error, with its code. */
export function errorText(value: Value): string {
  if (value instanceof LuaTable) {
    const text = value.get('err');
    return typeof text === 'string' ? readableText(text) : 'ERR unknown error';
  }
  return `ERR ${typeof value === 'string' ? readableText(value) : String(value ?? 'nil')}`;
}

/** A line of a reply is a string of JavaScript, and ends where C's would. */
export function readableText(bytes: string): string {
  const [visible = ''] = bytes.split('\0', 1);
  return Buffer.from(visible, 'latin1').toString();
}
