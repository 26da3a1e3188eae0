// Clients whose command waits for a condition, as WAIT and BLPOP do. The wait ends when the
// condition is met, when its time is up, by CLIENT UNBLOCK, or with the connection.

import type { Timers } from '../../../raft/internal.js';
import { type ErrorReply, errorReply, type Reply } from '../../../resp/internal.js';
import { type DecodedCommand, decodeCommand, NameSet } from '../../../sqlite-sm/internal.js';
import type { PendingCommand } from '../../link/index.js';
import type { Blocking, Wait } from '../commands/table.js';
import type { Connection } from '../connection/connection.js';

interface BlockedClient {
  readonly pending: PendingCommand;
  readonly blocking: Wait;
  cancelTimer: (() => void) | undefined;
  /** Set when the wait should end, and something has to be known first. */
  ending: (() => Reply) | undefined;
  /** The client has closed its side, and the connection is closed when it is no longer busy. */
  isAbandoned?: true;
}

const demotedReply = errorReply('UNBLOCKED this replica does not lead any more');

/** A longer timer would fire at once. This is 24 days. */
const timerMsMax = 2 ** 31 - 1;

/** A leader that has not heard from a proxy for this long takes nothing for its clients. */
const recallMsMax = 2000;

export class BlockedClients {
  readonly #timers: Pick<Timers, 'after'>;
  #ofThisTurn: (() => void)[] = [];
  readonly #clients = new Map<Connection, BlockedClient>();
  /** The clients whose condition has to be checked. */
  readonly #asked = new Map<Connection, () => boolean>();
  /** See `when`. */
  readonly #conditions = new Map<() => void, () => boolean>();
  /** See `whenFree`. */
  readonly #whenFree = new Set<() => void>();

  constructor(timers: Pick<Timers, 'after'>) {
    this.#timers = timers;
  }

  get count(): number {
    return [...this.#clients.values()].filter(({ blocking }) => blocking.isNew?.() !== true).length;
  }

  /** Keys for which clients wait. `areNeeded`: only those whose deletion ends a wait. */
  countKeys(areNeeded: boolean): number {
    const found = new NameSet();
    for (const { blocking } of this.#clients.values()) {
      const { keys } = blocking;
      if (keys === undefined || blocking.isNew?.() === true) continue;
      if (areNeeded && !keys.areNeeded) continue;
      for (const name of keys.names) found.add(`${keys.database} ${name.toString('latin1')}`);
    }
    return found.size;
  }

  /** The connection processes nothing else until `pending` is answered. */
  block(connection: Connection, pending: PendingCommand, blocking: Blocking | Wait): void {
    const client: BlockedClient = { pending, blocking, cancelTimer: undefined, ending: undefined };
    const { timeoutMs } = blocking;
    if (timeoutMs > 0) {
      const onTimeout = (): void => {
        if (blocking.onTimeout === undefined) return this.#stop(connection, blocking.reply);
        client.ending = blocking.reply;
        blocking.onTimeout();
      };
      client.cancelTimer = this.#timers.after(Math.min(timeoutMs, timerMsMax), onTimeout);
    }
    this.#clients.set(connection, client);
    if ('isDone' in blocking) this.#asked.set(connection, blocking.isDone);
    const abandon = blocking.recall && (() => this.#abandon(connection));
    connection.block(pending, blocking.isBrief === true, abandon);
  }

  /**
   * The connection stays open until the leader has stopped taking elements for the client. So an
   * element that is pushed after the client has seen the close is not lost, on whichever server.
   */
  #abandon(connection: Connection): void {
    const client = this.#clients.get(connection);
    if (client?.blocking.isBusy?.() !== true) return this.#close(connection);
    client.isAbandoned = true;
    client.cancelTimer?.();
    client.cancelTimer = this.#timers.after(recallMsMax, () => this.#close(connection));
    client.blocking.recall!();
  }

  #close(connection: Connection): void {
    this.forget(connection);
    connection.destroy();
  }

