// Predicts from their keys which cold data commands are going to read. A wrong prediction costs
// time, but changes no result.
//
// A prediction reads nothing from the disk. So for a key whose name has left memory it gives only
// the key's row, and a long value is found by another prediction after that row is loaded. Only the
// check for a refusal may read: it tries the beginning of a search in a long cold list.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { ErrorReply } from '../../resp/internal.js';
import { type ColdData, ColdSet } from '../base/cold-data.js';
import { decodeRecord, numberedKind, transactionKind } from '../base/command-codec.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { stringType } from '../base/type-codes.js';
import { coldValuesOf, trimsOf } from '../feeds/cold-values.js';
import type { Command } from '../keyspace/command-api/table.js';
import { arityFits, type CommandTable, commandKeys } from '../keyspace/command-api/table.js';
import { readHold, readRelease } from '../keyspace/group-state/two-phase-records.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';
import { LargeValues } from '../memory/large-values.js';
import { collectionDefinitionOf } from '../types/registry.js';
import {
  type Call,
  hasColdLimits,
  refusalOfColdCommand,
  refusalOfColdTransaction,
} from './cold-limit.js';
import { ColdOperands } from './cold-operands.js';
import { coldKeysOf } from './key-forecast.js';

/** These replace the values of their keys, or use only their heads. */
const ignoringValues = new Set(
  `del unlink exists touch type strlen mset msetnx msetex setex psetex setnx restore persist
   expire pexpire expireat pexpireat ttl pttl expiretime pexpiretime`.split(/\s+/),
);

export class ColdForecast {
  /** A running total of the bytes that the checks for a refusal have searched in lists. */
  triedBytes = 0;
  readonly #commands: CommandTable;
  readonly #keyspace: () => Keyspace;

  constructor(commands: CommandTable, keyspace: () => Keyspace) {
    this.#commands = commands;
    this.#keyspace = keyspace;
  }

  /** Whether the names of keys or of elements have left memory. */
  get hasColdKeys(): boolean {
    return this.#keyspace().databases.hasColdNames;
  }

