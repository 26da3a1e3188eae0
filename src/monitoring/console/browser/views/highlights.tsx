// Shows the matches in a field. The text is only split at a random tag, and never parsed as markup.

import { type Bytes, boundary, quoted, shown, toText } from '../bytes.js';

const lengthMax = 300;

/** For both ends of a match. Whoever stores a document cannot guess it. */
export function randomTag(): Bytes {
  return `[${crypto.getRandomValues(new BigUint64Array(1))[0]!.toString(36)}]`;
}

/** It has the same text as `data` gives for the stored value. */
export function highlighted(bytes: Bytes, tag: Bytes) {
  const pieces = bytes.split(tag);
  const whole = pieces.join('');
  const quote = shown(whole, lengthMax).startsWith('"') ? '"' : '';
  let left = boundary(whole, lengthMax);
  const ellipsis = left < whole.length ? '…' : '';
  const parts = pieces.flatMap((piece, at) => {
    const head = piece.slice(0, left);
    if (head === '') return [];
    left -= head.length;
    const text = (!quote && toText(head)) || quoted(head).slice(1, -1);
    return [at % 2 === 1 ? <mark>{text}</mark> : text];
  });
  return <span class="data">{[quote, ...parts, quote, ellipsis]}</span>;
}