  /** Calls back when the sockets have been read once more. The calls of a turn share the timers. */
  afterNextTurn(timers: Pick<Timers, 'atTurnEnd'>, callback: () => void): void {
    if (this.#ofThisTurn.push(callback) > 1) return;
    timers.atTurnEnd(() => {
      const due = this.#ofThisTurn;
      this.#ofThisTurn = [];
      timers.atTurnEnd(() => {
        for (const each of due) each();
      });
    });
  }

  /** Something has changed: answers the clients whose condition is met. */
  check(): void {
    for (const [goOn, isDone] of this.#conditions) if (isDone()) goOn();
    if (this.#asked.size === 0) return;
    for (const [connection, isDone] of [...this.#asked]) {
      if (isDone()) this.#answer(connection, this.#clients.get(connection)!.blocking.reply);
    }
  }

  /** Calls back once: when `check` finds the condition met, or after `ms` at the latest. */
  when(isDone: () => boolean, ms: number, callback: () => void): void {
    const goOn = (): void => {
      cancel();
      this.#conditions.delete(goOn);
      callback();
    };
    const cancel = this.#timers.after(ms, goOn);
    this.#conditions.set(goOn, isDone);
  }

  /** Calls back once: at the next `onSlotsFree`, or after `ms` at the latest. */
  whenFree(ms: number, callback: (isLate: boolean) => void): void {
    const onFree = (): void => {
      cancel();
      callback(false);
    };
    const cancel = this.#timers.after(ms, () => {
      this.#whenFree.delete(onFree);
      callback(true);
    });
    this.#whenFree.add(onFree);
  }

  /** Slots that a two-phase commit had locked are served again. */
  onSlotsFree(): void {
    if (this.#whenFree.size === 0) return;
    const callbacks = [...this.#whenFree];
    this.#whenFree.clear();
    for (const callback of callbacks) callback();
  }

  /** Answers a client that got what it was waiting for. */
  end(connection: Connection, reply: Reply): void {
    if (this.#clients.has(connection)) this.#answer(connection, () => reply);
  }

  /** The client is no longer busy. Returns false when it continues to wait. */
  endIfOver(connection: Connection): boolean {
    const { ending, isAbandoned } = this.#clients.get(connection) ?? {};
    if (isAbandoned) this.#close(connection);
    else if (ending !== undefined) this.#answer(connection, ending);
    return isAbandoned === true || ending !== undefined;
  }

  /**
   * False when that client is not blocked. Without an error, the reply is the same as when the time
   * is up.
   */
  unblock(sessionId: number, error: ErrorReply | undefined): boolean {
    for (const [connection, { blocking }] of this.#clients) {
      if (connection.session.id !== sessionId) continue;
      this.#stop(connection, error === undefined ? blocking.reply : () => error);
      return true;
    }
    return false;
  }

  /**
   * This replica does not lead any more, so it cannot know whether the conditions are met. The
   * connections end, too.
   */
  onDemoted(): void {
    for (const [connection, { blocking }] of [...this.#clients]) {
      if (blocking.outlivesLeadership === true) continue;
      this.#stop(connection, () => {
        connection.session.isClosing = true;
        return demotedReply;
      });
    }
  }

  /** For CLIENT PAUSE. Returns the condition that no pop that was under way is so any more. */
  recallPops(): () => boolean {
    const left = [...this.#clients].filter(([, { blocking }]) => blocking.recall !== undefined);
    for (const [, { blocking }] of left) blocking.recall!();
    const isBusy = ([connection, client]: (typeof left)[number]): boolean =>
      this.#clients.get(connection) === client && client.blocking.isBusy!();
    return () => {
      while (left.length > 0 && !isBusy(left.at(-1)!)) left.pop();
      return left.length === 0;
    };
  }

  /** The data command that waits, if it is one. */
  commandOf(connection: Connection): DecodedCommand | undefined {
    const record = this.#clients.get(connection)?.blocking.record;
    return record && decodeCommand(record, 0);
  }

  /**
   * Ends a wait for which the client has no right any more. What is decided soon goes on, so
   * `onRefused` is called only if the client gets the error.
   */
  refuse(connection: Connection, error: ErrorReply, onRefused?: () => void): void {
    const blocking = this.#clients.get(connection)?.blocking;
    if (blocking === undefined || blocking.isBrief || blocking.outlivesLeadership) return;
    this.#stop(connection, () => {
      onRefused?.();
      return error;
    });
  }

  forget(connection: Connection): void {
    const client = this.#clients.get(connection);
    if (client === undefined) return;
    client.cancelTimer?.();
    this.#clients.delete(connection);
    this.#asked.delete(connection);
    client.blocking.onEnd?.();
  }

  /** Ends the wait without success. A client that is busy may still get its element. */
  #stop(connection: Connection, reply: () => Reply): void {
    const client = this.#clients.get(connection)!;
    if (client.blocking.isBusy?.() !== true) return this.#answer(connection, reply);
    client.ending = reply;
    client.blocking.recall?.();
  }

  /**
   * The reply may contain the number of blocked clients, so it is made after this one is removed.
   */
  #answer(connection: Connection, reply: () => Reply): void {
    const { pending } = this.#clients.get(connection)!;
    this.forget(connection);
    connection.unblock(pending, reply());
  }
}
