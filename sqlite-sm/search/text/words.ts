// Cuts text into words as Redis does: at space, tab and the punctuation of ASCII except `_`. A
// backslash protects the byte behind it. Control characters, also newlines, vanish without ending
// the word. cjk.ts has the further rules for Chinese, Japanese and Korean.

import { Buffer } from 'node:buffer';
import type { Bytes } from '../base/bytes.js';
import { lowerCase } from './case.js';
import { cjkByteMin, cjkCharacter, classAt, isCjk, otherCharacter, wideLengthOf } from './cjk.js';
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

/** For each byte: its lower case if it is a part of words, or one of the constants above. */
const classes = Int16Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte);
  if (byte >= 0x80) return byte;
  if (/\w/.test(character)) return character.toLowerCase().charCodeAt(0);
  if (character === '\\') return backslash;
  return /[\t -~]/.test(character) ? separator : control;
});

/** Whether the byte is a part of a word without a backslash before it. */
export function isWordByte(byte: number): boolean {
  return classes[byte]! >= 0;
}

/** The form in which a word, without its escapes, is indexed. */
export function normalWord(word: Bytes): Bytes {
  return cut(lowerCase(cut(word, wordBytesMax)), wordBytesMax);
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
  #isCjk = false;
  #text: Bytes = '';
  #at = 0;
  /** Of a word that the last call has not finished: its length, and the OR of its bytes. */
  #begunLength = 0;
  #begunBits = 0;

  reset(text: Bytes, language = ''): void {
    this.#isCjk = isCjk(language);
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
    const wideMin = this.#isCjk ? cjkByteMin : 256;
    this.isCharacter = false;
    this.bigram = '';
    for (; at < end; at++) {
      if (length === 0) this.start = at;
      let byte = classes[text.charCodeAt(at)]!;
      const wide = byte < wideMin ? otherCharacter : classAt(text, at);
      if (wide !== otherCharacter) {
        const isLetter = wide !== cjkCharacter && isWordByte(wide);
        if (!isLetter && length > 0) break;
        if (wide === cjkCharacter) return this.#takeCharacter(at + wideLengthOf(byte));
        byte = isLetter ? classes[wide]! : separator;
        at += 2;
      }
      if (byte < 0) {
        if (byte === separator && length > 0) break;
        if (byte === separator) this.#lastCharacter = '';
        if (byte !== backslash || at + 1 === text.length) continue;
        if (text.charCodeAt(at + 1) >= wideMin) continue;
        byte = text.charCodeAt(++at);
        if (isWordByte(byte)) byte = classes[byte]!;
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
    else if (bits < 0x80) this.length = Math.min(length, wordBytesMax);
    else this.length = buffer.write(normalWord(buffer.toString('latin1', 0, length)), 'latin1');
    return isPaused || length > 0;
  }

  #takeCharacter(end: number): true {
    const character = this.#text.slice(this.start, end);
    for (let at = 0; at < character.length; at++) this.#buffer[at] = character.charCodeAt(at);
    this.length = character.length;
    this.isCharacter = true;
    this.bigram = this.#lastCharacter && this.#lastCharacter + character;
    this.#lastCharacter = character;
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
