// Cuts text into words, by one of two sets of rules.
//
// Those of Redis cut at space, tab and the punctuation of ASCII except `_`. A backslash protects
// the byte behind it. Control characters, also newlines, vanish without ending the word.
//
// The Unicode rules also cut at control characters and at the characters that unicode.ts lists, and
// fold case. cjk.ts has the further rules for Chinese, Japanese and Korean, which add to both.

import { Buffer } from 'node:buffer';
import type { Bytes } from '../base/bytes.js';
import { lowerCase } from './case.js';
import { cjkByteMin, cjkCharacter, classAt, isCjk, otherCharacter } from './cjk.js';
import { byteLengthOf, characterKinds, foldCase, kindAt, leadingByteMin } from './unicode.js';
import { cut } from './utf8.js';

/** Saved indexes record it, because lower case follows the runtime's version of Unicode. */
export const textVersion = `1/${process.versions.unicode}`;

/** Longer words are cut, in documents and in queries. */
export const wordBytesMax = 1024;
/** `next` offers a pause at each multiple of this position. */
const stepBytes = 64 * 1024;

const separator = -1;
const control = -2;
const backslash = -3;
/** It ends a word, but not a sequence of Chinese, Japanese or Korean characters. */
const lineBreak = -4;
const symbol = -5;
const character = -6;

/** For each byte: its lower case if it is a part of words, or one of the constants above. */
const classes = Int16Array.from({ length: 256 }, (_, byte) => {
  const text = String.fromCharCode(byte);
  if (byte >= 0x80) return byte;
  if (/\w/.test(text)) return text.toLowerCase().charCodeAt(0);
  if (text === '\\') return backslash;
  return /[\t -~]/.test(text) ? separator : control;
});
const unicodeClasses = classes.map((each) => (each === control ? lineBreak : each));
/** The lower case of its `I` is not in ASCII, and is left to `foldCase`. */
const turkishClasses = unicodeClasses.with(0x49, 0x49);

/** The part of an index's definition that selects its rules. */
export interface WordRules {
  readonly hasUnicodeWords?: boolean;
}

/** Whether the byte is a part of a word without a backslash before it. */
export function isWordByte(byte: number): boolean {
  return classes[byte]! >= 0;
}

/** With the Unicode rules, the backslashes of a path such as `C:\Users` separate words. */
function isEscape(text: Bytes, at: number): boolean {
  return text[at - 1] !== '\\' && /[^\\\r\nA-Za-z0-9]/.test(text.charAt(at + 1));
}

/** The form in which a word, without its escapes, is indexed. */
export function normalWord(word: Bytes): Bytes {
  return cut(lowerCase(cut(word, wordBytesMax)), wordBytesMax);
}

/** As `normalWord`, by the rules of an index. */
export function indexedWord(word: Bytes, language: string, rules: WordRules): Bytes {
  if (rules.hasUnicodeWords !== true) return normalWord(word);
  return cut(foldCase(cut(word, wordBytesMax), language), wordBytesMax);
}

export class Words {
  /** One more than a word has, to see whether the cut divides a character. */
  readonly #buffer = Buffer.alloc(wordBytesMax + 1);
  /** The current word, in lower case, up to `length`. */
  readonly bytes: Uint8Array = this.#buffer;
  length = 0;
  /** Where it begins in the text. */
  start = 0;
  /** It is one character of Chinese, Japanese or Korean. */
  isCharacter = false;
  /** If it follows another such character directly: both. Otherwise empty. */
  bigram: Bytes = '';
  #lastCharacter: Bytes = '';
  #language = '';
  #rules: WordRules = {};
  #isCjk = false;
  #isUnicode = false;
  #classes = classes;
  #text: Bytes = '';
  #at = 0;
  /** Of a word that the last call has not finished: its length, and the OR of its bytes. */
  #begunLength = 0;
  #begunBits = 0;

