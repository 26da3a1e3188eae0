// What FLUSHALL and FLUSHDB delete where there are several groups, as deletions in the history.
//
//   asked by a client ├────────────┤ first applied, by any replica of the group
//
// Each group deletes the keys that it has when the command comes in its log, and slots may have
// moved since a client asked. So the command of the client is no operation, and what a group does
// is one for each key. The letters of its name say which command it was: `fLUShaLl`.

import type { CommittedEntry } from '../../raft/index.js';
import {
  needsNewerStamp,
  type SqliteStateMachine,
  singleShardSlot,
  slotOf,
} from '../../sqlite-sm/index.js';
import { readRelease, type SlotLock } from '../../sqlite-sm/internal.js';
import { decodePart } from '../../sqlite-sm/sharding/two-phase-commit/dry-run.js';
import type { GroupEvents } from '../../src/cluster/index.js';
import { databaseOf, isFlushed, nameOf } from '../checkers/databases.js';
import { commandsIn, type EntryCommand, twoPhaseStepsOf } from './entry-commands.js';
import { hashOf } from './expiring-fields.js';
import type { History, Operation } from './history.js';

interface Before {
  readonly commands: readonly EntryCommand[];
  readonly flushes: readonly EntryCommand[];
  /** Those of two-phase commits, which are never refused here. */
  readonly committed: readonly EntryCommand[];
  readonly keys: readonly string[];
  readonly wasHandingOver: boolean;
  readonly locks: readonly SlotLock[];
}

type Machine = Pick<SqliteStateMachine, 'ownsSlot' | 'outgoingMoves' | 'read' | 'twoPhase'>;

export class Flushes {
  readonly #history: History;
  readonly #keys: () => readonly string[];
  /** By name, with its letters as they were sent. */
  readonly #asked = new Map<string, Operation>();
  /** By group. */
  readonly #appliedIndexes = new Map<number, number>();
  /** Databases that a group has emptied. */
  count = 0;
  /** The flushes as `holt history` would list them, once for each replica. */
  readonly events: GroupEvents[] = [];
  /** Keys of another group have come to this one: a flush matters most now. */
  onArrival: (group: number) => void = () => {};

  /** `keys`: all that clients may name. */
  constructor(history: History, keys: () => readonly string[]) {
    this.#history = history;
    this.#keys = keys;
  }

  /** Returns the command with a name that no other has, as long as there are any left. */
  spell([name, ...args]: readonly string[]): readonly string[] {
    const number = this.#asked.size;
    const letters = [...name!.toLowerCase()].map((letter, at) =>
      (number >> at) % 2 === 1 ? letter.toUpperCase() : letter,
    );
    return [letters.join(''), ...args];
  }

  onAsked(operation: Operation): void {
    const name = operation.command[0]!;
    // Of two with the same name, either may come now.
    if (!this.#asked.has(name)) this.#asked.set(name, operation);
    this.#history.forget(operation);
  }

  /** The entry is about to be applied. Returns what to call when it is. */
  before(
    group: number,
    entry: Pick<CommittedEntry, 'index' | 'kind' | 'payload' | 'stamp'>,
    machine: Machine,
  ): () => void {
    const isFirst = (): boolean => entry.index > (this.#appliedIndexes.get(group) ?? 0);
    if (!isFirst()) return () => {};
    const commands = [...commandsIn(entry)];
    const flushes = commands.filter(({ args }) => this.#asked.has(String(args[0])));
    const wasHandingOver = machine.outgoingMoves.length > 0;
    const { locks } = machine.twoPhase;
    const committed = commands
      .flatMap((command) => committedBy(command, locks))
      .filter(({ args }) => this.#asked.has(String(args[0])));
    const keys =
      flushes.length + committed.length === 0
        ? []
        : this.#keys().filter((key) => mayBeThere(machine, key, entry.stamp, commands));
    return () => {
      if (isFirst())
        this.#onApplied(group, entry.index, machine, {
          commands,
          flushes,
          committed,
          keys,
          wasHandingOver,
          locks,
        });
    };
  }

  #onApplied(
    group: number,
    index: number,
    machine: Machine,
    { commands, flushes, committed, keys, wasHandingOver, locks }: Before,
  ): void {
    this.#appliedIndexes.set(group, index);
    if (commands.some(({ args }) => String(args[0]) === 'holt|take-keys')) this.onArrival(group);
    for (const flush of committed) this.#delete(flush, keys, true);
    const isHandingOver = machine.outgoingMoves.length > 0;
    // It is refused while it is not decided who has some of the keys.
    if (wasHandingOver && isHandingOver) return;
    const isCertain = !wasHandingOver && !isHandingOver;
    for (const flush of flushes) {
      const earlier = commands.slice(0, commands.indexOf(flush));
      const { db, args } = flush;
      const name = String(args[0]);
      const slot = /^flushdb$/i.test(name) ? singleShardSlot(db) : undefined;
      const open = locksBehind(locks, earlier, machine.twoPhase.locks);
      // It is refused while a slot with its keys is locked.
      if (open.some(({ slots }) => slot === undefined || slots.includes(slot))) continue;
      this.#delete(flush, keys, isCertain);
    }
  }

  #delete({ db, args }: EntryCommand, keys: readonly string[], isCertain: boolean): void {
    const name = String(args[0]);
    this.count += 1;
    const { invokedAt } = this.#asked.get(name)!;
    for (const key of keys) {
      if (!isFlushed(key, [name, String(db)])) continue;
      const operation = this.#history.callSince(invokedAt, 0, ['DEL', key]);
      if (isCertain) this.#history.return(operation, undefined);
    }
  }
}

/** The commands that take effect if this one releases one of the locks. */
function committedBy({ args }: EntryCommand, locks: readonly SlotLock[]): EntryCommand[] {
  if (String(args[0]) !== 'holt|release') return [];
  const { lock: released, parts } = readRelease(args[1]!);
  const lock = locks.find(({ number }) => number === released);
  return lock === undefined ? [] : parts.flatMap((at) => decodePart(lock.parts[at]!).commands);
}

/** The locks that are open behind these commands of an entry. */
function locksBehind(
  before: readonly SlotLock[],
  commands: readonly EntryCommand[],
  after: readonly SlotLock[],
): SlotLock[] {
  const steps = commands.flatMap((command) => [...twoPhaseStepsOf(command)]);
  return [
    ...before.filter(({ number }) => !steps.some((s) => s.kind === 'release' && s.lock === number)),
    ...after.filter(({ batchId }) => steps.some((s) => s.kind === 'hold' && s.batchId === batchId)),
  ];
}

/** The key is there, or another command of the entry may make it. */
function mayBeThere(
  machine: Machine,
  key: string,
  stampMs: number,
  commands: readonly EntryCommand[],
): boolean {
  const name = Buffer.from(hashOf(nameOf(key)));
  const db = Number(databaseOf(key));
  const slot = slotOf(db, name);
  if (!machine.ownsSlot(slot)) return false;
  if (machine.twoPhase.isHeld(slot)) return true;
  if (commands.some(({ args }) => args.some((arg) => arg.equals(name)))) return true;
  const reply = machine.read(db, [Buffer.from('EXISTS'), name], stampMs);
  return reply === 1 || reply === needsNewerStamp;
}
