// Runs scripts: a command that calls other commands.
//
//   EVAL ──▶ compiled script ──────┬─▶ Machine (lua/) ── redis.call ─▶ ScriptCalls ─▶ command.run
//   FCALL ─▶ function of a library ┘
//
// Every replica runs a script when it applies the entry. So the result depends on the state, the
// entry and the text alone: time is the stamp, random numbers come from the replicated counter, and
// nothing is left over from one script to the next. A script that does not end by itself is ended
// after a number of steps, not after a time. A script that fails is undone as a whole.

import type { Buffer } from 'node:buffer';
import {
  BudgetError,
  Closure,
  type Heap,
  type HeapLimits,
  LuaError,
  LuaTable,
  Machine,
  measureOf,
  stringMetatable,
  type Value,
} from '../../lua/index.js';
import { type ErrorReply, errorReply, type Reply } from '../../resp/internal.js';
import { BeyondBudgetError, workBudgetHint } from '../base/budget.js';
import { shortages } from '../base/command-codec.js';
import { isTooLongForKey } from '../base/key-limit.js';
import { luaPrices } from '../base/prices/scripts.js';
import { seededRandom } from '../base/random-ranks.js';
import type { Refusal } from '../keyspace/command-api/permissions.js';
import type { CommandTable } from '../keyspace/command-api/table.js';
import type { FoundFunction } from '../keyspace/group-state/library-store.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { errorText, readableText, toReply } from '../script-compiler/conversions.js';
import { keyOfSource, type Script, ScriptCache } from '../script-compiler/script.js';
import {
  chargeSource,
  chargesScripts,
  chargeTokens,
  ScriptBudget,
} from '../script-compiler/script-budget.js';
import { luaText } from '../script-compiler/short-texts.js';
import { globals74, globalsWithoutOs, presentGlobals, releasedGlobals } from './redis-library.js';
import {
  beyondMaxmemory,
  ScriptCalls,
  type ScriptMessage,
  type ScriptObserver,
} from './script-calls.js';
import { type DecodeUser, ScriptUsers } from './script-users.js';
import { ScriptedCommands } from './server-facts.js';

/**
 * Every replica must end a script at the same point, so these are no options. They are for scripts
 * that would never end: a script may take seconds. It also draws on the budget of its record
 * (script-budget.ts), and its steps grow with that budget.
 */
export const scriptLimits = {
  steps: 50_000_000,
  // V8 takes up to twice as much for the same values, and more until it collects what is free.
  bytes: 96 * 1024 * 1024,
  countsCopies: true,
};
/** The reply of a script is there several times: as values, as bytes, and as it is sent. */
const replyBytesMax = 64 * 1024 * 1024;
/** All commands over several groups wait for such a script, and only a leader runs it. */
export const crossGroupStepsMax = 5_000_000;
/** The limits in a group with replicas of older releases. */
const releasedLimits = { steps: 5_000_000, bytes: 128 * 1024 * 1024 };

const noScript = errorReply('NOSCRIPT No matching script. Please use EVAL.');
const writesForbidden = errorReply(
  'ERR Can not execute a script with write flag using *_ro command.',
);

const noCluster = errorReply("ERR Can not run script on cluster, 'no-cluster' flag is set.");

/** Scripts of reads outside the log, which may be forgotten. */
const readsMax = 500;
const readBytesMax = 4 * 1024 * 1024;

/** A script, or a function of a library. */
interface Program {
  readonly kind: 'script' | 'function';
  /** As errors call it. */
  readonly name: string;
  /** Undefined without a first line that says so: then the script may do everything. */
  readonly flags: ReadonlySet<string> | undefined;
  readonly globals: LuaTable;
  readonly start: (machine: Machine, keys: LuaTable, args: LuaTable) => readonly Value[];
}

export interface StartedScript extends Pick<Program, 'kind' | 'name' | 'flags'> {
  readonly keys: readonly Buffer[];
}

/** Told on every replica. */
export interface ScriptListener {
  /** The command that runs the script is complete. */
  publish(message: ScriptMessage): void;
  /** The user of the script may not do what it tries. */
  onRefusal(refusal: Refusal): void;
  observe?(script: StartedScript): ScriptObserver | undefined;
}

export class ScriptRunner {
  readonly #commands: CommandTable;
  readonly #compiled = new ScriptCache();
  readonly #described: ScriptedCommands;
  readonly #users: ScriptUsers;
  /** The sources of scripts that only this replica has seen, by digest. */
  readonly #ofReads = new Map<string, string>();
  #ofReadsBytes = 0;
  readonly #events: ScriptListener;

  constructor(commands: CommandTable, decodeUser: DecodeUser, events: ScriptListener) {
    this.#users = new ScriptUsers(decodeUser);
    this.#commands = commands;
    this.#described = new ScriptedCommands(commands);
    this.#events = events;
  }

