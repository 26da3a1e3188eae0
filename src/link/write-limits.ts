// The rates at which one port may write the keys of indexes and feeds that are far behind.
//
// The groups set them, and the port enforces them. A link carries the commands of many clients in
// order, so a leader that held one write would also hold all others behind it.

import {
  type Command,
  isOfImporter,
  PrefixTree,
  type WriteLimit,
} from '../../sqlite-sm/internal.js';

/** A leaky bucket. */
interface Bucket {
  readonly db: number;
  readonly isJson: boolean | undefined;
  readonly intervalMs: number;
  /** When the next key may be written, on the monotonic clock. */
  nextMs: number;
}

interface GroupBuckets {
  readonly byId: ReadonlyMap<string, Bucket>;
  readonly byPrefix: PrefixTree<Bucket>;
}

/** Unused time is kept for so long, because timers are late and writes come in batches. */
const burstMs = 20;
const delayMsMax = 1000;

export class WriteLimits {
  /** False: no write has to ask. */
  isAny = false;
  readonly #groups = new Map<number, GroupBuckets>();
  readonly #groupOf: (db: number, key: Buffer) => number;

  constructor(groupOf: (db: number, key: Buffer) => number) {
    this.#groupOf = groupOf;
  }

  set(group: number, limit: WriteLimit | undefined): void {
    if (limit === undefined) this.#groups.delete(group);
    else this.#groups.set(group, bucketsOf(limit, this.#groups.get(group)));
    this.isAny = this.#groups.size > 0;
  }

  /** Gives a write the next free time for its keys, which is `nowMs` if it need not wait. */
  reserve(command: Command, db: number, keys: readonly Buffer[], nowMs: number): number {
    let dueMs = nowMs;
    for (const key of keys) {
      this.#groups.get(this.#groupOf(db, key))?.byPrefix.visit(key, (bucket) => {
        if (bucket.db !== db || !mayWriteDocument(command, bucket.isJson)) return;
        dueMs = Math.max(dueMs, bucket.nextMs);
        const nextMs = Math.max(bucket.nextMs, nowMs - burstMs) + bucket.intervalMs;
        bucket.nextMs = Math.min(nextMs, nowMs + delayMsMax);
      });
    }
    return dueMs;
  }
}

function bucketsOf(limit: WriteLimit, before: GroupBuckets | undefined): GroupBuckets {
  const buckets = { byId: new Map<string, Bucket>(), byPrefix: new PrefixTree<Bucket>() };
  for (const [db, isJson, prefix] of limit.prefixes) {
    const id = `${db} ${isJson} ${prefix}`;
    if (buckets.byId.has(id)) continue;
    const nextMs = before?.byId.get(id)?.nextMs ?? Number.NEGATIVE_INFINITY;
    const bucket = { db, isJson, intervalMs: 1000 / limit.keysPerSecond, nextMs };
    buckets.byId.set(id, bucket);
    buckets.byPrefix.add(prefix, bucket);
  }
  return buckets;
}

/** A port does not know the type of a key, so an index never delays DEL, EXPIRE and the like. */
function mayWriteDocument(command: Command, isJson: boolean | undefined): boolean {
  const { name, group, runsScripts } = command;
  if (isJson === undefined) return true;
  if (runsScripts === true || name === 'restore' || isOfImporter(command)) return true;
  return isJson ? name.startsWith('json.') : group === 'hash';
}
