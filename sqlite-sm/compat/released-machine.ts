// The state machine that `holt/sqlite-sm` exports: the core, and the names that earlier releases
// gave to its members. Servers use the core alone.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { ExecutedCommand } from '../keyspace/command-api/executed-command.js';
import type { Refusal } from '../keyspace/command-api/permissions.js';
import type { SlicedRead } from '../keyspace/command-api/table.js';
import type { KeyContents } from '../keyspace/databases.js';
import type { Victim, VictimSearch } from '../keyspace/eviction.js';
import type { ProxySession } from '../keyspace/group-state/proxy-sessions.js';
import type { SampleOptions } from '../machine/audit/state-samples.js';
import type { MachineListener } from '../machine/listener.js';
import type { needsNewerStamp } from '../machine/state-reader.js';
import type { UseMeasure } from '../memory/access-clock.js';
import type { ScriptMessage } from '../scripts/script-calls.js';
import { SqliteStateMachine as Core, type MachineOptions } from '../state-machine.js';
import type { Disk } from '../storage/disk/disk.js';
import { type OpenedDisk, SqliteDisk } from '../storage/disk/sqlite-disk.js';
import { ReleasedKeyspace } from './released-keyspace.js';
import { TwoPhaseWork } from './two-phase-state.js';

export class SqliteStateMachine extends Core {
  declare readonly twoPhase: TwoPhaseWork;
  /** @deprecated Use `MachineOptions.listener`. */
  onRecord: ((position: number) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onProgress: (() => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onNewElements: ((db: number, name: Buffer) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onFlush: ((db: number) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onKeyChanges: ((executed: ExecutedCommand) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onScriptChange: (() => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onMiss: ((db: number, name: Buffer) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onScriptCall: ((db: number, args: readonly Buffer[]) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onScriptMessage: ((message: ScriptMessage) => void) | undefined;
  /** @deprecated Use `MachineOptions.listener`. */
  onScriptRefusal: ((refusal: Refusal) => void) | undefined;

  static override open(options: MachineOptions): SqliteStateMachine {
    const machine = new SqliteStateMachine(options, SqliteDisk.open(options));
    machine.loadNow();
    return machine;
  }

  constructor(options: MachineOptions, opened: OpenedDisk<Disk>) {
    const listener = options.listener ?? listenerOf(() => this);
    super(
      { ...options, listener, keyspaceClass: ReleasedKeyspace, twoPhaseClass: TwoPhaseWork },
      opened,
    );
  }

  /** @deprecated Use `twoPhase`. */
  get rounds(): TwoPhaseWork {
    return this.twoPhase;
  }

  /** @deprecated Use `savedIndex`. */
  get flushedIndex(): number {
    return this.savedIndex;
  }

  /** @deprecated Use `save`. */
  flush(): void {
    this.save();
  }

  /** @deprecated Use `proxySession`. */
  clientSession(session: number): ProxySession | undefined {
    return this.proxySession(session);
  }

  /** @deprecated Use `proxySessions`. */
  get clientSessions(): Iterable<ProxySession> {
    return this.proxySessions;
  }

  /** @deprecated Use `proxySession`. */
  door(session: number): ProxySession | undefined {
    return this.proxySession(session);
  }

  /** @deprecated Use `proxySessions`. */
  get doors(): Iterable<ProxySession> {
    return this.proxySessions;
  }

  /** @deprecated Always false, because the rows of deleted keys are removed without a call. */
  readonly hasGarbage: boolean = false;

  /** @deprecated Does nothing: see `hasGarbage`. */
  reclaim(_rowBudget: number): void {}

  /** @deprecated Use `reader.read`. */
  read(
    db: number,
    args: readonly Buffer[],
    nowMs: number,
    isNoTouch?: boolean,
    permissions?: Buffer,
    isForProxy?: boolean,
  ): Reply | typeof needsNewerStamp | SlicedRead {
    return this.reader.read(db, args, nowMs, isNoTouch, permissions, isForProxy);
  }

  /** @deprecated Use `reader.prefetch`. */
  prefetch(db: number, names: readonly Buffer[]): void {
    this.reader.prefetch(db, names);
  }

  /** @deprecated Use `reader.readSlice`. */
  readSlice(
    db: number,
    read: SlicedRead,
    nowMs: number,
  ): Reply | typeof needsNewerStamp | undefined {
    return this.reader.readSlice(db, read, nowMs);
  }

  /** @deprecated Use `reader.readVersions`. */
  readVersions(
    db: number,
    names: readonly Buffer[],
    nowMs: number,
  ): readonly number[] | typeof needsNewerStamp {
    return this.reader.readVersions(db, names, nowMs);
  }

  /** @deprecated Use `reader.readTransaction`. */
  readTransaction(
    record: Buffer,
    nowMs: number,
    isNoTouch?: boolean,
  ): Reply | typeof needsNewerStamp {
    return this.reader.readTransaction(record, nowMs, isNoTouch);
  }

  /** @deprecated Use `keys.keyCount`. */
  keyCount(db: number): number {
    return this.keys.keyCount(db);
  }

  /** @deprecated Use `keys.expiresCount`. */
  expiresCount(db: number): number {
    return this.keys.expiresCount(db);
  }

  /** @deprecated Use `keys.averageTtlMs`. */
  averageTtlMs(db: number, nowMs: number): number {
    return this.keys.averageTtlMs(db, nowMs);
  }

  /** @deprecated Use `keys.keysInSlot`. */
  keysInSlot(db: number, slot: number): number {
    return this.keys.keysInSlot(db, slot);
  }

  /** @deprecated Use `keys.totalKeyCount`. */
  get totalKeyCount(): number {
    return this.keys.totalKeyCount;
  }

  /** @deprecated Use `keys.countInSlot`. */
  countInSlot(slot: number): number {
    return this.keys.countInSlot(slot);
  }

  /** @deprecated Use `keys.estimateBytes`. */
  estimateBytes(slots: readonly SlotRange[]): number {
    return this.keys.estimateBytes(slots);
  }

  /** @deprecated Use `keys.namesInSlot`. */
  namesInSlot(db: number, slot: number, limit: number): Buffer[] {
    return this.keys.namesInSlot(db, slot, limit);
  }

  /** @deprecated Use `keys.contentsOf`. */
  contentsOf(db: number, name: Buffer): KeyContents | undefined {
    return this.keys.contentsOf(db, name);
  }

  /** @deprecated Use `keys.stringLength`. */
  stringLength(db: number, name: Buffer): number {
    return this.keys.stringLength(db, name);
  }

  /** @deprecated Use `usage.chooseVictims`. */
  chooseVictims(search: VictimSearch): readonly Victim[] {
    return this.usage.chooseVictims(search);
  }

  /** @deprecated Use `usage.measureUses`. */
  measureUses(how: UseMeasure): void {
    this.usage.measureUses(how);
  }

  /** @deprecated Use `usage.forgetUses`. */
  forgetUses(nowMs: number): void {
    this.usage.forgetUses(nowMs);
  }

  /** @deprecated Use `audit.takeSamples`. */
  takeSamples(options: SampleOptions | undefined): void {
    this.audit.takeSamples(options);
  }

  /** @deprecated Use `audit.takeIdleSample`. */
  takeIdleSample(period: number): void {
    this.audit.takeIdleSample(period);
  }

  /** @deprecated Use `audit.scrub`. */
  scrub(onDifference: () => void): void {
    this.audit.scrub(onDifference);
  }

  /** @deprecated Use `audit.digest`. */
  digest(): string {
    return this.audit.digest();
  }
}

/** The default listener: it calls whichever callbacks are assigned at the time of an event. */
function listenerOf(machine: () => SqliteStateMachine): MachineListener {
  return {
    onRecord: (position) => machine().onRecord?.(position),
    onProgress: () => machine().onProgress?.(),
    onNewElements: (db, name) => machine().onNewElements?.(db, name),
    onFlush: (db) => machine().onFlush?.(db),
    get wantsKeyChanges() {
      return machine().onKeyChanges !== undefined;
    },
    onKeyChanges: (executed) => machine().onKeyChanges?.(executed),
    onScriptChange: () => machine().onScriptChange?.(),
    wantsMisses: true,
    onMiss: (db, name) => machine().onMiss?.(db, name),
    wantsScriptCalls: true,
    onScriptCall: (db, args) => machine().onScriptCall?.(db, args),
    onScriptMessage: (message) => machine().onScriptMessage?.(message),
    onScriptRefusal: (refusal) => machine().onScriptRefusal?.(refusal),
  };
}
