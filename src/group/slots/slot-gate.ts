// Which slots this replica serves now. The state decides, with one exception: when the leader
// appends the entry that hands slots over, it must not append commands for them behind it, although
// the entry is not applied yet. Some of these commands would be answered when they are committed,
// and then have no effect.

import assert from 'node:assert/strict';
import { type SlotRange, type SqliteStateMachine, slotCount } from '../../../sqlite-sm/internal.js';

export class SlotGate {
  readonly #machine: Pick<SqliteStateMachine, 'ownsSlot' | 'outgoingMoves'>;
  /** A byte for each slot: 1 when it is closed. */
  readonly #isClosed = new Uint8Array(slotCount);
  #closedCount = 0;

  constructor(machine: Pick<SqliteStateMachine, 'ownsSlot' | 'outgoingMoves'>) {
    this.#machine = machine;
  }

  owns(slot: number): boolean {
    return this.#machine.ownsSlot(slot) && this.#isClosed[slot] === 0;
  }

  /** Some slots are served by no group: what concerns all keys has to wait. */
  get isHandingOver(): boolean {
    return this.#closedCount > 0 || this.#machine.outgoingMoves.length > 0;
  }

  /** At the latest in the turn in which the entry is appended. */
  close(slots: readonly SlotRange[]): void {
    for (const [first, last] of slots) this.#isClosed.fill(1, first, last + 1);
    this.#closedCount += 1;
  }

  /** The entry is applied, or this replica does not lead any more. */
  open(slots: readonly SlotRange[]): void {
    assert(this.#closedCount > 0, 'slots are opened that were not closed');
    for (const [first, last] of slots) this.#isClosed.fill(0, first, last + 1);
    this.#closedCount -= 1;
  }
}
