// Predicts which cold keys an internal command is going to load. Such commands name no keys.

import type { Buffer } from 'node:buffer';
import { dueKeysMax } from '../apply/internal-commands/expire-due.js';
import type { ColdData } from '../base/cold-data.js';
import { passedKeysMax } from '../feeds/initial-scan.js';
import { PagedElements } from '../keyspace/containers/paged/paged-elements.js';
import { dueKeys, firstWithElementsDue } from '../keyspace/due-keys.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';
import { nextPurged } from '../sharding/moves/purge-slots.js';

export interface ForecastCommand {
  readonly name: string;
  readonly db: number;
  readonly args: readonly Buffer[];
  /** Of its entry. */
  readonly stampMs: number;
}

/** An id and a version, as the commands that delete by id have them. */
const victimBytes = 16;

export function* coldKeysOf(keyspace: Keyspace, command: ForecastCommand): Iterable<ColdData> {
  const { all } = keyspace.databases;
  const { name, db, args, stampMs } = command;
  if (name === 'holt|expire-due') {
    for (const keys of all) {
      const due = dueKeys(keyspace, keys, stampMs, dueKeysMax);
      yield* coldAmong(
        keys,
        due.map(({ id }) => id),
      );
      yield* dueFields(keyspace, keys, stampMs);
    }
  } else if (name === 'holt|evict' || name === 'holt|delete-documents') {
    const victims = args.at(-1)!;
    const length = Math.floor(victims.length / victimBytes);
    yield* coldAmong(
      all[db]!,
      Array.from({ length }, (_, at) => victims.readDoubleLE(at * victimBytes)),
    );
  } else if (name === 'holt|purge-slots') {
    const purged = [...nextPurged(keyspace)];
    for (const keys of new Set(purged.map(([keys]) => keys))) {
      yield* coldAmong(
        keys,
        purged.flatMap(([each, id]) => (each === keys ? id : [])),
      );
    }
  } else if (name === 'holt|feed-scan') {
    const feed = keyspace.feeds.find(String(args[1]));
    const scan = feed?.progress.scans[0];
    if (feed === undefined || scan === undefined) return;
    const { orders, paging } = all[feed.definition.db]!;
    const ids: number[] = [];
    for (const { id } of orders.refsById(scan.afterId)) if (ids.push(id) > passedKeysMax()) break;
    yield* paging.dataOf(
      ids.filter((id) => orders.isCold(id)),
      'adjacent',
    );
  }
}

function dueFields(keyspace: Keyspace, keys: Keys, stampMs: number): Iterable<ColdData> {
  const entry = firstWithElementsDue(keyspace, keys, stampMs);
  const large = entry === undefined ? undefined : keys.large.get(keys.collection(entry));
  if (!(large instanceof PagedElements)) return [];
  const dueCount = large.countBefore((expiresMs) => expiresMs <= stampMs);
  return large.ranks.coldData(0, Math.min(dueKeysMax, dueCount));
}

function coldAmong({ orders, paging }: Keys, ids: readonly number[]): ColdData[] {
  return paging.dataOf(
    ids.filter((id) => orders.isCold(id)),
    'scattered',
  );
}
