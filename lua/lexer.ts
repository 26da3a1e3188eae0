// Divides Lua source into tokens.

import { LuaSyntaxError } from './errors.js';
import { shortName } from './machine.js';
import { parseNumber } from './numbers.js';

const keywords: ReadonlySet<string> = new Set([
  'and',
  'break',
  'do',
  'else',
  'elseif',
  'end',
  'false',
  'for',
  'function',
  'if',
  'in',
  'local',
  'nil',
  'not',
  'or',
  'repeat',
  'return',
  'then',
  'true',
  'until',
  'while',
]);

export const endOfSource = '<eof>';

/** Each of them becomes some hundred bytes of a compiled function. */
const tokensMax = 2 ** 18;

/**
 * `type` is the keyword or the symbol itself, `name`, `string`, `number` or `<eof>`. These words
 * are no keywords of Lua.
 */
export interface Token {
  readonly type: string;
  /** The text of a name or a string. */
  readonly text: string;
  /** The value of a number. */
  readonly number: number;
  /** For an error message. */
  readonly start: number;
  readonly end: number;
}

const wordPattern = /[A-Za-z_]\w*/y;
const numeralPattern = /[\d.]+(?:[Ee][+-]?)?\w*/y;
/** Two different characters for a new line, one behind the other, count as one new line. */
const newlines = /\r\n|\n\r|\r|\n/g;
const longSymbols = ['...', '..', '==', '~=', '<=', '>='];
const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Gets the number of tokens that were read, also when the source has an error. Starts at 0. */
export interface TokenCount {
  tokens: number;
  /** If given, it receives the names of the global variables that the source uses. */
  readonly globals?: Set<string>;
}

export class Lexer {
  readonly #source: string;
  readonly #chunkName: string;
  #at = 0;
  #line = 1;
  #ahead: Token | undefined;
  readonly #count: TokenCount;
  /** The line on which the token before `token` ended. */
  lastLine = 1;
  token: Token;

  constructor(source: string, chunkName: string, count: TokenCount = { tokens: 0 }) {
    this.#count = count;
    this.#source = source;
    this.#chunkName = chunkName;
    this.token = this.#read();
  }

  /** The present line, which may be behind that of a token that has been looked at. */
  get line(): number {
    return this.#line;
  }

  next(): void {
    this.lastLine = this.#line;
    this.token = this.#ahead ?? this.#read();
    this.#ahead = undefined;
  }

  /** The token behind the present one. */
  peek(): Token {
    this.#ahead ??= this.#read();
    return this.#ahead;
  }

  /** `near`: the token that is shown. */
  error(message: string, near = this.token): LuaSyntaxError {
    return this.errorOfChunk(`${message} near '${this.#shown(near)}'`);
  }

  errorOfChunk(message: string): LuaSyntaxError {
    return new LuaSyntaxError(`${shortName(this.#chunkName)}:${this.#line}: ${message}`);
  }

