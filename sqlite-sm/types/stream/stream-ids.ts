// Ids of the entries of streams: a time in milliseconds and a sequence number, both unsigned and of
// 64 bits.
//
// An id is kept as text that sorts as ids do: a letter before each number says how many digits it
// has. `1526919030474-0` is `m1526919030474-a0`.

import { Buffer } from 'node:buffer';

/** As above, to be compared with `<` and `===`. */
export type StreamId = string;

const unsignedMax = 2n ** 64n - 1n;
const lastSequenceText = String(unsignedMax);
/** The next character is `a`, which stands for one digit. */
const codeBeforeLetters = 0x60;
/** Redis takes longer texts as invalid. */
const textLengthMax = 127;

/** Numbers with so many digits are never too high, and usual ids have no longer ones. */
const usualDigitsMax = 18;
const exactDigits = 15;
/** Used again for each. */
const usualId = Buffer.alloc(2 * usualDigitsMax + 3);
const dash = 0x2d;
const zero = 0x30;
const nine = 0x39;

export const idMin = makeId(0, 0);
export const idMax = makeId(unsignedMax, unsignedMax);

export function makeId(
  time: number | bigint | string,
  sequence: number | bigint | string,
): StreamId {
  return `${withLetter(String(time))}-${withLetter(String(sequence))}`;
}

function withLetter(digits: string): string {
  return String.fromCharCode(codeBeforeLetters + digits.length) + digits;
}

/** As clients write it. */
export function formatId(id: StreamId): string {
  const [time, sequence] = digitsOf(id);
  return `${time}-${sequence}`;
}

function digitsOf(id: StreamId): readonly [time: string, sequence: string] {
  const dashAt = id.indexOf('-');
  return [id.slice(1, dashAt), id.slice(dashAt + 2)];
}

/**
 * `time-sequence`, or the time alone: then the sequence is `missing`. Undefined for anything else.
 */
export function parseId(text: Uint8Array, missing: number | bigint = 0): StreamId | undefined {
  const usual = parseUsual(text);
  if (usual !== undefined) return usual;
  if (text.length > textLengthMax || text[0]! > nine) return undefined;
  const characters = String.fromCharCode(...text);
  const dashAt = characters.indexOf('-');
  const time = parseUnsigned(dashAt < 0 ? characters : characters.slice(0, dashAt));
  const sequence = dashAt < 0 ? String(missing) : parseUnsigned(characters.slice(dashAt + 1));
  return time === undefined || sequence === undefined ? undefined : makeId(time, sequence);
}

/** `time-sequence` as it is mostly written. */
function parseUsual(text: Uint8Array): StreamId | undefined {
  let dashAt = 0;
  while (dashAt <= usualDigitsMax && text[dashAt] !== dash) dashAt++;
  if (dashAt >= text.length || !takeNumber(text, 0, dashAt, 0)) return undefined;
  if (!takeNumber(text, dashAt + 1, text.length, dashAt + 2)) return undefined;
  usualId[dashAt + 1] = dash;
  return usualId.toString('latin1', 0, text.length + 2);
}

/**
 * Writes the number with its letter into `usualId`. Returns false when the number is not a usual
 * one.
 */
function takeNumber(text: Uint8Array, start: number, end: number, target: number): boolean {
  const length = end - start;
  if (length < 1 || length > usualDigitsMax || (length > 1 && text[start] === zero)) return false;
  usualId[target] = codeBeforeLetters + length;
  for (let i = 0; i < length; i++) {
    const digit = text[start + i] as number;
    if (digit < zero || digit > nine) return false;
    usualId[target + 1 + i] = digit;
  }
  return true;
}

/** Its digits, without leading zeros. */
function parseUnsigned(text: string): string | undefined {
  if (/^(?:0|[1-9]\d{0,18})$/.test(text)) return text;
  // C's `strtoull` also takes blanks, a plus sign and leading zeros.
  if (!/^[\t-\r ]*\+?\d+$/.test(text)) return undefined;
  const value = BigInt(text.trim().replace('+', ''));
  return value > unsignedMax ? undefined : String(value);
}

/** Undefined after the last possible id. */
export function idAfter(id: StreamId): StreamId | undefined {
  const lastDigit = id.charCodeAt(id.length - 1);
  // Nine times in ten, only the last digit changes.
  if (lastDigit < nine && !id.endsWith(lastSequenceText)) {
    return id.slice(0, -1) + String.fromCharCode(lastDigit + 1);
  }
  const [time, sequence] = digitsOf(id);
  if (sequence.length <= exactDigits) return makeId(time, Number(sequence) + 1);
  if (BigInt(sequence) < unsignedMax) return makeId(time, BigInt(sequence) + 1n);
  return BigInt(time) < unsignedMax ? makeId(BigInt(time) + 1n, 0) : undefined;
}

/** Undefined before the first possible id. */
export function idBefore(id: StreamId): StreamId | undefined {
  const [time, sequence] = digitsOf(id);
  if (sequence !== '0') return makeId(time, BigInt(sequence) - 1n);
  return time === '0' ? undefined : makeId(BigInt(time) - 1n, unsignedMax);
}

/** The first id of the time that `nextId` got last. All commands of a log entry have one time. */
let present = { ms: 0, id: idMin };

/** The id that an entry gets at this time, behind `last`; undefined when there is none left. */
export function nextId(last: StreamId, nowMs: number): StreamId | undefined {
  if (nowMs !== present.ms) present = { ms: nowMs, id: makeId(nowMs, 0) };
  return present.id > last ? present.id : idAfter(last);
}

/** The same for a time that the client gives, as an id without sequence number. */
export function nextIdOf(time: StreamId, last: StreamId): StreamId | undefined {
  const next = digitsOf(last)[0] === digitsOf(time)[0] ? idAfter(last) : time;
  return next !== undefined && digitsOf(next)[0] === digitsOf(time)[0] ? next : undefined;
}

/** The sequence number of an id that has only a time and ends a range. */
export const lastSequence = unsignedMax;
