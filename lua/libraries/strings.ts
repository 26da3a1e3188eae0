// https://www.lua.org/manual/5.1/manual.html#5.4

import { Buffer } from 'node:buffer';
import { ArgumentError, CallError } from '../errors.js';
import { formatInteger, formatNumber, formatText, quote, readSpecification } from '../format.js';
import type { Heap } from '../heap.js';
import { type Machine, Native } from '../machine.js';
import { index, toText } from '../operations.js';
import { Matcher } from '../patterns.js';
import { prices } from '../prices.js';
import { LuaTable } from '../table.js';
import { partOf } from '../text.js';
import { isTrue, typeNameOf, type Value } from '../values.js';
import {
  type Arguments,
  checkFunction,
  checkInt,
  checkInteger,
  checkNumber,
  checkText,
  optional,
} from './arguments.js';
import { libraryHeap, makeLibrary } from './library.js';

/** A position from the end becomes one from the beginning; 0 when it is before that. */
function positionIn(text: string, position: number): number {
  return Math.max(0, position < 0 ? position + text.length + 1 : position);
}

/** Counts the memory and the steps for a new string, and returns it. */
function newText({ heap }: Machine, text: string): string {
  heap.allocate(24 + text.length);
  heap.spend(4 + (text.length >> 4));
  return text;
}

function byte({ heap }: Machine, args: Arguments): Value[] {
  const text = checkText(heap, args, 1);
  const first = positionIn(text, optional(args, 2, checkInteger, 1));
  const last = Math.min(positionIn(text, optional(args, 3, checkInteger, first)), text.length);
  const start = Math.max(first, 1);
  if (start > last) return [];
  checkResultCount(last - start + 1, 'stack overflow (string slice too long)');
  heap.spend(last - start);
  return Array.from({ length: last - start + 1 }, (_, at) => text.charCodeAt(start - 1 + at));
}

const resultsMax = 8000;

/** Lua's stack has room for so many. */
export function checkResultCount(count: number, message: string): void {
  if (count >= resultsMax) throw new CallError(message);
}

function char(machine: Machine, args: Arguments): Value {
  const codes = args.map((_, at) => {
    const code = checkInt(args, at + 1);
    if (code < 0 || code > 255) throw new ArgumentError(at + 1, 'invalid value');
    return code;
  });
  return newText(machine, codes.map((code) => String.fromCharCode(code)).join(''));
}

function sub({ heap }: Machine, args: Arguments): Value {
  const text = checkText(heap, args, 1);
  const start = Math.max(1, positionIn(text, checkInteger(args, 2)));
  const end = Math.min(text.length, positionIn(text, optional(args, 3, checkInteger, -1)));
  return start > end ? '' : partOf(heap, text, start - 1, end);
}

function rep({ heap }: Machine, args: Arguments): Value {
  const text = checkText(heap, args, 1);
  const count = Math.max(0, checkInt(args, 2));
  heap.allocate(24 + text.length * count);
  return text.repeat(count);
}

/** The letters from `first` on, `A` or `a`, in the other case. Others, as in `ä`, stay. */
function withCase(text: string, first: 'A' | 'a'): string {
  const bytes = Buffer.from(text, 'latin1');
  const start = first.charCodeAt(0);
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte >= start && byte < start + 26) bytes[at] = byte ^ 32;
  }
  return bytes.toString('latin1');
}

// ------------------------------------------------------------------------------ patterns

