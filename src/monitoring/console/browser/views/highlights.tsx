// Shows the matches in a field. The text is only split at a random tag, and never parsed as markup.

import { type Bytes, boundary, quoted, toText } from '../bytes.js';

const lengthMax = 300;
/** How much of a long text is shown before its first match. */
const leadMax = 60;

/** For both ends of a match. Whoever stores a document cannot guess it. */
export function randomTag(): Bytes {
  return `[${crypto.getRandomValues(new BigUint64Array(1))[0]!.toString(36)}]`;
}

/** The value on one line. Of a long one, the passage around its first match. */
export function summary(bytes: Bytes, tag: Bytes) {
  const pieces = bytes.replace(/[ \t\r\n]+/g, ' ').split(tag);
  const lead = pieces[0]!;
  const isLong = pieces.reduce((sum, { length }) => sum + length, 0) > lengthMax;
  const skips = isLong && pieces.length > 1 && lead.length > lengthMax / 2;
  if (skips) pieces[0] = lead.slice(boundary(lead, lead.length - leadMax)).replace(/^[^ ]* /, '');
  const whole = pieces.join('');
  let left = boundary(whole, lengthMax);
  const quote = toText(whole.slice(0, left)) === undefined ? '"' : '';
  const ellipsis = left < whole.length ? '…' : '';
  const parts = pieces.flatMap((piece, at) => {
    const head = piece.slice(0, left);
    if (head === '') return [];
    left -= head.length;
    const text = (!quote && toText(head)) || quoted(head).slice(1, -1);
    return [at % 2 === 1 ? <mark>{text}</mark> : text];
  });
  return [skips && '…', quote, ...parts, quote, ellipsis];
}
