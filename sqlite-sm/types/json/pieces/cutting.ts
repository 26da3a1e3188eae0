// Cuts canonical text into pieces. The cuts are state, so these rules and sizes only change with an
// apply version.
//
// A long string is a piece of its own, so that a change next to it does not copy it. So is a long
// run of floats that take less memory than their text.

import type { Buffer } from 'node:buffer';
import { comma, endOfToken, nine } from '../text/characters.js';
import { floatBytes, isFloat } from './piece.js';

const pieceBytes = 2048;
/** A piece is not cut before it has grown to this size. */
export const pieceBytesMax = 2 * pieceBytes;
/** A smaller piece is joined with the next one. */
export const pieceBytesMin = pieceBytes / 4;
/** With one more float, a run still fits into a piece. */
const runBytesMax = pieceBytesMax - 32;

/** Returns views of the text. */
export function cut(text: Buffer): Buffer[] {
  const { length } = text;
  if (length <= pieceBytesMax) return length === 0 ? [] : [text];
  const texts: Buffer[] = [];
  let start = 0;
  const cutAt = (at: number): void => {
    if (at > start) texts.push(text.subarray(start, at));
    start = at;
  };
  let runEnd = 0;
  for (let at = 0; at < length;) {
    const run = at < runEnd ? undefined : runAt(text, at);
    runEnd = run?.end ?? runEnd;
    const isRun =
      run !== undefined && run.end - at >= Math.max(pieceBytesMin, floatBytes * run.count + 1);
    const end = isRun ? run.end : endOfToken(text, at, length);
    const isOwnPiece = isRun || end - at >= pieceBytes;
    if (isOwnPiece) cutAt(at);
    if (isOwnPiece || end - start >= pieceBytes) cutAt(end);
    at = end;
  }
  cutAt(length);
  return texts;
}

/** The floats that begin here, each with a comma after it. */
function runAt(text: Buffer, start: number): { end: number; count: number } | undefined {
  let end = start;
  let count = 0;
  for (; end - start < runBytesMax && text[end]! <= nine && text[end]! > comma; count++) {
    const tokenEnd = endOfToken(text, end, text.length);
    if (!isFloat(text, end, tokenEnd) || text[tokenEnd] !== comma) break;
    end = tokenEnd + 1;
  }
  return count === 0 ? undefined : { end, count };
}
