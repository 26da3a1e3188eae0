// Keeps the log short: takes snapshots of the state, and cuts the entries that they include.
//
//     log   1 … 40 │ 41 … … … … 90 │ 91 … … 97
//             cut  │ in the newest │ newer
//                  │ snapshot, and │
//                  │ still needed  │
//
// An entry is still needed while the oldest snapshot lacks it, the state's own files lack it, or a
// follower is about to get it. The log is cut by whole segments, so more may stay.

import type { LogIndex, RaftCore } from '../core/index.js';
import type { Journal } from '../log/index.js';
import { Snapshotter, type SnapshotterConfig } from '../snapshot/index.js';

export interface CompactionOptions
  extends Omit<SnapshotterConfig, 'commitIndex' | 'journal' | 'onTaken'> {
  readonly core: Pick<RaftCore, 'commitIndex' | 'compactedTo' | 'configuration' | 'progressOf'>;
  readonly journal: Pick<
    Journal,
    'baseIndex' | 'bytesBehind' | 'compactTo' | 'keepSpares' | 'lastIndex'
  >;
  readonly compactable?: ((index: LogIndex) => LogIndex) | undefined;
}

export class Compaction {
  /** The log is cut after each of its snapshots. */
  readonly snapshotter: Snapshotter;
  readonly #options: CompactionOptions;
  /** By `compactable`. It may have been so before the start. */
  #isHeldBack = true;

  constructor(options: CompactionOptions) {
    this.#options = options;
    this.snapshotter = new Snapshotter({
      ...options,
      commitIndex: () => options.core.commitIndex,
      onTaken: (expectedBytes) => {
        options.journal.keepSpares(expectedBytes);
        this.#cutLog();
      },
    });
  }

  /** See `RaftNode.compactLog`. */
  retry(): void {
    if (this.#isHeldBack) this.#cutLog();
  }

  #cutLog(): void {
    const { core, journal, machine, store } = this.#options;
    // The oldest snapshot counts, even if it is only kept because it is in use. A snapshot from
    // before another one was installed needs nothing of the present log.
    const oldest = store.all.find(({ manifest }) => manifest.index >= journal.baseIndex);
    if (oldest === undefined) return;
    const savedIndex = machine.savedIndex ?? machine.flushedIndex;
    const index = Math.min(oldest.manifest.index, savedIndex, this.#catchingUpIndex());
    const allowed = this.#options.compactable?.(index) ?? index;
    this.#isHeldBack = allowed < index;
    core.compactedTo(journal.compactTo(allowed));
  }

  /**
   * As leader: how far the slowest follower is that gets its entries from the log. If the log were
   * cut there, the follower would need a snapshot, and soon the next one. A follower that is too
   * far behind does not count, because a snapshot is better for it.
   */
  #catchingUpIndex(): LogIndex {
    const { core, journal, options } = this.#options;
    const { voters, learners } = core.configuration;
    const matches = [...voters, ...learners]
      .map((peer) => core.progressOf(peer))
      .filter((progress) => progress?.state.kind === 'replicate')
      .map((progress) => progress!.match)
      .filter((match) => journal.bytesBehind(match) <= 2 * options.snapshotMinLogSize);
    return Math.min(...matches, journal.lastIndex);
  }
}
