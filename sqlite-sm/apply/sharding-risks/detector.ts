// Finds the requests that would fail if their slots were in different groups, while they run.
//
// It only observes: it changes no key, spends no budget, and never influences a result.

import type { Buffer } from 'node:buffer';
import type { DecodedTransaction } from '../../base/command-codec.js';
import { singleShardSlot, slotOf } from '../../base/slot.js';
import {
  arityFits,
  type Command,
  type CommandTable,
  concernsDatabase,
} from '../../keyspace/command-api/table.js';
import { usedKeys } from '../../keyspace/command-api/used-keys.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ScriptObserver } from '../../scripts/script-calls.js';
import type { StartedScript } from '../../scripts/script-runner.js';
import {
  crossGroupArgumentsMax,
  crossGroupKeysMax,
} from '../../sharding/two-phase-commit/limits.js';
import { isLocalFailure } from '../../storage/error-kinds.js';
import {
  copiesKeys,
  hasForeignPattern,
  isRefusedOnCopies,
  isSplitByKey,
  maySpanSlots,
} from './commands.js';
import { exceedsCopyLimit } from './copy-size.js';
import { DeclaredKeys } from './declared-keys.js';
import { prefixOf, type ShardingRisk } from './risk.js';
import { type Report, ScriptRisks } from './script-risks.js';

interface Call {
  readonly command: Command;
  readonly db: number;
  readonly args: readonly Buffer[];
}

export interface DetectorOptions {
  readonly commands: CommandTable;
  readonly onRisk: (risk: ShardingRisk, atMs: number) => void;
  readonly onFailure: (error: unknown) => void;
}

const nameLengthMax = 64;
/** A script that has been reported so often in a period runs unobserved for the rest of it. */
const reportsPerPeriodMax = 16;
const periodMs = 100;

export class ShardingRiskDetector {
  readonly #options: DetectorOptions;
  /** Of the running transaction. `unchecked`: its commands need no further checks. */
  #transaction: DeclaredKeys | 'unchecked' | undefined;
  /** By script or function, in the present period. */
  readonly #reportCounts = new Map<string, number>();
  #periodBeganMs = 0;

  constructor(options: DetectorOptions) {
    this.#options = options;
  }

  /** Before a command runs for which `maySpanSlots` holds. Its arity fits. */
  onCommand(keyspace: Keyspace, call: Call, atMs: number): void {
    this.#guard(() => this.#checkCommand(keyspace, call, atMs));
  }

  onScript(keyspace: Keyspace, script: StartedScript): ScriptObserver | undefined {
    return this.#guard(() => this.#checkScript(keyspace, script));
  }

  /** `endTransaction` must follow. */
  beginTransaction(
    keyspace: Keyspace,
    transaction: DecodedTransaction,
    atMs: number,
    isForProxy: boolean,
  ): void {
    this.#guard(() => this.#checkTransaction(keyspace, transaction, atMs, isForProxy));
  }

  endTransaction(): void {
    this.#transaction = undefined;
  }

