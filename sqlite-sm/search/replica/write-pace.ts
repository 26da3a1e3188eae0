// Sets the rate at which ports may send writes to the keys of indexes that are far behind.
//
// The rate follows the measured speed of indexing, and falls with the square of the backlog. So the
// backlog settles however many ports write, and no writer is stopped.

import type { Bytes } from '../base/bytes.js';
import type { SchedulerOptions } from '../base/scheduler.js';
import type { Indexer } from '../indexing/indexer.js';
import { backlogLimit } from './group-query.js';

export interface WriteLimit {
  /** For each of the prefixes, at each port. */
  readonly keysPerSecond: number;
  /** `isJson` is undefined for a limit on keys of all types. */
  readonly prefixes: readonly (readonly [db: number, isJson: boolean | undefined, prefix: Bytes])[];
}

export interface WritePaceOptions extends SchedulerOptions {
  /** Called regularly while there is a limit, and with undefined when it ends. */
  readonly onWriteLimit?: (limit: WriteLimit | undefined) => void;
}

const periodMs = 100;
/** At this backlog, one port may write as fast as the keys are indexed. */
const steadyBacklog = 1.2 * backlogLimit;
const keysPerSecondMin = 20;
/** For all indexes that scan after a flood of changes, so that the next flood lets them finish. */
const rescanNotesPerSecond = 200_000;
/** These keep the message short. Beyond them, it names shorter prefixes that cover more keys. */
const prefixesMax = 1024;
const prefixBytesMax = 128;

export class WritePace {
  readonly #indexers: ReadonlyMap<string, Indexer>;
  readonly #options: WritePaceOptions;
  #cancel: (() => void) | undefined;

  constructor(indexers: ReadonlyMap<string, Indexer>, options: WritePaceOptions) {
    this.#indexers = indexers;
    this.#options = options;
  }

  /** An index is far behind. */
  start(): void {
    if (this.#cancel !== undefined) return;
    const { timers, monotonicMs, onWriteLimit } = this.#options;
    const startMs = monotonicMs();
    const counts = new Map([...this.#indexers.values()].map((each) => [each, each.doneCount]));
    this.#cancel = timers.after(periodMs, () => {
      this.#cancel = undefined;
      const seconds = Math.max(periodMs, monotonicMs() - startMs) / 1000;
      const limit = this.#limitOf((each) => (each.doneCount - (counts.get(each) ?? 0)) / seconds);
      if (limit !== undefined) this.start();
      onWriteLimit?.(limit);
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  #limitOf(speedOf: (indexer: Indexer) => number): WriteLimit | undefined {
    const all = [...this.#indexers.values()].filter(({ isOutOfMemory }) => !isOutOfMemory);
    const busy = all.filter(({ backlogCount }) => backlogCount > 0);
    const backlog = busy.reduce((sum, { backlogCount }) => sum + backlogCount, 0);
    // The limit outlasts the backlog that began it, so that it does not go on and off.
    const behind =
      backlog > backlogLimit / 2
        ? busy.filter(({ backlogCount }) => backlogCount >= backlog / busy.length / 2)
        : [];
    const scanning = all.filter(({ isRescanning }) => isRescanning);
    if (behind.length + scanning.length === 0) return undefined;
    let rate = rescanNotesPerSecond / scanning.length;
    if (behind.length > 0) {
      const speed = behind.reduce((sum, each) => sum + speedOf(each), 0) / behind.length;
      rate = Math.min(rate, speed * (steadyBacklog / backlog) ** 2);
    }
    return {
      keysPerSecond: Math.max(keysPerSecondMin, Math.round(rate)),
      prefixes: prefixesOf([...new Set([...behind, ...scanning])]),
    };
  }
}

function prefixesOf(indexers: readonly Indexer[]): WriteLimit['prefixes'] {
  return indexers.flatMap(({ source: { keyspace, keys, prefixes }, definition }) => {
    const db = keyspace.databases.all.indexOf(keys);
    const named =
      prefixes.length * indexers.length > prefixesMax ? [commonStart(prefixes)] : prefixes;
    const isJson = definition.keyType === 'JSON';
    return named.map((prefix) => [db, isJson, prefix.slice(0, prefixBytesMax)] as const);
  });
}

function commonStart(sorted: readonly Bytes[]): Bytes {
  const [first, last] = [sorted[0]!.slice(0, prefixBytesMax), sorted.at(-1)!];
  let length = 0;
  while (length < first.length && first[length] === last[length]) length++;
  return first.slice(0, length);
}
