// Turns the strings that a script passes to a command into buffers.
//
// Making a buffer takes longer than comparing a short string with one. Scripts repeat the names of
// commands, keys and fields, and commands never change their arguments, so recent buffers are used
// again. Only the shortest strings are kept too, because others may be views of a long document.

import { Buffer } from 'node:buffer';
import { allocateKept } from '../../resp/internal.js';

const keptLengthMax = 48;
/** V8 makes no views that are so short. */
const keptTextLengthMax = 12;
const cellCount = 256;
/** The latest buffer for each hash. */
const cells = new Array<Buffer>(cellCount).fill(Buffer.alloc(0));
/** The string of that buffer, if it is short enough. */
const texts = new Array<string>(cellCount).fill('');

/** The result must not be written into. */
export function argumentBytes(text: string): Buffer {
  const { length } = text;
  if (length === 0 || length > keptLengthMax) return Buffer.from(text, 'latin1');
  const sample =
    (31 * text.charCodeAt(0) + text.charCodeAt(length >> 1)) * 31 + text.charCodeAt(length - 1);
  const cell = (31 * sample + length) & (cellCount - 1);
  const known = cells[cell] as Buffer;
  const isShort = length <= keptTextLengthMax;
  if (isShort ? texts[cell] === text : isSame(known, text)) return known;
  const bytes = allocateKept(length);
  for (let at = 0; at < length; at++) bytes[at] = text.charCodeAt(at);
  cells[cell] = bytes;
  texts[cell] = isShort ? text : '';
  return bytes;
}

/** From the end, because the keys of an application share their prefix. */
function isSame(bytes: Buffer, text: string): boolean {
  if (bytes.length !== text.length) return false;
  for (let at = text.length - 1; at >= 0; at--) if (bytes[at] !== text.charCodeAt(at)) return false;
  return true;
}
