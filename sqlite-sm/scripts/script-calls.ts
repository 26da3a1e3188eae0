// The commands that a script calls.
//
// They run on the same keyspace, one after another, as parts of the command that the script is:
// they are undone together. A script that is in the log may store anything that it gets, so it must
// get nothing that may differ between replicas.

import { Buffer } from 'node:buffer';
import type { Heap } from '../../lua/index.js';
import {
  type ErrorReply,
  errorReply,
  isErrorReply,
  okReply,
  type ProtocolVersion,
  pongReply,
  type Reply,
} from '../../resp/internal.js';
import { databaseCount, shortages } from '../base/command-codec.js';
import { parseInteger } from '../base/integers.js';
import { isTooLongForKey, keyTooLong } from '../base/key-limit.js';
import { callPrices, luaPrices, scriptPrices } from '../base/prices/scripts.js';
import { stringType } from '../base/type-codes.js';
import { featuresAt, featureVersions } from '../base/versions.js';
import type { CheckedCommand, Refusal } from '../keyspace/command-api/permissions.js';
import {
  arityFits,
  type Command,
  type CommandTable,
  commandKeys,
  containerRefusal,
  findSubcommand,
  needsSpace,
} from '../keyspace/command-api/table.js';
import { movesData } from '../keyspace/command-api/used-keys.js';
import { importRefusal } from '../keyspace/group-state/import-mode.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { ScriptBudget } from '../script-compiler/script-budget.js';
import { hideNewOptions } from '../types/stream/commands/reading.js';
import { canGrowString, chargeCall, stepsOfGrowth, stepsOfStringCopy } from './call-prices.js';
import { type OwnCommand, ownCommands } from './own-commands.js';
import { refusalOfPartialView } from './partial-views.js';
import type { LimitedUser } from './script-users.js';
import { info, pubsub, type ScriptedCommands, wait } from './server-facts.js';

const unknownCommand = errorReply('ERR Unknown Redis command called from script');
const wrongArgumentCount = errorReply('ERR Wrong number of args calling Redis command from script');
const notAllowed = errorReply('ERR This Redis command is not allowed from script');
const readonlyScript = errorReply('ERR Write commands are not allowed from read-only scripts.');
const foreignKey = errorReply('ERR Script attempted to access a non local key in a cluster node');
const undeclaredKey = errorReply(
  'ERR A script with keys of several groups can only use the keys that it declares. One that ' +
    'finds keys as it goes needs one hash tag for all, or an undivided database (16 to 31)',
);
export const beyondMaxmemory = errorReply(
  "OOM command not allowed when used memory > 'maxmemory'.",
);
const noSpace = errorReply(
  'OOM command not allowed: memory or disk is full. Deletes and reads go on',
);

const noSearch = errorReply(
  'ERR A script cannot use search commands, because indexes are not part of the replicated state',
);

/** Commands of clients and servers, which mean nothing to a script. */
const commandsOfClients: ReadonlySet<string> = new Set(
  (
    'acl asking auth bgrewriteaof bgsave client cluster config debug discard eval eval_ro ' +
    'evalsha evalsha_ro exec failover fcall fcall_ro function hello holt ' +
    'info latency module monitor multi psubscribe psync punsubscribe quit readonly readwrite ' +
    'replconf replicaof reset role save script shutdown slaveof slowlog ssubscribe subscribe ' +
    'sunsubscribe sync unsubscribe unwatch wait waitaof watch command memory lastsave lolwut'
  ).split(' '),
);

/** In steps. A call may take long without paying, so progress is reported every few calls. */
const callWork = 2000;
/** A message that a script publishes. */
export interface ScriptMessage {
  readonly channel: Buffer;
  readonly text: Buffer;
  /** By SPUBLISH. */
  readonly isSharded: boolean;
}

/** Watches one run of a script, and must not influence it. */
export interface ScriptObserver {
  /** A data command is about to run. */
  onCall(command: Command, args: readonly Buffer[], keys: readonly Buffer[]): void;
  onInfo(args: readonly Buffer[]): void;
  onReturn(luaSteps: number): void;
}

/** What the rows of own-commands.ts do, by name. */
const actions: Readonly<Record<string, (calls: ScriptCalls, args: readonly Buffer[]) => Reply>> = {
  command: (calls, args) => calls.describe(args),
  echo: (_, args) => args[1] as Buffer,
  info: (calls, args) => calls.info(args),
  ping: (_, args) => args[1] ?? pongReply,
  publish: (calls, args) => calls.publish(args, false),
  pubsub: (_, args) => pubsub(args) ?? unknownCommand,
  select: (calls, args) => calls.select(args[1] as Buffer),
  spublish: (calls, args) => calls.publish(args, true),
  time: ({ keyspace: { nowMs } }) => [
    String(Math.floor(nowMs / 1000)),
    String((nowMs % 1000) * 1000),
  ],
  wait: (_, args) => wait(args),
};

