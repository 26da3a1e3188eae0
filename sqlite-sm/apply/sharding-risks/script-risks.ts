// Checks the calls of one run of a script.

import type { Buffer } from 'node:buffer';
import { luaPrices } from '../../base/prices/scripts.js';
import { singleShardSlot } from '../../base/slot.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import type { Command } from '../../keyspace/command-api/table.js';
import { keyInOtherDatabase } from '../../keyspace/command-api/used-keys.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { ofAllDatabases } from '../../scripts/partial-views.js';
import type { ScriptObserver } from '../../scripts/script-calls.js';
import { crossGroupStepsMax } from '../../scripts/script-runner.js';
import { hasForeignPattern } from './commands.js';
import type { DeclaredKeys } from './declared-keys.js';
import type { ShardingReason } from './risk.js';

export type Report = (reason: ShardingReason, key?: Buffer) => void;

export class ScriptRisks implements ScriptObserver {
  readonly #keyspace: Keyspace;
  readonly #declared: DeclaredKeys;
  readonly #report: Report;
  /** The script would have stopped at its first failure, so later calls are not checked. */
  #hasFailed = false;
  #callCount = 0;

  constructor(keyspace: Keyspace, declared: DeclaredKeys, report: Report) {
    this.#keyspace = keyspace;
    this.#declared = declared;
    this.#report = report;
  }

  onCall(command: Command, args: readonly Buffer[], keys: readonly Buffer[]): void {
    if (this.#hasFailed) return;
    this.#callCount += 1;
    const declared = this.#declared;
    const { db } = this.#keyspace;
    if (keys.length === 0 && this.#needsAllKeys(command)) return this.#fail('whole-database');
    for (const key of keys) {
      if (!declared.reaches(db, key)) return this.#fail('undeclared-key', key);
    }
    const target = keyInOtherDatabase(command, args);
    if (target !== undefined && !declared.reaches(target.db, target.name)) {
      return this.#fail('undeclared-key', target.name);
    }
    if (hasForeignPattern(command, db, args, declared.spansSlots)) {
      this.#fail('sort-pattern', keys[0]);
    }
  }

  onInfo(args: readonly Buffer[]): void {
    if (this.#hasFailed || !this.#seesPartOfDatabase) return;
    if (args.some((arg) => isWord(arg, 'keyspace'))) this.#fail('whole-database');
  }

  onReturn(steps: number): void {
    if (this.#hasFailed || !this.#declared.spansSlots) return;
    if (steps + luaPrices.call * this.#callCount > crossGroupStepsMax) this.#fail('long-script');
  }

  #needsAllKeys({ name, concernsDatabase }: Command): boolean {
    if (this.#declared.spansSlots || name === 'swapdb') return true;
    if (concernsDatabase === true) return this.#seesPartOfDatabase;
    return this.#keyspace.isForProxy && ofAllDatabases.has(name);
  }

  /** At a replica port, a client expects to see only the keys of that group. */
  get #seesPartOfDatabase(): boolean {
    if (this.#declared.spansSlots) return true;
    const slot = singleShardSlot(this.#keyspace.db);
    return this.#keyspace.isForProxy && (slot === undefined || slot !== this.#declared.slot);
  }

  #fail(reason: ShardingReason, key?: Buffer): void {
    this.#hasFailed = true;
    this.#report(reason, key);
  }
}
