// Elements one behind the other, in the bytes of Redis' listpack:
//
//   │ head │ data │ length of both, backwards │ head │ data │ …
//
// The head says what the element is: a string of some length, or an integer of some width, since
// text that reads as an integer is kept as one. The length at the end is how a walk goes back. An
// element has one form only, so equal elements are equal bytes.
//
// Redis puts a head of six bytes before them and one byte behind. Here both are left out: the owner
// of the elements knows how many there are.
// https://github.com/antirez/listpack/blob/master/listpack.md

import { Buffer } from 'node:buffer';
import { putBytes } from '../base/bytes.js';
import { type Integer, narrow, parseInteger } from '../base/integers.js';
import { copyBytes } from './copies.js';

/** Redis adds these bytes to the elements: their length, their number and an end. */
export const listpackFrameBytes = 7;

const string6 = 0x80;
const integer13 = 0xc0;
const string12 = 0xe0;
const string32 = 0xf0;
/** The codes of integers with three and four bytes follow this one. */
const integer16 = 0xf1;
const integer64 = 0xf4;

const minus = 0x2d;
const zero = 0x30;
const nine = 0x39;

/** The bytes that the element will take. */
export function elementByteLength(value: Uint8Array): number {
  const integer = integerOf(value);
  const length = integer === undefined ? stringBytes(value.length) : integerBytes(integer);
  return length + backLengthBytes(length);
}

/** Returns where it ends. */
export function writeElement(target: Buffer, start: number, value: Uint8Array): number {
  const integer = integerOf(value);
  const end =
    integer === undefined
      ? writeString(target, start, value)
      : writeInteger(target, start, integer);
  return writeBackLength(target, end, end - start);
}

/** Where the element ends that begins at `start`. */
export function elementEnd(bytes: Buffer, start: number): number {
  const length = bodyBytes(bytes, start);
  return start + length + backLengthBytes(length);
}

/** Where the element begins that ends at `end`. */
export function elementStart(bytes: Buffer, end: number): number {
  let length = 0;
  let scale = 1;
  for (let at = end - 1; ; at--) {
    const byte = bytes[at] as number;
    length += (byte & 0x7f) * scale;
    if (byte < 0x80) return at - length;
    scale *= 128;
  }
}

/** A copy. */
export function readElement(bytes: Buffer, start: number): Buffer {
  const head = bytes[start] as number;
  const integer = readInteger(bytes, start, head);
  if (integer !== undefined) return Buffer.from(String(integer), 'latin1');
  const end = start + bodyBytes(bytes, start);
  const dataStart = start + (head < integer13 ? 1 : head < string32 ? 2 : 5);
  const copy = Buffer.allocUnsafe(end - dataStart);
  copyBytes(bytes, dataStart, copy, 0, copy.length);
  return copy;
}

/** Adds the text of an element; that of an integer is made for the call. */
function addAnyText(texts: Texts, bytes: Buffer, start: number): void {
  const head = bytes[start] as number;
  const isString = head >= string6 && (head < integer13 || (head >= string12 && head <= string32));
  if (isString) {
    const headBytes = head < integer13 ? 1 : head < string32 ? 2 : 5;
    texts.add(bytes, start + headBytes, start + bodyBytes(bytes, start));
    return;
  }
  const integer = readInteger(bytes, start, head) as Integer;
  if (typeof integer === 'number' && integer >= 0 && integer < 2 ** 31) {
    let at = integerText.length;
    let rest = integer;
    do {
      const tenth = (rest / 10) | 0;
      at--;
      integerText[at] = zero + rest - 10 * tenth;
      rest = tenth;
    } while (rest > 0);
    texts.add(integerText, at, integerText.length);
  } else {
    const text = Buffer.from(String(integer), 'latin1');
    texts.add(text, 0, text.length);
  }
}

/** Used again for each integer. */
const integerText = Buffer.allocUnsafeSlow(10);

// ---------------------------------------------------------------------------- several

/** Bytes of one element, as they lie in memory; false ends the walk. */
export type OnElement = (bytes: Buffer, start: number, end: number) => boolean;

/** False when the callback has ended it. */
export function walkForwards(
  bytes: Buffer,
  start: number,
  end: number,
  onElement: OnElement,
): boolean {
  for (let at = start; at < end;) {
    const next = elementEnd(bytes, at);
    if (!onElement(bytes, at, next)) return false;
    at = next;
  }
  return true;
}

/** Visits the elements from the last one on. */
export function walkBackwards(
  bytes: Buffer,
  start: number,
  end: number,
  onElement: OnElement,
): boolean {
  for (let at = end; at > start;) {
    const next = elementStart(bytes, at);
    if (!onElement(bytes, next, at)) return false;
    at = next;
  }
  return true;
}

/**
 * Where the element with this index begins, of `count` between `start` and `end`; or where they
 * end.
 */
export function seekElement(
  bytes: Buffer,
  start: number,
  end: number,
  count: number,
  index: number,
): number {
  if (index <= count / 2) {
    let at = start;
    for (let i = 0; i < index; i++) at = elementEnd(bytes, at);
    return at;
  }
  let at = end;
  for (let i = count; i > index; i--) at = elementStart(bytes, at);
  return at;
}

/** Takes copies of texts, as a `BulkWriter` does. */
export interface Texts {
  add(bytes: Buffer, start: number, end: number): void;
}

