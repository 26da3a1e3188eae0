// Runs Lua code: functions, what they have while they run, and the calls between them.
//
//   compile ─▶ Prototype ── with the variables around it ─▶ Closure ── called ─▶ Frame
//
// A prototype is a list of steps. Each is a JavaScript function that works on the registers of a
// frame, and returns the frame that goes on: the same one, that of a called function, or that of
// the caller. So calls between Lua functions do not nest in JavaScript. Their depth is limited by a
// number alone, and a coroutine can be left in the middle and entered again.
//
// Library functions are plain JavaScript functions. When one calls Lua code (pcall, table.sort),
// another loop of steps begins. These do nest, and there may only be as many as fit into any
// thread's stack.

import {
  ArgumentError,
  CallError,
  LuaError,
  type Name,
  OperationError,
  type Place,
  WrongTypeError,
} from './errors.js';
import type { Heap } from './heap.js';
import { RandomNumbers } from './random.js';
import { LuaTable } from './table.js';
import { LuaObject, type Value } from './values.js';

/** Returns undefined when the frame has returned to a library function, or has yielded. */
export type Step = (frame: Frame) => Frame | undefined;

export interface Prototype {
  readonly chunkName: string;
  readonly steps: readonly Step[];
  /** With those of the functions inside. */
  readonly stepCount: number;
  /** The line of each step. */
  readonly lines: readonly number[];
  /** How the source calls the operands of each step, where it has a name for them. */
  readonly names: readonly (readonly (Name | undefined)[] | undefined)[];
  /** The registers of a new frame. Constants come first, and nothing changes them. */
  readonly registers: readonly Value[];
  readonly firstParameter: number;
  readonly parameterCount: number;
  readonly isVariadic: boolean;
  /** It has the table `arg`, as variadic functions had before Lua 5.1. */
  readonly hasArgTable: boolean;
  readonly captures: readonly Capture[];
}

/** Where a new closure finds a variable of a function around it. */
export interface Capture {
  readonly isOfParent: boolean;
  /** A register of the parent, or one of the variables that the parent has captured. */
  readonly at: number;
}

/** A variable that closures share. It is in a register, but never a value that Lua code sees. */
export class Variable extends LuaObject {
  readonly typeName = 'userdata';
  value: Value;

  constructor(value: Value) {
    super();
    this.value = value;
  }
}

export class Closure extends LuaObject {
  readonly typeName = 'function';
  readonly prototype: Prototype;
  readonly captured: readonly Variable[];
  /** Its global variables. Undefined: those of the machine that runs it. */
  environment: LuaTable | undefined;

  constructor(prototype: Prototype, captured: readonly Variable[], environment?: LuaTable) {
    super();
    this.prototype = prototype;
    this.captured = captured;
    this.environment = environment;
  }
}

/** One result, or a list of any number. Throws the errors of errors.ts. */
export type NativeBody = (machine: Machine, args: readonly Value[]) => Value | readonly Value[];

/** A function of the library. */
export class Native extends LuaObject {
  readonly typeName = 'function';
  readonly run: NativeBody;
  /** The value that `run` uses besides its arguments: it counts as memory. */
  readonly held: Value;

  constructor(run: NativeBody, held?: Value) {
    super();
    this.run = run;
    this.held = held;
  }
}

/** A value that Lua code can only hand on, unless it has a metatable. */
export class Userdata extends LuaObject {
  readonly typeName = 'userdata';
  readonly metatable: LuaTable | undefined;

  constructor(metatable?: LuaTable) {
    super();
    this.metatable = metatable;
  }
}

/** A call of a Lua function that has not returned. */
export class Frame {
  readonly machine: Machine;
  readonly closure: Closure;
  readonly steps: readonly Step[];
  readonly registers: Value[];
  readonly varargs: readonly Value[];
  /** Continues with the results; undefined when a library function called. */
  readonly caller: Frame | undefined;
  /** The innermost Lua function before this one, whichever function called. */
  readonly outer: Frame | undefined;
  readonly depth: number;
  /** Where the caller wants its results, and how many: -1 is all. */
  readonly resultsAt: number;
  readonly resultCount: number;
  next = 0;
  /** Behind the last value of a call or of `...`, when their number was open. */
  top = 0;

