// Cuts text into words as Redis does: at space, tab and the punctuation of ASCII except `_`. A
// backslash protects the byte behind it. Control characters, also newlines, vanish without ending
// the word.

import { Buffer } from 'node:buffer';
import type { Bytes } from '../base/bytes.js';
import { lowerCase } from './case.js';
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
  #text: Bytes = '';
  #at = 0;
  /** Of a word that the last call has not finished: its length, and the OR of its bytes. */
  #begunLength = 0;
  #begunBits = 0;

  reset(text: Bytes): void {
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
    for (; at < end; at++) {
      let byte = classes[text.charCodeAt(at)]!;
      if (byte < 0) {
        if (byte === separator && length > 0) break;
        if (byte !== backslash || at + 1 === text.length) continue;
        byte = text.charCodeAt(++at);
        if (isWordByte(byte)) byte = classes[byte]!;
      }
      if (length > wordBytesMax) continue;
      buffer[length++] = byte;
      bits |= byte;
    }
    this.#at = at;
    const isPaused = at >= end && at < text.length;
    this.#begunLength = isPaused ? length : 0;
    this.#begunBits = isPaused ? bits : 0;
    if (isPaused) this.length = 0;
    else if (bits < 0x80) this.length = Math.min(length, wordBytesMax);
    else this.length = buffer.write(normalWord(buffer.toString('latin1', 0, length)), 'latin1');
    return isPaused || length > 0;
  }

  /** The current word as a string. */
  get word(): Bytes {
    return this.#buffer.toString('latin1', 0, this.length);
  }
}
