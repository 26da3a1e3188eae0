// The dry run of a two-phase commit: a participant's leader runs its parts of the transactions to
// find their replies, and undoes them.
//
// The commit runs them again on every replica, and must get the same results. Their slots are
// locked, so no key changes in between, and the lock fixes the time, the apply version and the
// random seeds (`underLock`).

import type { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  packedReplyLength,
  type Reply,
  withoutBulks,
  wrongArity,
} from '../../../resp/internal.js';
import { BeyondBudgetError, recordLimits } from '../../base/budget.js';
import { type DecodedTransaction, decodeRecord } from '../../base/command-codec.js';
import { DrawnNumbers } from '../../base/drawn-numbers.js';
import { idOfKey } from '../../base/named-key.js';
import { RowTooLongError, rowTooLong } from '../../base/row-limit.js';
import { featureVersions } from '../../base/versions.js';
import { arityFits, type Command, type CommandTable } from '../../keyspace/command-api/table.js';
import type { SlotLock } from '../../keyspace/group-state/two-phase-state.js';
import { meetsCondition } from '../../keyspace/key-conditions.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { isLocalFailure } from '../../storage/error-kinds.js';
import { applyVersionOfType } from '../../types/registry.js';
import { ContentPacker, contentBytesMax, TooMuchContentError } from './contents.js';

/**
 * The share of a record's steps that a batch has in one group. Only the leader is busy meanwhile,
 * and its followers must not miss it for as long as an election timeout.
 */
export const batchShare = 1 / 20;
const replyBytesMax = 100 * 1024 * 1024;

export type PartOutcome =
  /** Of a part whose keys are fetched there are no replies. */
  | { readonly kind: 'ran'; readonly replies: readonly Reply[] }
  /** A watched key has another version. Nothing ran. */
  | { readonly kind: 'changed' }
  /** It cannot run, whatever else is in its batch. */
  | { readonly kind: 'refused'; readonly reply: ErrorReply }
  /** It may run in a later batch. */
  | { readonly kind: 'later' };

export interface DryRun {
  /** In the order of the parts. */
  readonly outcomes: readonly PartOutcome[];
  /** The keys of the fetched parts, after all other parts: see `ContentPacker`. */
  readonly contents: Buffer;
}

export const beyondBatch = errorReply(
  'ERR This takes more time or memory than a command or transaction over several groups may. ' +
    'Nothing was done. Give its keys one hash tag, or use an undivided database (16 to 31)',
);

export const tooMuchContent = errorReply(
  `ERR The keys of this command are in several groups, and have more than ${contentBytesMax} ` +
    'bytes. Nothing was done. Give them one hash tag, or use an undivided database (16 to 31)',
);

const newerType = errorReply(
  'ERR The keys of this command are in several groups, and one has a type that an older server ' +
    'does not know. Nothing was done',
);

class NewerTypeError extends Error {}

export interface DryRunOptions {
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  /** The highest apply version that the coordinator's program knows. */
  readonly coordinatorVersion: number;
  /** Why this replica does not run the commands of a part, whatever their results would be. */
  readonly refusalOf: (commands: DecodedTransaction['commands']) => ErrorReply | undefined;
  /** A read has run. */
  readonly onRead: () => void;
  /** A mistake in the code of a command. Returns the reply. */
  readonly onFailure: (error: unknown) => ErrorReply;
}

/** The commands of the parts from `fetchedFrom` on only name keys, whose contents are wanted. */
export function dryRunLock(options: DryRunOptions, lock: SlotLock, fetchedFrom: number): DryRun {
  const { keyspace } = options;
  const { budget } = keyspace;
  const counter = keyspace.numbers.last;
  const run = new RunningDryRun(options, lock);
  const outcomes: PartOutcome[] = [];
  budget.begin();
  budget.left.steps = recordLimits.steps * batchShare;
  budget.beginCommand();
  try {
    for (const [place, part] of lock.parts.entries()) {
      outcomes.push(underLock(keyspace, lock, place, () => run.try(part, place >= fetchedFrom)));
    }
  } catch (error) {
    if (isLocalFailure(error)) throw error;
    const reply = refusalOf(error) ?? options.onFailure(error);
    const isOfContents = error instanceof TooMuchContentError || error instanceof NewerTypeError;
    // Those before it may have used up what it lacks.
    const isFirst = outcomes.length === (isOfContents ? fetchedFrom : 0);
    if (isFirst) outcomes.push({ kind: 'refused', reply });
  } finally {
    budget.end();
  }
  keyspace.rollBack(counter);
  while (outcomes.length < lock.parts.length) outcomes.push({ kind: 'later' });
  return { outcomes, contents: run.contents.pack() };
}