  constructor(
    machine: Machine,
    closure: Closure,
    args: readonly Value[],
    caller: Frame | undefined,
    outer: Frame | undefined,
    resultsAt: number,
    resultCount: number,
  ) {
    const { prototype } = closure;
    const { firstParameter, parameterCount } = prototype;
    const registers = prototype.registers.slice();
    const given = Math.min(args.length, parameterCount);
    for (let i = 0; i < given; i++) registers[firstParameter + i] = args[i];
    this.machine = machine;
    this.closure = closure;
    this.steps = prototype.steps;
    this.registers = registers;
    this.varargs = prototype.isVariadic ? args.slice(parameterCount) : noValues;
    this.caller = caller;
    this.outer = outer;
    this.depth = outer === undefined ? 1 : outer.depth + 1;
    this.resultsAt = resultsAt;
    this.resultCount = resultCount;
    machine.heap.allocate(frameBytes + 8 * registers.length + 8 * this.varargs.length);
    if (prototype.hasArgTable) registers[firstParameter + parameterCount] = this.#argTable(args);
    if (this.depth > depthMax) throw new OperationError('stack overflow');
  }

  /** The line of the step that runs now. */
  get line(): number {
    return this.closure.prototype.lines[this.next - 1] ?? 0;
  }

  get place(): Place {
    return { chunkName: this.closure.prototype.chunkName, line: this.line };
  }

  #argTable(args: readonly Value[]): LuaTable {
    const { heap } = this.machine;
    const extra = args.slice(this.closure.prototype.parameterCount);
    const table = new LuaTable(heap, extra.length, 1);
    for (const [at, value] of extra.entries()) table.set(at + 1, value);
    table.set('n', extra.length);
    return table;
  }
}

/** `normal`: it has resumed another one. */
export type CoroutineStatus = 'suspended' | 'running' | 'normal' | 'dead';

export class Coroutine extends LuaObject {
  readonly typeName = 'thread';
  status: CoroutineStatus = 'suspended';
  /** Set until it runs for the first time. */
  body: Closure | undefined;
  /** Waits for the results of `yield`. */
  frame: Frame | undefined;
  resultsAt = 0;
  resultCount = 0;
  /** How deep the loop is that may be left by `yield`. */
  loopDepth = 0;
  /** The frame and the coroutine that have resumed this one. */
  resumer: { readonly frame: Frame | undefined; readonly coroutine: Coroutine | undefined } =
    noCaller;
  /** As `Machine.environment`. */
  environment: LuaTable | undefined;

  constructor(body: Closure, environment: LuaTable | undefined) {
    super();
    this.body = body;
    this.environment = environment;
  }
}

const noCaller = { frame: undefined, coroutine: undefined };

/** `coroutine.yield` returns this list to the loop. */
export const yielded: readonly Value[] = [];

const noValues: readonly Value[] = [];
const frameBytes = 160;
/** As in Redis, where the list of calls grows by doubling and may not pass 20,000. */
const depthMax = 16_384;
/** Loops of steps, and library functions that are called by others. */
const nestingMax = 195;

export interface MachineOptions {
  readonly heap: Heap;
  readonly globals: LuaTable;
  /** Strings have the methods in this table. */
  readonly stringMetatable: LuaTable;
  /** For `math.random`, when it is used. */
  readonly chooseSeed: () => number;
  /** For the functions that a program adds to the library. */
  readonly host: unknown;
}

export class Machine {
  readonly heap: Heap;
  readonly globals: LuaTable;
  readonly stringMetatable: LuaTable;
  readonly random: RandomNumbers;
  readonly host: unknown;
  /** The innermost Lua function. */
  frame: Frame | undefined;
  /** Undefined: the main coroutine. */
  coroutine: Coroutine | undefined;
  /** `environment` of the main coroutine. */
  mainEnvironment: LuaTable | undefined;
  /** The results of the loop that has ended. */
  results: readonly Value[] = noValues;
  /** The arguments of `coroutine.yield`. */
  yieldedValues: readonly Value[] = noValues;
  /** The library function that runs now. */
  #native: Native | undefined;
  /** The library function that has called this one; undefined when Lua code did. */
  #nativeCaller: Native | undefined;
  #nesting = 0;

  constructor({ heap, globals, stringMetatable, chooseSeed, host }: MachineOptions) {
    this.heap = heap;
    this.globals = globals;
    this.stringMetatable = stringMetatable;
    this.random = new RandomNumbers(chooseSeed);
    this.host = host;
  }

  /**
   * The global variables of what the running coroutine compiles, and of library functions.
   * Undefined: `globals`.
   */
  get environment(): LuaTable | undefined {
    return this.coroutine === undefined ? this.mainEnvironment : this.coroutine.environment;
  }

  set environment(table: LuaTable) {
    if (this.coroutine === undefined) this.mainEnvironment = table;
    else this.coroutine.environment = table;
  }

  // ---------------------------------------------------------------------------- calls

