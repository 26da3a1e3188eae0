// Passes the events of the state machine to the parts of a replica. These are made from the
// machine, so they are connected afterwards, but before the first entry is applied.

import assert from 'node:assert/strict';
import type {
  AppliedBulkChange,
  ExecutedCommand,
  MachineListener,
  Refusal,
  ScriptMessage,
  ShardingRisk,
} from '../../sqlite-sm/internal.js';
import type { ReplicaHistory } from './history/replica-history.js';
import type { KeyChanges } from './key-changes.js';
import type { RecordGuard } from './recovery/record-guard.js';
import type { ReplicaGate } from './replica-gate.js';
import type { RiskLog } from './reports/risk-log.js';

export interface EventReceivers {
  readonly guard: Pick<RecordGuard, 'onRecord' | 'onProgress'> | undefined;
  readonly gate: Pick<ReplicaGate, 'keys' | 'scripts'>;
  readonly keyChanges: KeyChanges;
  /** Left out where there are no files, as in the simulator. */
  readonly history?: Pick<ReplicaHistory, 'onBulkChange'>;
  readonly risks?: Pick<RiskLog, 'add'>;
  readonly subscriptions: { publish(message: ScriptMessage): unknown };
}

export class ReplicaListener implements MachineListener {
  #receivers: EventReceivers | undefined;
  #position = 0;

  connect(receivers: EventReceivers): void {
    assert(this.#receivers === undefined, 'A listener is connected once');
    this.#receivers = receivers;
  }

  onRecord(position: number): void {
    this.#position = position;
    this.#receivers?.guard?.onRecord(position);
  }

  onProgress(): void {
    this.#receivers?.guard?.onProgress();
  }

  onNewElements(database: number, name: Buffer): void {
    this.#receivers?.gate.keys.onChange(database, name);
  }

  onFlush(database: number): void {
    this.#receivers?.gate.keys.onFlush(database);
  }

  onBulkChange(change: AppliedBulkChange, isHeard: boolean): void {
    if (isHeard && change.isInScript) this.#receivers?.gate.scripts.onBulkChange(change);
    this.#receivers?.history?.onBulkChange(change, this.#position);
  }

  onShardingRisk(risk: ShardingRisk, atMs: number): void {
    this.#receivers?.risks?.add(risk, atMs);
  }

  get wantsKeyChanges(): boolean {
    return this.#receivers?.keyChanges.wantsChanges === true;
  }

  onKeyChanges(executed: ExecutedCommand): void {
    this.#receivers?.keyChanges.onChanges(executed);
  }

  onScriptChange(): void {
    this.#receivers?.keyChanges.onScriptChange();
  }

  get wantsMisses(): boolean {
    return this.#receivers?.keyChanges.wantsMisses === true;
  }

  onMiss(database: number, name: Buffer): void {
    this.#receivers?.keyChanges.onMiss(database, name);
  }

  get wantsScriptCalls(): boolean {
    return this.#receivers?.gate.scripts.wantsCalls === true;
  }

  onScriptCall(database: number, args: readonly Buffer[]): void {
    this.#receivers?.gate.scripts.onCall(database, args);
  }

  onScriptMessage(message: ScriptMessage): void {
    this.#receivers?.subscriptions.publish(message);
  }

  onScriptRefusal(refusal: Refusal): void {
    this.#receivers?.gate.scripts.onRefusal(refusal);
  }
}
