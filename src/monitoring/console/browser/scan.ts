// Finds keys, and groups their names by prefix.

import type { Bytes } from './bytes.js';
import { type Command, type Connection, chunks, type Reply } from './connection.js';

export const pageSize = 50;
/** A search for rare keys shows what it has found after this time. */
const searchMs = 3000;
const countMax = 5000;
/** Names may have 64 KiB, so a scan asks for few at first, and ends when it holds this much. */
const scanBytesMax = 4 * 2 ** 20;
/** These two keep a request within the server's limit. */
export const keysPerRequest = 200;
const nameBytesMax = 4096;

/** Reads about `wanted` keys. `filter`: options of SCAN. `patience` multiplies the limits. */
export async function scanKeys(
  connection: Connection,
  cursor: string,
  filter: Command,
  wanted = pageSize,
  patience = 1,
) {
  const keys = new Set<Bytes>();
  const endMs = performance.now() + patience * searchMs;
  let count = Math.min(wanted, keysPerRequest);
  let bytesLeft = patience * scanBytesMax;
  do {
    const reply = await connection.call<[string, Bytes[]]>(
      'SCAN',
      cursor,
      'COUNT',
      count,
      ...filter,
    );
    cursor = reply[0];
    for (const key of reply[1]) keys.add(key);
    const bytes = reply[1].reduce((sum, { length }) => sum + length, 0);
    bytesLeft -= bytes;
    if (reply[1].length < wanted / 4 && bytes < scanBytesMax / 4) {
      count = Math.min(countMax, 2 * count);
    }
  } while (cursor !== '0' && keys.size < wanted && bytesLeft > 0 && performance.now() < endMs);
  const { compare } = new Intl.Collator('en', { numeric: true });
  return { keys: [...keys].sort(compare), next: cursor === '0' ? undefined : cursor };
}

/** The default of five samples is far off for a hash with a few long fields. */
export function memoryUsage(key: Bytes): Command {
  return ['MEMORY', 'USAGE', key, 'SAMPLES', 50];
}

/** The replies for each key to the commands. A list of words gets the key at its end. */
export async function askAbout(
  connection: Connection,
  keys: readonly Bytes[],
  commands: readonly (Command | typeof memoryUsage)[],
): Promise<Reply[][]> {
  const replies = new Map<Bytes, Reply[]>();
  for (const some of chunks(
    keys.filter((key) => key.length <= nameBytesMax),
    keysPerRequest,
  )) {
    const all = await connection.pipeline(
      some.flatMap((key) =>
        commands.map((each) => (typeof each === 'function' ? each(key) : [...each, key])),
      ),
    );
    for (const [at, own] of chunks(all, commands.length).entries()) replies.set(some[at]!, own);
  }
  return keys.map((key) => replies.get(key) ?? commands.map(() => new Error('name too long')));
}

/** The key up to its next separator after `start`, if it has one. */
export function prefixOf(key: Bytes, start: number): Bytes | undefined {
  const at = key.slice(start, nameBytesMax).search(/[:/]/);
  return at < 0 ? undefined : key.slice(0, start + at + 1);
}

export function patternOf(prefix: Bytes): Bytes {
  return `${prefix.replace(/[*?[\]\\]/g, '\\$&')}*`;
}

/** Other text is a prefix, in which brackets and question marks mean themselves. */
export function isPattern(search: Bytes): boolean {
  return search.includes('*');
}

/** What a person would type to find the keys with this prefix. */
export function searchFor(prefix: Bytes): Bytes {
  return isPattern(prefix) ? patternOf(prefix) : prefix;
}
