// Decides which snapshots of a replica are good enough to rebuild its state from.
//
// New snapshots are checked before they are published. But one that an earlier release took, here
// or at the leader, may be a faithful copy of a damaged database.

import {
  nodeFiles,
  type Snapshot,
  type SnapshotStore,
  type Storage,
  snapshotBytes,
  verifySnapshot,
} from '../../../raft/internal.js';
import {
  hasWrongName,
  snapshotPath,
  type WrongName,
  wrongNameOf,
} from '../../../sqlite-sm/internal.js';
import { checkInThread } from '../../disk/index.js';
import type { StartProgress } from './start-progress.js';

/** After this many damaged databases that were built from a snapshot, it is taken as the cause. */
const failuresMax = 3;
/** By snapshot id. It outlives the replica, which is restarted after each failure. */
const failures = new Map<string, number>();
/**
 * The damaged names that were found in cold keys, for as long. No check of a snapshot would notice
 * one that was copied into it, and the key would be missing after the rebuild.
 */
const wrongNames: WrongName[] = [];
const wrongNamesMax = 100;

export class UsableSnapshots {
  readonly #store: SnapshotStore;
  readonly #journal: Pick<Storage['journal'], 'baseIndex' | 'lastIndex' | 'termAt'>;
  readonly #onDamaged: (snapshot: Snapshot, problem: string) => void;
  readonly damaged = new Set<Snapshot>();
  #intact: Snapshot | undefined;
  /** The snapshot from which the present database was built. */
  restored: Snapshot | undefined;

  constructor(
    store: SnapshotStore,
    journal: Storage['journal'],
    onDamaged: (snapshot: Snapshot, problem: string) => void,
  ) {
    this.#store = store;
    this.#journal = journal;
    this.#onDamaged = onDamaged;
  }

  /** Whether the replica can rebuild its state without the leader. Reads the snapshots again. */
  async canRebuild(): Promise<boolean> {
    this.#intact = undefined;
    return (await this.findIntact()) !== undefined || this.#journal.baseIndex === 0;
  }

  /** The newest intact snapshot that the log continues, or that is about to replace the log. */
  async findIntact(progress?: StartProgress): Promise<Snapshot | undefined> {
    for (const snapshot of this.#store.all.toReversed()) {
      if (this.#intact !== undefined || snapshot.manifest.index < this.#journal.baseIndex) break;
      if (this.damaged.has(snapshot)) continue;
      if (!this.isInLog(snapshot) && snapshot !== this.#store.newest) continue;
      const problem = await this.#problemOf(snapshot, progress);
      if (problem === undefined) this.#intact = snapshot;
      else {
        this.damaged.add(snapshot);
        this.#onDamaged(snapshot, problem);
      }
    }
    return this.#intact;
  }

  /** A snapshot that was checked as it was made, and is newer than all others. */
  onMade(snapshot: Snapshot): void {
    this.#intact = snapshot;
  }

  /** Whether the log has the last entry of the snapshot, or begins right after it. */
  isInLog({ manifest }: Snapshot): boolean {
    return this.#journal.termAt(manifest.index) === manifest.term;
  }

  /** As `SnapshotStore.verifySync`, but does not read again what `findIntact` has checked. */
  verifySync(snapshot: Snapshot): Error | undefined {
    if (this.damaged.has(snapshot)) return new Error(`"${snapshot.path}" is damaged`);
    return snapshot === this.#intact ? undefined : this.#store.verifySync(snapshot);
  }

  /**
   * The index that a snapshot from the leader must reach; undefined when the replica cannot wait
   * for one. It needs other members, and the manifest of a snapshot that the log continues: without
   * that it does not know the membership, and must not vote.
   */
  get indexFromLeader(): number | undefined {
    const journal = this.#journal;
    const { baseIndex, lastIndex } = journal;
    const manifest = this.#store.all.findLast((each) => each.manifest.index <= lastIndex)?.manifest;
    if (manifest === undefined || manifest.index < baseIndex) return undefined;
    const { index, term, membership } = manifest;
    if (journal.termAt(index) !== term) return undefined;
    if (membership.voters.length + membership.learners.length < 2) return undefined;
    // If possible a newer one, because the leader may have the same damaged snapshot.
    return Math.min(index + 1, lastIndex);
  }

  onDatabaseDamaged(error: Error): void {
    const wrongName = wrongNameOf(error);
    if (wrongName !== undefined && wrongNames.push(wrongName) > wrongNamesMax) wrongNames.shift();
    const id = this.restored?.manifest.snapshotId;
    if (id !== undefined) failures.set(id, (failures.get(id) ?? 0) + 1);
  }

  async #problemOf(snapshot: Snapshot, progress?: StartProgress): Promise<string | undefined> {
    if ((failures.get(snapshot.manifest.snapshotId) ?? 0) >= failuresMax) {
      return `${failuresMax} databases that were built from it were damaged`;
    }
    const release = this.#store.acquire(snapshot);
    try {
      let readBytes = 0;
      const onRead = (byteLength: number): void => {
        readBytes += byteLength;
        progress?.report('verifying a snapshot', readBytes / snapshotBytes(snapshot.manifest));
      };
      const error = await new Promise<Error | undefined>((done) =>
        verifySnapshot(nodeFiles, snapshot, onRead, done),
      );
      if (error !== undefined) return error.message;
      progress?.report('checking the database of a snapshot');
      const { damage, failure } = await checkInThread(snapshot.path);
      if (damage !== undefined || failure !== undefined) return damage;
      const wrong = wrongNames.find((each) => hasWrongName(snapshotPath(snapshot.path), each));
      return wrong && `key ${wrong.id} has a damaged name`;
    } finally {
      release();
    }
  }
}
