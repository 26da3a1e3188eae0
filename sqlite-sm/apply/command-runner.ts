// Runs one command of the log, and reports what it has changed.
//
// A command that throws is undone alone, and answers with an error. The error is a mistake in its
// code, and happens on every replica, so the process must not end: the entry would end it again
// after each restart. To be sure, the replicas then compare its keys. An error that other replicas
// may not have, such as a lack of memory, stops this replica.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { type Reply, withoutBulks, wrongArity } from '../../resp/internal.js';
import { BeyondBudgetError, beyondBudget, scriptBeyondBudget } from '../base/budget.js';
import { type DecodedCommand, readKind } from '../base/command-codec.js';
import { FatalMachineError } from '../base/errors.js';
import { plainArguments } from '../base/lazy-arguments.js';
import { RowTooLongError, rowTooLong } from '../base/row-limit.js';
import type { ExecutedCommand } from '../keyspace/command-api/executed-command.js';
import {
  arityFits,
  type Command,
  type CommandTable,
  commandKeys,
} from '../keyspace/command-api/table.js';
import { importRefusal } from '../keyspace/group-state/import-mode.js';
import { LockedSlotError, lockedSlot } from '../keyspace/group-state/two-phase-state.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { KeyspaceCounts } from '../keyspace/keyspace-counts.js';
import { changesData } from '../redis-interop/import/replicated-commands.js';
import { isLocalFailure } from '../storage/error-kinds.js';
import { disguisedWrite, internalError, notAgreed } from './replies.js';
import { maySpanSlots } from './sharding-risks/commands.js';
import type { ShardingRiskDetector } from './sharding-risks/detector.js';

/** Answers the clients. It must not call the machine while it is being called. */
export interface ReplySink {
  /** `position` is the 0-based number of the command within its entry. */
  reply(position: number, reply: Reply): void;
  /** Whether the command does not count as a use of its keys. Left out: all do. */
  isNoTouch?(position: number): boolean;
}

export interface CommandRunnerOptions {
  readonly commands: CommandTable;
  readonly counts: KeyspaceCounts;
  /** @internal */
  readonly risks?: ShardingRiskDetector | undefined;
  /** As in `MachineOptions`. */
  readonly givesBulks: boolean;
  /** As in `SqliteStateMachine`. */
  readonly onKeyChanges: () => ((executed: ExecutedCommand) => void) | undefined;
  /** As in `MachineOptions`. */
  readonly onCommandFailure: (error: unknown, commandName: string | undefined) => void;
}

export type ExecutableCommand = Pick<DecodedCommand, 'kind' | 'db' | 'args'>;

export class CommandRunner {
  /** A client waits for the reply on this replica, so the lookups of the command count here. */
  isHeard = false;
  isNoTouch = false;
  /** What the scripts of the running record may do. */
  permissions: Buffer | undefined;
  /** One of the commands run since this was reset may reply otherwise on another replica. */
  isReplyLocal = false;
  readonly #options: CommandRunnerOptions;
  readonly #keyspace: Keyspace;
  #sinkFailure: { readonly error: unknown } | undefined;

  constructor(options: CommandRunnerOptions, keyspace: Keyspace) {
    this.#options = options;
    this.#keyspace = keyspace;
  }

  /** `isLone`: the command is the whole record. */
  execute(decoded: ExecutableCommand, stamp: number, isLone = false): Reply {
    const { args } = decoded;
    const command = this.#find(args[0]);
    if (!arityFits(command, args.length)) return wrongArity(command.name);
    // Replicas without a sink skip reads, so a write in their guise would make them differ.
    if (decoded.kind === readKind && command.isWrite) return disguisedWrite;
    if (command.isLocal) this.isReplyLocal = true;
    const keyspace = this.#keyspace;
    // No leader logs such a command. If one did, all replicas that go on would have to agree.
    if ((command.applyVersion ?? 1) > keyspace.applyVersion) return notAgreed(command.name);
    if (keyspace.importMode.isOn && changesData(command, args)) {
      // It was admitted just before the import began, which notices it and stops.
      const isAnswered = keyspace.part !== undefined || (isLone && command.replyAtCommit?.(args));
      if (!isAnswered) return importRefusal(keyspace.importMode.state!);
    }
    if (isLone && maySpanSlots(command)) {
      this.#options.risks?.onCommand(keyspace, { command, db: decoded.db, args }, stamp);
    }
    if (isLone && command.isScript !== true) keyspace.budget.beginLone();
    const counter = keyspace.numbers.last;
    const { left } = keyspace.budget;
    const { steps, bytes, cheapChanges, streamAccesses, trimmedBytes, earnedSteps } = left;
    const paidBlocks = left.paidBlocks && new Set(left.paidBlocks);
    try {
      return this.#run(command, decoded, stamp, isLone);
    } catch (error) {
      if (isLocalFailure(error)) throw error;
      keyspace.rollBack(counter);
      const refusal = refusalOf(error);
      if (refusal === beyondBudget && command.runsScripts === true && keyspace.hasWorkBudget) {
        return scriptBeyondBudget;
      }
      if (refusal !== undefined) return refusal;
      Object.assign(keyspace.budget.left, { steps, bytes, cheapChanges, earnedSteps });
      Object.assign(keyspace.budget.left, { streamAccesses, trimmedBytes, paidBlocks });
      return this.#runAgain(command, decoded, stamp, error);
    }
  }

