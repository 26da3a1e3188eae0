// The names of commands, without a new buffer for each.

import { Buffer } from 'node:buffer';

const keptBytesMax = 32;
const cellCount = 256;
/** The latest name for each hash. Its memory is its own: a view would keep a whole chunk. */
const cells = new Array<Buffer>(cellCount).fill(Buffer.alloc(0));
/** Pipelines and log entries often repeat a command. */
let last = cells[0]!;

/**
 * The bytes from `start` to `end`, which must not be written into. An application uses few
 * commands, and comparing costs less than a new view. A name of 1 to 32 bytes is never a view.
 */
export function commandName(bytes: Buffer, start: number, end: number): Buffer {
  const length = end - start;
  if (length <= 0 || length > keptBytesMax || end > bytes.length) return bytes.subarray(start, end);
  if (isAt(last, bytes, start, length)) return last;
  let cell = length;
  for (let at = start; at < end; at++) cell = (cell * 31 + bytes[at]!) & (cellCount - 1);
  last = cells[cell]!;
  if (isAt(last, bytes, start, length)) return last;
  last = Buffer.alloc(length);
  for (let at = 0; at < length; at++) last[at] = bytes[start + at]!;
  cells[cell] = last;
  return last;
}

function isAt(name: Buffer, bytes: Buffer, start: number, length: number): boolean {
  if (name.length !== length) return false;
  for (let at = 0; at < length; at++) if (bytes[start + at] !== name[at]) return false;
  return true;
}
