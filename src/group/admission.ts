// The one way by which clients' commands enter the log, from the replica's own port and from links.
//
//   slot owned and unlocked ─▶ apply version ─▶ no refusal, no delay ─▶ append
//
// The caller checks the slot, because the outcome depends on who asks: MOVED for a client, and
// notOwner for a link. All checks have to be made in the turn of the append. A committed record is
// applied whatever it needs, and some writes are answered before that.

import type { ErrorReply } from '../../resp/index.js';
import {
  type Command,
  type DecodedCommand,
  shortages,
  usersApplyVersion,
  versionOfCommand,
} from '../../sqlite-sm/index.js';
import {
  type Delay,
  type LocalReplica,
  type OutgoingRecord,
  type PendingCommand,
  type PendingRead,
  type RecordBuffer,
  RecordWriter,
} from '../link/index.js';
import { limits } from '../options/index.js';
import type { Room } from './capacity/room.js';
import type { GroupVersion } from './group-version.js';

export interface AdmissionOptions {
  readonly log: RecordBuffer & {
    readonly isServing: boolean;
    readonly appliedIndex: number;
    /** Bytes of records that are appended and not applied yet. */
    readonly pendingBytes: number;
    requestRead(pending: PendingRead): void;
  };
  readonly versions: Pick<GroupVersion, 'has' | 'use' | 'isInUse' | 'refusalOfScripts'>;
  readonly room: Room;
}

export class Admission implements LocalReplica {
  readonly #log: AdmissionOptions['log'];
  readonly #versions: AdmissionOptions['versions'];
  readonly #room: Room;
  readonly #writer: RecordWriter;

  constructor({ log, versions, room }: AdmissionOptions) {
    this.#log = log;
    this.#versions = versions;
    this.#room = room;
    this.#writer = new RecordWriter(log);
  }

  get isServing(): boolean {
    return this.#log.isServing;
  }

  get appliedIndex(): number {
    return this.#log.appliedIndex;
  }

  hasVersion(version: number): boolean {
    return version === 1 || this.#versions.has(version);
  }

  isVersionInUse(version: number): boolean {
    return this.#versions.isInUse(version);
  }

  useVersion(version: number): void {
    if (version > 1) this.#versions.use(version);
  }

  delayOf(isWrite: boolean, changesAllKeys: boolean): Delay | undefined {
    if (changesAllKeys && this.#room.isHandingOver) return 'election';
    if (this.#log.pendingBytes > limits.pendingBytesMax) return 'overload';
    return isWrite && this.#room.holdsWrites() ? 'backpressure' : undefined;
  }

  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    return command.isWrite ? this.#room.refusalOf(command, db, args) : undefined;
  }

  get refusalOfGrowth(): ErrorReply | undefined {
    return this.#room.refusal;
  }

  refusalOfScripts(transaction: {
    readonly dataCommands: readonly DecodedCommand[];
  }): ErrorReply | undefined {
    return this.#versions.refusalOfScripts(transaction);
  }

  appendCommand(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    permissions: Buffer | undefined,
  ): void {
    if (command.applyVersion !== undefined) this.useVersion(versionOfCommand(command, 0, args));
    if (permissions !== undefined) this.useVersion(usersApplyVersion);
    const shortage = command.isLogged ? this.#room.shortage : shortages.none;
    this.#writer.writeCommand(pending, command, args, permissions, shortage);
  }

  appendRecord(pending: PendingCommand, record: OutgoingRecord): void {
    this.useVersion(record.applyVersion);
    if (record.permissions !== undefined) this.useVersion(usersApplyVersion);
    this.#writer.writeRecord(pending, record, this.#room.shortage);
  }

  requestRead(pending: PendingRead): void {
    this.#log.requestRead(pending);
  }
}
