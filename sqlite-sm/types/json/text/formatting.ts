// The white space that JSON.GET adds with INDENT, NEWLINE and SPACE.

import type { Buffer } from 'node:buffer';
import type { Budget } from '../../../base/budget.js';
import { jsonPrices } from '../../../base/prices/types.js';
import { colon, comma, endOfToken, isClosing, isOpening } from './characters.js';
import { Output } from './output.js';

export interface Format {
  indent: Buffer;
  newline: Buffer;
  space: Buffer;
}

/** `text` is canonical. */
export function formatted(
  text: Buffer,
  { indent, newline, space }: Format,
  budget: Budget,
): Buffer {
  const output = new Output(budget);
  let level = 0;
  const beginLine = (): void => {
    output.add(newline);
    if (indent.length === 0) return;
    budget.spend(2 * level);
    for (let left = level; left > 0; left--) output.add(indent);
  };
  for (let at = 0, end = 0; at < text.length; at = end) {
    end = endOfToken(text, at, text.length);
    budget.spend(jsonPrices.formattedToken + (end - at) / 8);
    const first = text[at]!;
    if (isClosing(first)) level--;
    if (isClosing(first) && !isOpening(text[at - 1]!)) beginLine();
    output.add(text.subarray(at, end));
    if (isOpening(first)) level++;
    if (first === comma || (isOpening(first) && !isClosing(text[end]!))) beginLine();
    if (text[end - 1] === colon) output.add(space);
  }
  return output.written;
}
