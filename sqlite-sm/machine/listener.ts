import type { Buffer } from 'node:buffer';
import type { ShardingRisk } from '../apply/sharding-risks/risk.js';
import type { AppliedBulkChange } from '../keyspace/bulk-change.js';
import type { ExecutedCommand } from '../keyspace/command-api/executed-command.js';
import type { Refusal } from '../keyspace/command-api/permissions.js';
import type { ScriptMessage } from '../scripts/script-calls.js';

/**
 * Receives the events of a state machine. Its methods are called in the middle of a command, so
 * they must not call the machine. The `wants…` properties are read for every command or lookup, and
 * may change at any time.
 */
export interface MachineListener {
  /** A record of an entry is about to be executed. Positions begin at 0. */
  onRecord(position: number): void;
  /** Called now and then while a record runs. It must not throw. */
  onProgress(): void;
  /** A key has received elements. The command may still be undone. */
  onNewElements(db: number, name: Buffer): void;
  /** A database was emptied or swapped. The command may still be undone. */
  onFlush(db: number): void;
  /**
   * @internal It has taken effect. Called on followers too, and again after a restart. `isHeard`:
   * this replica answers the client whose command has made the change.
   */
  onBulkChange?(change: AppliedBulkChange, isHeard: boolean): void;
  /** @internal For writes it is called on followers too, and again after a restart. */
  onShardingRisk?(risk: ShardingRisk, atMs: number): void;

  /** While it is false, the machine collects nothing for `onKeyChanges`. */
  readonly wantsKeyChanges: boolean;
  /** An applied command has changed keys. Called on followers too, and again after a restart. */
  onKeyChanges(executed: ExecutedCommand): void;
  /**
   * A running script has made a change that is collected for `onKeyChanges`. If `wantsKeyChanges`
   * is false afterwards, none of the script's changes is reported.
   */
  onScriptChange(): void;

  /** While it is false, `onMiss` is not called. */
  readonly wantsMisses: boolean;
  /** A command has looked up a key that does not exist. */
  onMiss(db: number, name: Buffer): void;

  /** While it is false, `onScriptCall` is not called. */
  readonly wantsScriptCalls: boolean;
  /** A script has called a command. Only on the replica that answers the client. */
  onScriptCall(db: number, args: readonly Buffer[]): void;
  /** A script has published a message. Only on the replica that answers the client. */
  onScriptMessage(message: ScriptMessage): void;
  /** A script's user lacks a permission. Only on the replica that answers the client. */
  onScriptRefusal(refusal: Refusal): void;
}

function ignore(): void {}

export const silentListener: MachineListener = {
  wantsKeyChanges: false,
  wantsMisses: false,
  wantsScriptCalls: false,
  onRecord: ignore,
  onProgress: ignore,
  onNewElements: ignore,
  onFlush: ignore,
  onKeyChanges: ignore,
  onScriptChange: ignore,
  onMiss: ignore,
  onScriptCall: ignore,
  onScriptMessage: ignore,
  onScriptRefusal: ignore,
};
