// Escapes bytes, so that stored data can neither control a terminal nor hide in it.

import { decode } from './value.js';

export interface Escapes {
  /** The replacement of each byte, if it has one. */
  readonly table: readonly (string | undefined)[];
  /** Visible UTF-8 characters are kept in spite of the table. */
  readonly keepsUtf8: boolean;
}

const hex = (byte: number): string => byte.toString(16).padStart(2, '0');
const asHex = (byte: number) => (byte < 0x20 || byte > 0x7e ? `\\x${hex(byte)}` : undefined);
const asUnicode = (byte: number) => (byte < 0x20 ? `\\u00${hex(byte)}` : undefined);
const common = { '"': '\\"', '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t', '\b': '\\b' };

function tableOf(named: Record<string, string>, other: (byte: number) => string | undefined) {
  return Array.from({ length: 256 }, (_, byte) => named[String.fromCharCode(byte)] ?? other(byte));
}

export const asciiEscapes: Escapes = {
  table: tableOf({ ...common, '\x07': '\\a' }, asHex),
  keepsUtf8: false,
};
export const jsonEscapes: Escapes = {
  table: tableOf({ ...common, '\f': '\\f' }, asUnicode),
  keepsUtf8: false,
};
const quoteEscapes: Escapes = { ...asciiEscapes, keepsUtf8: true };
const textEscapes: Escapes = {
  table: tableOf({ '\n': '\n', '\r': '\r', '\t': '\t' }, asHex),
  keepsUtf8: true,
};

const sliceBytes = 64 * 1024;
/** Controls, direction marks, invalid UTF-8 and the like. Emoji and Persian need the joiners. */
const invisible = /(?!\u200c|\u200d)[\p{C}\p{Zl}\p{Zp}\ufffd]/u;

/** A word in double quotes, which `splitLine` turns into the same bytes. */
export function quote(bytes: Uint8Array): string {
  return `"${decode(escaped(bytes, quoteEscapes))}"`;
}

/** Text whose only control characters are line feeds and tabs. */
export function visibleText(bytes: Uint8Array): string {
  return decode(escaped(bytes, textEscapes)).replaceAll('\r\n', '\n').replaceAll('\r', '\\r');
}

/** Divides a long string, but not within a UTF-8 character or a CRLF. */
export function* slicesOf(bytes: Uint8Array): Generator<Uint8Array> {
  const continues = (byte = 0): boolean => byte >> 6 === 0b10 || byte === 0x0a;
  for (let start = 0; start < bytes.length;) {
    let end = start + sliceBytes;
    for (let step = 0; step < 3 && continues(bytes[end]); step++) end++;
    yield bytes.subarray(start, end);
    start = end;
  }
}

export function escaped(bytes: Uint8Array, { table, keepsUtf8 }: Escapes): Uint8Array {
  let lengthMax = 0;
  for (let at = 0; at < bytes.length; at++) lengthMax += table[bytes[at]!]?.length ?? 1;
  if (lengthMax === bytes.length) return bytes;
  const result = new Uint8Array(lengthMax);
  let length = 0;
  let keptUntil = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (keepsUtf8 && byte >= 0xc0) {
      // The leading ones of a character's first byte give its length.
      const end = at + Math.clz32(~byte << 24);
      if (!invisible.test(decode(bytes.subarray(at, end)))) keptUntil = end;
    }
    const text = at < keptUntil ? undefined : table[byte];
    if (text === undefined) result[length++] = byte;
    else for (let each = 0; each < text.length; each++) result[length++] = text.charCodeAt(each);
  }
  return result.subarray(0, length);
}
