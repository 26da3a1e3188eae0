import type { Bytes } from '../base/bytes.js';
import { lowerCase } from './case.js';
import { cut } from './utf8.js';

/** How a TAG field divides and compares its values. */
export interface TagOptions {
  /** One character. Empty: a value is one tag. */
  readonly separator: Bytes;
  readonly isCaseSensitive?: true;
  readonly indexesEmpty?: true;
}

/**
 * The longest tag that a query can name. A longer tag of a document is cut a little behind that, so
 * that it equals none of them.
 */
export const tagBytesMax = 4096;
const keptBytesMax = tagBytesMax + 4;
/** Lower case can have a third of the bytes. */
const foldedBytesMax = 3 * keptBytesMax + 3;

const spaces = /[\t-\r ]*/y;
/** By separator: a run of it and of spaces. */
const gaps = new Map<Bytes, RegExp>();

/** The tags of a value, in the form in which they are indexed. They may repeat. */
export function* tagsOf(value: Bytes, field: TagOptions): Iterable<Bytes> {
  const { separator } = field;
  const gap = field.indexesEmpty ? undefined : gapOf(separator);
  for (let start = 0; start <= value.length;) {
    if (gap !== undefined) start = endOf(gap, value, start);
    const found = separator === '' ? -1 : value.indexOf(separator, start);
    const end = found < 0 ? value.length : found;
    if (end > start || field.indexesEmpty) yield normalTag(value.slice(start, end), field);
    start = end + 1;
  }
}

/** The form in which one tag is indexed. */
export function normalTag(tag: Bytes, field: TagOptions): Bytes {
  const start = isSpace(tag.charCodeAt(0)) ? endOf(spaces, tag, 0) : 0;
  const head = cut(tag.slice(start), foldedBytesMax);
  const isWhole = start + head.length === tag.length;
  let end = head.length;
  if (isWhole || endOf(spaces, tag, start + end) === tag.length) {
    while (end > 0 && isSpace(head.charCodeAt(end - 1))) end--;
  }
  return cut(foldTag(head.slice(0, end), field), keptBytesMax);
}

/** In lower case, unless the field is case-sensitive. */
export function foldTag(tag: Bytes, field: TagOptions): Bytes {
  return field.isCaseSensitive ? tag : lowerCase(tag);
}

export function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}

function gapOf(separator: Bytes): RegExp {
  if (separator === '') return spaces;
  let gap = gaps.get(separator);
  if (gap === undefined) {
    gap = new RegExp(`[\\t-\\r \\x${separator.charCodeAt(0).toString(16).padStart(2, '0')}]*`, 'y');
    gaps.set(separator, gap);
  }
  return gap;
}

/** A regular expression passes over megabytes faster than a loop. */
function endOf(run: RegExp, text: Bytes, start: number): number {
  run.lastIndex = start;
  run.test(text);
  return run.lastIndex;
}
