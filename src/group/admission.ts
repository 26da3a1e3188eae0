// The one way by which clients' commands enter the log, from the replica's own port and from links.
//
//   slot owned and unlocked ─▶ apply version ─▶ no refusal ─▶ write gate ─▶ append
//
// The caller checks the slot, because the outcome depends on who asks: MOVED for a client, and
// notOwner for a link. All checks have to be made in the turn of the append. A committed record is
// applied whatever it needs, and some writes are answered before that.

import { isUtf8 } from 'node:buffer';
import type { TermReport } from '../../raft/internal.js';
import type { ErrorReply } from '../../resp/internal.js';
import type { MachineFeeds, SqliteStateMachine } from '../../sqlite-sm/internal.js';
import {
  type Command,
  changesData,
  commandByteLength,
  type DecodedCommand,
  encodeCommand,
  featureVersions,
  plainArguments,
  readKind,
  searchCommandNames,
  setShortage,
  versionOfCommand,
  type WriteLimit,
  writeKind,
} from '../../sqlite-sm/internal.js';
import {
  commandOf,
  type Delay,
  type LocalReplica,
  type OutgoingRecord,
  type PendingCommand,
  type PendingRead,
  WriteLimits,
} from '../link/index.js';
import { limits } from '../options/index.js';
import type { KeyWaiters } from './blocking/key-waiters.js';
import type { Capacity } from './capacity/capacity.js';
import type { TrialPause } from './cold/trial-pause.js';
import type { GroupVersion } from './group-version.js';
import { type RecordBuffer, SharedPermissions } from './shared-permissions.js';

export interface AdmissionOptions {
  /** The Raft node. `reserve` returns the place of a new record in its open entry. */
  readonly log: RecordBuffer & {
    readonly isServing: boolean;
    readonly appliedIndex: number;
    /** Bytes of records that are appended and not applied yet. */
    readonly pendingBytes: number;
    requestRead(pending: PendingRead): void;
    requestReportedRead(pending: PendingRead, report: TermReport): void;
  };
  readonly versions: Pick<GroupVersion, 'has' | 'use' | 'isInUse' | 'refusalOfScripts'>;
  readonly capacity: Capacity;
  /** Clients that wait for elements, whose commands follow the writes that may serve them. */
  readonly waiters?: Pick<KeyWaiters, 'isEmpty' | 'serveBehind'>;
  readonly feeds?: Pick<MachineFeeds, 'mayRefuse' | 'refusalOf'>;
  readonly cold?: Pick<
    SqliteStateMachine['coldForecast'],
    'mayRefuse' | 'mayRefuseTransactions' | 'refusalOf' | 'refusalOfTransaction'
  >;
  readonly trials?: Pick<TrialPause, 'isOn' | 'onChecked'>;
}

export class Admission implements LocalReplica {
  /** For the replica's own port, where all keys are of one group. */
  readonly writeLimits = new WriteLimits(() => 0);
  readonly #log: AdmissionOptions['log'];
  readonly #versions: AdmissionOptions['versions'];
  readonly #capacity: Capacity;
  readonly #permissions: SharedPermissions;
  readonly #waiters: AdmissionOptions['waiters'];
  readonly #feeds: AdmissionOptions['feeds'];
  readonly #cold: AdmissionOptions['cold'];
  readonly #trials: AdmissionOptions['trials'];

