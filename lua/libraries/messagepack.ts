// `cmsgpack`: https://github.com/msgpack/msgpack/blob/master/spec.md, as version 0.4 of
// lua-cmsgpack chooses among its forms.

import { Buffer } from 'node:buffer';
import { ArgumentError, CallError } from '../errors.js';
import type { Heap } from '../heap.js';
import type { Machine } from '../machine.js';
import { LuaTable } from '../table.js';
import type { Value } from '../values.js';
import { type Arguments, checkInteger, checkText, optional } from './arguments.js';
import { makeLibrary } from './library.js';
import { checkResultCount } from './strings.js';

/** Deeper tables become nil. */
const packedDepthMax = 16;
const unpackedDepthMax = 500;
/** A longer slice would be a view, and keep the whole input in memory without being counted. */
const slicedLengthMax = 12;

// ------------------------------------------------------------------------------ packing

const scratch = new DataView(new ArrayBuffer(9));

/** A first byte and a number behind it. */
function withNumber(type: number, size: 1 | 2 | 4, number: number): string {
  const digits = number.toString(16).padStart(2 * size, '0');
  return String.fromCharCode(type) + fromHex(digits.slice(-2 * size));
}

function fromHex(digits: string): string {
  return Buffer.from(digits, 'hex').toString('latin1');
}

function packInteger(value: number): string {
  if (value >= 0) {
    if (value < 0x80) return String.fromCharCode(value);
    if (value < 0x100) return withNumber(0xcc, 1, value);
    if (value < 0x10000) return withNumber(0xcd, 2, value);
    if (value < 2 ** 32) return withNumber(0xce, 4, value);
    return packBigInteger(0xcf, value);
  }
  if (value >= -32) return String.fromCharCode(value + 0x100);
  if (value >= -0x80) return withNumber(0xd0, 1, value + 0x100);
  if (value >= -0x8000) return withNumber(0xd1, 2, value + 0x10000);
  if (value >= -(2 ** 31)) return withNumber(0xd2, 4, value + 2 ** 32);
  return packBigInteger(0xd3, value);
}

function packBigInteger(type: number, value: number): string {
  scratch.setUint8(0, type);
  scratch.setBigInt64(1, BigInt(value));
  return Buffer.from(scratch.buffer, 0, 9).toString('latin1');
}

function packNumber(value: number): string {
  if (Number.isInteger(value) && value >= -(2 ** 63) && value < 2 ** 63) return packInteger(value);
  // The bits of a NaN differ between machines.
  if (Number.isNaN(value)) return fromHex('cbfff8000000000000');
  if (Math.fround(value) === value) {
    scratch.setUint8(0, 0xca);
    scratch.setFloat32(1, value);
    return Buffer.from(scratch.buffer, 0, 5).toString('latin1');
  }
  scratch.setUint8(0, 0xcb);
  scratch.setFloat64(1, value);
  return Buffer.from(scratch.buffer, 0, 9).toString('latin1');
}

function packText(text: string): string {
  const { length } = text;
  if (length < 32) return String.fromCharCode(0xa0 | length) + text;
  if (length < 0x100) return withNumber(0xd9, 1, length) + text;
  return (length < 0x10000 ? withNumber(0xda, 2, length) : withNumber(0xdb, 4, length)) + text;
}

/** The head of an array or a map. */
function packCount(short: number, middle: number, count: number): string {
  if (count < 16) return String.fromCharCode(short | count);
  return count < 0x10000 ? withNumber(middle, 2, count) : withNumber(middle + 1, 4, count);
}

function packValue(heap: Heap, value: Value, depth: number): string {
  heap.spend(8);
  if (typeof value === 'number') return packNumber(value);
  if (typeof value === 'boolean') return value ? '\xc3' : '\xc2';
  if (typeof value === 'string') {
    heap.allocate(value.length + 5);
    heap.spend(value.length >> 3);
    return packText(value);
  }
  if (!(value instanceof LuaTable) || depth === packedDepthMax) return '\xc0';
  const parts: string[] = [];
  if (isArray(heap, value)) {
    const { length } = value;
    for (let at = 1; at <= length; at++) parts.push(packValue(heap, value.get(at), depth + 1));
    return packCount(0x90, 0xdc, length) + parts.join('');
  }
  for (let at = value.after(-1); at >= 0; at = value.after(at)) {
    parts.push(packValue(heap, value.keyAt(at), depth + 1));
    parts.push(packValue(heap, value.valueAt(at), depth + 1));
  }
  return packCount(0x80, 0xde, parts.length / 2) + parts.join('');
}

/** Its keys are the numbers from 1 on, without a gap. */
function isArray(heap: Heap, table: LuaTable): boolean {
  let most = 0;
  let count = 0;
  for (let at = table.after(-1); at >= 0; at = table.after(at)) {
    heap.spend(1);
    const key = table.keyAt(at);
    if (typeof key !== 'number' || key <= 0 || (key | 0) !== key) return false;
    most = Math.max(most, key);
    count++;
  }
  return most === count;
}

// ------------------------------------------------------------------------------ unpacking

class Reader {
  readonly #heap: Heap;
  readonly #text: string;
  readonly #bytes: Buffer;
  at: number;
  #depth = 0;