  /** If this is false, `refusalOfTransaction` refuses nothing, and need not be called. */
  get mayRefuseTransactions(): boolean {
    return hasColdLimits(this.#keyspace());
  }

  /** If this is false, the only writes that `refusalOf` can refuse are `searchCommandNames`. */
  get mayRefuse(): boolean {
    // Every write asks, and most servers need not look through all databases for it.
    if (!LargeValues.wasAnyPaged) return false;
    return this.#keyspace().databases.all.some(({ large }) => large.pagedCount > 0);
  }

  /** The error for a command that would read too much (cold-limit.ts). Its arity must be valid. */
  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    return refusalOfColdCommand(this.#keyspace(), command, db, args, this);
  }

  refusalOfTransaction(calls: readonly Call[]): ErrorReply | undefined {
    return refusalOfColdTransaction(this.#keyspace(), this.#commands, calls, this);
  }

  /** For a read outside the log. Nothing is fetched for one that is going to be refused. */
  ofCommand(db: number, args: readonly Buffer[]): readonly ColdData[] {
    return this.#ofReads([{ db, args }], (found) => this.#addCommand(found, db, args, 0));
  }

  /** As `ofCommand`, for the record of a transaction. */
  ofTransaction(record: Buffer): readonly ColdData[] {
    const transaction = decodeRecord(record, 0);
    assert(transaction.kind === transactionKind, 'A transaction is expected');
    const { stampMs } = this.#keyspace();
    return this.#ofReads(transaction.commands, (found) => this.#addRecords(found, record, stampMs));
  }

  #ofReads(calls: readonly Call[], add: (found: ColdSet) => void): readonly ColdData[] {
    return collect((found) => {
      if (!this.mayRefuse || this.refusalOfTransaction(calls) === undefined) add(found);
    });
  }

  /** For the payload of an entry with this stamp. */
  ofRecords(records: Buffer, stampMs = this.#keyspace().stampMs): readonly ColdData[] {
    return collect((found) => this.#addRecords(found, records, stampMs));
  }

  #addRecords(found: ColdSet, records: Buffer, stampMs: number): void {
    for (let offset = 0; offset < records.length && !found.isFull;) {
      const decoded = decodeRecord(records, offset);
      offset = decoded.end;
      const record = decoded.kind === numberedKind ? decoded.record : decoded;
      if (record.kind !== transactionKind) {
        this.#addCommand(found, record.db, record.args, stampMs);
        continue;
      }
      for (const { db, name, condition } of record.watched) {
        found.addAll(coldKeysNamed(this.#keyspace().databases.all[db]!, [name]));
        // Checking a condition on the value reads the same data as a GET.
        if (condition?.value.length) {
          this.#addCommand(found, db, [Buffer.from('get'), name], stampMs);
        }
      }
      for (const { db, args } of record.commands) {
        this.#addCommand(found, db, args, stampMs);
      }
    }
  }

  #addCommand(found: ColdSet, db: number, given: readonly Buffer[], stampMs: number): void {
    const command = this.#commands.find(given[0]!);
    if (command === undefined || !arityFits(command, given.length)) return;
    const coldKeys = this.#coldKeysOf(command, db, given, stampMs);
    found.addAll(coldKeys);
    if (command.isWrite && this.#keyspace().feeds.all.length > 0 && coldKeys.length === 0) {
      this.#addForFeeds(found, command, db, plainArguments(given), stampMs);
    }
    if (ignoringValues.has(command.name)) return;
    const args = plainArguments(given);
    if (command.name === 'set' && !args.slice(3).some(comparesOrReturns)) return;
    for (const part of this.#twoPhaseParts(command.name, args)) {
      this.#addRecords(found, part, stampMs);
    }
    const keys = this.#keyspace().databases.all[db]!;
    if (keys.coldBytes === 0) return;
    const names = commandKeys(command, args);
    for (const name of names) {
      if (found.isFull) return;
      const entry = keys.findInMemory(name);
      if (entry >= 0) found.addAll(this.#ofKey(keys, entry, args, name));
    }
    if (keys.large.pagedCount === 0) return;
    const operands = ColdOperands.of(this.#keyspace(), db, command.name, names);
    if (operands !== undefined) found.addAll(operands.coldData());
  }

  #coldKeysOf(command: Command, db: number, given: readonly Buffer[], stampMs: number): ColdData[] {
    const keyspace = this.#keyspace();
    const keys = keyspace.databases.all[db]!;
    const { name } = command;
    const isInternal = name.startsWith('holt|');
    // An internal command, such as active expiry, can use keys that it does not name, in any
    // database.
    const mayMeetColdKeys = isInternal ? this.hasColdKeys : keys.paging.cold.count !== 0;
    if (!mayMeetColdKeys) return [];
    const args = plainArguments(given);
    const named = coldKeysNamed(keys, commandKeys(command, args));
    return isInternal ? [...named, ...coldKeysOf(keyspace, { name, db, args, stampMs })] : named;
  }

  #addForFeeds(
    found: ColdSet,
    command: Command,
    db: number,
    args: readonly Buffer[],
    stampMs: number,
  ): void {
    found.addAll(coldValuesOf(this.#keyspace(), command, db, args, stampMs));
    if (command.name !== 'holt|feed-deliver') return;
    for (const trim of trimsOf(this.#keyspace(), args)) this.#addCommand(found, db, trim, stampMs);
  }

  #ofKey(keys: Keys, entry: number, args: readonly Buffer[], name: Buffer): Iterable<ColdData> {
    const type = keys.type(entry);
    const predict = type === stringType ? undefined : collectionDefinitionOf(type).coldData;
    if (predict === undefined || !keys.large.get(keys.collection(entry))?.coldBytes) {
      const whole = keys.blocks.coldData(entry);
      return whole === undefined ? [] : [whole];
    }
    return predict(this.#keyspace().collections.at(keys, entry), args, name);
  }

  /**
   * The records that a two-phase commit executes in this group. They run twice: as a dry run after
   * the prepare entry (`holt|hold`), and with effect in the commit entry (`holt|release`).
   */
  #twoPhaseParts(name: string, args: readonly Buffer[]): readonly Buffer[] {
    if (name === 'holt|hold') return readHold(args[1]!).parts;
    if (name !== 'holt|release') return [];
    const { lock } = readRelease(args[1]!);
    return this.#keyspace().twoPhase.find(lock)?.parts ?? [];
  }
}

function coldKeysNamed(keys: Keys, names: readonly Buffer[]): ColdData[] {
  const ids = names.flatMap((name) => keys.coldIdsOfName(name));
  return keys.paging.dataOf(ids, 'named');
}

function collect(add: (found: ColdSet) => void): readonly ColdData[] {
  const found = new ColdSet();
  try {
    add(found);
    return found.all;
  } catch {
    // Whatever is wrong with the command is reported when it runs.
    return found.all;
  }
}

/** Whether this option of SET needs the old value, as GET, IFEQ and IFDNE do. */
function comparesOrReturns(option: Buffer): boolean {
  return /^(ge|if)/i.test(option.toString('latin1', 0, 2));
}
