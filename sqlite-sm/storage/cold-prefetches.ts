// Fetches data that a client is likely to read next, while it still handles its last reply.

import { type ColdData, coldByteLength, type ElementRange, isKeyIds } from '../base/cold-data.js';
import type { ColdFetches } from './cold-fetches.js';
import { seekNumber } from './disk/element-pack.js';

/** For all clients of a replica. Beyond it, data is fetched when a read needs it. */
const bytesMax = 8 * 1024 * 1024;
/** Checking more at once would delay other clients. */
const mergedBytesMax = 512 * 1024;
/** So many rows between two pieces may be read in vain. */
const gapMax = 16;

/** The callbacks for the end of a prefetch. */
type Waiters = Set<() => void>;

export class ColdPrefetches {
  readonly #fetches: Pick<ColdFetches, 'start'>;
  readonly #running = new Map<ColdData, Waiters>();
  #byteLength = 0;

  constructor(fetches: Pick<ColdFetches, 'start'>) {
    this.#fetches = fetches;
  }

  /** Returns whether a fetch has begun. */
  start(pieces: readonly ColdData[]): boolean {
    const wanted = pieces.filter((data) => !this.#running.has(data));
    const bytes = coldByteLength(wanted);
    if (wanted.length === 0 || this.#byteLength + bytes > bytesMax) return false;
    const waiters: Waiters = new Set();
    for (const data of wanted) this.#running.set(data, waiters);
    this.#byteLength += bytes;
    const done = (): void => {
      for (const data of wanted) this.#running.delete(data);
      this.#byteLength -= bytes;
      release();
      for (const waiter of waiters) waiter();
    };
    const release = this.#fetches.start(merged(wanted), done, false);
    return true;
  }

  includesAny(wanted: readonly ColdData[]): boolean {
    return this.#running.size > 0 && wanted.some((data) => this.#running.has(data));
  }

  /** As `ColdFetches.start`, but waits for data that is under way instead of reading it twice. */
  join(wanted: readonly ColdData[], done: () => void): () => void {
    const joined = wanted.filter((data) => this.#running.has(data));
    const rest = wanted.filter((data) => !this.#running.has(data));
    const prefetches = new Set(joined.map((data) => this.#running.get(data)!));
    let left = prefetches.size + Math.min(1, rest.length);
    const onPart = (): void => {
      if (--left === 0) done();
    };
    for (const data of joined) data.pin();
    for (const waiters of prefetches) waiters.add(onPart);
    const release = rest.length > 0 ? this.#fetches.start(rest, onPart, false) : undefined;
    return () => {
      for (const data of joined.splice(0)) data.unpin();
      for (const waiters of prefetches) waiters.delete(onPart);
      release?.();
    };
  }
}

/** Neighbours become one read, which takes one thread and lets the kernel read ahead. */
function merged(pieces: readonly ColdData[]): ColdData[] {
  const runs: ColdData[][] = [];
  for (const data of pieces) {
    const run = runs.at(-1);
    const fits = run !== undefined && coldByteLength(run) + data.byteLength <= mergedBytesMax;
    if (fits && follows(data, run.at(-1)!)) run.push(data);
    else runs.push([data]);
  }
  return runs.map((run) => (run.length === 1 ? run[0]! : asOne(run)));
}

function follows({ rows }: ColdData, { rows: before }: ColdData): boolean {
  if (typeof rows === 'number' || typeof before === 'number') return false;
  if (isKeyIds(rows) || isKeyIds(before)) return false;
  const gap = rows.from - before.to;
  return rows.collection === before.collection && gap >= 0 && gap <= gapMax;
}

function asOne(run: readonly ColdData[]): ColdData {
  const ranges = run.map(({ rows }) => rows as ElementRange);
  return {
    rows: { ...ranges[0]!, to: ranges.at(-1)!.to },
    byteLength: coldByteLength(run),
    pin() {
      for (const data of run) data.pin();
    },
    unpin() {
      for (const data of run) data.unpin();
    },
    keep(bytes) {
      let end = 0;
      for (const [at, { from, to }] of ranges.entries()) {
        const start = seekNumber(bytes, end, from);
        end = seekNumber(bytes, start, to);
        run[at]!.keep(bytes.subarray(start, end));
      }
    },
  };
}
