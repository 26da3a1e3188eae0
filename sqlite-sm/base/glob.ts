// Redis' glob patterns over bytes: `*`, `?`, `[abc]`, `[a-z]`, `[^a]` and `\` before a literal.
//
// The obvious recursive method tries every rest of the string after a star, which takes exponential
// time for patterns like `a*a*a*a*b`, and patterns come from clients. But only the last star ever
// needs to be retried: whatever an earlier star matched less, the last one could have matched more.
// So one position to return to is enough, and the time is at most pattern times string.
//
// Malformed patterns match as in Redis: a class that is not closed ends with the pattern, a
// trailing `\` stands for itself, and the ends of a range may be swapped. An empty string is
// matched by the empty pattern only, not by stars; commands treat the pattern `*` as no pattern.

const star = 0x2a;
const questionMark = 0x3f;
const openingBracket = 0x5b;
const closingBracket = 0x5d;
const caret = 0x5e;
const backslash = 0x5c;
const hyphen = 0x2d;

/** The pattern `*`, which matches everything, including the empty string. */
export function isMatchAll(pattern: Uint8Array): boolean {
  return pattern.length === 1 && pattern[0] === star;
}

/**
 * Whether the pattern describes the whole string. Case matters. `stepsMax`: it does not match if
 * more bytes of the pattern than these have to be compared in vain.
 */
export function matchesGlob(
  pattern: Uint8Array,
  text: Uint8Array,
  stepsMax = Number.POSITIVE_INFINITY,
): boolean {
  if (text.length === 0) return pattern.length === 0;
  let p = 0;
  let t = 0;
  /** The position after the last star, and the first byte that it has not matched yet. */
  let retryPattern = -1;
  let retryText = 0;
  let steps = 0;
  while (t < text.length) {
    if (pattern[p] === star) {
      p++;
      if (p === pattern.length) return true;
      retryPattern = p;
      retryText = t;
      continue;
    }
    const next = p < pattern.length ? matchOne(pattern, p, text[t] as number) : -1;
    if (next >= 0) {
      p = next;
      t++;
    } else if (retryPattern >= 0) {
      steps += elementEnd(pattern, p) - retryPattern;
      if (steps > stepsMax) return false;
      retryText++;
      p = retryPattern;
      t = retryText;
    } else {
      return false;
    }
  }
  while (pattern[p] === star) p++;
  return p === pattern.length;
}

const stepsOfSlice = 50_000;

/** As `matchesGlob`, for a long text. Yields the number of its steps from time to time. */
export function* matchGlobInSlices(
  pattern: Uint8Array,
  text: Uint8Array,
): Generator<number, boolean> {
  if (text.length === 0) return pattern.length === 0;
  let [p, t, retryPattern, retryText, steps] = [0, 0, -1, 0, 0];
  while (t < text.length) {
    if (steps >= stepsOfSlice) {
      yield steps;
      steps = 0;
    }
    if (pattern[p] === star) {
      retryPattern = ++p;
      retryText = t;
      if (p === pattern.length) return true;
      continue;
    }
    steps += pattern[p] === openingBracket ? readClass(pattern, p + 1) - p : 1;
    const next = p < pattern.length ? matchOne(pattern, p, text[t] as number) : -1;
    if (next < 0 && retryPattern < 0) return false;
    p = next < 0 ? retryPattern : next;
    t = next < 0 ? ++retryText : t + 1;
  }
  while (pattern[p] === star) p++;
  return p === pattern.length;
}

/**
 * For many short texts. The pattern is read only once, so the time of a match does not depend on
 * its length. No text may be empty, or longer than `textBytesMax`.
 */
export function compileGlob(pattern: Uint8Array, textBytesMax: number): (text: string) => boolean {
  /** For each part between stars: the bytes that each of its elements matches. */
  const parts: Uint8Array[][] = [[]];
  for (let p = 0, count = 0; p < pattern.length;) {
    if (pattern[p] === star) {
      while (pattern[p] === star) p++;
      parts.push([]);
      continue;
    }
    if (++count > textBytesMax) return () => false;
    const members = new Uint8Array(256);
    const first = pattern[p++]!;
    if (first === questionMark) members.fill(1);
    else if (first === openingBracket) p = readClass(pattern, p, members);
    else members[first === backslash && p < pattern.length ? pattern[p++]! : first] = 1;
    parts.at(-1)!.push(members);
  }
  return (text) => {
    let end = 0;
    return parts.every((part, index) => {
      const latest = text.length - part.length;
      const earliest = index === parts.length - 1 ? Math.max(end, latest) : end;
      for (let at = earliest; at <= latest && (index > 0 || at === 0); at++) {
        end = at + part.length;
        if (part.every((members, offset) => members[text.charCodeAt(at + offset)])) return true;
      }
      return false;
    });
  };
}

/** `p` is after the opening bracket. Marks the bytes of the class, and returns its end. */
function readClass(pattern: Uint8Array, p: number, members?: Uint8Array): number {
  const mark = pattern[p] === caret ? 0 : 1;
  members?.fill(1 - mark);
  for (p += 1 - mark; p < pattern.length && pattern[p] !== closingBracket; p++) {
    if (pattern[p] === backslash && p + 1 < pattern.length) p++;
    else if (pattern[p + 1] === hyphen && p + 2 < pattern.length) {
      const [from, to] = [pattern[p]!, pattern[p + 2]!];
      members?.fill(mark, Math.min(from, to), Math.max(from, to) + 1);
      p += 2;
    }
    if (members !== undefined) members[pattern[p]!] = mark;
  }
  return Math.min(p + 1, pattern.length);
}

/** An estimate that ignores escapes. It is part of the result of a match with `stepsMax`. */
function elementEnd(pattern: Uint8Array, p: number): number {
  if (pattern[p] !== openingBracket) return p + 1;
  const end = pattern.indexOf(closingBracket, p);
  return end < 0 ? pattern.length : end + 1;
}

/** Matches one byte with the element at `p`; returns where the next element is, or -1. */
function matchOne(pattern: Uint8Array, p: number, byte: number): number {
  switch (pattern[p]) {
    case questionMark:
      return p + 1;
    case openingBracket:
      return matchClass(pattern, p + 1, byte);
    case backslash: {
      const literal = p + 1 < pattern.length ? p + 1 : p;
      return pattern[literal] === byte ? literal + 1 : -1;
    }
    default:
      return pattern[p] === byte ? p + 1 : -1;
  }
}

/** `p` is after the opening bracket. */
function matchClass(pattern: Uint8Array, p: number, byte: number): number {
  const isNegated = pattern[p] === caret;
  if (isNegated) p++;
  let isMember = false;
  while (p < pattern.length && pattern[p] !== closingBracket) {
    if (pattern[p] === backslash && p + 1 < pattern.length) {
      p++;
      if (pattern[p] === byte) isMember = true;
      p++;
    } else if (pattern[p + 1] === hyphen && p + 2 < pattern.length) {
      const low = Math.min(pattern[p] as number, pattern[p + 2] as number);
      const high = Math.max(pattern[p] as number, pattern[p + 2] as number);
      if (byte >= low && byte <= high) isMember = true;
      p += 3;
    } else {
      if (pattern[p] === byte) isMember = true;
      p++;
    }
  }
  if (isMember === isNegated) return -1;
  // After the closing bracket, or at the end of a class that was never closed.
  return Math.min(p + 1, pattern.length);
}