/** Does the work of the part at this place under the same conditions each time. */
export function underLock<Result>(
  keyspace: Keyspace,
  lock: SlotLock,
  place: number,
  work: () => Result,
): Result {
  const { applyVersion } = keyspace;
  const seeds = new DrawnNumbers();
  seeds.last = lock.number + place * seedsOfPart;
  keyspace.part = { timeMs: lock.timeMs, seeds, place };
  keyspace.applyVersion = lock.applyVersion;
  try {
    return work();
  } finally {
    keyspace.part = undefined;
    keyspace.applyVersion = applyVersion;
  }
}

/** Parts with more scripts than this share some of their random numbers. */
const seedsOfPart = 65_537;

/** The leader has checked the part before it came into the log. */
export function decodePart(part: Buffer): DecodedTransaction {
  return decodeRecord(part, 0) as DecodedTransaction;
}

function refusalOf(error: unknown): ErrorReply | undefined {
  if (error instanceof BeyondBudgetError) return beyondBatch;
  if (error instanceof TooMuchContentError) return tooMuchContent;
  if (error instanceof NewerTypeError) return newerType;
  return error instanceof RowTooLongError ? rowTooLong : undefined;
}

class RunningDryRun {
  readonly contents: ContentPacker;
  readonly #options: DryRunOptions;
  readonly #timeMs: number;
  readonly #fetched = new Set<string>();
  #replyBytes = 0;

  constructor(options: DryRunOptions, { timeMs }: SlotLock) {
    this.#options = options;
    this.#timeMs = timeMs;
    this.contents = new ContentPacker(options.keyspace, contentBytesMax);
  }

  try(part: Buffer, isFetched: boolean): PartOutcome {
    const { keyspace } = this.#options;
    const { watched, commands } = decodePart(part);
    for (const { db, name, version, condition } of watched) {
      this.#enter(db);
      const verdict =
        condition === undefined
          ? keyspace.readVersion(name) === version && !keyspace.hasDueElements(name)
          : meetsCondition(keyspace, name, condition);
      if (verdict === false) return { kind: 'changed' };
      if (verdict !== true) return { kind: 'refused', reply: verdict };
    }
    for (const { db, args } of keyspace.feeds.all.length > 0 ? commands : []) {
      const command = this.#options.commands.find(args[0]!)!;
      const reply = keyspace.feeds.sharding?.refusalOf(command, db, args);
      if (reply !== undefined) return { kind: 'refused', reply };
    }
    if (!isFetched) {
      const reply = this.#options.refusalOf(commands);
      if (reply !== undefined) return { kind: 'refused', reply };
      return { kind: 'ran', replies: commands.map(({ db, args }) => this.#run(db, args)) };
    }
    for (const { db, args } of commands) for (const name of args.slice(1)) this.#fetch(db, name);
    return { kind: 'ran', replies: [] };
  }

  #run(db: number, args: readonly Buffer[]): Reply {
    const { keyspace, commands, onRead } = this.#options;
    const command = commands.find(args[0] as Buffer) as Command;
    if (!arityFits(command, args.length)) return wrongArity(command.name);
    this.#enter(db);
    const reply = withoutBulks(command.run(keyspace, args));
    // Writes are counted when they take effect.
    if (!command.isWrite) onRead();
    this.#replyBytes += packedReplyLength(reply, 4);
    if (this.#replyBytes > replyBytesMax) throw new BeyondBudgetError();
    return reply;
  }

  #fetch(db: number, name: Buffer): void {
    const id = idOfKey({ db, name });
    if (this.#fetched.has(id)) return;
    this.#fetched.add(id);
    this.#enter(db);
    // A use of the key, but no lookup: only the command that needs it can miss it.
    const { keyspace } = this.#options;
    if (keyspace.findLive(name) >= 0) keyspace.touch(name);
    const entry = keyspace.keys.find(name);
    const version = entry < 0 ? 1 : applyVersionOfType(keyspace.keys.type(entry));
    // Every coordinator knows the types that are older than two-phase commits.
    const known = Math.max(this.#options.coordinatorVersion, featureVersions.twoPhaseCommit);
    if (version > known) throw new NewerTypeError();
    this.contents.add({ db, name });
  }

  #enter(db: number): void {
    const { keyspace } = this.#options;
    keyspace.enter(db, this.#timeMs, this.#timeMs);
    keyspace.usePartTime();
    keyspace.calls = undefined;
  }
}
