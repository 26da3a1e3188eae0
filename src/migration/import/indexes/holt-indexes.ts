// Compares Holt's search indexes with those of a source, and makes them equal.
//
// These functions change the selected database. Each command may be sent twice.

import {
  createArgumentsOf,
  databaseCount,
  indexExists,
  isSameIndex,
  unknownIndex,
} from '../../../../sqlite-sm/internal.js';
import { AdminReplyError } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { Caller } from '../follow/groups.js';
import { attempt } from './attempt.js';
import {
  type IndexName,
  indexText,
  leftOutText,
  type SourceIndexes,
  textsOf,
} from './source-indexes.js';
import { addSynonyms, readSynonyms, without } from './word-lists.js';

export interface IndexDifference extends IndexName {
  readonly kind: 'missing' | 'extra' | 'different value' | 'missing synonyms';
  /** Of FT.CREATE. None for an extra index. */
  readonly args?: readonly string[];
  /** The missing ones. */
  readonly synonyms?: readonly string[];
}

/** It leaves database 0 selected. */
export async function allIndexes(holt: Caller): Promise<IndexName[]> {
  const indexes = await listIndexes(holt, [...Array(databaseCount).keys()]);
  await holt.callAll([['SELECT', '0']]);
  return indexes;
}

/**
 * It waits for the indexes that Holt is building, and throws `DirectoryError` if that takes long.
 * Where the source's index cannot be imported, Holt may have any other of that name.
 */
export async function differencesOf(
  holt: Caller,
  { db, covered, definitions, synonyms }: SourceIndexes,
): Promise<IndexDifference[]> {
  const present = await listIndexes(holt, covered);
  const differences = present
    .filter((index) => index.db !== db || !definitions.has(index.name))
    .map((index): IndexDifference => ({ ...index, kind: 'extra' }));
  const names = new Set(present.filter((index) => index.db === db).map(({ name }) => name));
  for (const [name, args] of definitions) {
    if (args === undefined) continue;
    const index = { db, name };
    const wanted = synonyms.get(name);
    const own = wanted && names.has(name) ? await readSynonyms(holt, index) : [];
    // Only dropping an index removes synonyms.
    const isKept =
      names.has(name) &&
      without(own, wanted ?? []).length === 0 &&
      isSameIndex(args, await definitionOf(holt, index));
    if (!isKept) {
      differences.push({ db, name, args, kind: names.has(name) ? 'different value' : 'missing' });
    }
    const missing = without(wanted ?? [], isKept ? own : []);
    if (missing.length > 0) {
      differences.push({ db, name, synonyms: missing, kind: 'missing synonyms' });
    }
  }
  return differences;
}

/** Returns a line if Holt refuses. No documents are deleted. */
export async function repairIndex(
  holt: Caller,
  difference: IndexDifference,
): Promise<string | undefined> {
  const { db, name, kind, args } = difference;
  if (kind === 'missing synonyms') {
    const refusal = (await isIndex(holt, difference))
      ? await addSynonyms(holt, difference, difference.synonyms!)
      : 'Holt has no index of this name';
    return refusal && `left out synonyms of the ${indexText(difference)}: ${refusal}`;
  }
  if (kind !== 'missing') {
    const reply = await attempt(holt, db, 'FT.DROPINDEX', name);
    if (reply instanceof Error && reply.message.toLowerCase() !== unknownIndex.toLowerCase()) {
      return `cannot drop the ${indexText(difference)}: ${reply.message}`;
    }
  }
  const reply = args && (await attempt(holt, db, 'FT.CREATE', name, ...args));
  const isRefused = reply instanceof Error && reply.message !== indexExists.text;
  return isRefused ? leftOutText(difference, reply) : undefined;
}

/** Synonyms need this check: if the name is an alias, another index would get them for good. */
export async function isIndex(holt: Caller, { db, name }: IndexName): Promise<boolean> {
  return (await listIndexes(holt, [db])).some((index) => index.name === name);
}

export async function listIndexes(
  holt: Caller,
  databases: readonly number[],
): Promise<IndexName[]> {
  const indexes: IndexName[] = [];
  for (const db of databases) {
    const names = await attempt(holt, db, 'FT._LIST');
    // A server of an earlier release, beside which no index can have been created.
    if (names instanceof AdminReplyError && names.code === 'ERR') return [];
    if (names instanceof Error) throw new DirectoryError(`Holt refuses FT._LIST: ${names.message}`);
    for (const name of textsOf(names) as string[]) indexes.push({ db, name });
  }
  return indexes;
}

async function definitionOf(holt: Caller, index: IndexName): Promise<string[]> {
  const info = await attempt(holt, index.db, 'FT.INFO', index.name);
  if (!(info instanceof Error)) return createArgumentsOf(textsOf(info));
  throw new DirectoryError(`Cannot compare the ${indexText(index)}: ${info.message}`);
}
