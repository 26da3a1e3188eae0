// A pipeline that repeats one simple write, such as SET, shares the checks of its first command.
//
//   once per batch   name, arity, user, subscriber mode, CLIENT PAUSE, free space, pipeline order
//   per command      key length, slot, locks, apply version, backpressure
//
// A batch lasts only while its connection dispatches without a break. Nothing is applied meanwhile,
// and any other command ends it. So does a failed check: the dispatcher then takes that command, so
// a batch has no rules for errors or waiting.

import assert from 'node:assert/strict';
import { type Command, undividedSlot, versionOfCommand } from '../../sqlite-sm/index.js';
import { isSimple, PendingCommand } from '../link/index.js';
import { limits } from '../options/index.js';
import type { Connection } from './connection/connection.js';
import type { DispatchParts } from './dispatch-parts.js';

export class WriteBatch {
  readonly #parts: DispatchParts;
  /** Undefined between batches. */
  #command: Command | undefined;
  /** The parsers return the same buffer for the same name. */
  #name: Buffer | undefined;
  #argumentCount = 0;
  #clientId = 0;

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  /** The command has passed all checks. */
  begin({ session }: Connection, command: Command, args: readonly Buffer[]): void {
    if (!command.isWrite || command.lengthAfter !== undefined || !isSimple(command)) return;
    if (session.permissions !== undefined || session.tracking !== undefined) return;
    this.#command = command;
    this.#name = args[0];
    this.#argumentCount = args.length;
    this.#clientId = session.id;
  }

  end(): void {
    this.#command = undefined;
  }

  /** Sends the command if it continues the batch. Otherwise returns false, without any effect. */
  take(connection: Connection, args: readonly Buffer[]): boolean {
    const command = this.#command;
    const { id, database, transaction } = connection.session;
    if (command === undefined || id !== this.#clientId) return false;
    if (args[0] !== this.#name || args.length !== this.#argumentCount) return false;
    assert(transaction === undefined, 'MULTI ends a batch');
    const { policy, outcomes, statistics } = this.#parts;
    const { router, log, replica } = policy;
    const keys = [args[1]!];
    if (keys[0]!.length > limits.keyBytesMax) return false;
    const slot = undividedSlot(database);
    const route =
      slot === undefined
        ? router.route(keys, false, connection.session)
        : router.routeOfSlot(slot, false, connection.session);
    if (route.kind !== 'here') return false;
    const version = versionOfCommand(command, database, args);
    if (version > 1 && !log.hasVersion(version, route.slot)) return false;
    if (connection.pendingCount >= limits.pendingCommandsMax) return false;
    if (replica?.delayOf(true, false) !== undefined) return false;

    const pending = new PendingCommand(connection, database, route.slot);
    pending.isWrite = true;
    pending.repliesAtCommit = command.replyAtCommit?.(args) === true;
    statistics.hotKeys.see(database, keys);
    outcomes.timeLater(connection, pending, command);
    outcomes.timeWait(connection, pending);
    connection.replyLater(pending);
    log.appendCommand(pending, command, args, undefined);
    return true;
  }
}