/** Adds the texts of up to `limit` elements, from the first or the last on. Returns how many. */
export function addTexts(
  texts: Texts,
  bytes: Buffer,
  start: number,
  end: number,
  limit: number,
  isBackwards: boolean,
): number {
  let count = 0;
  if (isBackwards) {
    for (let at = end; at > start && count < limit; count++) {
      at = elementStart(bytes, at);
      addText(texts, bytes, at);
    }
  } else {
    for (let at = start; at < end && count < limit; count++) at = addText(texts, bytes, at);
  }
  return count;
}

/** Returns where the element ends. */
function addText(texts: Texts, bytes: Buffer, start: number): number {
  const head = bytes[start] as number;
  // Most elements are short strings, with a head and a length behind them of one byte each.
  if (head >= string6 && head < integer13) {
    const end = start + 1 + (head & 0x3f);
    texts.add(bytes, start + 1, end);
    return end + 1;
  }
  addAnyText(texts, bytes, start);
  return elementEnd(bytes, start);
}

export function countElements(bytes: Buffer, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end; at = elementEnd(bytes, at)) count++;
  return count;
}

/** One element, in memory of its own. */
export function packElement(value: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(elementByteLength(value));
  writeElement(bytes, 0, value);
  return bytes;
}

// ---------------------------------------------------------------------------- integers

/** Most texts do not even begin like an integer. */
function integerOf(value: Uint8Array): Integer | undefined {
  const first = value[0] as number;
  return first <= nine && (first >= 0x30 || first === minus) ? parseInteger(value) : undefined;
}

function integerBytes(value: Integer): number {
  if (typeof value === 'bigint') return 9;
  if (value >= 0 && value <= 127) return 1;
  if (fits(value, 13)) return 2;
  if (fits(value, 16)) return 3;
  if (fits(value, 24)) return 4;
  return fits(value, 32) ? 5 : 9;
}

function fits(value: number, bits: number): boolean {
  return value >= -(2 ** (bits - 1)) && value < 2 ** (bits - 1);
}

function writeInteger(target: Buffer, start: number, value: Integer): number {
  const length = integerBytes(value);
  if (length === 9) {
    target[start] = integer64;
    return target.writeBigInt64LE(BigInt(value), start + 1);
  }
  const number = value as number;
  if (length === 1) {
    target[start] = number;
    return start + 1;
  }
  if (length === 2) {
    target[start] = integer13 | ((number >> 8) & 0x1f);
    target[start + 1] = number & 0xff;
    return start + 2;
  }
  target[start] = integer16 + length - 3;
  return target.writeIntLE(number, start + 1, length - 1);
}

/** Undefined when the element is a string. */
export function integerAt(bytes: Buffer, start: number): Integer | undefined {
  const integer = readInteger(bytes, start, bytes[start] as number);
  return typeof integer === 'bigint' ? narrow(integer) : integer;
}

function readInteger(bytes: Buffer, start: number, head: number): Integer | undefined {
  if (head < 0x80) return head;
  if (head < integer13) return undefined;
  if (head < string12) {
    const number = ((head & 0x1f) << 8) | (bytes[start + 1] as number);
    return number < 2 ** 12 ? number : number - 2 ** 13;
  }
  if (head === integer64) return bytes.readBigInt64LE(start + 1);
  if (head < integer16) return undefined;
  return bytes.readIntLE(start + 1, head - integer16 + 2);
}

// ---------------------------------------------------------------------------- strings and lengths

function stringBytes(length: number): number {
  if (length < 2 ** 6) return 1 + length;
  return length < 2 ** 12 ? 2 + length : 5 + length;
}

function writeString(target: Buffer, start: number, value: Uint8Array): number {
  const { length } = value;
  let at = start;
  if (length < 2 ** 6) {
    target[at++] = string6 | length;
  } else if (length < 2 ** 12) {
    target[at++] = string12 | (length >> 8);
    target[at++] = length & 0xff;
  } else {
    target[at++] = string32;
    at = target.writeUInt32LE(length, at);
  }
  putBytes(target, at, value);
  return at + length;
}

/** Head and data. */
function bodyBytes(bytes: Buffer, start: number): number {
  const head = bytes[start] as number;
  if (head < string6) return 1;
  if (head < integer13) return 1 + (head & 0x3f);
  if (head < string12) return 2;
  if (head < string32) return 2 + (((head & 0x0f) << 8) | (bytes[start + 1] as number));
  if (head === string32) return 5 + bytes.readUInt32LE(start + 1);
  return head === integer64 ? 9 : head - integer16 + 3;
}

/** Seven bits a byte; the byte before each continued one has the high bits. */
function backLengthBytes(length: number): number {
  if (length < 2 ** 7) return 1;
  if (length < 2 ** 14 - 1) return 2;
  if (length < 2 ** 21 - 1) return 3;
  return length < 2 ** 28 - 1 ? 4 : 5;
}

function writeBackLength(target: Buffer, start: number, length: number): number {
  const end = start + backLengthBytes(length);
  let rest = length;
  for (let at = end - 1; at >= start; at--) {
    target[at] = at === start ? rest : (rest & 0x7f) | 0x80;
    rest = Math.floor(rest / 128);
  }
  return end;
}
