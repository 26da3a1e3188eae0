// What commands do with whole values: comparing them, and removing them from their containers.

import { Buffer } from 'node:buffer';
import { jsonPrices } from '../../base/prices/types.js';
import { finish, type Work } from '../../base/work.js';
import type { Edit } from './document.js';
import type { JsonText } from './json-text.js';
import * as c from './text/characters.js';
import { Output } from './text/output.js';

/** The text of a value with the members of all objects sorted, which is equal for equal values. */
export function sortedText(text: JsonText, start: number): Buffer {
  return finish(sortText(text, start));
}

/** As `sortedText`, with pauses. */
export function* sortText(text: JsonText, start: number): Work<Buffer> {
  const output = new Output(text.budget);
  yield* writeSorted(output, text, start, text.endOf(start));
  return output.written;
}

function* writeSorted(output: Output, text: JsonText, start: number, end: number): Work {
  if (text.isPauseDue()) yield;
  const first = text.byteAt(start);
  const steps = text.comparisonSteps * (c.isOpening(first) ? jsonPrices.containerComparisons : 1);
  if (steps > 0) text.budget.spend(steps);
  if (!c.isOpening(first)) return text.writeTo(output, start, end);
  output.addByte(first);
  if (first === c.openBracket) {
    for (let from = text.firstChild(start); from >= 0;) {
      const to = text.endOf(from);
      if (from > start + 1) output.addByte(c.comma);
      yield* writeSorted(output, text, from, to);
      from = text.nextChild(to);
    }
  } else if (!text.isEmpty(start)) {
    const members = yield* sortedMembers(text, start);
    for (const member of members) {
      if (member !== members[0]) output.addByte(c.comma);
      text.writeTo(output, member.from, member.start);
      yield* writeSorted(output, text, member.start, member.to);
    }
  }
  output.addByte(text.byteAt(end - 1));
}

interface Member extends Child {
  /** One character for each byte, because strings are compared much faster than buffers. */
  readonly name: string;
  readonly start: number;
}

function* sortedMembers(text: JsonText, object: number): Work<Member[]> {
  const members: Member[] = [];
  for (let from = text.firstChild(object); from >= 0;) {
    const start = text.endOfName(from);
    const to = text.endOf(start);
    text.budget.spend(jsonPrices.sortedMember);
    text.budget.copy(0, 2);
    members.push({ name: text.slice(from, start).toString('latin1'), from, start, to });
    if (text.isPauseDue()) yield;
    from = text.nextChild(to);
  }
  return members.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** An element, or a member with its name. */
export interface Child {
  readonly from: number;
  readonly to: number;
}

/** The edits that remove children with their commas. None of them is within another one. */
export function removalsOf(text: JsonText, children: readonly Child[]): Edit[] {
  const edits: Edit[] = [];
  const sorted = children.toSorted((a, b) => a.from - b.from);
  for (let at = 0; at < sorted.length; at++) {
    let { from, to } = sorted[at]!;
    // Neighbours go together, so that each comma has one owner.
    while (sorted[at + 1]?.from === to + 1) to = sorted[++at]!.to;
    if (text.byteAt(to) === c.comma) to++;
    else if (text.byteAt(from - 1) === c.comma) from--;
    edits.push({ from, to, text: c.noBytes });
  }
  return edits;
}

export function insertion(at: number, ...parts: Uint8Array[]): Edit {
  return { from: at, to: at, text: Buffer.concat(parts) };
}

export const commaText = Buffer.from(',');
