// Snapshots that `holt backup` reads over a connection: they are not removed meanwhile.
//
// A backup over a slow network takes time, and its client may disappear. So a lease ends by itself
// when nothing was read for a while.

import type { Snapshot, Timers } from '../../raft/internal.js';

/** An unused lease ends after this long. Milliseconds. */
const leaseMs = 60_000;

interface Lease {
  readonly snapshot: Snapshot;
  readonly release: () => void;
  /** Backups that read it. */
  readers: number;
  cancelEnd?: () => void;
}

export class SnapshotLeases {
  readonly #acquire: (snapshot: Snapshot) => () => void;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #leases = new Map<string, Lease>();

  constructor(acquire: (snapshot: Snapshot) => () => void, timers: Pick<Timers, 'after'>) {
    this.#acquire = acquire;
    this.#timers = timers;
  }

  begin(snapshot: Snapshot): void {
    const { snapshotId } = snapshot.manifest;
    let lease = this.#leases.get(snapshotId);
    lease ??= { snapshot, release: this.#acquire(snapshot), readers: 0 };
    this.#leases.set(snapshotId, lease);
    lease.readers += 1;
    this.#renew(lease);
  }

  /** Returns the snapshot and renews its lease. Undefined when there is no lease any more. */
  use(snapshotId: string): Snapshot | undefined {
    const lease = this.#leases.get(snapshotId);
    if (lease !== undefined) this.#renew(lease);
    return lease?.snapshot;
  }

  /** False when there was no lease. */
  end(snapshotId: string): boolean {
    const lease = this.#leases.get(snapshotId);
    if (lease === undefined) return false;
    lease.readers -= 1;
    if (lease.readers === 0) this.#drop(lease);
    return true;
  }

  /** The disk needs the space of these snapshots. Their readers get an error at their next read. */
  endFor(snapshots: readonly Snapshot[]): void {
    for (const lease of this.#leases.values()) {
      if (snapshots.includes(lease.snapshot)) this.#drop(lease);
    }
  }

  stop(): void {
    for (const lease of this.#leases.values()) this.#drop(lease);
  }

  #renew(lease: Lease): void {
    lease.cancelEnd?.();
    lease.cancelEnd = this.#timers.after(leaseMs, () => this.#drop(lease));
  }

  #drop(lease: Lease): void {
    lease.cancelEnd?.();
    lease.release();
    this.#leases.delete(lease.snapshot.manifest.snapshotId);
  }
}