  #shown({ type, start, end }: Token): string {
    if (type === endOfSource) return type;
    const text = this.#source.slice(start, end);
    const code = text.charCodeAt(0);
    return text.length === 1 && (code < 32 || code === 127) ? `char(${code})` : text;
  }

  #read(): Token {
    const source = this.#source;
    this.#count.tokens++;
    if (this.#count.tokens > tokensMax) throw this.errorOfChunk('chunk has too many symbols');
    this.#skipBlanks();
    const start = this.#at;
    const character = source[start];
    if (character === undefined) return this.#token(endOfSource, start);
    wordPattern.lastIndex = start;
    const word = wordPattern.exec(source)?.[0];
    if (word !== undefined) {
      this.#at += word.length;
      return this.#token(keywords.has(word) ? word : 'name', start, word);
    }
    if (isDigit(character) || (character === '.' && isDigit(source[start + 1]))) {
      return this.#readNumeral(start);
    }
    if (character === '"' || character === "'") return this.#readString(start, character);
    if (character === '[') {
      const level = this.#longBracketAt(start);
      if (level >= 0) {
        const text = this.#readLong(start, level, 'string');
        return this.#token('string', start, text);
      }
      if (source[start + 1] === '=') {
        this.#at++;
        throw this.error('invalid long string delimiter', this.#token('string', start));
      }
    }
    const symbol = longSymbols.find((each) => source.startsWith(each, start)) ?? character;
    this.#at += symbol.length;
    return this.#token(symbol, start);
  }

  #token(type: string, start: number, text = '', number = 0): Token {
    return { type, text, number, start, end: this.#at };
  }

  #skipBlanks(): void {
    const source = this.#source;
    for (;;) {
      const character = source[this.#at];
      if (character === '\n' || character === '\r') this.#skipNewline();
      else if (character !== undefined && ' \t\v\f'.includes(character)) this.#at++;
      else if (character === '-' && source[this.#at + 1] === '-') this.#skipComment();
      else return;
    }
  }

  #skipNewline(): void {
    const first = this.#source[this.#at];
    const second = this.#source[this.#at + 1];
    const isPair = (second === '\n' || second === '\r') && second !== first;
    this.#at += isPair ? 2 : 1;
    this.#line++;
  }

  #skipComment(): void {
    this.#at += 2;
    const level = this.#longBracketAt(this.#at);
    if (level >= 0) {
      this.#readLong(this.#at, level, 'comment');
      return;
    }
    while (this.#at < this.#source.length && !'\n\r'.includes(this.#source[this.#at]!)) this.#at++;
  }

  /** The number of `=` between two brackets; -1 when there are no two. */
  #longBracketAt(start: number): number {
    const source = this.#source;
    if (source[start] !== '[') return -1;
    let at = start + 1;
    while (source[at] === '=') at++;
    return source[at] === '[' ? at - start - 1 : -1;
  }

  #readLong(start: number, level: number, what: 'string' | 'comment'): string {
    const source = this.#source;
    const closing = `]${'='.repeat(level)}]`;
    this.#at = start + level + 2;
    const end = source.indexOf(closing, this.#at);
    const text = source.slice(this.#at, end < 0 ? source.length : end).replace(newlines, '\n');
    this.#line += text.split('\n').length - 1;
    if (end < 0) {
      this.#at = source.length;
      throw this.error(`unfinished long ${what}`, this.#token(endOfSource, this.#at));
    }
    this.#at = end + closing.length;
    return text.startsWith('\n') ? text.slice(1) : text;
  }

  #readString(start: number, quote: string): Token {
    const source = this.#source;
    let text = '';
    this.#at++;
    for (;;) {
      const character = source[this.#at];
      if (character === undefined) {
        throw this.error('unfinished string', this.#token(endOfSource, start));
      }
      if (character === '\n' || character === '\r') {
        throw this.error('unfinished string', this.#token('string', start));
      }
      if (character === quote) break;
      if (character === '\\') text += this.#readEscape(start);
      else {
        text += character;
        this.#at++;
      }
    }
    this.#at++;
    return this.#token('string', start, text);
  }

  #readEscape(start: number): string {
    const source = this.#source;
    const escapeStart = this.#at;
    this.#at++;
    const character = source[this.#at];
    // The string has no end, which the caller finds.
    if (character === undefined) return '';
    if (character === '\n' || character === '\r') {
      this.#skipNewline();
      return '\n';
    }
    if (!isDigit(character)) {
      this.#at++;
      return escapes[character] ?? character;
    }
    let code = 0;
    for (let i = 0; i < 3 && isDigit(source[this.#at]); i++) {
      code = 10 * code + Number(source[this.#at]);
      this.#at++;
    }
    if (code > 255) {
      const read = { ...this.#token('string', start), end: escapeStart };
      throw this.error('escape sequence too large', read);
    }
    return String.fromCharCode(code);
  }

  #readNumeral(start: number): Token {
    numeralPattern.lastIndex = start;
    const [text] = numeralPattern.exec(this.#source)!;
    this.#at += text.length;
    const number = parseNumber(text);
    if (number === undefined) throw this.error('malformed number', this.#token('number', start));
    return this.#token('number', start, text, number);
  }
}

function isDigit(character: string | undefined): boolean {
  return character !== undefined && character >= '0' && character <= '9';
}
