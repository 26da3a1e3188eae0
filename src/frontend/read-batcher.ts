// Collects the simple reads of idle connections into batches, for one database
// (docs/decisions/requests.md#read-batches).
//
//   client 1   GET a ─────────────┐
//   client 2   GET b │ GET c ─────┼─▶ one ReadBatch ─▶ confirmed ─▶ group/read-batch-runner.ts
//   client 3   HGET d field ──────┘
//
// A batch is closed before its confirmation is requested, so every read in it sees all writes that
// were acknowledged before it arrived. A read that fails a check here is left to the dispatcher,
// so a batch has no rules for errors or waiting. Only plain sessions get here (`Session.isPlain`).

import { BatchPace } from '../../raft/internal.js';
import { RepeatedRequests } from '../../resp/internal.js';
import { arityFits, type Command, findCommand, singleShardSlot } from '../../sqlite-sm/internal.js';
import { isSimple, ReadBatch } from '../link/index.js';
import { limits } from '../options/index.js';
import { BatchTarget } from './batch-target.js';
import { BatchedReads } from './batched-reads.js';
import type { Connection } from './connection/connection.js';
import type { DispatchParts } from './dispatch-parts.js';
import { isKnownToGroup } from './routing-policy.js';

export class ReadBatcher {
  readonly #parts: DispatchParts;
  readonly #database: number;
  readonly #slot: number;
  readonly #pace: BatchPace;
  #open: BatchedReads[] = [];
  /** Clients in batches that were sent and have not run. */
  #sentCount = 0;
  #isScheduled = false;
  /** The clocks are read once per turn. */
  #nowMs = 0;
  #nowMicroseconds = 0;
  /** The last command name, and its command if that can be batched. */
  #name: Buffer | undefined;
  #command: Command | undefined;
  /** The last client whose read was left to the dispatcher for want of other reads. */
  #lastAlone: Connection | undefined;

  constructor(parts: DispatchParts, database: number) {
    this.#parts = parts;
    this.#database = database;
    this.#slot = singleShardSlot(database) ?? 0;
    this.#pace = new BatchPace(parts.timers, () => this.#sendIfDue());
  }

  /** Takes a copy of all `length` bytes, or none of them. */
  add(connection: Connection, bytes: Buffer, length: number): BatchedReads | undefined {
    // Then no key is too long.
    if (length > limits.keyBytesMax) return undefined;
    const command = this.#commandOf(RepeatedRequests.firstName(bytes, length));
    if (command === undefined || !this.#admits(connection, command)) return undefined;
    const requests = RepeatedRequests.copyOf(bytes, length, this.#countMin(connection));
    if (requests === undefined || requests.count > limits.pendingCommandsMax) return undefined;
    if (!arityFits(command, requests.argumentCount)) return undefined;
    this.#schedule();
    connection.session.lastCommandAtMs = this.#nowMs;
    const reads = new BatchedReads(
      this.#parts,
      connection,
      command,
      requests,
      this.#nowMicroseconds,
    );
    this.#open.push(reads);
    return reads;
  }

  forget(closed: Connection): void {
    if (this.#lastAlone === closed) this.#lastAlone = undefined;
  }

  #commandOf(name: Buffer | undefined): Command | undefined {
    if (name === this.#name) return this.#command;
    const command = name && findCommand(name);
    // A batch cannot run a read in slices, which would then need a second confirmation.
    const isRead = command?.isWrite === false && !command.isAlwaysSliced && isSimple(command);
    this.#name = name;
    this.#command = isRead && command.applyVersionFor === undefined ? command : undefined;
    return this.#command;
  }

  #admits({ session }: Connection, command: Command): boolean {
    const { holds, policy } = this.#parts;
    if (holds.pause.affects(command)) return false;
    // The leader is checked again when the batch is sent.
    if (this.#open.length === 0 && !this.#isLedHere()) return false;
    return isKnownToGroup(policy.log, command, session.database, this.#slot);
  }

  #isLedHere(): boolean {
    const { replica, groups } = this.#parts.policy;
    if (replica === undefined) return groups!.isLocal(this.#database);
    return replica.isServing && replica.delayOf(false, false) === undefined;
  }

  /** A single read gains from a batch only while it overlaps with those of other clients. */
  #countMin(connection: Connection): number {
    if (connection.isMultiplexed) return 2;
    if (this.#open.length + this.#sentCount > 0 || this.#lastAlone?.hasPendingRead) return 1;
    this.#lastAlone = connection;
    return 2;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#lastAlone = undefined;
    this.#nowMs = this.#parts.nowMs();
    this.#nowMicroseconds = this.#parts.nowMicroseconds();
    this.#parts.timers.atTurnEnd(() => {
      this.#isScheduled = false;
      this.#sendIfDue();
    });
  }

  #sendIfDue(): void {
    const clients = this.#open;
    if (clients.length === 0 || this.#pace.waits(clients.length, this.#sentCount)) return;
    this.#pace.onClosed(clients.length);
    this.#open = [];
    const count = clients.length;
    this.#sentCount += count;
    const target = new BatchTarget(this.#parts.timers, clients, () => {
      this.#sentCount -= count;
    });
    if (clients.every(({ isStopped }) => isStopped) || !this.#isLedHere()) return target.flush();
    this.#parts.policy.log.requestRead(new ReadBatch(target, this.#database, this.#slot, clients));
  }
}
