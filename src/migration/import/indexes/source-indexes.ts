// Reads a source's search indexes, with FT._LIST, FT.INFO and FT.SYNDUMP.
//
// Redis has indexes only in database 0. Names and arguments are latin1.

import {
  Arguments,
  compileKeyFilter,
  createArgumentsOf,
  firstSingleShardDatabase,
  lowerCaseOfBytes,
  membership,
  parseCreate,
  SearchError,
  withWordRules,
} from '../../../../sqlite-sm/internal.js';
import type { RawReply } from '../../../cluster/index.js';
import { type Endpoint, isError, type Result } from '../endpoint.js';
import type { Source } from '../source.js';
import { keyText } from '../target.js';

export interface IndexName {
  /** In Holt. */
  readonly db: number;
  readonly name: string;
}

export interface SourceIndexes {
  /** The database of Holt that gets them. */
  readonly db: number;
  /** The databases of Holt in which an index that the source lacks counts as a difference. */
  readonly covered: readonly number[];
  /** By name, the arguments of FT.CREATE. Undefined for an index that cannot be imported. */
  readonly definitions: ReadonlyMap<string, readonly string[] | undefined>;
  /** By the name of the index, if the source reports them. */
  readonly synonyms: ReadonlyMap<string, readonly string[]>;
  /** A line for everything that is left out. */
  readonly problems: readonly string[];
}

export const unlistedNote =
  'Redis does not report the aliases of indexes, PHONETIC or TEMPORARY, so they are not ' +
  'imported. Add aliases with FT.ALIASADD. Redis cannot list the dictionaries either';

/**
 * `db` is the database of Holt that receives database 0, the only one in which Redis has indexes.
 * Returns undefined if the source has no search module, or its database 0 is not imported.
 */
export async function readIndexes(
  source: Pick<Source, 'database' | 'shards'>,
  db = 0,
): Promise<SourceIndexes | undefined> {
  if ((source.database ?? 0) !== 0) return undefined;
  const definitions = new Map<string, readonly string[] | undefined>();
  const synonyms = new Map<string, readonly string[]>();
  const problems: string[] = [];
  // A copy, because a reconnection changes `source.shards`.
  for (const shard of [...source.shards]) {
    const names = (await shard.attempt([['SELECT', '0'], ['FT._LIST']]))[1]!;
    if (isError(names) && /unknown command/i.test(names.message)) return undefined;
    if (isError(names)) {
      problems.push(`left out all indexes, if ${shard.name} has any: ${names.message}`);
      return { db, covered: [], definitions, synonyms, problems };
    }
    for (const name of textsOf(names) as string[]) {
      if (definitions.has(name)) continue;
      definitions.set(name, await read(shard, { db, name }, synonyms, problems));
    }
  }
  // A SWAPDB takes Holt's indexes to another database, and leaves those of Redis where they are.
  const all = [...Array(firstSingleShardDatabase).keys()];
  return {
    db,
    covered: source.database === undefined ? all : [db],
    definitions,
    synonyms,
    problems,
  };
}

/** Adds to the synonyms and the problems. */
async function read(
  shard: Endpoint,
  index: IndexName,
  synonyms: Map<string, readonly string[]>,
  problems: string[],
): Promise<readonly string[] | undefined> {
  const name = Buffer.from(index.name, 'latin1');
  const [info, dump] = await shard.attempt([
    ['FT.INFO', name],
    ['FT.SYNDUMP', name],
  ]);
  const args = argumentsOf(info!);
  if (args instanceof Error) {
    problems.push(leftOutText(index, args));
    return undefined;
  }
  if (!isError(dump!)) synonyms.set(index.name, synonymsIn(dump!));
  else if (!/unknown command/i.test(dump.message)) {
    problems.push(`left out the synonyms of the ${indexText(index)}, if any: ${dump.message}`);
  }
  return args;
}

/** The reply to FT.SYNDUMP, as a list of `membership`. */
export function synonymsIn(dump: RawReply): string[] {
  const items = textsOf(dump) as (string | unknown[])[];
  return items.flatMap((groups, at) => {
    if (!Array.isArray(groups)) return [];
    const term = lowerCaseOfBytes(items[at - 1] as string);
    return groups.map((group) => membership(term, String(group)));
  });
}

function argumentsOf(info: Result): readonly string[] | Error {
  if (isError(info)) return info;
  try {
    const args = withWordRules(createArgumentsOf(textsOf(info)));
    compileKeyFilter(parseCreate(new Arguments(args)));
    return args;
  } catch (error) {
    if (error instanceof SearchError) return error;
    throw error;
  }
}

export function textsOf(reply: RawReply): unknown {
  if (Array.isArray(reply)) return reply.map(textsOf);
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}

export function indexText({ db, name }: IndexName): string {
  return `index ${keyText({ db, name: Buffer.from(name, 'latin1') })}`;
}

export function leftOutText(index: IndexName, { message }: Error): string {
  return `left out the ${indexText(index)}: ${message.replace(/^ERR /, '')}`;
}