interface ScriptContext {
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly described: ScriptedCommands;
  readonly budget: ScriptBudget;
  readonly isReadonly: boolean;
  /** It says so in its first line. */
  readonly mayExceedMaxmemory: boolean;
  /** Other scripts have always been able to use long keys that they compute, and still may. */
  readonly declaresLongKey: boolean;
  /** Undefined: one who may do everything. */
  readonly user: LimitedUser | undefined;
  readonly onRefusal: (refusal: Refusal) => void;
  readonly observer: ScriptObserver | undefined;
}

export class ScriptCalls {
  readonly keyspace: Keyspace;
  /** To be sent when the script has succeeded. */
  readonly messages: ScriptMessage[] = [];
  /** The protocol of the replies that the script gets. */
  protocol: ProtocolVersion = 2;
  readonly #context: ScriptContext;
  readonly #budget: ScriptBudget;
  readonly #heap: Heap;
  #hasWritten = false;
  /** The keys of the writes so far, by database. */
  readonly #writtenKeys: Buffer[][] = [];

  constructor(context: ScriptContext) {
    this.keyspace = context.keyspace;
    this.#context = context;
    this.#budget = context.budget;
    this.#heap = context.budget.heap;
  }

  /** `given` has at least a name. */
  call(given: readonly Buffer[]): Reply {
    const args = hideNewOptions(this.keyspace.applyVersion, given);
    this.keyspace.budget.noteWork(callWork);
    this.#budget.passArguments(args);
    this.#budget.beginCall();
    const command = this.#find(args);
    const reply = command === undefined ? this.#callOwn(args) : this.#run(command, args);
    if (isErrorReply(reply)) this.#budget.failCall();
    this.#budget.settle();
    return reply;
  }

