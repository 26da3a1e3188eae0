// Derives the effects of applied commands for Redis replicas
// (src/migration/export/follow/README.md).
//
// Effects are undone with their command, cost no budget, and change no state. An error in deriving
// them only disconnects the Redis replicas.

import type { Buffer } from 'node:buffer';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import { idOfKey, type NamedKey } from '../../base/named-key.js';
import { slotOf } from '../../base/slot.js';
import type { ElementNote } from '../../keyspace/containers/collection-data.js';
import { elementExpiryOf } from '../../keyspace/element-expiry.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { PropagationHooks } from '../../keyspace/propagation-hooks.js';
import type { Keys } from '../../memory/keys.js';
import { isFatal } from '../../storage/error-kinds.js';
import { effectBytesMax, type Word } from '../../types/shared/effects.js';
import type { EffectLog, EffectMark } from './effect-log.js';
import { HiddenExpiries } from './hidden-expiries.js';
import { checkLibrary, type WithLibraries } from './libraries.js';
import { markBefore } from './marks.js';
import { isVerbatim, type Rule, ruleOf } from './rules.js';

const endsMove = new Set(['holt|abort-move', 'holt|end-hand-over', 'holt|finish-move']);
const importing = 'an import is in progress';
const failedBack = '`holt failback` has moved the data to Redis';

export class Propagation implements PropagationHooks {
  notes: ElementNote[] | undefined;
  readonly #keyspace: Keyspace;
  #logs: readonly EffectLog[] = [];
  #hidden: HiddenExpiries;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#hidden = new HiddenExpiries(keyspace);
  }

  add(log: EffectLog): void {
    // The source of the import would erase its data, or a Redis the writes since the failback.
    const { state } = this.#keyspace.importMode;
    if (state !== undefined) return log.fail(state.isFailback ? failedBack : importing);
    log.checkDatabase(this.#keyspace.databases.all.findLastIndex(({ orders }) => orders.count > 0));
    for (const library of this.#keyspace.libraries.libraries.values()) checkLibrary(log, library);
    this.#use([...this.#logs, log]);
  }

  fail(reason: string): void {
    for (const log of this.#logs) log.fail(reason);
  }

  record(name: string, args: readonly Buffer[], run: () => Reply): Reply {
    if (!isVerbatim(name, args)) return this.#derive(name, args, run);
    const { numbers, undo, db } = this.#keyspace;
    const before = numbers.last + undo.stepCount;
    const reply = run();
    if (numbers.last + undo.stepCount > before && !isErrorReply(reply)) this.#add(db, args);
    return reply;
  }

  #derive(name: string, args: readonly Buffer[], run: () => Reply): Reply {
    const keyspace = this.#keyspace;
    const { db, undo } = keyspace;
    const from = undo.stepCount;
    const oldLibraries = keyspace.libraries.libraries;
    const mark = markBefore(keyspace, name, args);
    if (mark?.kind === 'commit') this.#mark(mark);
    const rule = ruleOf(name);
    const notes = rule?.needsNotes ? [] : undefined;
    this.notes = notes;
    const reply = run();
    this.notes = undefined;
    if (isErrorReply(reply)) return reply;
    if (mark !== undefined && mark.kind !== 'commit' && reply === 1) this.#mark(mark);
    if (endsMove.has(name)) {
      keyspace.budget.free(() => this.#hidden.release((...effect) => this.#add(...effect)));
    }
    if (rule === undefined) return reply;
    const keys = this.#changed(from);
    this.#apply(rule, { keyspace, db, name, args, reply, keys, notes, oldLibraries });
    return reply;
  }

  #apply(rule: Rule, applied: WithLibraries): void {
    try {
      this.#keyspace.budget.free(() => {
        for (const log of this.#logs) if (!log.isClosed) rule(log, applied);
      });
    } catch (error) {
      if (isFatal(error)) throw error;
      this.fail(`${applied.name} cannot be propagated: ${(error as Error).message}`);
    }
  }

  #changed(from: number): NamedKey[] {
    const changes = this.#keyspace.changes.pending(from);
    if (changes === 'all') return [];
    const keys: NamedKey[] = [];
    for (const { kind, database: db, name } of changes) {
      const last = keys.at(-1);
      if (kind !== 'expired' && !(last?.db === db && last.name.equals(name)))
        keys.push({ db, name });
    }
    return keys.length <= 2 ? keys : [...new Map(keys.map((key) => [idOfKey(key), key])).values()];
  }

  onRepeated(
    first: readonly Buffer[],
    value: Buffer,
    name: Buffer | undefined,
    reply: Reply,
  ): void {
    if (reply === null || isErrorReply(reply)) return;
    const sameCount = first.length - (name === undefined ? 1 : 2);
    for (const log of this.#logs) {
      log.begin(this.#keyspace.db, first.length);
      for (let at = 0; at < sameCount; at++) log.addWord(first[at]!);
      if (name !== undefined) log.addWord(name);
      log.addWord(value);
    }
  }

  onExpired(keys: Keys, name: Buffer, fields: readonly Uint8Array[] = []): void {
    this.#expire(keys, name, fields, ['DEL', name]);
  }

  onExpiredFields(keys: Keys, name: Buffer, fields: readonly Uint8Array[]): void {
    if (fields.length === 0) return;
    const { deletion } = elementExpiryOf(keys.type(keys.find(name)));
    this.#expire(keys, name, fields, [deletion, name, ...fields]);
  }

  #expire(keys: Keys, name: Buffer, fields: readonly Uint8Array[], deletion: Word[]): void {
    const { databases, slotMoves } = this.#keyspace;
    const db = databases.all.indexOf(keys);
    if (!slotMoves.isHidden(slotOf(db, name))) return this.#add(db, deletion);
    this.#hidden.add(db, name, fields);
    if (this.#hidden.byteLength > effectBytesMax) this.fail('too many keys expire in a slot move');
  }

  endRecord(): void {
    for (const log of this.#logs) log.endRecord();
  }

  settle(): void {
    for (const log of this.#logs) log.settle();
  }

  rollBack(): void {
    this.notes = undefined;
    for (const log of this.#logs) log.rollBack();
  }

  onApplied(index: number): void {
    const { state } = this.#keyspace.importMode;
    if (state !== undefined && !state.isFailback) this.fail(importing);
    for (const log of this.#logs) log.endEntry(index);
    if (this.#logs.some((log) => log.isClosed)) this.#use(this.#logs);
  }

  #mark(mark: EffectMark): void {
    for (const log of this.#logs) log.mark(mark);
  }

  #add(db: number, words: readonly Word[]): void {
    for (const log of this.#logs) log.add(db, words);
  }

  #use(logs: readonly EffectLog[]): void {
    this.#logs = logs.filter((log) => !log.isClosed);
    this.#keyspace.propagation = this.#logs.length > 0 ? this : undefined;
    if (this.#logs.length === 0) this.#hidden = new HiddenExpiries(this.#keyspace);
  }
}
