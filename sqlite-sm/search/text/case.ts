import { Buffer, isUtf8 } from 'node:buffer';
import { type Bytes, bufferOf, isAscii } from '../base/bytes.js';
import { writeCodePoint } from './utf8.js';

/** By code point, filled on demand. No character beyond the table has a case. */
const lowerCodes = new Int32Array(0x20000);
/** The only character whose lower case has two: an i and a combining dot. */
const dottedCapitalI = 0x130;
const combiningDot = 0x307;

/** Maps each character by itself. In bytes that are not valid UTF-8, only ASCII changes. */
export function lowerCase(bytes: Bytes): Bytes {
  if (isAscii(bytes)) return bytes.toLowerCase();
  const buffer = bufferOf(bytes);
  if (isUtf8(buffer)) return lowerCaseOfUtf8(buffer);
  for (let at = 0; at < buffer.length; at++) {
    if (buffer[at]! >= 0x41 && buffer[at]! <= 0x5a) buffer[at]! += 0x20;
  }
  return buffer.toString('latin1');
}

/**
 * `toLowerCase` of the whole text is too slow for a megabyte of parameters. It also maps a sigma by
 * its place in the word, so a prefix would not match its word.
 */
function lowerCaseOfUtf8(source: Buffer): Bytes {
  const target = Buffer.allocUnsafe(2 * source.length);
  let end = 0;
  for (let at = 0; at < source.length;) {
    let code = source[at++]!;
    if (code >= 0x80) {
      const restLength = code < 0xe0 ? 1 : code < 0xf0 ? 2 : 3;
      code &= 0x3f >> restLength;
      for (let left = restLength; left > 0; left--) code = (code << 6) | (source[at++]! & 0x3f);
    }
    end = writeCodePoint(target, end, lowerCodeOf(code));
    if (code === dottedCapitalI) end = writeCodePoint(target, end, combiningDot);
  }
  return target.toString('latin1', 0, end);
}

function lowerCodeOf(code: number): number {
  if (code === 0 || code >= lowerCodes.length) return code;
  lowerCodes[code] ||= String.fromCodePoint(code).toLowerCase().codePointAt(0)!;
  return lowerCodes[code]!;
}
