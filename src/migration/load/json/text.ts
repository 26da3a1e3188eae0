// Finds values in JSON text. Documents are stored as the file has them, because `JSON.parse` rounds
// long integers, forgets that 1.0 is a float, and reorders members whose names are numbers.

import { jsonDepthMax } from '../../../../sqlite-sm/internal.js';
import { BadRow } from '../report.js';

export type JsonObject = Readonly<Record<string, unknown>>;

const codeOf = (character: string): number => character.charCodeAt(0);
const quote = codeOf('"');
const backslash = codeOf('\\');
const comma = codeOf(',');
const newline = codeOf('\n');
const openBrace = codeOf('{');
const closeBrace = codeOf('}');
const openBracket = codeOf('[');
const closeBracket = codeOf(']');

/** Finds the end of one value, which may span several texts. It does not validate the value. */
export class ValueScanner {
  /** True after the end of a value if a line ended within one of its strings. */
  isInString = false;
  #isEscaped = false;
  #depth = 0;

  /** Returns the position after the value, or -1 if it goes on. */
  scan(text: string, from: number): number {
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (this.isInString) {
        if (this.#isEscaped) this.#isEscaped = false;
        else if (code === backslash) this.#isEscaped = true;
        else if (code === newline) return at;
        else if (code === quote) {
          this.isInString = false;
          if (this.#depth === 0) return at + 1;
        }
      } else if (code === quote) this.isInString = true;
      else if (code === openBrace || code === openBracket) this.#depth++;
      else if (code === closeBrace || code === closeBracket) {
        if (this.#depth === 0) return at;
        if (--this.#depth === 0) return at + 1;
      } else if (this.#depth === 0 && (code === comma || code === newline)) return at;
    }
    return -1;
  }
}

export interface Member {
  /** As JSON, with its quotes. */
  readonly name: string;
  readonly start: number;
  readonly text: string;
}

/** The members of the object with which `json` begins. If that is cut off, so is the last one. */
export function* scanMembers(json: string): Generator<Member, void, void> {
  const scanner = new ValueScanner();
  for (let at = skipSeparators(json, json.indexOf('{') + 1); json[at] === '"';) {
    const nameEnd = scanner.scan(json, at);
    if (nameEnd < 0) return;
    const start = skipSeparators(json, nameEnd);
    const found = scanner.scan(json, start);
    const end = found < 0 ? json.length : found;
    yield { name: json.slice(at, nameEnd), start, text: json.slice(start, end).trimEnd() };
    at = skipSeparators(json, end);
  }
}

export function skipSeparators(json: string, at: number): number {
  while (at < json.length && ' \n\t,:'.includes(json[at]!)) at++;
  return at;
}

/** The JSON text of each member of a valid object. */
export function membersOf(json: string): Map<string, string> {
  const members = new Map<string, string>();
  for (const { name, text } of scanMembers(json)) members.set(unquoted(name), text);
  return members;
}

/** The fields and values of a hash for a valid object. Nested values stay JSON. */
export function hashFieldsOf(json: string): string[] {
  const fields: string[] = [];
  for (const [name, text] of membersOf(json)) {
    if (text !== 'null') fields.push(name, unquoted(text));
  }
  return fields;
}

function unquoted(json: string): string {
  if (!json.startsWith('"')) return json;
  return json.includes('\\') ? JSON.parse(json) : json.slice(1, -1);
}

export function parseObject(json: string): JsonObject | BadRow {
  try {
    const value: unknown = JSON.parse(json);
    if (!isObject(value)) return new BadRow('it is not a JSON object');
    return checkSurrogates(json) ?? value;
  } catch (error) {
    return new BadRow(`it is not valid JSON: ${(error as Error).message}`);
  }
}

/**
 * What a server would refuse in valid JSON, so that a dry run has the same verdict. `object`: the
 * parsed text, whose long integers are still numbers, and may be infinite although `json` has
 * strings for them.
 */
export function whyNoDocument(object: JsonObject, json: string): BadRow | undefined {
  const reason = refusalOf(object, 1) && refusalOf(JSON.parse(json), 1);
  return reason === undefined ? undefined : new BadRow(reason);
}

function refusalOf(value: unknown, level: number): string | undefined {
  if (typeof value === 'number' && !Number.isFinite(value)) return 'a number is out of range';
  if (typeof value !== 'object' || value === null) return undefined;
  if (level > jsonDepthMax) return `it is nested deeper than ${jsonDepthMax} levels`;
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    const reason = refusalOf(each, level + 1);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** UTF-8 cannot hold half of a surrogate pair, so encoding would replace it. */
function checkSurrogates(json: string): BadRow | undefined {
  if (!/\\ud[89a-f]/i.test(json)) return undefined;
  const escapes = /\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f]..)|\\./gi;
  for (const [, half] of json.matchAll(escapes)) {
    if (half !== undefined) return new BadRow(`it has the unpaired surrogate ${half}`);
  }
  return undefined;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** The string, number or boolean at a name, or at a path such as `author.id`. */
export function scalarAt(object: JsonObject, json: string, path: string): string | undefined {
  const names = Object.hasOwn(object, path) ? [path] : path.split('.');
  let value: unknown = object;
  for (const name of names) {
    if (!isObject(value) || !Object.hasOwn(value, name)) return undefined;
    value = value[name];
  }
  if (typeof value === 'object') return undefined;
  if (typeof value !== 'number' || Number.isSafeInteger(value)) return String(value);
  return names.reduce((text, name) => membersOf(text).get(name)!, json);
}

/** Makes strings of the integers beyond 64 bits, which a document would round. */
export function quoteLongIntegers(json: string): string {
  if (!/[:,[\s-]\d{19}/.test(json)) return json;
  let isInString = false;
  return json.replace(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token === '"') isInString = !isInString;
    if (isInString || token.length < 20 || /[.e]/i.test(token)) return token;
    const fits = token.length === 20 && BigInt(token) >= -(2n ** 63n) && BigInt(token) < 2n ** 64n;
    return fits ? token : `"${token}"`;
  });
}
