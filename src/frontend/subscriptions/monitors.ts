// MONITOR: clients that see every command that this port accepts, while it is executed or before.
//
//   1339518083.107412 [0 127.0.0.1:60866] "SET" "greeting" "hello\n"
//
// It is for debugging: each command is also written to each of these clients, which slows down all
// others. Administrative commands and passwords are not shown.
//
// Queued commands are shown with their EXEC, and only if they run.
// Commands of scripts follow the one that runs the script, and have `lua` for an address.

import { simpleString } from '../../../resp/internal.js';
import { quoted } from '../../statistics/index.js';
import type { Connection } from '../connection/connection.js';
import { shownArguments } from '../redaction.js';
import type { TurnEndFlush } from './turn-end-flush.js';

export class Monitors {
  readonly #connections = new Set<Connection>();
  readonly #nowMs: () => number;
  readonly #flushes: TurnEndFlush;
  readonly #onUse: () => void;

  /** `onUse`: `isWatched` may have changed. */
  constructor(nowMs: () => number, flushes: TurnEndFlush, onUse: () => void) {
    this.#nowMs = nowMs;
    this.#flushes = flushes;
    this.#onUse = onUse;
  }

  /** Read for every command. */
  get isWatched(): boolean {
    return this.#connections.size > 0;
  }

  add(connection: Connection): void {
    connection.session.isMonitor = true;
    this.#connections.add(connection);
    this.#onUse();
  }

  /** `address`: that of the client, or `lua`. */
  show(database: number, address: string, args: readonly Buffer[]): void {
    const words = shownArguments(args).map(quoted).join(' ');
    const line = `${timeText(this.#nowMs())} [${database} ${address}] ${words}`;
    for (const connection of this.#connections) {
      // RESET ends it as well.
      if (connection.isClosed || !connection.session.isMonitor) {
        this.#connections.delete(connection);
        continue;
      }
      connection.reply(simpleString(line));
      this.#flushes.add(connection);
    }
    if (!this.isWatched) this.#onUse();
  }
}

/** Seconds with six decimals. */
function timeText(milliseconds: number): string {
  return (milliseconds / 1000).toFixed(6);
}
