// The commands that are dispatched straight from the buffer into which all sockets are read.
//
// The next read overwrites that buffer, so nothing may keep a view of it. The dispatcher copies a
// simple write into the open entry and keeps none of its arguments, so a value is copied once on
// its way from the socket to the log. A read waits for its confirmation, and gets copies.
//
// The session must be plain: a transaction keeps its arguments, and so may a check of permissions.

import { Buffer } from 'node:buffer';
import { InPlaceParser } from '../../../resp/internal.js';
import { findCommand } from '../../../sqlite-sm/internal.js';
import { isSimple } from '../../link/index.js';
import { readBuffer } from './read-buffer.js';

/** A longer read is copied as a whole, and not argument by argument. */
const readBytesMax = 256;
const parser = new InPlaceParser(readBuffer);
/** The name of the last simple write. The parser returns the same buffer for the same name. */
let writeName: Buffer = Buffer.alloc(0);

/** The command at `start` of the `length` bytes that were read, if it is one of these. */
export function commandInPlace(start: number, length: number): Buffer[] | undefined {
  const name = parser.find(start, length);
  if (name === writeName) return parser.split();
  const command = name && findCommand(name);
  if (command === undefined || !isSimple(command)) return undefined;
  if (command.isWrite) {
    writeName = name!;
    return parser.split();
  }
  if (parser.end < length || length - start > readBytesMax) return undefined;
  const args = parser.split();
  for (let at = 1; at < args.length; at++) args[at] = copyOf(args[at]!);
  return args;
}

/** The end of the command that `commandInPlace` has returned. */
export function endInPlace(): number {
  return parser.end;
}

function copyOf(view: Buffer): Buffer {
  const copy = Buffer.allocUnsafe(view.length);
  copy.set(view);
  return copy;
}