  /** EVAL and EVAL_RO. */
  evaluate(
    keyspace: Keyspace,
    text: Buffer,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply {
    return this.#withScript(keyspace, text.toString('latin1'), undefined, (script) => {
      const reply = this.#run(keyspace, programOf(keyspace, script), keys, args, isReadonly);
      // After the run, which may have been undone.
      if (isReadonly) this.#rememberRead(script);
      else this.#keep(keyspace, script, false);
      return reply;
    });
  }

  /** EVALSHA and EVALSHA_RO. */
  evaluateKnown(
    keyspace: Keyspace,
    sha1: Buffer,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply {
    const digest = luaText(sha1).toLowerCase();
    const ofReads = isReadonly ? this.#ofReads.get(digest) : undefined;
    const source = keyspace.scripts.find(digest)?.source ?? ofReads;
    if (source === undefined) return noScript;
    return this.#withScript(keyspace, source, digest, (script) =>
      this.#run(keyspace, programOf(keyspace, script), keys, args, isReadonly),
    );
  }

  /** FCALL and FCALL_RO. */
  callFunction(
    keyspace: Keyspace,
    { name, flags, library }: FoundFunction,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isReadonly: boolean,
  ): Reply {
    const program: Program = {
      kind: 'function',
      name,
      flags,
      globals: globalsOf(keyspace).functions,
      start: (machine, ...tables) => machine.call(library.makeFunction(name, machine.heap), tables),
    };
    return this.#run(keyspace, program, keys, args, isReadonly);
  }

  /** SCRIPT LOAD. */
  load(keyspace: Keyspace, text: Buffer, mayBeEvicted = false): Reply {
    return this.#withScript(keyspace, text.toString('latin1'), undefined, (script) => {
      // Client libraries load the scripts that release a lock, too. Without free space such scripts
      // are accepted, but may evict each other.
      this.#keep(keyspace, script, !mayBeEvicted && keyspace.shortage === shortages.none);
      return script.sha1;
    });
  }

  /** A record pays once for compiling each of its scripts, and keeps them until it ends. */
  #withScript(
    keyspace: Keyspace,
    source: string,
    sha1: string | undefined,
    use: (script: Script) => Reply,
  ): Reply {
    const { budget } = keyspace;
    const key = keyOfSource(source, sha1);
    const paid = budget.left.compiled?.get(key) as Script | undefined;
    if (paid !== undefined) return use(paid);
    const isCharged = chargesScripts(keyspace);
    const count = { tokens: 0 };
    if (isCharged) chargeSource(budget, source);
    const script = this.#compiled.get(key, source, keyspace.features.correctedLua, count);
    if (isCharged) chargeTokens(budget, count.tokens);
    if ('kind' in script) return script;
    const reply = use(script);
    // Not earlier: a command that throws runs again, with the budget that it began with.
    if (isCharged) budget.keepCompiled(key, script);
    return reply;
  }

  #keep(keyspace: Keyspace, { sha1, source }: Script, isLoaded: boolean): void {
    const { scripts, counts, budget } = keyspace;
    const known = scripts.find(sha1);
    const isChange = known === undefined || (isLoaded && !known.isLoaded);
    // Apply versions 7 and 8 charge for a copy of the store.
    const paysCopy = chargesScripts(keyspace) && !keyspace.features.scriptStoreWithoutCopy;
    if (isChange && paysCopy) budget.visit(scripts.count);
    counts.evictedScripts += scripts.add(sha1, source, isLoaded);
  }

  #publishLater(keyspace: Keyspace, messages: readonly ScriptMessage[]): void {
    const settle = (): void => {
      for (const message of messages) this.#events.publish(message);
    };
    keyspace.undo.push({ undo: () => {}, settle });
  }

  #rememberRead({ sha1, source }: Script): void {
    if (this.#ofReads.has(sha1)) return;
    this.#ofReadsBytes += source.length;
    if (this.#ofReads.size >= readsMax || this.#ofReadsBytes > readBytesMax) {
      this.#ofReads.clear();
      this.#ofReadsBytes = source.length;
    }
    this.#ofReads.set(sha1, source);
  }

  #run(
    keyspace: Keyspace,
    { kind, name, flags, globals, start }: Program,
    keys: readonly Buffer[],
    args: readonly Buffer[],
    isRead: boolean,
  ): Reply {
    const observer = this.#events.observe?.({ kind, name, flags, keys });
    if (flags?.has('no-cluster') && !keyspace.isWhole) return noCluster;
    const promisesReads = flags?.has('no-writes') === true;
    if (isRead && flags !== undefined && !promisesReads) return writesForbidden;
    const mayExceedMaxmemory = flags?.has('allow-oom') === true;
    const isBeyondMaxmemory = !isRead && keyspace.shortage === shortages.maxmemory;
    if (isBeyondMaxmemory && flags !== undefined && !promisesReads && !mayExceedMaxmemory) {
      return beyondMaxmemory;
    }
    const { random } = keyspace;
    const counter = keyspace.numbers.last;
    const limits = limitsOf(keyspace);
    const { permissions } = keyspace;
    // They are compared with those of the last script.
    if (permissions && chargesScripts(keyspace)) keyspace.budget.read(permissions.length);
    const budget = new ScriptBudget(keyspace, limits);
    const { heap } = budget;
    const isReadonly = isRead || promisesReads;
    const calls = new ScriptCalls({
      keyspace,
      user: permissions === undefined ? undefined : this.#users.find(permissions),
      onRefusal: this.#events.onRefusal,
      commands: this.#commands,
      described: this.#described,
      budget,
      isReadonly,
      mayExceedMaxmemory,
      declaresLongKey: keyspace.features.longDeclaredKeys && keys.some(isTooLongForKey),
      observer,
    });
    const chance = isRead ? random : sharedRandom(keyspace);
    const machine = new Machine({
      heap,
      globals,
      stringMetatable,
      chooseSeed: () => Math.floor(chance() * 2 ** 32),
      host: calls,
    });
    heap.measure = measureOf(machine);
    keyspace.random = chance;
    keyspace.isInScript = true;
    const changeWeight = keyspace.budget.weighChanges(paysFullCost(keyspace) ? 2 : 0);
    const { cheapChanges } = keyspace.budget.left;
    try {
      const [result] = start(machine, listOf(heap, keys), listOf(heap, args));
      const { protocol } = calls;
      const returning = {
        heap,
        protocol,
        isCorrected: keyspace.features.correctedLua,
        bytesLeft: replyBytesMax,
      };
      const reply = toReply(returning, result);
      budget.settle();
      observer?.onReturn(budget.stepsUsed);
      if (calls.messages.length > 0) this.#publishLater(keyspace, calls.messages);
      return reply;
    } catch (error) {
      const isAborted = error instanceof BudgetError || error instanceof BeyondBudgetError;
      if (isAborted && !isRead && keyspace.features.recordBudget) {
        keyspace.budget.abortedScripts += 1;
      }
      const reply = replyOf(
        error,
        name,
        { ...limits, steps: budget.stepsMax },
        keyspace.hasWorkBudget,
      );
      // The record's budget, or a mistake of ours: the caller undoes the command.
      if (reply === undefined) throw error;
      budget.settle();
      keyspace.budget.undoScript(cheapChanges);
      if (!isRead) keyspace.rollBack(counter);
      calls.chargeUndo();
      return reply;
    } finally {
      keyspace.random = random;
      keyspace.isInScript = false;
      keyspace.budget.weighChanges(changeWeight);
    }
  }
}