  constructor(heap: Heap, text: string, start: number) {
    heap.allocate(text.length);
    this.#heap = heap;
    this.#text = text;
    this.#bytes = Buffer.from(text, 'latin1');
    this.at = start;
  }

  get isAtEnd(): boolean {
    return this.at >= this.#bytes.length;
  }

  /** Returns where `size` bytes begin. */
  #take(size: number): number {
    const start = this.at;
    if (start + size > this.#bytes.length) throw new CallError('Missing bytes in input.');
    this.at += size;
    return start;
  }

  read(): Value {
    this.#heap.spend(8);
    const bytes = this.#bytes;
    const type = bytes[this.#take(1)]!;
    if (type < 0x80) return type;
    if (type < 0x90) return this.#readMap(type & 15);
    if (type < 0xa0) return this.#readArray(type & 15);
    if (type < 0xc0) return this.#readText(type & 31);
    if (type >= 0xe0) return type - 0x100;
    switch (type) {
      case 0xc0:
        return undefined;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xca:
        return bytes.readFloatBE(this.#take(4));
      case 0xcb:
        return bytes.readDoubleBE(this.#take(8));
      case 0xcc:
        return bytes[this.#take(1)];
      case 0xcd:
        return bytes.readUInt16BE(this.#take(2));
      case 0xce:
        return bytes.readUInt32BE(this.#take(4));
      // Lua's integers have a sign, so the highest ones become negative.
      case 0xcf:
      case 0xd3:
        return Number(bytes.readBigInt64BE(this.#take(8)));
      case 0xd0:
        return bytes.readInt8(this.#take(1));
      case 0xd1:
        return bytes.readInt16BE(this.#take(2));
      case 0xd2:
        return bytes.readInt32BE(this.#take(4));
      case 0xd9:
        return this.#readText(bytes[this.#take(1)]!);
      case 0xda:
        return this.#readText(bytes.readUInt16BE(this.#take(2)));
      case 0xdb:
        return this.#readText(bytes.readUInt32BE(this.#take(4)));
      case 0xdc:
        return this.#readArray(bytes.readUInt16BE(this.#take(2)));
      case 0xdd:
        return this.#readArray(bytes.readUInt32BE(this.#take(4)));
      case 0xde:
        return this.#readMap(bytes.readUInt16BE(this.#take(2)));
      case 0xdf:
        return this.#readMap(bytes.readUInt32BE(this.#take(4)));
      default:
        throw new CallError('Bad data format in input.');
    }
  }

  #readText(length: number): string {
    const start = this.#take(length);
    this.#heap.allocate(24 + length);
    if (length <= slicedLengthMax) return this.#text.slice(start, start + length);
    return this.#bytes.toString('latin1', start, start + length);
  }

  #nest<Result>(read: () => Result): Result {
    this.#depth++;
    if (this.#depth > unpackedDepthMax) {
      throw new CallError('stack overflow (too many nested values)');
    }
    const result = read();
    this.#depth--;
    return result;
  }

  #readArray(count: number): LuaTable {
    return this.#nest(() => {
      const values: Value[] = [];
      for (let i = 0; i < count; i++) values.push(this.read());
      return LuaTable.of(this.#heap, values);
    });
  }

  #readMap(count: number): LuaTable {
    return this.#nest(() => {
      const table = new LuaTable(this.#heap);
      for (let i = 0; i < count; i++) {
        const key = this.read();
        table.set(key, this.read());
      }
      return table;
    });
  }
}

/** With a limit or an offset, the first result is where to go on, or -1 at the end. */
function unpack({ heap }: Machine, text: string, limit: number, offset: number): Value[] {
  if (offset < 0 || limit < 0) {
    throw new CallError(
      `Invalid request to unpack with offset of ${offset} and limit of ${text.length}.`,
    );
  }
  if (offset > text.length) {
    throw new CallError(`Start offset ${offset} greater than input length ${text.length}.`);
  }
  const isWhole = limit === 0 && offset === 0;
  const reader = new Reader(heap, text, offset);
  const values: Value[] = [];
  while (!reader.isAtEnd && (isWhole || values.length < limit)) {
    values.push(reader.read());
    checkResultCount(
      values.length,
      'stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)',
    );
  }
  return isWhole ? values : [reader.isAtEnd ? -1 : reader.at, ...values];
}

export const messagePackLibrary = makeLibrary(
  {
    pack: ({ heap }, args) => {
      if (args.length === 0) throw new ArgumentError(0, 'MessagePack pack needs input.');
      return args.map((value) => packValue(heap, value, 0)).join('');
    },
    unpack: (machine, args) => unpack(machine, checkText(machine.heap, args, 1), 0, 0),
    unpack_one: (machine, args: Arguments) => {
      return unpack(
        machine,
        checkText(machine.heap, args, 1),
        1,
        optional(args, 2, checkInteger, 0),
      );
    },
    unpack_limit: (machine, args: Arguments) => {
      const limit = checkInteger(args, 2);
      return unpack(
        machine,
        checkText(machine.heap, args, 1),
        limit,
        optional(args, 3, checkInteger, 0),
      );
    },
  },
  {
    _NAME: 'cmsgpack',
    _VERSION: 'lua-cmsgpack 0.4.0',
    _COPYRIGHT: 'Copyright (C) 2012, Salvatore Sanfilippo',
    _DESCRIPTION: 'MessagePack C implementation for Lua',
  },
);