  /** Calls any value, for a library function or an operation. */
  call(callee: Value, args: readonly Value[]): readonly Value[] {
    if (callee instanceof Native) return this.#callNative(callee, args);
    if (callee instanceof Closure) return this.#callClosure(callee, args);
    return this.call(this.callHandler(callee), [callee, ...args]);
  }

  /** Returns the function that `__call` names for a value that is none itself. */
  callHandler(callee: Value): Value {
    const handler = this.metamethod(callee, '__call');
    if (handler instanceof Native || handler instanceof Closure) return handler;
    throw new WrongTypeError('call', callee);
  }

  metamethod(value: Value, event: string): Value {
    return this.metatableOf(value)?.get(event);
  }

  metatableOf(value: Value): LuaTable | undefined {
    if (value instanceof LuaTable) return value.metatable;
    if (typeof value === 'string') return this.stringMetatable;
    return value instanceof Userdata ? value.metatable : undefined;
  }

  /** A call from a frame, which gets the results when this returns. */
  runNative(native: Native, args: readonly Value[]): Value | readonly Value[] {
    this.#native = native;
    const result = native.run(this, args);
    this.#native = undefined;
    return result;
  }

  #callNative(native: Native, args: readonly Value[]): readonly Value[] {
    const caller = this.#native;
    const callerBefore = this.#nativeCaller;
    this.#nest();
    this.#native = native;
    this.#nativeCaller = caller;
    try {
      const result = native.run(this, args);
      if (result === yielded) throw new OperationError(yieldAcrossCall);
      return listOf(result);
    } catch (error) {
      // A library function that is called by another has no line.
      throw caller === undefined ? error : this.#toLuaError(error, undefined);
    } finally {
      this.#native = caller;
      this.#nativeCaller = callerBefore;
      this.#nesting--;
    }
  }

  #callClosure(closure: Closure, args: readonly Value[]): readonly Value[] {
    const native = this.#native;
    const nativeCaller = this.#nativeCaller;
    const { frame } = this;
    this.#nest();
    this.#native = undefined;
    this.#nativeCaller = undefined;
    try {
      this.#run(new Frame(this, closure, args, undefined, frame, 0, -1));
      return this.results;
    } finally {
      this.#native = native;
      this.#nativeCaller = nativeCaller;
      this.frame = frame;
      this.#nesting--;
    }
  }

  #nest(): void {
    this.heap.spend(1);
    if (this.#nesting >= nestingMax) throw new OperationError('C stack overflow');
    this.#nesting++;
  }

  #run(first: Frame): void {
    const { heap } = this;
    let frame = first;
    try {
      for (;;) {
        heap.steps--;
        if (heap.steps < 0) heap.spend(0);
        this.frame = frame;
        const next = frame.steps[frame.next++]!(frame);
        if (next === undefined) return;
        frame = next;
      }
    } catch (error) {
      heap.unwind(1);
      throw this.#toLuaError(error, frame);
    }
  }

  // ---------------------------------------------------------------------------- errors

  /** For library functions that catch errors. Throws an error that Lua code cannot catch. */
  caught(error: unknown): LuaError {
    const known = this.#toLuaError(error, undefined);
    if (known instanceof LuaError) return known;
    throw error;
  }

  /** Adds the place. An error that Lua code cannot catch is returned as it is. */
  #toLuaError(error: unknown, frame: Frame | undefined): unknown {
    const place = frame?.place;
    if (error instanceof LuaError) {
      return error.place === undefined ? new LuaError(error.value, place) : error;
    }
    if (error instanceof CallError) {
      const text = error instanceof ArgumentError ? argumentText(error, frame) : error.text;
      return new LuaError(`${placeText(place)}${text}`, place);
    }
    if (error instanceof OperationError) {
      // Its line is not told when a library function did it.
      if (this.#native !== undefined) return new LuaError(error.text, place);
      const name = error instanceof WrongTypeError ? nameOf(frame, error.operand) : undefined;
      const text = name === undefined ? error.text : (error as WrongTypeError).textWith(name);
      return new LuaError(`${placeText(place)}${text}`, place);
    }
    return error;
  }

  /**
   * The place of a call, for a library function: 1 is where it was called, 2 where the function
   * around that was called. Undefined for a library function.
   */
  placeAt(level: number): Place | undefined {
    const caller = this.#callerAt(level);
    return caller instanceof Frame ? caller.place : undefined;
  }

  /** As `placeAt`: the function that runs there; null when there are not so many levels. */
  functionAt(level: number): Closure | undefined | null {
    const caller = this.#callerAt(level);
    return caller instanceof Frame ? caller.closure : caller;
  }

  /** Undefined: a library function. */
  #callerAt(level: number): Frame | undefined | null {
    let { frame } = this;
    let left = level - 1;
    // A library function that calls is a level of its own.
    if (this.#nativeCaller !== undefined) left--;
    while (left > 0 && frame !== undefined) {
      left -= frame.caller === undefined ? 2 : 1;
      frame = frame.outer;
    }
    if (frame === undefined) return null;
    return left < 0 ? undefined : frame;
  }

  // ---------------------------------------------------------------------------- coroutines

  /** Runs a suspended coroutine until it yields or ends. */
  resume(coroutine: Coroutine, args: readonly Value[]): readonly Value[] {
    const { frame, coroutine: resumer } = this;
    const native = this.#native;
    this.#nest();
    if (resumer !== undefined) resumer.status = 'normal';
    coroutine.resumer = { frame, coroutine: resumer };
    coroutine.status = 'running';
    coroutine.loopDepth = this.#nesting;
    this.coroutine = coroutine;
    this.#native = undefined;
    try {
      this.#run(this.#enter(coroutine, args));
      // `yield` has set it to suspended.
      if (coroutine.status === 'running') coroutine.status = 'dead';
      return this.results;
    } catch (error) {
      coroutine.status = 'dead';
      throw error;
    } finally {
      this.#native = native;
      this.coroutine = resumer;
      if (resumer !== undefined) resumer.status = 'running';
      this.frame = frame;
      this.#nesting--;
    }
  }

  #enter(coroutine: Coroutine, args: readonly Value[]): Frame {
    const { body, frame } = coroutine;
    if (body !== undefined) {
      coroutine.body = undefined;
      return new Frame(this, body, args, undefined, undefined, 0, -1);
    }
    deliver(frame!, args, coroutine.resultsAt, coroutine.resultCount);
    return frame!;
  }

  /**
   * The loop of the present coroutine ends, and goes on with the arguments of the next `resume`.
   */
  suspend(frame: Frame, resultsAt: number, resultCount: number): undefined {
    const { coroutine } = this;
    if (coroutine === undefined || coroutine.loopDepth !== this.#nesting) {
      throw new LuaError(yieldAcrossCall);
    }
    coroutine.status = 'suspended';
    coroutine.frame = frame;
    coroutine.resultsAt = resultsAt;
    coroutine.resultCount = resultCount;
    this.results = this.yieldedValues;
    return undefined;
  }
}

