// Chinese, Japanese and Korean, whose words need not be separated by spaces. Each character is a
// word, and each pair of adjacent characters (a bigram) is indexed too. The ranges are fixed here,
// so that all replicas find the same hits, whatever the Unicode version of their Node.js.

import type { Bytes } from '../base/bytes.js';
import { byteLengthOf } from './unicode.js';
import { isContinuation } from './utf8.js';

export function isCjk(language: string): boolean {
  return language === 'chinese' || language === 'japanese' || language === 'korean';
}

/** No character that these languages treat specially begins with a lower byte. */
export const cjkByteMin = 0xe1;
export const cjkCharacter = -1;
export const otherCharacter = -2;

const space = 0x20;

/** The first range with a code point decides. */
const ranges = [
  [0x3400, 0x9fff, cjkCharacter], // Ideographs
  [0x30fb, 0x30fb, space], // The dot between words in katakana
  [0x3040, 0x31ff, cjkCharacter], // Kana, bopomofo and jamo
  [0xac00, 0xd7ff, cjkCharacter], // Hangul
  [0x3005, 0x3007, cjkCharacter], // The iteration mark, the closing mark and zero
  [0x3000, 0x303f, space], // Punctuation
  [0x2000, 0x206f, space],
  [0xfe30, 0xfe6f, space],
  [0xff5f, 0xff65, space],
  [0xff66, 0xffdc, cjkCharacter], // Half-width kana and jamo
  [0x1100, 0x11ff, cjkCharacter], // Jamo
  [0x2e80, 0x2fdf, cjkCharacter], // Radicals
  [0xf900, 0xfaff, cjkCharacter], // Rare ideographs
  [0x20000, 0x3ffff, cjkCharacter],
] as const;

/**
 * For a character whose first byte is at least `cjkByteMin`: one of the constants above, or the
 * ASCII character that it stands for.
 */
export function classAt(text: Bytes, start: number): number {
  const first = text.charCodeAt(start);
  let code = first & 0x0f;
  for (let at = start + 1; at < start + byteLengthOf(first); at++) {
    if (!isContinuation(text.charCodeAt(at))) return otherCharacter;
    code = (code << 6) | (text.charCodeAt(at) & 0x3f);
  }
  if (first >= 0xf0 && code < 0x10000) return otherCharacter;
  // Full-width forms
  if (code >= 0xff01 && code <= 0xff5e) return code - 0xfee0;
  for (const range of ranges) if (code >= range[0] && code <= range[1]) return range[2];
  return otherCharacter;
}

export function hasCjkCharacter(text: Bytes): boolean {
  for (let at = 0; at < text.length; at++) {
    if (text.charCodeAt(at) >= cjkByteMin && classAt(text, at) === cjkCharacter) return true;
  }
  return false;
}
