// Predicts the cold values that events are going to need, so that they are fetched in advance.

import { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import { type Command, commandKeys } from '../keyspace/command-api/table.js';
import { dueKeys } from '../keyspace/due-keys.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';
import { formatId } from '../types/stream/stream-ids.js';
import { thresholdsOf } from './delivery.js';
import { nextKeys } from './initial-scan.js';
import { unpackItem } from './items.js';
import { feedLimits } from './limits.js';
import { mayHaveValue } from './values.js';

/** As many as one record of active expiry deletes. */
const dueKeysMax = 200;

/**
 * The cold values that the events of this write need. Values of keys whose names have left memory
 * are not found, so the caller fetches those keys first. `stampMs` is the stamp of the log entry.
 */
export function* coldValuesOf(
  keyspace: Keyspace,
  command: Command,
  db: number,
  args: readonly Buffer[],
  stampMs: number,
): Generator<ColdData> {
  const { all } = keyspace.databases;
  if (command.name === 'holt|feed-scan') {
    yield* ofScan(keyspace, String(args[1]));
  } else if (command.name === 'holt|expire-due') {
    for (const [eachDb, keys] of all.entries()) {
      const due = dueKeys(keyspace, keys, stampMs, dueKeysMax).map(({ entry }) => entry);
      yield* ofEntries(keyspace, eachDb, due);
    }
  } else {
    const entries = commandKeys(command, args).map((name) => all[db]!.findInMemory(name));
    yield* ofEntries(keyspace, db, entries);
  }
}

function* ofEntries({ databases, feeds }: Keyspace, db: number, entries: readonly number[]) {
  const keys = databases.all[db]!;
  for (const entry of entries) {
    const data = entry < 0 ? undefined : coldValueOf(keys, entry);
    if (data === undefined) continue;
    const matching = feeds.matching(db, keys.blocks.name(entry));
    if (matching.some(({ definition }) => definition.wantsOld || definition.wantsNew)) yield data;
  }
}

function* ofScan(keyspace: Keyspace, id: string): Generator<ColdData> {
  const feed = keyspace.feeds.find(id);
  if (!feed?.definition.wantsNew || feed.progress.scans.length === 0) return;
  const keys = keyspace.databases.all[feed.definition.db]!;
  // The size of a cold collection is only an estimate, so twice the limit of a step is fetched.
  let leftBytes = 2 * feedLimits.scannedBytes;
  for (const entry of nextKeys(keyspace, feed).entries) {
    const data = coldValueOf(keys, entry);
    if (data === undefined) continue;
    yield data;
    leftBytes -= Math.min(data.byteLength, feedLimits.valueBytes);
    if (leftBytes <= 0) return;
  }
}

function coldValueOf(keys: Keys, entry: number): ColdData | undefined {
  return mayHaveValue(keys, entry) ? keys.blocks.coldData(entry) : undefined;
}

/** The commands that read the same parts of the stream as the trimming after this delivery. */
export function* trimsOf(keyspace: Keyspace, args: readonly Buffer[]): Generator<Buffer[]> {
  const feed = keyspace.feeds.find(String(args[2]));
  if (feed === undefined) return;
  for (const threshold of thresholdsOf(feed.definition, keyspace.nowMs)) {
    let words: string[];
    if ('id' in threshold) {
      words = ['minid', formatId(threshold.id)];
    } else {
      // The delivered items are not in the stream yet, and each will push out one more entry.
      const itemCount = unpackItem(args[5]!).length;
      words = ['maxlen', `${Math.max(0, threshold.length - itemCount)}`];
    }
    yield [Buffer.from('xtrim'), args[1]!, ...words.map((word) => Buffer.from(word))];
  }
}
