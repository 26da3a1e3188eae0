// Connections that wait: for a leader (up to `election-hold-ms`), for their own earlier commands,
// for space, or to have their replies sent.
//
// No connection waits forever, and they continue in the order in which they came.

import type { Timers } from '../../raft/internal.js';
import type { Topology } from '../cluster/index.js';
import { clusterDownReply, heldReply, type ReplyTarget } from '../link/index.js';
import type { ServerOptions } from '../options/index.js';
import { ClientPause } from './client-pause.js';
import type { Connection, HoldReason } from './connection/connection.js';
import type { Holds } from './outcomes.js';

export interface WaitingConnectionsOptions {
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs'>>;
  readonly timers: Pick<Timers, 'every'>;
  /**
   * Whether another replica leads, perhaps one that was cut off for a moment. Without it, only
   * `onLeader` counts.
   */
  readonly isLedElsewhere?: () => boolean;
  /** The group that has no leader because it waits at a record of its log, if that is so. */
  readonly heldGroup?: () => number | undefined;
  /** For the waiting time, which must not change when the wall clock is set. */
  readonly monotonicMs: () => number;
}

/**
 * How long clients of a replica wait for a leader. When the leader was killed, the followers need
 * an election timeout to notice, which is added.
 */
export function patienceOf(
  topology: Pick<Topology, 'hasLostLeader'>,
  settings: Readonly<
    Pick<ServerOptions, 'electionHoldMs' | 'electionTimeoutMs' | 'followerReadTimeoutMs'>
  >,
) {
  return {
    get electionHoldMs(): number {
      const { electionHoldMs, electionTimeoutMs } = settings;
      return electionHoldMs + (topology.hasLostLeader ? electionTimeoutMs : 0);
    },
    get followerReadTimeoutMs(): number {
      return settings.followerReadTimeoutMs;
    },
  };
}

/** How often to look for connections that have waited too long. */
const holdCheckMs = 50;

export class WaitingConnections implements Holds {
  readonly #options: WaitingConnectionsOptions;
  /**
   * Connections that wait for a leader, and until when, in milliseconds of `monotonicMs`. Oldest
   * first.
   */
  readonly #awaitingLeader = new Map<Connection, number>();
  readonly #awaitingApply = new Set<Connection>();
  readonly #awaitingSpace = new Set<Connection>();
  readonly #awaitingPauseEnd = new Set<Connection>();
  readonly pause: ClientPause;
  readonly #dirty: ReplyTarget[] = [];
  #cancelHoldChecks: (() => void) | undefined;

  constructor(options: WaitingConnectionsOptions) {
    this.#options = options;
    this.pause = new ClientPause({
      monotonicMs: options.monotonicMs,
      onEnd: () => resumeAll(this.#awaitingPauseEnd),
      waitingCount: () => this.#awaitingPauseEnd.size,
    });
  }

  /** Stops the timers. */
  stop(): void {
    this.#endHoldChecks();
    this.pause.end();
  }

  /** The connection is closed. */
  forget(connection: Connection): void {
    this.#awaitingLeader.delete(connection);
    this.#awaitingApply.delete(connection);
    this.#awaitingSpace.delete(connection);
    this.#awaitingPauseEnd.delete(connection);
    this.pause.onClosed(connection.pendingWrites);
  }

  // ---------------------------------------------------------------------------- waiting

  hold(connection: Connection, reason: HoldReason): void {
    connection.holdReason = reason;
    switch (reason) {
      case 'order':
        // `flush` continues when the earlier commands are answered.
        return;
      case 'apply':
        this.#awaitingApply.add(connection);
        return;
      case 'overload':
      case 'backpressure':
        this.#awaitingSpace.add(connection);
        return;
      case 'pause':
        this.#awaitingPauseEnd.add(connection);
        return;
      case 'election': {
        if (this.#awaitingLeader.has(connection)) return;
        const { monotonicMs, settings, timers } = this.#options;
        this.#awaitingLeader.set(connection, monotonicMs() + settings.electionHoldMs);
        this.#cancelHoldChecks ??= timers.every(holdCheckMs, () => this.#checkHolds());
      }
    }
  }

  /** There is a leader, here or elsewhere: connections that waited for it continue, in order. */
  onLeader(): void {
    const waiting = [...this.#awaitingLeader];
    for (const [connection, until] of waiting) {
      this.#awaitingLeader.delete(connection);
      connection.resume();
      // The connection waits again, because no leader serves yet: the time that it has waited
      // counts.
      if (this.#awaitingLeader.has(connection)) this.#awaitingLeader.set(connection, until);
    }
  }

  /** More entries are applied. */
  onApplied(): void {
    resumeAll(this.#awaitingApply);
  }

  /** There is space again. Once `isClosed`, the remaining writes keep their places in the queue. */
  onSpace(isClosed?: () => boolean): void {
    const waiting = this.#awaitingSpace;
    if (waiting.size === 0) return;
    let first: Connection | undefined;
    for (const connection of [...waiting]) {
      if (connection.holdReason === 'backpressure' && isClosed?.() === true) continue;
      first ??= connection;
      if (waiting.delete(connection)) connection.resume();
    }
    // The first one may have taken all the space, and goes to the end of the queue.
    if (first !== undefined && waiting.delete(first)) waiting.add(first);
  }

  #checkHolds(): void {
    if (this.#options.isLedElsewhere?.() === true) this.onLeader();
    const heldGroup = this.#options.heldGroup?.();
    const reply = heldGroup === undefined ? clusterDownReply : heldReply(heldGroup);
    const now = this.#options.monotonicMs();
    for (const [connection, until] of this.#awaitingLeader) {
      if (until > now) continue;
      this.#awaitingLeader.delete(connection);
      connection.rejectHeld(reply);
      // The next command has waited as long, and is handled in this loop, too.
      if (this.#awaitingLeader.has(connection)) this.#awaitingLeader.set(connection, until);
    }
    if (this.#awaitingLeader.size === 0) this.#endHoldChecks();
  }

  #endHoldChecks(): void {
    this.#cancelHoldChecks?.();
    this.#cancelHoldChecks = undefined;
  }

  // ---------------------------------------------------------------------------- flushing

  /** The connection has replies for the next `flush`. */
  markDirty(connection: ReplyTarget): void {
    if (connection.isDirty) return;
    connection.isDirty = true;
    this.#dirty.push(connection);
  }

  /** Sends the new replies of each connection, in one write for each. */
  flush(): void {
    // Flushing may run a held command whose reply is for another connection.
    for (let at = 0; at < this.#dirty.length; at += 1) this.#dirty[at]!.flush();
    this.#dirty.length = 0;
  }
}

/** Connections that still have to wait are added to the set again. */
function resumeAll(connections: Set<Connection>): void {
  if (connections.size === 0) return;
  const waiting = [...connections];
  connections.clear();
  for (const connection of waiting) connection.resume();
}