/** Over several groups a script has a tenth of the budget, and needs no further prices. */
function paysFullCost({ features, declared }: Keyspace): boolean {
  return features.fullCost && declared === undefined;
}

function limitsOf(keyspace: Keyspace): HeapLimits {
  if (keyspace.declared !== undefined) return { ...scriptLimits, steps: crossGroupStepsMax };
  if (paysFullCost(keyspace)) {
    const steps = keyspace.budget.recordFactor * scriptLimits.steps;
    return { ...scriptLimits, steps, largeTableNodeSteps: luaPrices.largeTableNode };
  }
  return keyspace.features.correctedLua ? scriptLimits : releasedLimits;
}

function globalsOf(keyspace: Keyspace): typeof presentGlobals {
  if (keyspace.features.redis88Scripts) return presentGlobals;
  if (keyspace.features.redis88Commands) return globalsWithoutOs;
  return keyspace.features.correctedLua ? globals74 : releasedGlobals;
}

function programOf(keyspace: Keyspace, { sha1, flags, prototype }: Script): Program {
  const globals = globalsOf(keyspace).scripts;
  const start: Program['start'] = (machine, keys, args) => {
    globals.set('KEYS', keys);
    globals.set('ARGV', args);
    try {
      return machine.call(new Closure(prototype, []), []);
    } finally {
      globals.set('KEYS', undefined);
      globals.set('ARGV', undefined);
    }
  };
  return { kind: 'script', name: sha1, flags, globals, start };
}

/** The same numbers on every replica, and others for every script. */
function sharedRandom(keyspace: Keyspace): () => number {
  let random: (() => number) | undefined;
  return () => {
    random ??= seededRandom(keyspace.numbers.draw());
    return random();
  };
}

function listOf(heap: Heap, values: readonly Buffer[]): LuaTable {
  const texts = values.map((value) => {
    heap.allocate(24 + value.length);
    return luaText(value);
  });
  return LuaTable.of(heap, texts);
}

/** Undefined when the error is not the script's. */
function replyOf(
  error: unknown,
  programName: string,
  { steps, bytes }: HeapLimits,
  hasWorkBudget: boolean,
): ErrorReply | undefined {
  if (error instanceof BudgetError) {
    const limit = error.resource === 'steps' ? `${steps} steps` : `${bytes} bytes of memory`;
    const text = `ERR The script needs more than ${limit}. It was undone script: ${programName}.`;
    const canBeRaised = hasWorkBudget && error.resource === 'steps';
    return errorReply(canBeRaised ? `${text} ${workBudgetHint}` : text);
  }
  if (!(error instanceof LuaError)) return undefined;
  const { place } = error;
  if (place === undefined) return errorReply(errorText(error.value));
  const where = `script: ${programName}, on ${readableText(place.chunkName)}:${place.line}.`;
  return errorReply(`${errorText(error.value)} ${where}`);
}
