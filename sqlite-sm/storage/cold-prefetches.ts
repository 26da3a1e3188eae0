// Fetches data that a client is likely to read next, while it still handles its last reply.

import assert from 'node:assert/strict';
import { type ColdData, coldByteLength, type ElementRange, isKeyIds } from '../base/cold-data.js';
import type { ColdFetches } from './cold-fetches.js';
import { seekNumber } from './disk/element-pack.js';

/** The limit for all running prefetches of a replica. More is fetched only when a read needs it. */
const bytesMax = 8 * 1024 * 1024;
/** A merged read is checked and kept in one step. A larger one would delay other clients. */
const mergedBytesMax = 512 * 1024;
/** Two pieces are merged if at most this many rows lie between them, which are read in vain. */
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
    const joined: ColdData[] = [];
    const rest: ColdData[] = [];
    const prefetches = new Set<Waiters>();
    for (const data of wanted) {
      const waiters = this.#running.get(data);
      if (waiters === undefined) {
        rest.push(data);
      } else {
        joined.push(data);
        prefetches.add(waiters);
      }
    }
    // `done` waits for each of these prefetches, and for one fetch of the rest.
    let left = prefetches.size + (rest.length > 0 ? 1 : 0);
    const onPart = (): void => {
      left -= 1;
      if (left === 0) done();
    };
    for (const data of joined) data.pin();
    for (const waiters of prefetches) waiters.add(onPart);
    const release = rest.length > 0 ? this.#fetches.start(rest, onPart, false) : undefined;
    return () => {
      // The list is emptied, so that a second call unpins nothing.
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
  const first = ranges[0];
  const last = ranges.at(-1);
  assert(first !== undefined && last !== undefined, 'A run has at least one piece');
  return {
    rows: { ...first, to: last.to },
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
