// Charges scripts to the budget of their record (budget.ts): compilation, Lua steps and calls.
//
// The interpreter counts its steps in its heap. They are moved to the record before and after each
// call, and the heap never has more steps than the record can pay for.

import type { Buffer } from 'node:buffer';
import { Heap, type HeapLimits } from '../../lua/index.js';
import { BeyondBudgetError, type Budget } from '../base/budget.js';
import { luaPrices, scriptPrices } from '../base/prices/scripts.js';
import { featuresAt } from '../base/versions.js';

/** `scriptPrices.call` covers so many arguments, and keys of this length. */
const usualArgumentCount = 8;
const shortKeyBytes = 64;
/** Memory of the compiled code. */
const tokenBytes = 100;
/** Over several groups a script may keep an eighth of the bytes: more fits into no commit. */
const crossGroupKeepFactor = 8;

/** As in `Keyspace`. */
interface Payer {
  readonly budget: Budget;
  readonly applyVersion: number;
  readonly isOutsideLog: boolean;
  readonly declared: ReadonlySet<string> | undefined;
}

/**
 * Whether scripts and libraries draw on the budget of their record. What only one replica runs does
 * not have to wait for the apply version.
 */
export function chargesScripts({ applyVersion, isOutsideLog, declared }: Payer): boolean {
  return featuresAt(applyVersion).recordBudget || isOutsideLog || declared !== undefined;
}

/** To be called before `source` is compiled, even if a cache has it: caches differ by replica. */
export function chargeSource(budget: Budget, source: string): void {
  budget.spend(scriptPrices.sourceByte * source.length);
}

/** To be called afterwards, also when the source has an error. */
export function chargeTokens(budget: Budget, tokenCount: number): void {
  budget.spend(scriptPrices.token * tokenCount);
  budget.write(tokenBytes * tokenCount);
}

export function chargeLuaSteps(budget: Budget, steps: number): void {
  budget.spend(scriptPrices.luaStep * steps);
}

/** The limits of one run of a script. */
export class ScriptBudget {
  readonly heap: Heap;
  /** Undefined: the script has only its own limits, as in earlier apply versions. */
  readonly #record: Budget | undefined;
  /** A script over several groups blocks only the leader, so it gets fewer calls. */
  readonly #chargesCalls: boolean;
  readonly #keepFactor: number;
  #stepsMax: number;
  /** The keys that the script has deleted, less those that it has created, and their maximum. */
  #deletedCount = 0;
  #deletedCountMax = 0;
  /** Lua steps left under the script's own limit, and in the heap, as of the last `settle`. */
  #ownSteps: number;
  #heapSteps: number;

  constructor(keyspace: Payer, limits: HeapLimits) {
    const { unwoundLevel, sortSwap } = keyspace.budget.prices;
    this.heap = new Heap(limits, unwoundLevel, sortSwap);
    this.#record = chargesScripts(keyspace) ? keyspace.budget : undefined;
    this.#chargesCalls =
      featuresAt(keyspace.applyVersion).recordBudget && keyspace.declared === undefined;
    this.#keepFactor = keyspace.declared === undefined ? 1 : crossGroupKeepFactor;
    this.#stepsMax = limits.steps;
    this.#ownSteps = limits.steps;
    this.#heapSteps = limits.steps;
    this.#record?.beginScript();
    this.settle();
  }

  /** The script's own limit, with the steps that it has earned. */
  get stepsMax(): number {
    return this.#stepsMax;
  }

  get stepsUsed(): number {
    return this.#stepsMax - this.#ownSteps + this.#heapSteps - this.heap.steps;
  }

  /** The script calls a command. `settle` follows when the command is done. */
  beginCall(): void {
    if (this.#chargesCalls) this.#record?.spend(scriptPrices.call);
    else this.heap.spend(luaPrices.call);
    this.settle();
  }

  passArguments(args: readonly Buffer[]): void {
    if (args.length > usualArgumentCount)
      this.#record?.spendFor('furtherScriptArgument', args.length - usualArgumentCount);
    for (const { length } of args) {
      if (length > shortKeyBytes) this.#record?.spendFor('scriptArgumentByte', length);
    }
  }

  /**
   * A call has deleted so many keys, or created them if the count is negative. A loop that creates
   * and deletes the same key earns nothing. `settle` has to follow.
   */
  countDeleted(count: number): void {
    this.#deletedCount += count;
    const newCount = this.#deletedCount - this.#deletedCountMax;
    if (newCount <= 0 || this.#record === undefined) return;
    this.#deletedCountMax = this.#deletedCount;
    const luaSteps = Math.floor(this.#record.earn(newCount) / scriptPrices.luaStep);
    this.#stepsMax += luaSteps;
    this.#ownSteps += luaSteps;
  }

  failCall(): void {
    this.#record?.spendFor('failedScriptCall', 1);
  }

  /** The call is about to look these keys up. */
  useKeys(keys: readonly Buffer[]): void {
    if (keys.length > 1) this.#record?.spendFor('furtherScriptKey', keys.length - 1);
    for (const { length } of keys) {
      if (length > shortKeyBytes) this.#record?.spend(scriptPrices.keyByte * length);
    }
  }

  /**
   * The arguments of a write or a message stay in memory until the script ends, for the undo log,
   * key events and subscribers. `chargedBytes`: what the command has already paid for writing them.
   */
  keep(args: readonly Buffer[], chargedBytes = 0): void {
    let byteLength = -chargedBytes;
    for (const arg of args) byteLength += arg.length;
    if (byteLength > 0) this.#record?.write(this.#keepFactor * byteLength);
  }

  /** Throws `BeyondBudgetError` when the record's steps have run out before the script's own. */
  settle(): void {
    const record = this.#record;
    if (record === undefined) return;
    const { heap } = this;
    const wanted = this.#heapSteps - heap.steps;
    this.#ownSteps -= wanted;
    // The heap refuses a long operation before it is done.
    record.left.steps -= scriptPrices.luaStep * Math.min(wanted, this.#heapSteps + 1);
    if (this.#ownSteps < 0) return;
    if (record.left.steps < 0) throw new BeyondBudgetError();
    heap.steps = Math.min(this.#ownSteps, Math.floor(record.left.steps / scriptPrices.luaStep));
    this.#heapSteps = heap.steps;
  }
}
