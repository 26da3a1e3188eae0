// A page of a string: as JSON, as text and as a hex dump.

import { jsonTokens, visibleText } from '../../../../../resp/text/index.js';
import { type Bytes, boundary, hexDump, toArray, toText } from '../bytes.js';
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
  const isWhole = first === 0 && next === undefined;
  const Hex = hexDump(bytes.slice(0, textBytesMax), first);
  const plain = toText(characters.replaceAll('\r', ''));
  const Text = toText(characters) ?? visibleText(toArray(characters));
  const json = isWhole && jsonTokens(Text.trim()) !== undefined && { JSON: Text.trim() };
  const formats = plain === undefined ? { Hex, Text } : { ...json, Text, Hex };
  if (!isWhole) return { formats, next };
  return {
    formats,
    edits: change(key, { Value: bytes }, (value) => [['SET', key, value, 'KEEPTTL']]),
  };
}
