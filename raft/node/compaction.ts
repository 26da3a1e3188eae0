// Keeps the log short: takes snapshots of the state, and cuts the entries that they include.
//
//     log   1 … 40 │ 41 … … … … 90 │ 91 … … 97
//             cut  │ in the newest │ newer
//                  │ snapshot, and │
//                  │ still needed  │
//
// An entry is still needed while the oldest snapshot lacks it, the state's own files lack it, or a
// follower is about to get it. The log is cut by whole segments, so more may stay. When the disk is
// tight, only the newest snapshot counts: one that is held for days would otherwise stop all
// writes.

import type { LogIndex, RaftCore, ReplicaId } from '../core/index.js';
import type { Journal } from '../log/index.js';
import {
  type Snapshot,
  Snapshotter,
  type SnapshotterConfig,
  snapshotBytes,
} from '../snapshot/index.js';
import type { LogSpace } from './log-space.js';

/** So much log is sent within seconds, and unlike a snapshot it leaves a follower its history. */
const shortLogBytes = 128 * 1024 * 1024;

export interface CompactionOptions
  extends Omit<SnapshotterConfig, 'commitIndex' | 'journal' | 'onTaken'> {
  readonly core: Pick<RaftCore, 'commitIndex' | 'compactedTo' | 'configuration' | 'progressOf'>;
  readonly journal: Pick<
    Journal,
    'baseIndex' | 'bytesBehind' | 'compactTo' | 'keepSpares' | 'lastIndex'
  >;
  readonly compactable?: ((index: LogIndex) => LogIndex) | undefined;
  readonly space?: Pick<LogSpace, 'isTight' | 'keepsLogFor'> | undefined;
  /** The index of the snapshot that a member is being sent. */
  readonly sentIndexOf: (member: ReplicaId) => LogIndex | undefined;
}

export class Compaction {
  /** The log is cut after each of its snapshots. */
  readonly snapshotter: Snapshotter;
  readonly #options: CompactionOptions;
  /** The log was not cut up to the newest snapshot. It may have been so before the start. */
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
    const { core, journal, machine, store, space } = this.#options;
    // The oldest snapshot counts, even if it is only kept because it is in use. A snapshot from
    // before another one was installed needs nothing of the present log.
    const continued = store.all.filter(({ manifest }) => manifest.index >= journal.baseIndex);
    const newest = continued.at(-1);
    if (newest === undefined) return;
    const oldest = space?.isTight ? newest : continued[0]!;
    const savedIndex = machine.savedIndex ?? machine.flushedIndex;
    const index = Math.min(oldest.manifest.index, savedIndex, this.#catchingUpIndex(newest));
    const allowed = this.#options.compactable?.(index) ?? index;
    this.#isHeldBack = allowed < newest.manifest.index;
    core.compactedTo(journal.compactTo(allowed));
  }

  /**
   * As leader: how far the slowest follower is that gets its entries from the log. If the log were
   * cut there, the follower would need a snapshot, and soon the next one. A follower does not count
   * if the newest snapshot is the faster way for it: that is written twice, when it is received and
   * when it is installed.
   */
  #catchingUpIndex({ manifest }: Snapshot): LogIndex {
    const { core, journal, options, space, sentIndexOf } = this.#options;
    const shortBytes = Math.min(shortLogBytes, 2 * options.snapshotMinLogSize);
    const bytesMax =
      journal.bytesBehind(manifest.index) + Math.max(shortBytes, 2 * snapshotBytes(manifest));
    const { voters, learners } = core.configuration;
    const needed = [...voters, ...learners].flatMap((member) => {
      const progress = core.progressOf(member);
      if (progress === undefined) return [];
      if (!(space?.keepsLogFor(member) ?? progress.state.kind === 'replicate')) return [];
      const { match } = progress;
      const isInLog = match >= journal.baseIndex && journal.bytesBehind(match) <= bytesMax;
      return sentIndexOf(member) ?? (isInLog ? match : []);
    });
    return Math.min(...needed, journal.lastIndex);
  }
}
