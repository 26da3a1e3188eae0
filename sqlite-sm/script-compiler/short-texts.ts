// Converts between the bytes that commands use and the strings of Lua.
//
// Making a string or a buffer takes longer than comparing a short one. Scripts repeat the names of
// commands, keys and fields, and commands never change their arguments, so recent conversions are
// used again. A key that a script was given and passes on to a command is found without a
// comparison, because it is the very string that the cache has.

import { Buffer } from 'node:buffer';
import { allocateKept } from '../../resp/internal.js';

const keptLengthMax = 48;
/** A longer string may be a view of a long document, which the cache must not keep alive. */
const ownLengthMax = 12;
const cellCount = 1024;

/** The latest string for each hash. */
const texts = new Array<string>(cellCount).fill('');
/** The bytes of that string, once a command has needed them. */
const buffers = new Array<Buffer | undefined>(cellCount).fill(undefined);

/** The result must not be written into. */
export function argumentBytes(text: string): Buffer {
  const { length } = text;
  if (length === 0 || length > keptLengthMax) return Buffer.from(text, 'latin1');
  const last = text.charCodeAt(length - 1);
  const cell = cellOf(length, text.charCodeAt(0), text.charCodeAt(length >> 1), last);
  const isKnown = texts[cell] === text;
  const known = isKnown ? buffers[cell] : undefined;
  if (known !== undefined) return known;
  const bytes = allocateKept(length);
  for (let at = 0; at < length; at++) bytes[at] = text.charCodeAt(at);
  if (!isKnown) texts[cell] = length <= ownLengthMax ? text : bytes.toString('latin1');
  buffers[cell] = bytes;
  return bytes;
}

/** The Lua string for the bytes from `start` up to `end`. */
export function luaText(bytes: Buffer, start = 0, end = bytes.length): string {
  const length = end - start;
  if (length === 0 || length > keptLengthMax) return bytes.toString('latin1', start, end);
  const cell = cellOf(length, bytes[start]!, bytes[start + (length >> 1)]!, bytes[end - 1]!);
  const known = texts[cell] as string;
  if (known.length === length && isAt(bytes, start, known)) return known;
  const text = bytes.toString('latin1', start, end);
  texts[cell] = text;
  buffers[cell] = undefined;
  return text;
}

function cellOf(length: number, first: number, middle: number, last: number): number {
  return (31 * (31 * (31 * first + middle) + last) + length) & (cellCount - 1);
}

/** From the end, because the keys of an application share their prefix. */
function isAt(bytes: Buffer, start: number, text: string): boolean {
  for (let at = text.length - 1; at >= 0; at--) {
    if (bytes[start + at] !== text.charCodeAt(at)) return false;
  }
  return true;
}
