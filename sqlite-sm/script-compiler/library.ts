// A library of functions, as FUNCTION LOAD brings it.
//
//   #!lua name=mylib                                     the header
//   local function f(keys, args) … end
//   redis.register_function('f', f)
//
// Its code runs when it is loaded, and again before each call of one of its functions. So what its
// variables hold is the same for each call, on every replica, whatever was called there before.

import { Buffer } from 'node:buffer';
import {
  BudgetError,
  Closure,
  compile,
  Heap,
  LuaError,
  LuaSyntaxError,
  type LuaTable,
  Machine,
  measureOf,
  type Prototype,
  stringMetatable,
  type TokenCount,
  type Value,
} from '../../lua/index.js';
import { type ErrorReply, errorReply, splitInlineCommand } from '../../resp/internal.js';
import type { Budget } from '../base/budget.js';
import { errorText, readableText } from './conversions.js';
import {
  isName,
  type LibraryFunction,
  Registration,
  redisRegistrationGlobals,
  registrationGlobals,
  releasedRegistrationGlobals,
  wrongName,
} from './register-function.js';
import { chargeLuaSteps, chargeSource, chargeTokens } from './script-budget.js';

/** Limits for the library's own code. They leave most of the limits of a call to the function. */
export const libraryLimits = { steps: 500_000, bytes: 16 * 1024 * 1024 };

interface Contents {
  readonly prototype: Prototype;
  readonly functions: readonly LibraryFunction[];
}

/** What it took to compile a library and run its own code, whether or not that succeeded. */
interface Cost extends TokenCount {
  steps: number;
}

/** What fails in Redis: loading the library, or only calling its functions. */
export type ValkeyNeed = 'toLoad' | 'toCall';

export class Library {
  readonly name: string;
  /** Its bytes, each as a character. */
  readonly source: string;
  readonly #isCorrected: boolean;
  #contents: Contents | ErrorReply | undefined;
  readonly #cost: Cost = { tokens: 0, steps: 0 };
  #valkeyNeed: { readonly value: ValkeyNeed | undefined } | undefined;

  /**
   * `source` may turn out to be wrong: see `refusal`. `isCorrected`: the group has the
   * feature `correctedLua`.
   */
  constructor(name: string, source: string, isCorrected: boolean) {
    this.name = name;
    this.source = source;
    this.#isCorrected = isCorrected;
  }

  /** The fault of the code, or of the functions that it registers. */
  get refusal(): ErrorReply | undefined {
    const contents = this.#read();
    return 'kind' in contents ? contents : undefined;
  }

  /** None, if something is wrong. */
  get functions(): readonly LibraryFunction[] {
    const contents = this.#read();
    return 'kind' in contents ? [] : contents.functions;
  }

  /** Runs its code now, and not when one of its functions is looked for. */
  prepare(): void {
    this.#read();
  }

