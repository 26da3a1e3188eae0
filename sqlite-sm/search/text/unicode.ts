// What the Unicode rules for words add to those of Redis: characters beyond ASCII that end a word,
// and case folding.

import { type Bytes, bytesOfText, isAscii } from '../base/bytes.js';
import { lowerCase } from './case.js';
import { invisibleRanges, separatorRanges, symbolRanges } from './unicode-ranges.js';
import { isContinuation } from './utf8.js';

export const characterKinds = {
  /** A part of words, as are bytes that are not valid UTF-8. */
  letter: 0,
  separator: 1,
  /** A word by itself, so that `5€` has the word `5`, and an emoji can be searched for. */
  symbol: 2,
  /** It vanishes without ending the word. */
  invisible: 3,
} as const;

/** No character beyond ASCII begins with a lower byte. */
export const leadingByteMin = 0xc2;

/** By code point. All later ones are letters. */
let kinds: Uint8Array | undefined;

function makeKinds(): Uint8Array {
  const table = new Uint8Array(0x20000);
  const fill = (ranges: string, kind: number): void => {
    for (const range of ranges.trim().split(/\s+/)) {
      const [first = 0, last = first] = range.split('-').map((hex) => Number.parseInt(hex, 16));
      table.fill(kind, first, last + 1);
    }
  };
  fill(separatorRanges, characterKinds.separator);
  fill(symbolRanges, characterKinds.symbol);
  fill(invisibleRanges, characterKinds.invisible);
  return table;
}

/** The bytes of a character whose first one is at least `leadingByteMin`. */
export function byteLengthOf(first: number): number {
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

/** For such a character: one of `characterKinds`. */
export function kindAt(text: Bytes, start: number): number {
  const first = text.charCodeAt(start);
  const byteLength = byteLengthOf(first);
  let code = first & (0xff >> (byteLength + 1));
  for (let at = start + 1; at < start + byteLength; at++) {
    const byte = text.charCodeAt(at);
    if (!isContinuation(byte)) return characterKinds.letter;
    code = (code << 6) | (byte & 0x3f);
  }
  kinds ??= makeKinds();
  return kinds[code] ?? characterKinds.letter;
}

/** Letters in lower case that have another form with the same upper case, as `ß` has `ss`. */
const folds = new Map(
  Object.entries({
    // What the lower case of `İ` is.
    'i\u0307': 'i',
    ß: 'ss',
    ſ: 's',
    ς: 'σ',
    '\u00b5': '\u03bc',
    ﬀ: 'ff',
    ﬁ: 'fi',
    ﬂ: 'fl',
    ﬃ: 'ffi',
    ﬄ: 'ffl',
    ﬅ: 'st',
    ﬆ: 'st',
  }).map(([from, to]) => [bytesOfText(from), bytesOfText(to)]),
);
const foldable = new RegExp([...folds.keys()].join('|'), 'g');
const dotlessI = bytesOfText('ı');
/** An `I` without a combining dot behind it. */
const plainCapitalI = /I(?!\xcc\x87)/g;

/** The form that all spellings of a word share which differ only in case. */
export function foldCase(word: Bytes, language: string): Bytes {
  const lower = lowerCase(language === 'turkish' ? word.replace(plainCapitalI, dotlessI) : word);
  return isAscii(lower) ? lower : lower.replace(foldable, (found) => folds.get(found) ?? found);
}
