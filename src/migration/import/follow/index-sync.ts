// Gives Holt the present search indexes, synonyms and dictionaries of the source.
//
// The commands that change indexes are not replayed, because Holt cannot apply them in a batch.
// Such a command only marks the position, until the definitions have been read again. A cut-over
// waits for that.

import { DirectoryError } from '../../../disk/index.js';
import { isError } from '../endpoint.js';
import { differencesOf, repairIndex } from '../indexes/holt-indexes.js';
import { indexText, readIndexes, textsOf, unlistedNote } from '../indexes/source-indexes.js';
import { changeDictionary, readDictionary } from '../indexes/word-lists.js';
import type { Source } from '../source.js';
import type { Caller } from './groups.js';
import type { Position } from './position.js';
import type { Report } from './report.js';
import { databaseFor, type Scope } from './translation.js';
import type { Writer } from './writer.js';

export interface IndexSyncOptions extends Pick<Scope, 'only'> {
  /** It is connected. */
  readonly source: Source;
  readonly writer: Writer;
  /** Another one than the writer's, because FT.INFO may wait for an index to be built. */
  readonly indexConnection: Caller;
  readonly report: Report;
}

const verbs = {
  missing: 'created',
  extra: 'dropped',
  'different value': 'replaced',
  'missing synonyms': 'added synonyms to',
};

/** Each batch carries the position, with these names. */
const dictionaryNamesBytesMax = 16 * 1024;

export function withStaleIndexes(
  position: Position,
  changedDictionaries: Iterable<string>,
  report: Report,
): Position {
  const names = new Set(position.dictionaries);
  for (const name of changedDictionaries) {
    if (names.has(name)) continue;
    if ([...names, name].join().length <= dictionaryNamesBytesMax) names.add(name);
    else warnOfDictionary(report, name, 'The names of all dictionaries have more than 16 KiB');
  }
  return { ...position, areIndexesStale: true, dictionaries: [...names] };
}

/** No batch may be written meanwhile. Returns false if it has to be tried again. */
export async function syncIndexes(options: IndexSyncOptions): Promise<boolean> {
  const { writer, source, report } = options;
  await writer.flush();
  // It is reconnecting.
  if (source.shards.length === 0) return false;
  try {
    await copyIndexes(options);
    await copyDictionaries(options);
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    // It throws if the writer itself has failed.
    await writer.flush();
    report.say(`waiting to import the indexes: ${error.message}`);
    return false;
  }
  await writer.update({ areIndexesStale: false });
  return true;
}

async function copyIndexes(options: IndexSyncOptions): Promise<void> {
  const { source, only, writer, indexConnection, report } = options;
  const indexes = await readIndexes(source, only?.to);
  if (indexes === undefined) return;
  for (const problem of indexes.problems) report.note(problem, `warning: ${problem}`);
  if (indexes.definitions.size > 0) report.note('aliases', `note: ${unlistedNote}`);
  for (const difference of await differencesOf(indexConnection, indexes)) {
    // Once the import has ended, Holt's indexes belong to its clients.
    await writer.heartbeat();
    const refusal = await repairIndex(indexConnection, difference);
    if (refusal !== undefined) report.note(refusal, `warning: ${refusal}`);
    else report.say(`${verbs[difference.kind]} the ${indexText(difference)}`);
  }
}

async function copyDictionaries(options: IndexSyncOptions): Promise<void> {
  const { source, writer, indexConnection, report } = options;
  const db = databaseFor(options, 0);
  if (db === undefined) return;
  for (const name of writer.position.dictionaries ?? []) {
    const [shard] = source.shards;
    if (shard === undefined) throw new DirectoryError('The source is not connected');
    const dump = (await shard.attempt([['FT.DICTDUMP', Buffer.from(name, 'latin1')]]))[0]!;
    // Older versions give this error for a dictionary that does not exist.
    if (isError(dump) && !/could not open dict/i.test(dump.message)) {
      warnOfDictionary(report, name, dump.message);
      continue;
    }
    const wanted = isError(dump) ? [] : (textsOf(dump) as string[]);
    const present = await readDictionary(indexConnection, { db, name });
    await writer.heartbeat();
    const refusal = await changeDictionary(indexConnection, { db, name }, present, wanted);
    if (refusal !== undefined) warnOfDictionary(report, name, refusal);
  }
}

function warnOfDictionary(report: Report, name: string, reason: string): void {
  const shown = JSON.stringify(Buffer.from(name, 'latin1').toString('utf8', 0, 100));
  const text = `warning: left out changes of the dictionary ${shown}: ${reason}`;
  report.note(text, text);
}
