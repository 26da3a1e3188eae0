// Fixed limits on commands, transactions and connections.

import { keyBytesMax } from '../../sqlite-sm/internal.js';

const MiB = 1024 * 1024;

/** Limits that cannot be changed by an option. Each error names the limit that was exceeded. */
export const limits = Object.freeze({
  /** Bytes of a key. */
  keyBytesMax,
  /** Bytes of a transaction with its watched keys, which must fit into one entry. */
  transactionBytesMax: 64 * MiB,
  /**
   * Keys that the commands of a transaction name. Each blocks the group for 1 to 3 microseconds.
   */
  transactionKeysMax: 2 * 1024 * 1024,
  /** Keys that a client watches. Their versions are read and compared without a pause. */
  watchedKeysMax: 10_000,
  /** Bytes of commands that are accepted and not applied yet. Beyond this, sockets pause. */
  pendingBytesMax: 64 * MiB,
  /**
   * Commands of one client that are not answered. Beyond this, its commands wait. The objects of a
   * longer pipeline would outlive V8's young generation, and pile up as garbage in the old one.
   */
  pendingCommandsMax: 2048,
  /** Bytes of replies that a client has not read. Beyond this, its commands wait. */
  outputPauseBytes: MiB,
  /** Bytes of replies that a client has not read. Beyond this, its connection is closed. */
  outputBytesMax: 256 * MiB,
  /**
   * Reads of one client that are in entries at the same time. Each is answered when its entry is
   * applied, even if the client reads no replies. With values of 1 MiB this is a quarter of the
   * limit at which the connection is closed.
   */
  loggedReadsMax: 64,
  /**
   * Bytes of requests that have arrived while the client's commands wait. Beyond this, its socket
   * pauses.
   */
  inputPauseBytes: MiB,
});
