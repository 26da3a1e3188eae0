// Limits the memory of requests that were read from sockets and not accepted yet, over all clients.
//
// Every connection may buffer a little. One that needs more, for a large request or because its
// commands wait, reads on only with a reservation. Reservations are given in order of arrival. A
// connection that has one is never paused here, so every request can be completed.

import type { Timers } from '../../../raft/internal.js';
import type { MemoryShares } from '../../options/index.js';

export interface InputReader {
  readonly inputBytes: number;
  /** Its next command waits until the server has caught up. */
  readonly isThrottled: boolean;
  /** It has got its reservation. */
  resume(): void;
}

interface Reservation {
  bytes: number;
  /** The size of the input at the last check for stalled readers. */
  checkedBytes: number;
}

/** What a connection may buffer without a reservation. */
export const unreservedBytes = 64 * 1024;
const reservationBytesMin = 1024 * 1024;
const stallCheckMs = 250;

export class InputBudget {
  readonly #shares: Readonly<Pick<MemoryShares, 'inputBytes'>>;
  readonly #timers: Pick<Timers, 'after' | 'atTurnEnd'>;
  readonly #reservations = new Map<InputReader, Reservation>();
  readonly #waiting = new Set<InputReader>();
  #reservedBytes = 0;
  #isCheckScheduled = false;

  constructor(
    shares: Readonly<Pick<MemoryShares, 'inputBytes'>>,
    timers: Pick<Timers, 'after' | 'atTurnEnd'>,
  ) {
    this.#shares = shares;
    this.#timers = timers;
  }

  /** For a reader with more than `unreservedBytes`. After false it is resumed in its turn. */
  mayRead(reader: InputReader): boolean {
    const reservation = this.#reservations.get(reader);
    if (reservation !== undefined) {
      const bytes = Math.max(reservation.bytes, reader.inputBytes);
      // That of a stalled reader stays uncounted.
      if (reservation.bytes > 0) this.#resize(reservation, bytes);
      return true;
    }
    if (this.#waiting.size === 0 && this.#hasSpace) {
      this.#reserve(reader);
      return true;
    }
    this.#waiting.add(reader);
    this.#checkLater();
    return false;
  }

  /** The reader has little input again, or is closed. */
  release(reader: InputReader): void {
    this.#waiting.delete(reader);
    const reservation = this.#reservations.get(reader);
    if (reservation === undefined) return;
    this.#resize(reservation, 0);
    this.#reservations.delete(reader);
    this.#admitWaiting();
  }

  get #hasSpace(): boolean {
    return this.#reservedBytes < this.#shares.inputBytes;
  }

  #reserve(reader: InputReader): void {
    const reservation = { bytes: 0, checkedBytes: Number.NEGATIVE_INFINITY };
    this.#reservations.set(reader, reservation);
    this.#resize(reservation, Math.max(reservationBytesMin, reader.inputBytes));
  }

  #resize(reservation: Reservation, bytes: number): void {
    this.#reservedBytes += bytes - reservation.bytes;
    reservation.bytes = bytes;
  }

  #admitWaiting(): void {
    for (const reader of this.#waiting) {
      if (!this.#hasSpace) return;
      this.#waiting.delete(reader);
      this.#reserve(reader);
      // Not in the middle of another connection's commands.
      this.#timers.atTurnEnd(() => reader.resume());
    }
  }

  #checkLater(): void {
    if (this.#isCheckScheduled) return;
    this.#isCheckScheduled = true;
    this.#timers.after(stallCheckMs, () => {
      this.#isCheckScheduled = false;
      this.#discountStalled();
      this.#admitWaiting();
      if (this.#waiting.size > 0) this.#checkLater();
    });
  }

  /** Clients that stop in the middle of a request, or are blocked, must not hold up the others. */
  #discountStalled(): void {
    for (const [{ inputBytes, isThrottled }, reservation] of this.#reservations) {
      const hasProgressed = Math.abs(inputBytes - reservation.checkedBytes) >= unreservedBytes;
      reservation.checkedBytes = inputBytes;
      if (!hasProgressed && !isThrottled) this.#resize(reservation, 0);
    }
  }
}