  constructor({ log, versions, capacity, waiters, feeds, cold, trials }: AdmissionOptions) {
    this.#cold = cold;
    this.#trials = trials;
    this.#feeds = feeds;
    this.#waiters = waiters;
    this.#log = log;
    this.#versions = versions;
    this.#capacity = capacity;
    this.#permissions = new SharedPermissions(log);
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

  limitWrites(limit: WriteLimit | undefined): void {
    this.writeLimits.set(0, limit);
  }

  delayOf(isWrite: boolean, changesAllKeys: boolean): Delay | undefined {
    if (changesAllKeys && this.#capacity.isHandingOver) return 'election';
    // The gate closes earlier for writes, but logged reads do not pass through it.
    if (this.#log.pendingBytes > limits.pendingBytesMax) return 'overload';
    if (isWrite && this.#trials?.isOn === true) return 'overload';
    return isWrite && this.#capacity.holdsWrites() ? 'backpressure' : undefined;
  }

  postponesCheckOf(command: Command): boolean {
    return this.#trials?.isOn === true && searchCommandNames.has(command.name);
  }

  /**
   * Writes wait for longer than it takes to apply an entry, so reads should not wait behind them.
   */
  get isThrottling(): boolean {
    return this.#capacity.isThrottling;
  }

  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    if (command.isScript) this.#pricePatterns(command, args);
    // A read is logged too, if it is pipelined behind a write.
    const ofCold = this.#cold?.refusalOf(command, db, args);
    this.#trials?.onChecked();
    if (ofCold !== undefined || !command.isWrite) return ofCold;
    return this.#capacity.refusalOf(command, db, args) ?? this.#feeds?.refusalOf(command, db, args);
  }

  get refusalOfGrowth(): ErrorReply | undefined {
    return this.#capacity.refusal;
  }

  /** No simple write is refused. */
  get takesAllWrites(): boolean {
    if (this.#feeds?.mayRefuse === true || this.#cold?.mayRefuse === true) return false;
    return this.#capacity.refusal === undefined && this.#capacity.importRefusal === undefined;
  }

  refusalOfTransaction(transaction: {
    readonly dataCommands: readonly DecodedCommand[];
  }): ErrorReply | undefined {
    const { importRefusal } = this.#capacity;
    if (importRefusal && transaction.dataCommands.some(isDataChange)) return importRefusal;
    const ofAny = this.#capacity.refusalOfAnyWrite();
    if (ofAny && transaction.dataCommands.some((call) => commandOf(call).isWrite)) return ofAny;
    for (const call of this.#feeds?.mayRefuse ? transaction.dataCommands : []) {
      const refusal = this.#feeds!.refusalOf(commandOf(call), call.db, plainArguments(call.args));
      if (refusal !== undefined) return refusal;
    }
    // Without cold data the commands need not be decoded.
    if (this.#cold?.mayRefuseTransactions === true) {
      const refusal = this.#cold.refusalOfTransaction(transaction.dataCommands);
      this.#trials?.onChecked();
      if (refusal !== undefined) return refusal;
    }
    if (!this.isVersionInUse(featureVersions.pricedPatterns)) {
      for (const call of transaction.dataCommands) this.#pricePatterns(commandOf(call), call.args);
    }
    return this.#versions.refusalOfScripts(transaction);
  }

  /**
   * Raises the apply version, if all members know it, for a script or a logged read that seems to
   * have a JSON path with a regular expression. A write asks for the version by itself.
   */
  #pricePatterns({ isScript, module, isWrite }: Command, args: readonly Buffer[]): void {
    const version = featureVersions.pricedPatterns;
    if (this.isVersionInUse(version) || !(isScript || (module === 'ReJSON' && !isWrite))) return;
    const hasPattern = args.some((arg) => arg.includes('=~') && arg.includes('[?') && isUtf8(arg));
    if (hasPattern && this.hasVersion(version)) this.useVersion(version);
  }

  appendCommand(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    permissions: Buffer | undefined,
  ): void {
    this.useVersion(versionOfCommand(command, 0, args));
    const byteLength = commandByteLength(args);
    const { database } = pending;
    if (permissions === undefined) {
      const offset = this.#log.reserve(byteLength, pending);
      this.#encode(offset, command, database, args);
      return this.#onAppended(offset);
    }
    this.useVersion(featureVersions.scriptUsers);
    const write = (offset: number): void => this.#encode(offset, command, database, args);
    this.#onAppended(this.#permissions.append(byteLength, permissions, pending, write));
  }

  #encode(offset: number, command: Command, database: number, args: readonly Buffer[]): void {
    const { batchBuffer } = this.#log;
    encodeCommand(batchBuffer, offset, command.isWrite ? writeKind : readKind, database, args);
    if (command.isLogged) setShortage(batchBuffer, offset, this.#capacity.shortage);
  }

  appendRecord(pending: PendingCommand, record: OutgoingRecord): void {
    const { applyVersion, byteLength, permissions } = record;
    this.useVersion(applyVersion);
    if (permissions === undefined) {
      const offset = this.#log.reserve(byteLength, pending);
      record.write(this.#log.batchBuffer, offset, this.#capacity.shortage);
      return this.#onAppended(offset);
    }
    this.useVersion(featureVersions.scriptUsers);
    const write = (offset: number): void =>
      record.write(this.#log.batchBuffer, offset, this.#capacity.shortage);
    this.#onAppended(this.#permissions.append(byteLength, permissions, pending, write));
  }

  #onAppended(offset: number): void {
    if (this.#waiters?.isEmpty === false) this.#waiters.serveBehind(this.#log.batchBuffer, offset);
  }

  requestRead(pending: PendingRead, report?: TermReport): void {
    if (report === undefined) this.#log.requestRead(pending);
    else this.#log.requestReportedRead(pending, report);
  }
}

function isDataChange(call: DecodedCommand): boolean {
  return changesData(commandOf(call), call.args);
}
