// JSON Merge Patch (RFC 7396), as edits of a document.

import type { Buffer } from 'node:buffer';
import { mapKeyOf } from '../../base/map-key.js';
import { jsonPrices } from '../../base/prices/types.js';
import type { Edit } from './document.js';
import type { JsonText } from './json-text.js';
import * as c from './text/characters.js';
import { Output } from './text/output.js';
import { type Child, removalsOf } from './values.js';

/** A patch with more members reads all names of its target once, instead of searching each. */
const searchedMax = 8;

/** Adds the edits that merge the value at `patchAt` into the one at `start`. */
export function merge(
  edits: Edit[],
  text: JsonText,
  start: number,
  patch: JsonText,
  patchAt: number,
): void {
  const output = new Output(text.budget);
  if (patch.kindAt(patchAt) !== 'object' || text.kindAt(start) !== 'object') {
    writeWithoutNulls(output, patch, patchAt);
    edits.push({ from: start, to: text.endOf(start), text: output.written });
    return;
  }
  const find = finderOf(text, start, patch.measure(patchAt).count);
  const removed: Child[] = [];
  patch.walk(patchAt, (nameAt, valueAt) => {
    const name = patch.slice(nameAt, valueAt);
    const from = find(name);
    const isNull = patch.kindAt(valueAt) === 'null';
    text.budget.spend(jsonPrices.mergedMember);
    text.budget.copy(0, 2);
    if (from >= 0 && isNull) removed.push({ from, to: text.endOf(from + name.length) });
    else if (from >= 0) merge(edits, text, from + name.length, patch, valueAt);
    else if (!isNull) {
      output.addByte(c.comma);
      output.add(name);
      writeWithoutNulls(output, patch, valueAt);
    }
    return true;
  });
  for (const edit of removalsOf(text, removed)) edits.push(edit);
  if (output.length === 0) return;
  const { count, closeAt } = text.measure(start);
  const added = output.written.subarray(count === removed.length ? 1 : 0);
  edits.push({ from: closeAt, to: closeAt, text: added });
}

/** Returns a function like `JsonText.findMember`, for so many searches. */
function finderOf(text: JsonText, object: number, count: number): (name: Buffer) => number {
  if (count <= searchedMax) return (name) => text.findMember(object, name);
  const positions = new Map<string, number>();
  text.walk(object, (from, start) => {
    text.budget.spend(jsonPrices.mergedMember);
    text.budget.copy(0);
    positions.set(mapKeyOf(text.slice(from, start)), from);
    return true;
  });
  return (name) => positions.get(mapKeyOf(name)) ?? -1;
}

/** As if it were merged into nothing. */
function writeWithoutNulls(output: Output, patch: JsonText, start: number): void {
  if (patch.kindAt(start) !== 'object') return patch.writeTo(output, start, patch.endOf(start));
  output.addByte(c.openBrace);
  const { length } = output;
  patch.walk(start, (from, valueAt) => {
    if (patch.kindAt(valueAt) === 'null') return true;
    if (output.length > length) output.addByte(c.comma);
    patch.writeTo(output, from, valueAt);
    writeWithoutNulls(output, patch, valueAt);
    return true;
  });
  output.addByte(c.closeBrace);
}
