// The commands of a load, with a row for each, and their bytes.
//
// A request is copied from a template, and the numbers of its keys are written over it, so nothing
// is encoded while the load runs. When values have different sizes, there are templates of many
// sizes.

import { createHash } from 'node:crypto';
import { encodeReply } from '../../resp/internal.js';

interface Row {
  /** `#` is the number of a key, chosen separately for each `#`, and `@` is a value. */
  readonly words: string;
  /** For key distributions that tell reads from writes. */
  readonly isWrite?: true;
}

const keysAtOnce = 10;

/** Keys have the same names as those of redis-benchmark. */
const rows = {
  get: { words: 'GET key:#' },
  set: { words: 'SET key:# @', isWrite: true },
  setex: { words: 'SETEX key:# 3600 @', isWrite: true },
  incr: { words: 'INCR counter:#', isWrite: true },
  del: { words: 'DEL key:#', isWrite: true },
  exists: { words: 'EXISTS key:#' },
  expire: { words: 'EXPIRE key:# 3600', isWrite: true },
  ttl: { words: 'TTL key:#' },
  strlen: { words: 'STRLEN key:#' },
  mget: { words: `MGET${' key:#'.repeat(keysAtOnce)}` },
  mset: { words: `MSET${' key:# @'.repeat(keysAtOnce)}`, isWrite: true },
  ping: { words: 'PING' },
} as const satisfies Readonly<Record<string, Row>>;

export type CommandName = keyof typeof rows;
export const commandNames = Object.keys(rows) as readonly CommandName[];

export interface Template {
  readonly bytes: Uint8Array;
  /** Where the digits of keys' numbers begin. */
  readonly numbersAt: readonly number[];
}

export interface Command {
  readonly name: CommandName;
  readonly isWrite: boolean;
  /** The name of the first key up to its number. Undefined when the command has no key. */
  readonly keyPrefix: string | undefined;
  /** Chosen from at random. */
  readonly templates: readonly Template[];
}

export interface ValueSize {
  readonly leastBytes: number;
  readonly mostBytes: number;
}

/** The number of sizes for a range of sizes, evenly spread. */
const sizesMost = 64;
/** Total size of the templates of a command. When they are large, there are fewer sizes. */
const templateBytesMax = 64 * 1024 * 1024;
export const digits = 12;
const numberMark = '#'.repeat(digits);

/** Several keys may be in different slots, which a cluster refuses. */
export function hasSeveralKeys(name: CommandName): boolean {
  return rows[name].words.split('#').length > 2;
}

export function makeCommand(name: CommandName, size: ValueSize): Command {
  const row: Row = rows[name];
  return {
    name,
    isWrite: row.isWrite === true,
    keyPrefix: /(\S+:)#/.exec(row.words)?.[1],
    templates: sizesOf(row, size).map((bytes) => makeTemplate(row, bytes)),
  };
}

function sizesOf({ words }: Row, { leastBytes, mostBytes }: ValueSize): number[] {
  const values = words.split('@').length - 1;
  if (values === 0) return [0];
  const fitting = Math.floor(templateBytesMax / (values * Math.max(1, mostBytes)));
  const count = Math.max(1, Math.min(sizesMost, mostBytes - leastBytes + 1, fitting));
  if (count === 1) return [mostBytes];
  return Array.from({ length: count }, (_, at) =>
    Math.round(leastBytes + (at * (mostBytes - leastBytes)) / (count - 1)),
  );
}

function makeTemplate({ words }: Row, valueBytes: number): Template {
  // Random characters, which a server cannot compress. None of them marks a number.
  const noise = createHash('shake128', { outputLength: valueBytes }).digest('base64url');
  const value = noise.slice(0, valueBytes);
  const args = words
    .split(' ')
    .map((word) => (word === '@' ? value : word.replace('#', numberMark)));
  // A request is an array of bulk strings, which is encoded like a reply of that form.
  const bytes = Buffer.from(encodeReply(args, 2));
  const numbersAt: number[] = [];
  let at = bytes.indexOf(numberMark);
  while (at >= 0) {
    numbersAt.push(at);
    at = bytes.indexOf(numberMark, at + digits);
  }
  return { bytes, numbersAt };
}