const yieldAcrossCall = 'attempt to yield across metamethod/C-call boundary';

/** Puts results where a frame wants them. */
export function deliver(
  frame: Frame,
  result: Value | readonly Value[],
  at: number,
  count: number,
): void {
  const { registers } = frame;
  if (!isList(result)) {
    if (count === 1) registers[at] = result;
    else deliver(frame, [result], at, count);
    return;
  }
  const wanted = count < 0 ? result.length : count;
  for (let i = 0; i < wanted; i++) registers[at + i] = result[i];
  if (count < 0) frame.top = at + result.length;
}

function isList(result: Value | readonly Value[]): result is readonly Value[] {
  return Array.isArray(result);
}

function listOf(result: Value | readonly Value[]): readonly Value[] {
  return isList(result) ? result : [result];
}

function nameOf(frame: Frame | undefined, operand: number): Name | undefined {
  return frame?.closure.prototype.names[frame.next - 1]?.[operand];
}

function argumentText({ position, text }: ArgumentError, frame: Frame | undefined): string {
  const callee = nameOf(frame, 0);
  if (callee?.kind !== 'method') {
    return `bad argument #${position} to '${callee?.name ?? '?'}' (${text})`;
  }
  return position === 1
    ? `calling '${callee.name}' on bad self (${text})`
    : `bad argument #${position - 1} to '${callee.name}' (${text})`;
}

/** The beginning of an error message. */
export function placeText(place: Place | undefined): string {
  return place === undefined ? '' : `${shortName(place.chunkName)}:${place.line}: `;
}

const shortNameMax = 60;

/** A chunk is named by `=` or `@` and a name, or by its source. */
export function shortName(chunkName: string): string {
  if (chunkName.startsWith('=')) return chunkName.slice(1, shortNameMax);
  if (chunkName.startsWith('@')) {
    const name = chunkName.slice(1);
    const most = shortNameMax - 8;
    return name.length > most ? `...${name.slice(-most)}` : name;
  }
  const [line = ''] = chunkName.slice(0, shortNameMax).split(/[\n\r]/, 1);
  const shown = line.slice(0, shortNameMax - 17);
  return `[string "${shown}${shown.length < chunkName.length ? '...' : ''}"]`;
}
