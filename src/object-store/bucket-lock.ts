// A lock in a bucket that expires when its owner stops renewing it.
//
// Each contender writes an object of its own, and then lists them all. It has the lock if no other
// one is current. Of two contenders, at least one sees the other, so this needs no conditional
// writes. All times come from the store, so the contenders' clocks do not matter.

import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ObjectStore,
  ObjectStoreError,
  putJson,
  readJson,
  type StoredObject,
} from './object-store.js';

const lockMs = 120_000;
const renewalMs = 20_000;
const contentionPausesMs = [50, 500];

export class BucketLock {
  readonly #store: ObjectStore;
  readonly #prefix: string;
  readonly #key: string;
  #extraMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #renewal: Promise<unknown> = Promise.resolve();

  /** An `owner` that restarts gets its lock back without waiting. */
  constructor(store: ObjectStore, prefix: string, owner: string) {
    this.#store = store;
    this.#prefix = prefix;
    this.#key = prefix + owner;
  }

  /** False if another owner has it. */
  async acquire(): Promise<boolean> {
    if (!(await this.#claim())) return false;
    // A failed renewal is ignored here. If the failure persists, the owner's next `confirm` throws.
    this.#timer = setInterval(() => this.confirm().catch(() => {}), renewalMs).unref();
    return true;
  }

  /** Renews the lock. Throws if another owner has it now. */
  async confirm(): Promise<void> {
    // Renewals run one after another, and `release` waits for the last one.
    const claim = this.#renewal.then(() => this.#claim(true));
    this.#renewal = claim.catch(() => {});
    if (await claim) return;
    const url = this.#store.urlOf(this.#key);
    throw new ObjectStoreError('failed', `Another server has taken over the lease "${url}"`);
  }

  /** From now on the lock lasts `extraMs` longer, for work that keeps timers from running. */
  extend(extraMs: number): Promise<void> {
    this.#extraMs = extraMs;
    return this.confirm();
  }

  async release(): Promise<void> {
    if (this.#timer === undefined) return;
    clearInterval(this.#timer);
    await this.#renewal;
    // If this fails, the lock expires.
    await this.#store.remove(this.#key).catch(() => {});
  }

  /**
   * Writes this owner's object, and returns whether the owner has the lock. `isHeld` is false for a
   * contender. A contender that wins claims a second time, to mark its object as that of a holder.
   */
  async #claim(isHeld = false): Promise<boolean> {
    await putJson(this.#store, this.#key, { isHeld, validMs: lockMs + this.#extraMs });
    let rivals = await this.#rivals();
    // A holder ignores contenders, because they see the holder's object and withdraw.
    if (isHeld) rivals = rivals.filter((rival) => rival.isHeld);
    for (const pauseMs of contentionPausesMs) {
      // Of simultaneous contenders, the first in the alphabet waits for the others to withdraw.
      const mustWithdraw = rivals.some((rival) => rival.isHeld || rival.key < this.#key);
      if (rivals.length === 0 || mustWithdraw) break;
      await sleep(pauseMs);
      rivals = await this.#rivals();
    }
    if (rivals.length === 0) return isHeld || this.#claim(true);
    await this.#store.remove(this.#key);
    return false;
  }

  async #rivals(): Promise<{ key: string; isHeld: boolean }[]> {
    const objects: StoredObject[] = [];
    for await (const object of this.#store.list(this.#prefix)) objects.push(object);
    // This owner's object was just written, so its time is the present by the clock of the store.
    const nowMs = objects.find(({ key }) => key === this.#key)?.modifiedMs;
    if (nowMs === undefined) {
      const url = this.#store.urlOf(this.#key);
      throw new ObjectStoreError('failed', `The bucket does not list "${url}" after writing it`);
    }
    const rivals = [];
    for (const { key, modifiedMs } of objects) {
      if (key === this.#key) continue;
      const found = await readJson(this.#store, key);
      if (found === undefined) continue;
      // An object without a valid `validMs` counts as expired. An expired object is not removed,
      // because its owner may be renewing it at this moment, and would lose the renewal.
      const isCurrent = nowMs - modifiedMs < Number(found.validMs);
      if (!isCurrent) continue;
      rivals.push({ key, isHeld: found.isHeld === true });
    }
    return rivals;
  }
}
