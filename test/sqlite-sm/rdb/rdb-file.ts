// Writes RDB files as Redis and Valkey do, from their parts.

import { Buffer } from 'node:buffer';
import { Crc64 } from '../../../sqlite-sm/rdb/crc64.js';
import { RdbWriter } from '../../../sqlite-sm/rdb/writer.js';

/** A byte, such as an opcode; a string; or bytes as they are. */
type Part = number | string | { readonly raw: Uint8Array };

/** `head` is the magic word with the version, such as `REDIS0011`. The end is added. */
export function rdbFile(head: string, ...parts: readonly Part[]): Buffer {
  const writer = new RdbWriter();
  writer.raw(Buffer.from(head));
  for (const part of parts) {
    if (typeof part === 'number') writer.byte(part);
    else if (typeof part === 'string') writer.string(Buffer.from(part));
    else writer.raw(part.raw);
  }
  writer.byte(0xff);
  writer.raw(new Crc64().add(writer.written).bytes);
  return Buffer.from(writer.written);
}

/** What comes first in every file: facts, and the sizes of the tables. */
export const preamble: readonly Part[] = [
  0xfa,
  'redis-ver',
  '7.4.1',
  0xfa,
  'redis-bits',
  '64',
  0xfa,
  'ctime',
  '1754000000',
  0xfe,
  0,
  0xfb,
  9,
  1,
];