const specials = /[\^$*+?.([%-]/;

const headLength = 200;

/** V8 may compare a long pattern at each position, so each place that could fit is counted. */
function plainIndexIn(heap: Heap, text: string, pattern: string, start: number): number {
  if (pattern.length <= headLength) return text.indexOf(pattern, start);
  const head = pattern.slice(0, headLength);
  for (let at = text.indexOf(head, start); at >= 0; at = text.indexOf(head, at + 1)) {
    heap.spend(20 + (pattern.length >> 4));
    if (text.startsWith(pattern, at)) return at;
  }
  return -1;
}

function search(machine: Machine, args: Arguments, isFind: boolean): Value | Value[] {
  const { heap } = machine;
  const text = checkText(heap, args, 1);
  const pattern = checkText(heap, args, 2);
  const from = Math.max(0, positionIn(text, optional(args, 3, checkInteger, 1)) - 1);
  const start = Math.min(from, text.length);
  heap.spend(pattern.length >> 4);
  const [visible = ''] = pattern.split('\0', 1);
  if (isFind && (isTrue(args[3]) || !specials.test(visible))) {
    const at = plainIndexIn(heap, text, pattern, start);
    heap.spend(((at < 0 ? text.length : at) - start) >> 4);
    return at < 0 ? undefined : [at + 1, at + pattern.length];
  }
  const matcher = new Matcher(heap, text, pattern);
  for (let at = start; at <= text.length; at++) {
    const end = matcher.matchAt(at);
    if (end >= 0) {
      if (!isFind) return matcher.capturesOf(at, end);
      const captures = matcher.captureCount === 0 ? [] : matcher.capturesOf(at, end);
      return [at + 1, end, ...captures];
    }
    if (matcher.isAnchored) break;
  }
  return undefined;
}

function gmatch({ heap }: Machine, args: Arguments): Value {
  const text = checkText(heap, args, 1);
  // Here `^` stands for itself.
  const matcher = new Matcher(heap, text, checkText(heap, args, 2), false);
  let next = 0;
  return new Native(() => {
    for (let at = next; at <= text.length; at++) {
      const end = matcher.matchAt(at);
      if (end < 0) continue;
      next = end === at ? end + 1 : end;
      return matcher.capturesOf(at, end);
    }
    next = text.length + 1;
    return undefined;
  }, text);
}

type Replacement = (matcher: Matcher, start: number, end: number) => Value;

const piecesMax = 4096;

function gsub(machine: Machine, args: Arguments): Value[] {
  const { heap } = machine;
  const text = checkText(heap, args, 1);
  const matcher = new Matcher(heap, text, checkText(heap, args, 2));
  const replace = replacementOf(machine, args);
  const most = optional(args, 4, checkInt, text.length + 1);
  let result = '';
  /**
   * Pieces that are not joined to the result yet. Without joining, each would stay an object of its
   * own for as long as the result lives.
   */
  let pieces: string[] = [];
  /** Up to here, the text is in the result. */
  let copied = 0;
  let count = 0;
  for (let at = 0; count < most && at <= text.length;) {
    const end = matcher.matchAt(at);
    if (end >= 0) {
      count++;
      const value = replace(matcher, at, end);
      const added = isTrue(value) ? toText(heap, value) : text.slice(at, end);
      if (added === undefined) {
        throw new CallError(`invalid replacement value (a ${typeNameOf(value)})`);
      }
      heap.allocate(added.length);
      pieces.push(text.slice(copied, at), added);
      if (pieces.length >= piecesMax) {
        result += pieces.join('');
        pieces = [];
      }
      copied = end;
    }
    at = end > at ? end : at + 1;
    if (matcher.isAnchored) break;
  }
  return [newText(machine, result + pieces.join('') + text.slice(copied)), count];
}

function replacementOf(machine: Machine, args: Arguments): Replacement {
  const given = args[2];
  const template = toText(machine.heap, given);
  if (template !== undefined) return fillTemplate(machine, template);
  if (given instanceof LuaTable) {
    return (matcher, start, end) => index(machine, given, matcher.capture(0, start, end));
  }
  if (typeNameOf(given) !== 'function') {
    throw new ArgumentError(3, 'string/function/table expected');
  }
  return (matcher, start, end) => machine.call(given, matcher.capturesOf(start, end))[0];
}

/** `%1` is a capture, `%0` the whole match, and any other character behind `%` itself. */
function fillTemplate({ heap }: Machine, template: string): Replacement {
  heap.spend(template.length >> 4);
  if (!template.includes('%')) return () => template;
  return (matcher, start, end) => {
    heap.spend(4 * template.length);
    return template.replace(/%([\s\S]?)/g, (_, character: string) => {
      if (!/\d/.test(character)) return character;
      if (character === '0') return matcher.textOf(start, end);
      return toText(heap, matcher.capture(Number(character) - 1, start, end)) ?? '';
    });
  };
}

// ------------------------------------------------------------------------------ format

function format(machine: Machine, args: Arguments): Value {
  const template = checkText(machine.heap, args, 1);
  let result = '';
  let position = 1;
  let at = 0;
  for (;;) {
    const percent = template.indexOf('%', at);
    if (percent < 0) return newText(machine, result + template.slice(at));
    result += template.slice(at, percent);
    if (template[percent + 1] === '%') {
      result += '%';
      at = percent + 2;
      continue;
    }
    position++;
    if (position > args.length) throw new ArgumentError(position, 'no value');
    const { specification, end } = readSpecification(template, percent + 1);
    machine.heap.spend(prices.format);
    const item = formatItem(machine, args, position, specification);
    machine.heap.allocate(item.length);
    result += item;
    at = end;
  }
}

function formatItem(
  { heap }: Machine,
  args: Arguments,
  position: number,
  specification: ReturnType<typeof readSpecification>['specification'],
): string {
  const { conversion, precision } = specification;
  switch (conversion) {
    case 'c':
      return formatText(String.fromCharCode(checkNumber(args, position) & 255), {
        ...specification,
        precision: undefined,
      });
    case 'd':
    case 'i':
    case 'o':
    case 'u':
    case 'x':
    case 'X':
      return formatInteger(checkNumber(args, position), specification);
    case 'e':
    case 'E':
    case 'f':
    case 'g':
    case 'G':
      heap.spend(prices.fraction);
      return formatNumber(checkNumber(args, position), specification);
    case 'q': {
      const text = checkText(heap, args, position);
      heap.spend(4 * text.length);
      return quote(text);
    }
    case 's': {
      const text = checkText(heap, args, position);
      heap.spend(text.length >> 4);
      if (precision === undefined && text.length >= 100) return text;
      const [visible = ''] = text.split('\0', 1);
      return formatText(visible, specification);
    }
    default:
      throw new CallError(`invalid option '%${conversion}' to 'format'`);
  }
}

export const stringLibrary = makeLibrary({
  byte,
  char,
  dump: (_, args) => {
    checkFunction(args, 1);
    throw new CallError('unable to dump given function');
  },
  find: (machine, args) => search(machine, args, true),
  format,
  gfind: gmatch,
  gmatch,
  gsub,
  len: ({ heap }, args) => checkText(heap, args, 1).length,
  lower: (machine, args) => newText(machine, withCase(checkText(machine.heap, args, 1), 'A')),
  match: (machine, args) => search(machine, args, false),
  rep,
  reverse: (machine, args) =>
    newText(
      machine,
      Buffer.from(checkText(machine.heap, args, 1), 'latin1')
        .reverse()
        .toString('latin1'),
    ),
  sub,
  upper: (machine, args) => newText(machine, withCase(checkText(machine.heap, args, 1), 'a')),
});

/** `text:upper()` is `string.upper(text)`. */
export const stringMetatable = new LuaTable(libraryHeap, 0, 1);
stringMetatable.set('__index', stringLibrary);
stringMetatable.isReadonly = true;