  /** Undefined when it is no data command. */
  #find([name, second]: readonly Buffer[]): Command | undefined {
    const command = this.#context.commands.find(name as Buffer);
    // Older versions refuse these like the other commands of search.
    if (command?.module === 'search' && !this.keyspace.features.suggestions) return undefined;
    if (command !== undefined && !command.isOfServerCommand) return command;
    const container = (name as Buffer).toString('latin1');
    // The commands that the group gives itself are no script's business.
    const isInternal = /^holt$/i.test(container) && this.keyspace.features.hiddenInternalCommands;
    // MEMORY USAGE is a command of its own.
    if (isInternal) return undefined;
    const found = this.#context.commands.find(Buffer.from(`${container}|${second ?? ''}`));
    // It needs the fieldsets of a connection.
    if (found?.name === 'himport|set') return undefined;
    // Without that feature, scripts must find only the internal commands of older releases.
    const isNewer =
      found?.name.startsWith('holt|') && featuresAt(found.applyVersion ?? 1).moduleTypes;
    return isNewer ? undefined : found;
  }

  /** The Lua steps that the script has taken so far. */
  get stepsUsed(): number {
    return this.#budget.stepsUsed;
  }

  /** `redis.acl_check_cmd`. */
  mayCall(given: readonly Buffer[]): boolean | 'unknown' | 'wrongArity' {
    const args = hideNewOptions(this.keyspace.applyVersion, given);
    this.#heap.spend(luaPrices.aclCheck);
    this.#budget.passArguments(args);
    const name = (args[0] as Buffer).toString('latin1').toLowerCase();
    const found = this.#find(args);
    const data = found && args.length > 1 ? memberOf(found, args) : found;
    if (found !== undefined && data === undefined) return 'unknown';
    if ((data?.applyVersion ?? 1) > this.keyspace.applyVersion) return 'unknown';
    const own = data === undefined ? this.#findOwn(name) : undefined;
    const command = data ?? own;
    if (command === undefined && !commandsOfClients.has(name)) return 'unknown';
    const fits = data ? arityFits(data, args.length) : own === undefined || fitsOwn(own, args);
    if (!fits && this.keyspace.features.redis88Scripts) return 'wrongArity';
    const { user } = this.#context;
    if (user === undefined) return true;
    // No script can call it.
    if (command === undefined || data?.isScript === true) return false;
    // With another number of arguments, keys cannot be told from others.
    const checked = fits ? command : { name: command.name, keySpecs: [] };
    this.#spendForCheck(user, fits ? data : undefined, args);
    return user.allows(checked, args, this.keyspace.db);
  }

  #refuseUser(
    command: CheckedCommand,
    data: Command | undefined,
    args: readonly Buffer[],
  ): ErrorReply | undefined {
    const { user } = this.#context;
    if (user === undefined) return undefined;
    this.#spendForCheck(user, data, args);
    const refusal = user.refusalOf(command, args, this.keyspace.db);
    if (refusal === undefined) return undefined;
    this.#context.onRefusal(refusal);
    return user.replyTo(refusal);
  }

  #spendForCheck(user: LimitedUser, data: Command | undefined, args: readonly Buffer[]): void {
    // Of the others, only PUBLISH has a name to be checked.
    const names = data === undefined ? args.slice(1, 2) : commandKeys(data, args);
    this.#heap.spend(user.stepsFor(names));
  }

  #run(command: Command, args: readonly Buffer[]): Reply {
    const refusal = this.#refusalOf(command, args);
    if (refusal !== undefined) return refusal;
    const { keyspace } = this;
    const { db: database, undo } = keyspace;
    keyspace.onScriptCall?.(database, args);
    const from = undo.stepCount;
    const stretched = canGrowString(command) ? (args[1] as Buffer) : undefined;
    const lengthBefore = stretched === undefined ? 0 : keyspace.strings.peekLength(stretched);
    this.#heap.spend(stepsOfStringCopy(lengthBefore));
    const { left } = keyspace.budget;
    const { bytes } = left;
    const { orders } = keyspace.keys;
    const { expirySearches, count: keyCount } = orders;
    const reply = keyspace.execute(command, this.#settled(command, args));
    keyspace.budget.change(
      scriptPrices.changesPerExpirySearch * (orders.expirySearches - expirySearches),
    );
    if (command.isWrite) keyspace.budget.scriptWrite();
    if (command.isWrite && keyspace.hasWorkBudget)
      this.#budget.countDeleted(keyCount - orders.count);
    // A read's copies are free when the script has the reply: the heap counts the memory that the
    // script keeps.
    if (!command.isWrite) left.bytes = bytes;
    else this.#budget.keep(args, bytes - left.bytes);
    if (stretched !== undefined) {
      this.#heap.spend(stepsOfGrowth(keyspace.strings.peekLength(stretched) - lengthBefore));
    }
    if (keyspace.calls !== undefined) {
      const changes = keyspace.changes.pending(from);
      // A script may read a thousand times as much as there is.
      if (changes.length === 0) return reply;
      keyspace.calls.push({ args, database, reply, changes });
      if (keyspace.wantsMoreCalls?.() === false) keyspace.calls = undefined;
    }
    return reply;
  }

  #callOwn(args: readonly Buffer[]): Reply {
    const name = (args[0] as Buffer).toString('latin1').toLowerCase();
    const own = this.#findOwn(name);
    if (name.startsWith('ft.') && this.keyspace.features.search) return noSearch;
    if (own === undefined) return commandsOfClients.has(name) ? notAllowed : unknownCommand;
    if (!fitsOwn(own, args)) return wrongArgumentCount;
    const refusal = this.#refuseUser(own, undefined, args);
    if (refusal !== undefined) return refusal;
    const reply = (actions[name] as (typeof actions)[string])(this, args);
    // SELECT is shown with the database that it has selected.
    this.keyspace.onScriptCall?.(this.keyspace.db, args);
    return reply;
  }

  #findOwn(name: string): OwnCommand | undefined {
    const own = ownCommands.get(name);
    return own !== undefined && own.applyVersion <= this.keyspace.applyVersion ? own : undefined;
  }

  #refusalOf(command: Command, args: readonly Buffer[]): ErrorReply | undefined {
    const { keyspace } = this;
    if ((command.applyVersion ?? 1) > keyspace.applyVersion) return unknownCommand;
    if (!arityFits(command, args.length)) return wrongArgumentCount;
    if (command.isScript === true) return notAllowed;
    // No command waits in a script. Older apply versions refuse the attempt, as Redis 7.0 does.
    const awaited = keyspace.features.redis88Scripts ? undefined : command.awaits?.(args);
    if (awaited !== undefined && 'stream' in awaited) {
      const name = String(args[0]);
      return errorReply(`ERR ${name} command is not allowed with BLOCK option from scripts`);
    }
    const refusal = command.subcommands === undefined ? undefined : containerRefusal(command, args);
    if (refusal !== undefined) return refusal;
    const refused = this.#refuseUser(command, command, args);
    if (refused !== undefined) return refused;
    if (this.#context.isReadonly && command.isWrite) return readonlyScript;
    const { state: importState } = keyspace.importMode;
    if (command.isWrite && importState !== undefined) return importRefusal(importState);
    const isDeclaredOnly = keyspace.declared !== undefined;
    const mayGrow =
      needsSpace(findSubcommand(command, args) ?? command) || (isDeclaredOnly && movesData(args));
    const shortage = mayGrow ? this.#shortage : undefined;
    if (shortage !== undefined) return shortage;
    if (command.isWrite) this.#hasWritten = true;
    const keys = commandKeys(command, args);
    if (this.#context.declaresLongKey && keys.some(isTooLongForKey)) return keyTooLong;
    this.#budget.useKeys(keys);
    this.#context.observer?.onCall(command, args, keys);
    if (isDeclaredOnly && keys.length === 0) return undeclaredKey;
    const partial = keys.length === 0 ? refusalOfPartialView(keyspace, command) : undefined;
    if (partial !== undefined) return partial;
    if (!keys.every((key) => keyspace.owns(keyspace.db, key))) {
      return isDeclaredOnly ? undeclaredKey : foreignKey;
    }
    chargeCall(this.#heap, keyspace, command, keys);
    if (command.isWrite) {
      this.#writtenKeys[keyspace.db] ??= [];
      for (const key of keys) this.#writtenKeys[keyspace.db]!.push(key);
    }
    return undefined;
  }

  /** The script has failed, and its writes are undone. */
  chargeUndo(): void {
    const { applyVersion, budget, databases, collections } = this.keyspace;
    if (!featuresAt(applyVersion).chargedCopies) return;
    this.#writtenKeys.forEach((names, db) => {
      const keys = databases.all[db]!;
      for (const entry of new Set(names.map((name) => keys.find(name)))) {
        if (entry < 0) continue;
        if (keys.type(entry) !== stringType) collections.chargeUndo(keys, entry);
        // Even a price of 0 would end a script that has used up its steps with another error.
        else if (budget.prices.undoneStringByte > 0)
          budget.spend(budget.prices.undoneStringByte * keys.entries.valueLength(entry));
      }
    });
  }

  /**
   * As in Redis, a script that has begun to write may go on beyond `maxmemory`. Where there is no
   * memory at all, it is undone instead.
   */
  get #shortage(): ErrorReply | undefined {
    const { shortage } = this.keyspace;
    if (shortage === shortages.everything) return noSpace;
    const isRefused =
      shortage === shortages.maxmemory && !this.#context.mayExceedMaxmemory && !this.#hasWritten;
    return isRefused ? beyondMaxmemory : undefined;
  }

  /**
   * The cursors of HSCAN and its like may differ between replicas, so a script gets all elements at
   * once.
   */
  #settled({ name }: Command, args: readonly Buffer[]): readonly Buffer[] {
    if (name !== 'hscan' && name !== 'sscan' && name !== 'zscan') return args;
    return [args[0] as Buffer, args[1] as Buffer, zero, ...args.slice(3), count, countMax];
  }

  /** How many clients get it is not the same on every replica, so a script is told that none do. */
  publish([, channel, text]: readonly Buffer[], isSharded: boolean): Reply {
    if (this.#context.isReadonly) return readonlyScript;
    this.#budget.keep([channel as Buffer, text as Buffer]);
    this.messages.push({ channel: channel as Buffer, text: text as Buffer, isSharded });
    return 0;
  }

  info(args: readonly Buffer[]): Reply {
    this.#heap.spend(callPrices.allSlots);
    this.#context.observer?.onInfo(args);
    return info(this.keyspace, args);
  }

  describe(args: readonly Buffer[]): Reply {
    // Commands that came later must not raise the price in old entries.
    const version = Math.max(this.keyspace.applyVersion, featureVersions.commandInfoPrice);
    const { commands, described } = this.#context;
    const known = commands.commands.filter(({ applyVersion = 1 }) => applyVersion <= version);
    const count = args.length > 2 ? args.length - 2 : known.length;
    this.#heap.spend(luaPrices.describedCommand * count);
    return described.describe(this.keyspace, args) ?? unknownCommand;
  }

  select(text: Buffer): Reply {
    const db = parseInteger(text);
    if (db === undefined) return errorReply('ERR value is not an integer or out of range');
    if (db < 0 || db >= databaseCount) return errorReply('ERR DB index is out of range');
    this.keyspace.select(Number(db));
    return okReply;
  }
}

/** The subcommand, if the command has any. Undefined: it has none of this name. */
function memberOf(command: Command, args: readonly Buffer[]): Command | undefined {
  return command.subcommands === undefined ? command : findSubcommand(command, args);
}

function fitsOwn(
  { argumentsMin, argumentsMax }: OwnCommand,
  { length }: readonly Buffer[],
): boolean {
  return length >= argumentsMin && length <= argumentsMax;
}

const zero = Buffer.from('0');
const count = Buffer.from('count');
const countMax = Buffer.from('1000000000');
