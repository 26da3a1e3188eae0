// Keys and values are bytes. This file converts them to and from what a person reads and types.

import { quote, splitLine } from '../../../../resp/text/index.js';

/** One character for each byte, so that it can be compared, sliced and put into an address. */
export type Bytes = string;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** These are invisible, reorder their neighbours, or do not survive a text field. */
const unreadable = /[^\P{Cc}\t\n]|[\p{Bidi_Control}\u200b\ufeff]/u;
const argumentsMax = 8192;

export function fromArray(array: Uint8Array): Bytes {
  let bytes = '';
  for (let at = 0; at < array.length; at += argumentsMax) {
    bytes += Reflect.apply(String.fromCharCode, undefined, array.subarray(at, at + argumentsMax));
  }
  return bytes;
}

export function toArray(bytes: Bytes): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at));
}

export function fromText(text: string): Bytes {
  return fromArray(new TextEncoder().encode(text));
}

/** Undefined for binary data. */
export function toText(bytes: Bytes): string | undefined {
  try {
    const text = utf8.decode(toArray(bytes));
    return unreadable.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

export function quoted(bytes: Bytes): string {
  return quote(toArray(bytes));
}

/** Undefined unless the text is one word in quotes. */
export function unquoted(text: string): Bytes | undefined {
  const words = text.startsWith('"') ? splitLine(text) : undefined;
  return words?.length === 1 ? fromArray(words[0]!) : undefined;
}

/** What a person has typed into a field that shows its value with `shown`. */
export function fromField(text: string): Bytes {
  return unquoted(text) ?? fromText(text);
}

/** The first position from `at` on that is not inside a character of UTF-8. */
export function boundary(bytes: Bytes, at: number): number {
  return at + /^[\x80-\xbf]*/.exec(bytes.slice(at, at + 3))![0].length;
}

/** One line, in quotes if it would be ambiguous otherwise. */
export function shown(bytes: Bytes, lengthMax = 300): string {
  const head = bytes.slice(0, boundary(bytes, lengthMax));
  const text = toText(head);
  const line = text && !/^["\s]|[\t\n]|\s$/.test(text) ? text : quoted(head);
  return head.length < bytes.length ? `${line}…` : line;
}

export function hexDump(bytes: Bytes, offset: number): string {
  const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0');
  const lines = (bytes.match(/.{1,16}/gs) ?? []).map((line, row) => {
    const codes = [...toArray(line)].map((code) => hex(code, 2)).join(' ');
    return `${hex(offset + 16 * row, 8)}  ${codes.padEnd(47)}  ${line.replace(/[^ -~]/g, '.')}`;
  });
  return lines.join('\n');
}

/** JSON has escapes of its own for unreadable characters. */
export function jsonText(json: Bytes): string {
  const escaped = (character: string) =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return utf8.decode(toArray(json)).replace(new RegExp(unreadable, 'gu'), escaped);
}
