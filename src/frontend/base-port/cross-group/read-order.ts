// Keeps the reads of a client in order where they share a slot. A read over several groups may be
// asked again or take locks, so it can see more than a later one that went straight to a group.

import { slotOf } from '../../../../sqlite-sm/internal.js';
import type { Caller } from '../../../link/index.js';
import type { Session } from '../../connection/session.js';

/** The unanswered reads over several groups of one client. */
interface Reading {
  count: number;
  /** Also of those that were answered since there was none. */
  readonly slots: Set<number>;
  /** A read of one group has followed. */
  isMixed: boolean;
}

export class ReadOrder {
  readonly #readings = new Map<Caller, Reading>();

  onBegun(session: Caller, slots: readonly number[]): void {
    const reading = this.#readings.get(session) ?? { count: 0, slots: new Set(), isMixed: false };
    this.#readings.set(session, reading);
    reading.count += 1;
    for (const slot of slots) reading.slots.add(slot);
  }

  onAnswered(session: Caller): void {
    const reading = this.#readings.get(session)!;
    reading.count -= 1;
    if (reading.count === 0) this.#readings.delete(session);
  }

  /** For a read whose client has unanswered reads. False: it has to wait for them. */
  admits(session: Session, keys: readonly Buffer[], isCrossGroup: boolean): boolean {
    const reading = this.#readings.get(session);
    // The slots of reads of one group are not noted, so that they cost nothing more.
    if (reading === undefined) return !isCrossGroup;
    if (keys.some((key) => reading.slots.has(slotOf(session.database, key)))) return false;
    if (isCrossGroup) return !reading.isMixed;
    reading.isMixed = true;
    return true;
  }
}
