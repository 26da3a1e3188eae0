// Makes a client wait before it writes a key whose index or feed is far behind (`WriteLimits`).

import type { Command } from '../../sqlite-sm/internal.js';
import type { Connection } from './connection/connection.js';
import type { DispatchParts } from './dispatch-parts.js';

export class PacedWrites {
  readonly #parts: DispatchParts;
  /** Clients whose next write has reserved its time: whether that has come. */
  readonly #isDue = new WeakMap<Connection, boolean>();

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  /** The last check of a command. If it has to wait, its connection is resumed in time. */
  mustWait(connection: Connection, command: Command, keys: readonly Buffer[]): boolean {
    const { policy, timers, nowMicroseconds } = this.#parts;
    const { writeLimits } = policy.log;
    if (!writeLimits.isAny || !command.isWrite) return false;
    const isDue = this.#isDue.get(connection);
    if (isDue === true) this.#isDue.delete(connection);
    if (isDue !== undefined) return !isDue;
    const nowMs = nowMicroseconds() / 1000;
    const dueMs = writeLimits.reserve(command, connection.session.selectedDatabase, keys, nowMs);
    if (dueMs <= nowMs) return false;
    this.#isDue.set(connection, false);
    timers.after(Math.ceil(dueMs - nowMs), () => {
      this.#isDue.set(connection, true);
      connection.resume();
    });
    return true;
  }
}
