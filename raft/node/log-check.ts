// Checks in the background the payloads that the start has skipped (`raft/log/skim.ts`).
//
// Nothing depends on this for safety, because each read checks what it returns. But an entry that
// is needed only after a power loss would otherwise be found damaged when it is too late. Damage
// stops the replica, as it does at a start, and the log is never truncated for it.

import type { Timers } from '../effects/effects.js';
import type { Journal, LogReader } from '../log/index.js';

/** About 50 MiB a second, which leaves the disk to clients. */
const sliceBytesMax = 1024 * 1024;
const sliceEntriesMax = 256;
const pauseMs = 20;

export interface LogCheckOptions {
  readonly journal: Pick<Journal, 'at' | 'onChecked' | 'uncheckedAfter'>;
  /** It reports failures to the node. */
  readonly reader: Pick<LogReader, 'load'>;
  readonly timers: Pick<Timers, 'after'>;
  /** Clients wait for the state to be loaded, so the check does not compete with that. */
  readonly isLoading: () => boolean;
}

export class LogCheck {
  readonly #options: LogCheckOptions;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(options: LogCheckOptions) {
    this.#options = options;
  }

  start(): void {
    const { journal, timers } = this.#options;
    if (this.#isStopped || journal.uncheckedAfter(0) === undefined) return;
    this.#cancel = timers.after(pauseMs, () => this.#checkSlice());
  }

  /** A read that is under way still ends. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  #checkSlice(): void {
    const { journal, reader, isLoading } = this.#options;
    if (isLoading()) return this.start();
    // The log may have been compacted or truncated since the last slice.
    const slice = uncheckedSlice(journal);
    if (slice === undefined) return;
    const [first, last] = slice;
    reader.load(first, last, (_entries, blocks) => {
      for (const block of blocks) block.release();
      journal.onChecked(last);
      this.start();
    });
  }
}

/** The first and the last index of the entries to check next; undefined when all are checked. */
export function uncheckedSlice(journal: LogCheckOptions['journal']): [number, number] | undefined {
  const first = journal.uncheckedAfter(0);
  if (first === undefined) return undefined;
  let last = first;
  let { byteLength } = journal.at(first);
  while (last - first + 1 < sliceEntriesMax && journal.uncheckedAfter(last) !== undefined) {
    byteLength += journal.at(last + 1).byteLength;
    if (byteLength > sliceBytesMax) break;
    last += 1;
  }
  return [first, last];
}