  /** As `prepare`, at the expense of a record. */
  prepareWithin(budget: Budget): void {
    chargeSource(budget, this.source);
    this.#read();
    chargeTokens(budget, this.#cost.tokens);
    chargeLuaSteps(budget, this.#cost.steps);
  }

  /** The Lua steps of its own code. */
  get steps(): number {
    this.#read();
    return this.#cost.steps;
  }

  /** Whether it uses `server`, which is Valkey's second name for `redis`. */
  get needsValkey(): ValkeyNeed | undefined {
    this.#valkeyNeed ??= { value: valkeyNeedOf(this.source) };
    return this.#valkeyNeed.value;
  }

  /** Makes one of its functions, for one call. */
  makeFunction(name: string, heap: Heap): Value {
    const contents = this.#read();
    if ('kind' in contents) throw new Error(`The library ${this.name} has no functions`);
    const { functions } = register(contents.prototype, heap, globalsAt(this.#isCorrected));
    return functions.get(name.toLowerCase())?.callback;
  }

  #read(): Contents | ErrorReply {
    this.#contents ??= readContents(this.source, this.#isCorrected, this.#cost);
    return this.#contents;
  }
}

function readContents(source: string, isCorrected: boolean, cost: Cost): Contents | ErrorReply {
  const heap = new Heap(libraryLimits);
  cost.tokens = 0;
  try {
    const prototype = compileBody(source, cost);
    const functions = [...register(prototype, heap, globalsAt(isCorrected)).functions.values()];
    if (functions.length === 0) return errorReply('ERR No functions registered');
    return {
      prototype,
      // Without the functions of Lua, which belong to that run.
      functions: functions.map(({ name, description, flags }) => ({ name, description, flags })),
    };
  } catch (error) {
    if (error instanceof LuaSyntaxError) {
      return errorReply(`ERR Error compiling function: ${readableText(error.text)}`);
    }
    if (error instanceof LuaError) {
      return errorReply(`ERR Error registering functions: ${errorText(error.value)}`);
    }
    if (!(error instanceof BudgetError)) throw error;
    const { steps, bytes } = libraryLimits;
    const limit = error.resource === 'steps' ? `${steps} steps` : `${bytes} bytes of memory`;
    return errorReply(`ERR Error registering functions: the library needs more than ${limit}`);
  } finally {
    cost.steps = Math.min(heap.stepsUsed, libraryLimits.steps);
  }
}

function valkeyNeedOf(source: string): ValkeyNeed | undefined {
  if (!source.includes('server')) return undefined;
  const globals = new Set<string>();
  try {
    const prototype = compileBody(source, { tokens: 0, globals });
    if (!globals.has('server')) return undefined;
    register(prototype, new Heap(libraryLimits), redisRegistrationGlobals);
    return 'toCall';
  } catch (error) {
    if (error instanceof LuaError || error instanceof BudgetError) return 'toLoad';
    throw error;
  }
}

/** The reason why a Redis does not get the library, and the first remedy. */
export function valkeyLibraryText(name: string): string {
  return `the library ${name} uses \`server\`, which Redis lacks. Write \`redis\` in its place`;
}

function compileBody(source: string, count: TokenCount): Prototype {
  return compile(source.slice(source.indexOf('\n')), '@user_function', count);
}

function globalsAt(isCorrected: boolean): LuaTable {
  return isCorrected ? registrationGlobals : releasedRegistrationGlobals;
}

function register(prototype: Prototype, heap: Heap, globals: LuaTable): Registration {
  const registration = new Registration();
  const machine = new Machine({
    heap,
    globals,
    stringMetatable,
    chooseSeed: () => 0,
    host: registration,
  });
  const { measure } = heap;
  heap.measure = measureOf(machine);
  machine.call(new Closure(prototype, []), []);
  heap.measure = measure;
  return registration;
}

/** Reads the first line alone. */
export function readLibrary(source: string, isCorrected: boolean): Library | ErrorReply {
  if (!source.startsWith('#!')) return errorReply('ERR Missing library metadata');
  const end = source.indexOf('\n');
  const words =
    end < 0 ? undefined : splitInlineCommand(Buffer.from(source.slice(0, end), 'latin1'));
  const [engine, ...options] = words?.map((word) => word.toString('latin1')) ?? [];
  if (engine === undefined) return errorReply('ERR Invalid library metadata');
  let name: string | undefined;
  for (const option of options) {
    if (!/^name=/i.test(option)) {
      return errorReply(`ERR Invalid metadata value given: ${readableText(option)}`);
    }
    if (name !== undefined) {
      return errorReply('ERR Invalid metadata value, name argument was given multiple times');
    }
    name = option.slice('name='.length);
  }
  if (name === undefined) return errorReply('ERR Library name was not given');
  if (!isName(name)) return errorReply(`ERR ${wrongName}`);
  if (engine.toLowerCase() !== '#!lua') {
    return errorReply(`ERR Engine '${readableText(engine.slice(2))}' not found`);
  }
  return new Library(name, source, isCorrected);
}