  #run(command: Command, { db, args }: ExecutableCommand, stamp: number, isLone = false): Reply {
    const keyspace = this.#keyspace;
    keyspace.enter(db, stamp, stamp);
    keyspace.usePartTime();
    keyspace.isNoTouch = this.isNoTouch;
    keyspace.permissions = this.permissions;
    keyspace.budget.beginCommand();
    const onKeyChanges = command.movesSlots ? undefined : this.#options.onKeyChanges();
    const reply =
      onKeyChanges === undefined
        ? this.#runUnwatched(command, args, isLone)
        : this.#runWatched(command, db, args, onKeyChanges);
    if (this.isHeard) this.#options.counts.add(keyspace.counts);
    return this.#options.givesBulks ? reply : withoutBulks(reply);
  }

  #runUnwatched(command: Command, args: readonly Buffer[], isLone: boolean): Reply {
    this.#keyspace.calls = undefined;
    const reply = this.#keyspace.execute(command, args, isLone ? command.runAlone : undefined);
    this.#keyspace.settle();
    return reply;
  }

  #runWatched(
    command: Command,
    database: number,
    args: readonly Buffer[],
    onKeyChanges: (executed: ExecutedCommand) => void,
  ): Reply {
    const keyspace = this.#keyspace;
    keyspace.calls = command.isScript ? [] : undefined;
    const reply = keyspace.execute(command, args);
    const isUnwanted = command.isScript === true && keyspace.calls === undefined;
    const changes = isUnwanted ? [] : keyspace.changes.pending();
    const calls = keyspace.calls ?? [{ args, database, reply, changes }];
    keyspace.settle();
    if (changes.length === 0) return reply;
    for (const call of calls) {
      const called = command.isScript ? this.#options.commands.find(call.args[0]!) : command;
      if (called === undefined || call.changes.length === 0) continue;
      this.#guard(() => onKeyChanges({ ...call, command: called }));
    }
    return reply;
  }

  /**
   * An error that does not happen twice has not happened on the other replicas either. Then the
   * reply of the second run counts.
   */
  #runAgain(command: Command, decoded: ExecutableCommand, stamp: number, cause: unknown): Reply {
    const { onCommandFailure } = this.#options;
    const counter = this.#keyspace.numbers.last;
    try {
      const reply = this.#run(command, decoded, stamp);
      onCommandFailure(cause, undefined);
      return reply;
    } catch (error) {
      if (isLocalFailure(error)) throw error;
      this.#keyspace.rollBack(counter);
      const refusal = refusalOf(error);
      if (refusal !== undefined) return refusal;
      onCommandFailure(error, command.name);
      this.#keyspace.skippedKeys.add(decoded.db, keysOf(command, decoded.args));
      return internalError(command.name);
    }
  }

  #find(name: Buffer | undefined): Command {
    assert(name !== undefined, 'A command has a name');
    const command = this.#options.commands.find(name);
    if (command !== undefined) return command;
    throw new FatalMachineError(
      'unknownCommand',
      `Cannot apply the command "${name.toString('latin1')}": this program does not know it`,
    );
  }

  answer(sink: ReplySink, position: number, reply: Reply): void {
    // As `#guard`, without a function for each reply.
    try {
      sink.reply(position, reply);
    } catch (error) {
      this.#sinkFailure ??= { error };
    }
  }

  /** An error of the owner must not be taken for a failed command. */
  #guard(tell: () => void): void {
    try {
      tell();
    } catch (error) {
      this.#sinkFailure ??= { error };
    }
  }

  /** Throws the sink's error. Called when the entry has been run to its end. */
  rethrowSinkFailure(): void {
    const failure = this.#sinkFailure;
    if (failure === undefined) return;
    this.#sinkFailure = undefined;
    throw failure.error;
  }
}

function refusalOf(error: unknown): Reply | undefined {
  if (error instanceof RowTooLongError) return rowTooLong;
  if (error instanceof BeyondBudgetError) return beyondBudget;
  return error instanceof LockedSlotError ? lockedSlot : undefined;
}

/** The arguments that made the command throw may also break the search for its keys. */
function keysOf(command: Command, args: readonly Buffer[]): readonly Buffer[] {
  try {
    return commandKeys(command, plainArguments(args));
  } catch {
    return [];
  }
}

export function withPlainArguments({ kind, db, args }: ExecutableCommand): ExecutableCommand {
  return { kind, db, args: plainArguments(args) };
}