  reset(text: Bytes, language = '', rules: WordRules = {}): void {
    this.#language = language;
    this.#rules = rules;
    this.#isCjk = isCjk(language);
    this.#isUnicode = rules.hasUnicodeWords === true;
    const ofUnicode = language === 'turkish' ? turkishClasses : unicodeClasses;
    this.#classes = this.#isUnicode ? ofUnicode : classes;
    this.#lastCharacter = '';
    this.#text = text;
    this.#at = 0;
    this.#begunLength = 0;
    this.#begunBits = 0;
    this.length = 0;
  }

  /** False at the end. True with a `length` of 0 is no word, but a chance to pause. */
  next(): boolean {
    const text = this.#text;
    const buffer = this.#buffer;
    let at = this.#at;
    let length = this.#begunLength;
    let bits = this.#begunBits;
    const end = Math.min(text.length, at - (at % stepBytes) + stepBytes);
    const table = this.#classes;
    const wideMin = this.#isUnicode ? leadingByteMin : this.#isCjk ? cjkByteMin : 256;
    this.isCharacter = false;
    this.bigram = '';
    for (; at < end; at++) {
      if (length === 0) this.start = at;
      let byte = table[text.charCodeAt(at)]!;
      const wide = byte < wideMin ? undefined : this.#classAt(at);
      if (wide !== undefined) {
        if (wide < 0 && wide !== control && length > 0) break;
        const next = at + byteLengthOf(byte);
        if (wide === character || wide === symbol) return this.#takeAlone(next, wide === character);
        byte = wide;
        at = next - 1;
      }
      if (byte < 0) {
        if (byte === backslash && this.#isUnicode && !isEscape(text, at)) byte = separator;
        if ((byte === separator || byte === lineBreak) && length > 0) break;
        if (byte === separator) this.#lastCharacter = '';
        if (byte !== backslash || at + 1 === text.length) continue;
        if (text.charCodeAt(at + 1) >= wideMin) continue;
        byte = text.charCodeAt(++at);
        if (isWordByte(byte)) byte = table[byte]!;
      }
      if (length > wordBytesMax) continue;
      buffer[length++] = byte;
      bits |= byte;
    }
    this.#at = at;
    if (length > 0) this.#lastCharacter = '';
    const isPaused = at >= end && at < text.length;
    this.#begunLength = isPaused ? length : 0;
    this.#begunBits = isPaused ? bits : 0;
    if (isPaused) this.length = 0;
    else if (bits < 0x80 && table !== turkishClasses) this.length = Math.min(length, wordBytesMax);
    else {
      const word = indexedWord(buffer.toString('latin1', 0, length), this.#language, this.#rules);
      this.length = buffer.write(word, 'latin1');
    }
    return isPaused || length > 0;
  }

  /** As in `classes`, for a character beyond ASCII. Undefined: its bytes are a part of words. */
  #classAt(at: number): number | undefined {
    const text = this.#text;
    if (this.#isCjk && text.charCodeAt(at) >= cjkByteMin) {
      const found = classAt(text, at);
      if (found === cjkCharacter) return character;
      if (found !== otherCharacter) return isWordByte(found) ? classes[found] : separator;
    }
    const kind = this.#isUnicode ? kindAt(text, at) : characterKinds.letter;
    if (kind === characterKinds.letter) return undefined;
    if (kind === characterKinds.separator) return separator;
    return kind === characterKinds.symbol ? symbol : control;
  }

  /** A character that is a word by itself. */
  #takeAlone(end: number, isCharacter: boolean): true {
    const word = this.#text.slice(this.start, end);
    for (let at = 0; at < word.length; at++) this.#buffer[at] = word.charCodeAt(at);
    this.length = word.length;
    this.isCharacter = isCharacter;
    this.bigram = isCharacter && this.#lastCharacter !== '' ? this.#lastCharacter + word : '';
    this.#lastCharacter = isCharacter ? word : '';
    this.#at = end;
    return true;
  }

  /** Where the current word ends in the text, before a line break. */
  get end(): number {
    let end = this.#at;
    while (end > this.#at - 4 && classes[this.#text.charCodeAt(end - 1)] === control) end--;
    return end;
  }

  /** The current word as a string. */
  get word(): Bytes {
    return this.#buffer.toString('latin1', 0, this.length);
  }
}
