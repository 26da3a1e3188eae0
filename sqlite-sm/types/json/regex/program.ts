// Compiles a regular expression with RE2JS, whose version is pinned. Its Unicode tables are its
// own, so results do not depend on the version of Node.js.

import { lazyPackage } from '../../../base/lazy-package.js';
import { type Token, tokensOf } from './tokens.js';

/** An instruction of RE2JS. */
export interface Instruction {
  readonly op: number;
  /** The next instruction. */
  readonly out: number;
  /** The other branch of an alternative, or the conditions of an assertion. */
  readonly arg: number;
  /** Of a class: the first and last code point of each range. */
  readonly runes: Int32Array;
  matchRune(codePoint: number): boolean;
}

export interface Program {
  readonly inst: readonly Instruction[];
  readonly start: number;
}

/** Loaded at its first use, because that takes ten milliseconds. */
export const loadLibrary = lazyPackage<typeof import('re2js')>('re2js', 'RE2JS');

/** Undefined: the pattern is invalid. This cannot be interrupted, so pay `costOf` first. */
export function compile(source: string, hasUnicodeClasses: boolean): Program | undefined {
  const library = loadLibrary();
  const text = hasUnicodeClasses ? tokensOf(source).map(translate).join('') : source;
  try {
    return library.RE2JS.compile(text).re2().prog as Program;
  } catch (error) {
    if (error instanceof library.RE2JSException) return undefined;
    throw error;
  }
}

/** As Unicode Technical Standard 18 defines it. */
const wordItems = String.raw`\p{Alphabetic}\x{200c}\x{200d}\p{M}\p{Nd}\p{Pc}`;
const properties = new Map([
  ['\\d', '\\p{Nd}'],
  ['\\D', '\\P{Nd}'],
  ['\\s', '\\p{White_Space}'],
  ['\\S', '\\P{White_Space}'],
]);

/** RE2's own classes have only ASCII characters. */
function translate({ kind, text }: Token): string {
  const isItem = kind === 'item';
  if (text === '\\w') return isItem ? wordItems : `[${wordItems}]`;
  if (text === '\\W') return isItem ? nonWordItems() : `[^${wordItems}]`;
  // For a program that begins with an anchor, RE2JS builds tables in quadratic time.
  if (!isItem && (text === '^' || text === '\\A')) return `(${text})`;
  return properties.get(text) ?? text;
}

let nonWord: Instruction | undefined;

function nonWordClass(): Instruction {
  if (nonWord === undefined) {
    const { inst, start } = compile('\\W', true)!;
    nonWord = inst[start]!;
  }
  return nonWord;
}

/** Brackets cannot be nested, so it lists the ranges. */
function nonWordItems(): string {
  const bound = (rune: number, at: number) => `${at % 2 === 1 ? '-' : ''}\\x{${rune.toString(16)}}`;
  return Array.from(nonWordClass().runes, bound).join('');
}

export function isWordCharacter(codePoint: number, hasUnicodeClasses: boolean): boolean {
  if (codePoint >= 0x80) return hasUnicodeClasses && !nonWordClass().matchRune(codePoint);
  const lower = codePoint | 0x20;
  const isDigit = codePoint >= 0x30 && codePoint <= 0x39;
  return isDigit || codePoint === 0x5f || (lower >= 0x61 && lower <= 0x7a);
}
