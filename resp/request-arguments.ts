// Divides whole requests into their arguments.
//
//   *3␍␊ $3␍␊SET␍␊ $5␍␊hello␍␊ $5␍␊world␍␊   ─▶   SET, hello, world
//
// The scanner (`request-scanner.ts`) has checked every byte that is read here, so nothing can be
// missing or malformed. Both must skip equally many bytes, or one request could be hidden inside
// another.

import type { Buffer } from 'node:buffer';
import { commandName } from './command-name.js';
import type { Fifo } from './fifo.js';
import { viewOf } from './views.js';

const carriageReturn = 0x0d;
const digitZero = 0x30;

/** The end of the header that `lengthAt` read last, after its line feed. */
let headerEnd = 0;

/** Appends the `count` requests in `bytes` to `ready`, and returns where they end. */
export function takeRequests(bytes: Buffer, count: number, ready: Fifo<Buffer[]>): number {
  const { buffer, byteOffset } = bytes;
  let at = 0;
  for (let left = count; left > 0; left--) {
    const args = new Array<Buffer>(lengthAt(bytes, at));
    for (let i = 0; i < args.length; i++) {
      const length = lengthAt(bytes, headerEnd);
      const end = headerEnd + length;
      args[i] =
        i === 0
          ? commandName(bytes, headerEnd, end)
          : viewOf(buffer, byteOffset + headerEnd, length);
      headerEnd = end + 2;
    }
    at = headerEnd;
    ready.push(args);
  }
  return at;
}

/** The number after the type byte at `at`. */
function lengthAt(bytes: Buffer, at: number): number {
  let length = 0;
  let position = at + 1;
  for (let byte = bytes[position]!; byte !== carriageReturn; byte = bytes[position]!) {
    length = length * 10 + byte - digitZero;
    position++;
  }
  headerEnd = position + 2;
  return length;
}
