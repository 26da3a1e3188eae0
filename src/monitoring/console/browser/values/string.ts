// A page of a string: text, or a hex dump.

import { type Bytes, boundary, hexDump, toText } from '../bytes.js';
import { change, textBytesMax } from './edits.js';
import { type PageRequest, rangeOf, type ValuePage } from './value-page.js';

export async function readString({
  connection,
  key,
  cursor,
  length,
}: PageRequest): Promise<ValuePage> {
  const { first, last, next } = rangeOf(cursor, textBytesMax, length);
  // A character belongs to the page on which it begins.
  const bytes = await connection.call<Bytes>('GETRANGE', key, first, last + 3);
  const characters = bytes.slice(first && boundary(bytes, 0), boundary(bytes, textBytesMax));
  const text = toText(characters) ?? hexDump(bytes.slice(0, textBytesMax), first);
  if (first > 0 || next !== undefined) return { text, next };
  return {
    text,
    edits: change(key, { Value: bytes }, (value) => [['SET', key, value, 'KEEPTTL']]),
  };
}