  /** A bug in a check must neither fail the request nor stop every replica that applies it. */
  #guard<Result>(check: () => Result): Result | undefined {
    try {
      return check();
    } catch (error) {
      if (isLocalFailure(error)) throw error;
      this.#options.onFailure(error);
      return undefined;
    }
  }

  #checkCommand(keyspace: Keyspace, { command, db, args }: Call, atMs: number): void {
    if (this.#transaction !== undefined || command.runsScripts === true) return;
    if (isSplitByKey(command, args) || isInternal(keyspace, command)) return;
    const copies = copiesKeys(command, args, false);
    if (!copies && args.length <= crossGroupKeysMax) return;
    const declared = new DeclaredKeys().add(usedKeys(command, db, args));
    const report = this.#reporter('command', command.name, db, declared, atMs);
    if (command.isWrite && !keyspace.isForProxy && needsBasePort(command, declared)) {
      report('replica-port');
    } else if (hasForeignPattern(command, db, args, declared.spansSlots)) report('sort-pattern');
    else checkSize(keyspace, declared, copies, report);
  }

  #checkScript(keyspace: Keyspace, script: StartedScript): ScriptObserver | undefined {
    if (this.#transaction === 'unchecked') return undefined;
    const { db, nowMs } = keyspace;
    if (this.#isReportedOften(script.name, nowMs)) return undefined;
    const declared =
      this.#transaction ?? new DeclaredKeys().add(script.keys.map((name) => ({ db, name })));
    const slot = singleShardSlot(db);
    if (slot !== undefined) declared.addSlot(slot);
    const report = this.#reporter(script.kind, script.name, db, declared, nowMs);
    if (script.flags?.has('no-cluster') && (slot === undefined || declared.spansSlots)) {
      report('no-cluster-flag');
    }
    if (this.#transaction === undefined) checkSize(keyspace, declared, true, report);
    return new ScriptRisks(keyspace, declared, report);
  }

  #isReportedOften(name: string, nowMs: number): boolean {
    if (Math.abs(nowMs - this.#periodBeganMs) >= periodMs) {
      this.#periodBeganMs = nowMs;
      this.#reportCounts.clear();
    }
    return (this.#reportCounts.get(name) ?? 0) >= reportsPerPeriodMax;
  }

  #checkTransaction(
    keyspace: Keyspace,
    { commands, watched }: DecodedTransaction,
    atMs: number,
    isForProxy: boolean,
  ): void {
    this.#transaction = 'unchecked';
    const calls: Call[] = [];
    let argumentCount = 0;
    for (const { db, args } of commands) {
      const command = this.#options.commands.find(args[0]!);
      if (command === undefined || isInternal(keyspace, command)) return;
      if (arityFits(command, args.length)) calls.push({ command, db, args });
      argumentCount += args.length;
    }
    if (argumentCount <= crossGroupKeysMax && !calls.some(mayCopy)) return;
    const { declared, copying, keyless } = plan(calls, isForProxy);
    for (const { db, name } of watched) declared.addSlot(slotOf(db, name));
    const reporter = ({ command, db }: Call): Report =>
      this.#reporter('transaction', command.name, db, declared, atMs);
    if (declared.keys.length > crossGroupKeysMax || argumentCount > crossGroupArgumentsMax) {
      if (declared.spansSlots && calls.length > 0) reporter(calls[0]!)('many-keys');
      return;
    }
    this.#transaction = declared;
    const copies = copying !== undefined && declared.spansSlots;
    const runsScripts = calls.some(({ command }) => command.runsScripts === true);
    const refused = copies && keyless.find((call) => isRefusedOnCopies(call.command, runsScripts));
    if (refused) reporter(refused)('mixed-transaction');
    if (copies) checkSize(keyspace, declared, true, reporter(copying));
    for (const call of calls) {
      const { command, db, args } = call;
      if (hasForeignPattern(command, db, args, copies)) reporter(call)('sort-pattern', args[1]);
      if (!isForProxy && needsBasePort(command, declared)) reporter(call)('replica-port');
    }
  }

  #reporter(
    kind: ShardingRisk['kind'],
    fullName: string,
    database: number,
    { keys }: DeclaredKeys,
    atMs: number,
  ): Report {
    return (reason, key = keys[0]?.name) => {
      const name = fullName.slice(0, nameLengthMax);
      if (kind === 'script' || kind === 'function') {
        this.#reportCounts.set(name, (this.#reportCounts.get(name) ?? 0) + 1);
      }
      this.#options.onRisk({ reason, kind, name, database, keyPrefix: prefixOf(key) }, atMs);
    };
  }
}

/** A part of a two-phase commit, or a step of an import. */
function isInternal({ part }: Keyspace, { name }: Command): boolean {
  return part !== undefined || name.startsWith('holt|');
}

function mayCopy({ command, args }: Call): boolean {
  return maySpanSlots(command) && copiesKeys(command, args, true);
}

/** In a single-shard database, the target of MOVE or COPY has another slot than the source. */
function needsBasePort({ name }: Command, { spansSlots }: DeclaredKeys): boolean {
  return name === 'swapdb' || (spansSlots && (name === 'move' || name === 'copy'));
}

function checkSize(keyspace: Keyspace, declared: DeclaredKeys, copies: boolean, report: Report) {
  if (!declared.spansSlots) return;
  if (declared.keys.length > crossGroupKeysMax) report('many-keys');
  else if (copies && exceedsCopyLimit(keyspace, declared.keys)) report('large-values');
}

/** `copying`: the first command because of which all keys of the transaction may be copied. */
function plan(calls: readonly Call[], isForProxy: boolean) {
  const declared = new DeclaredKeys();
  const keyless: Call[] = [];
  let copying: Call | undefined;
  for (const call of calls) {
    const { command, db, args } = call;
    const keys = usedKeys(command, db, args);
    if (declared.add(keys).keys.length > crossGroupKeysMax) break;
    const slot = concernsDatabase(command) ? singleShardSlot(db) : undefined;
    if (slot !== undefined) declared.addSlot(slot);
    if (keys.length === 0 && !command.hasCountedKeys) {
      keyless.push(call);
      // A base port sends it to all groups.
      if (slot === undefined && isForProxy) declared.spansSlots = true;
    } else if (copying === undefined && mayCopy(call)) {
      if (command.runsScripts === true || new DeclaredKeys().add(keys).spansSlots) copying = call;
    }
  }
  return { declared, copying, keyless };
}
