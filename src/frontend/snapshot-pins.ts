// Snapshots that `holt backup` reads over a connection: they are not removed meanwhile.
//
// A backup over a slow network takes time, and its client may disappear. So a pin ends by itself
// when nothing was read for a while.

import type { Snapshot, Timers } from '../../raft/internal.js';

/** An unused pin ends after this long. Milliseconds. */
const pinMs = 60_000;

interface Pin {
  readonly snapshot: Snapshot;
  readonly release: () => void;
  /** Backups that read it. */
  readers: number;
  cancelEnd?: () => void;
}

export class SnapshotPins {
  readonly #acquire: (snapshot: Snapshot) => () => void;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #pins = new Map<string, Pin>();

  constructor(acquire: (snapshot: Snapshot) => () => void, timers: Pick<Timers, 'after'>) {
    this.#acquire = acquire;
    this.#timers = timers;
  }

  begin(snapshot: Snapshot): void {
    const { snapshotId } = snapshot.manifest;
    let pin = this.#pins.get(snapshotId);
    pin ??= { snapshot, release: this.#acquire(snapshot), readers: 0 };
    this.#pins.set(snapshotId, pin);
    pin.readers += 1;
    this.#renew(pin);
  }

  /** Returns the snapshot and renews its pin. Undefined when there is no pin any more. */
  use(snapshotId: string): Snapshot | undefined {
    const pin = this.#pins.get(snapshotId);
    if (pin !== undefined) this.#renew(pin);
    return pin?.snapshot;
  }

  /** False when there was no pin. */
  end(snapshotId: string): boolean {
    const pin = this.#pins.get(snapshotId);
    if (pin === undefined) return false;
    pin.readers -= 1;
    if (pin.readers === 0) this.#drop(pin);
    return true;
  }

  /** The disk needs the space of these snapshots. Their readers get an error at their next read. */
  endFor(snapshots: readonly Snapshot[]): void {
    for (const pin of this.#pins.values()) {
      if (snapshots.includes(pin.snapshot)) this.#drop(pin);
    }
  }

  stop(): void {
    for (const pin of this.#pins.values()) this.#drop(pin);
  }

  #renew(pin: Pin): void {
    pin.cancelEnd?.();
    pin.cancelEnd = this.#timers.after(pinMs, () => this.#drop(pin));
  }

  #drop(pin: Pin): void {
    pin.cancelEnd?.();
    pin.release();
    this.#pins.delete(pin.snapshot.manifest.snapshotId);
  }
}
