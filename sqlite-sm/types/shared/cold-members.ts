// Predicts which cold elements of a large hash, set or sorted set a command will read, so that they
// are fetched before it runs. A wrong prediction costs a needless fetch or a blocking read, and
// changes no result.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';
import { parseInteger } from '../../base/integers.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { PagedElements } from '../../keyspace/containers/paged/paged-elements.js';

/** These walk through all elements of the key at this position, or of all keys from there on. */
const walkingOne = positions({ 'dump hgetall hkeys hvals smembers sort sort_ro': 1 });
const walkingAll = positions({ sunion: 1, 'sunioncard sunionstore zunion': 2, zunionstore: 3 });
/** So many elements, or so many bytes, are read in order in the time of one scattered read. */
export const inOneRead = { count: 16, bytes: 8192 };
/** Reads that cannot be fetched in advance, such as those of random members, do not overlap. */
export const blockingWeight = 16;

function positions(byNames: Record<string, number>): Map<string, number> {
  return new Map(
    Object.entries(byNames).flatMap(([names, at]) => names.split(' ').map((name) => [name, at])),
  );
}

function isWalked(command: string, args: readonly Buffer[], key: Buffer): boolean {
  const at = walkingOne.get(command);
  if (at !== undefined) return args[at]?.equals(key) === true;
  return args.slice(walkingAll.get(command) ?? args.length).some((arg) => arg.equals(key));
}

/** As `CollectionDefinition.coldReads`. */
export function memberReads(value: Collection, args: readonly Buffer[], key: Buffer): number {
  const { large } = value.data;
  if (!(large instanceof PagedElements)) return 0;
  const name = commandNameOf(args);
  // The write-back copies the rows, and later writes may have to wait for it.
  const isCopied = name === 'copy' && args[1]?.equals(key) === true;
  if (isCopied || isWalked(name, args, key)) return walkReads(large);
  if (!/^(spop|[sz]randmember|hrandfield)$/.test(name)) return 0;
  const count = Math.abs(Number((args[2] && parseInteger(args[2])) ?? 1));
  return blockingWeight * coldAmong(large, count);
}

/** As `memberReads`, for a walk through all elements in the order of their numbers. */
export function walkReads({ coldCount, coldBytes }: PagedElements): number {
  return Math.max(coldCount / inOneRead.count, coldBytes / inOneRead.bytes);
}

/** How many of so many elements are likely to be cold. */
export function coldAmong({ coldCount, count }: PagedElements, chosenCount: number): number {
  return (coldCount * Math.min(chosenCount, count)) / count;
}

/** As `CollectionDefinition.coldData`. */
export function* coldMembers(
  { data: { large } }: Collection,
  args: readonly Buffer[],
  key: Buffer,
): Generator<ColdData> {
  if (!(large instanceof PagedElements)) return;
  const name = commandNameOf(args);
  const isWalk = isWalked(name, args, key);
  yield* isWalk ? large.pages.adjacent(-Infinity, Infinity) : large.coldDataOf(namesIn(name, args));
}

/** Any argument may be a name, also one of a script. One that is none costs no read. */
function namesIn(command: string, args: readonly Buffer[]): readonly Buffer[] {
  const rest = args.slice(2);
  if (command === 'hset' || command === 'hmset') return rest.filter((_, at) => at % 2 === 0);
  // Its pairs of score and member come last.
  if (command === 'zadd') return rest.filter((_, at) => (rest.length - at) % 2 === 1);
  return rest;
}

export function commandNameOf([name]: readonly Buffer[]): string {
  return name?.toString('latin1').toLowerCase() ?? '';
}
