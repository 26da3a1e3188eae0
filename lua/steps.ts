// The steps that functions are compiled to. Each of these functions returns one.
//
// `to`, `from`, `at` and the operands are numbers of registers. A step reads its operands before it
// writes its result, so they may be the same.

import { OperationError } from './errors.js';
import {
  Closure,
  deliver,
  Frame,
  Native,
  type Prototype,
  type Step,
  Variable,
  yielded,
} from './machine.js';
import {
  type Arithmetic,
  calculate,
  concatenate,
  index,
  isEqual,
  isLess,
  isLessOrEqual,
  lengthOf,
  modulo,
  setIndex,
  toNumber,
} from './operations.js';
import { LuaTable } from './table.js';
import { isTrue, type Value } from './values.js';

/** A place among the steps, which is set when it is known. */
export interface Label {
  at: number;
}

const variableBytes = 24;
const closureBytes = 64;

// ------------------------------------------------------------------------------ variables

export function move(to: number, from: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = registers[from];
    return frame;
  };
}

export function load(to: number, value: Value): Step {
  return (frame) => {
    frame.registers[to] = value;
    return frame;
  };
}

export function getGlobal(to: number, name: string): Step {
  return (frame) => {
    const { closure, machine } = frame;
    const globals = closure.environment ?? machine.globals;
    frame.registers[to] = globals.get(name) ?? index(machine, globals, name);
    return frame;
  };
}

export function setGlobal(name: string, from: number): Step {
  return (frame) => {
    const { closure, machine } = frame;
    setIndex(machine, closure.environment ?? machine.globals, name, frame.registers[from]);
    return frame;
  };
}

/** A variable that this function has captured. */
export function getCaptured(to: number, at: number): Step {
  return (frame) => {
    frame.registers[to] = frame.closure.captured[at]!.value;
    return frame;
  };
}

export function setCaptured(at: number, from: number): Step {
  return (frame) => {
    frame.closure.captured[at]!.value = frame.registers[from];
    return frame;
  };
}

/** A local variable that functions inside have captured, or will. */
export function share(at: number): Step {
  return (frame) => {
    frame.machine.heap.allocate(variableBytes);
    frame.registers[at] = new Variable(frame.registers[at]);
    return frame;
  };
}

export function getShared(to: number, from: number): Step {
  return (frame) => {
    frame.registers[to] = (frame.registers[from] as Variable).value;
    return frame;
  };
}

export function setShared(to: number, from: number): Step {
  return (frame) => {
    (frame.registers[to] as Variable).value = frame.registers[from];
    return frame;
  };
}

export function makeClosure(to: number, prototype: Prototype): Step {
  return (frame) => {
    const { closure, machine, registers } = frame;
    const { captures } = prototype;
    machine.heap.allocate(closureBytes + 8 * captures.length);
    const captured = captures.map(({ isOfParent, at }) =>
      isOfParent ? closure.captured[at]! : (registers[at] as Variable),
    );
    registers[to] = new Closure(prototype, captured, closure.environment);
    return frame;
  };
}

// ------------------------------------------------------------------------------ tables

export function getField(to: number, object: number, name: string): Step {
  return (frame) => {
    const { registers } = frame;
    const holder = registers[object];
    const value = holder instanceof LuaTable ? holder.get(name) : undefined;
    registers[to] = value ?? index(frame.machine, holder, name);
    return frame;
  };
}

export function getIndex(to: number, object: number, key: number): Step {
  return (frame) => {
    const { registers } = frame;
    const holder = registers[object];
    const value = holder instanceof LuaTable ? holder.get(registers[key]) : undefined;
    registers[to] = value ?? index(frame.machine, holder, registers[key]);
    return frame;
  };
}

export function setField(object: number, name: string, from: number): Step {
  return (frame) => {
    const { registers } = frame;
    setIndex(frame.machine, registers[object], name, registers[from]);
    return frame;
  };
}

export function setItem(object: number, key: number, from: number): Step {
  return (frame) => {
    const { registers } = frame;
    setIndex(frame.machine, registers[object], registers[key], registers[from]);
    return frame;
  };
}

/** A method and its object, as a call wants them. */
export function getMethod(at: number, object: number, name: string): Step {
  return (frame) => {
    const { registers } = frame;
    const holder = registers[object];
    registers[at] = index(frame.machine, holder, name);
    registers[at + 1] = holder;
    return frame;
  };
}

export function makeTable(to: number, arraySize: number, nodeCount: number): Step {
  return (frame) => {
    frame.registers[to] = new LuaTable(frame.machine.heap, arraySize, nodeCount);
    return frame;
  };
}

/** A negative count: all up to the end of the last call. */
export function setList(table: number, from: number, count: number, first: number): Step {
  return (frame) => {
    const { registers } = frame;
    const end = count < 0 ? frame.top : from + count;
    (registers[table] as LuaTable).setList(first, registers.slice(from, end));
    return frame;
  };
}

// ------------------------------------------------------------------------------ operators

export function add(to: number, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    const left = registers[a];
    const right = registers[b];
    registers[to] =
      typeof left === 'number' && typeof right === 'number'
        ? left + right
        : calculate(frame.machine, '__add', left, right);
    return frame;
  };
}

export function subtract(to: number, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    const left = registers[a];
    const right = registers[b];
    registers[to] =
      typeof left === 'number' && typeof right === 'number'
        ? left - right
        : calculate(frame.machine, '__sub', left, right);
    return frame;
  };
}

export function multiply(to: number, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    const left = registers[a];
    const right = registers[b];
    registers[to] =
      typeof left === 'number' && typeof right === 'number'
        ? left * right
        : calculate(frame.machine, '__mul', left, right);
    return frame;
  };
}

export function remainder(to: number, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    const left = registers[a];
    const right = registers[b];
    registers[to] =
      typeof left === 'number' && typeof right === 'number'
        ? modulo(left, right)
        : calculate(frame.machine, '__mod', left, right);
    return frame;
  };
}

/** For the operators that are used more rarely. */
export function arithmetic(event: Arithmetic, to: number, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = calculate(frame.machine, event, registers[a], registers[b]);
    return frame;
  };
}

export function not(to: number, a: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = !isTrue(registers[a]);
    return frame;
  };
}

export function length(to: number, a: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = lengthOf(frame.machine, registers[a]);
    return frame;
  };
}

export function join(to: number, from: number, count: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = concatenate(frame.machine, registers.slice(from, from + count));
    return frame;
  };
}

export type Comparison = (frame: Frame, a: Value, b: Value) => boolean;

export const comparisons: Readonly<Record<string, Comparison>> = {
  '==': ({ machine }, a, b) => isEqual(machine, a, b),
  '~=': ({ machine }, a, b) => !isEqual(machine, a, b),
  '<': ({ machine }, a, b) => isLess(machine, a, b),
  '<=': ({ machine }, a, b) => isLessOrEqual(machine, a, b),
  // Lua has no others, and exchanges the operands.
  '>': ({ machine }, a, b) => isLess(machine, b, a),
  '>=': ({ machine }, a, b) => isLessOrEqual(machine, b, a),
};

export function compare(to: number, comparison: Comparison, a: number, b: number): Step {
  return (frame) => {
    const { registers } = frame;
    registers[to] = comparison(frame, registers[a], registers[b]);
    return frame;
  };
}

// ------------------------------------------------------------------------------ jumps

export function jump(label: Label): Step {
  return (frame) => {
    frame.next = label.at;
    return frame;
  };
}

/** Jumps when the value is true, or when it is false. */
export function jumpIf(at: number, wanted: boolean, label: Label): Step {
  return (frame) => {
    if (isTrue(frame.registers[at]) === wanted) frame.next = label.at;
    return frame;
  };
}

/** Jumps when the comparison is false. */
export function jumpUnless(comparison: Comparison, a: number, b: number, label: Label): Step {
  return (frame) => {
    const { registers } = frame;
    if (!comparison(frame, registers[a], registers[b])) frame.next = label.at;
    return frame;
  };
}

// ------------------------------------------------------------------------------ loops

/**
 * Four registers from `at` on: the number that goes on, the limit, the step, and the variable that
 * the block sees.
 */
export function beginCount(at: number, end: Label): Step {
  return (frame) => {
    const { registers } = frame;
    for (const [offset, name] of ['initial value', 'limit', 'step'].entries()) {
      const number = toNumber(registers[at + offset]);
      if (number === undefined) throw new OperationError(`'for' ${name} must be a number`);
      registers[at + offset] = number;
    }
    registers[at] = (registers[at] as number) - (registers[at + 2] as number);
    frame.next = end.at;
    return frame;
  };
}

export function countOn(at: number, block: Label): Step {
  return (frame) => {
    const { registers } = frame;
    const step = registers[at + 2] as number;
    const limit = registers[at + 1] as number;
    const value = (registers[at] as number) + step;
    if (step > 0 ? value <= limit : limit <= value) {
      registers[at] = value;
      registers[at + 3] = value;
      frame.next = block.at;
    }
    return frame;
  };
}

/** From `at` on: the function, what it is called with, the last value, and the variables. */
export function callEach(at: number, variableCount: number, block: Label): Step {
  return (frame) => {
    const { machine, registers } = frame;
    const callee = registers[at];
    const args = [registers[at + 1], registers[at + 2]];
    if (callee instanceof Native) {
      const result = machine.runNative(callee, args);
      deliver(frame, result, at + 3, variableCount);
    } else deliver(frame, machine.call(callee, args), at + 3, variableCount);
    if (registers[at + 3] !== undefined) {
      registers[at + 2] = registers[at + 3];
      frame.next = block.at;
    }
    return frame;
  };
}

// ------------------------------------------------------------------------------ calls

/** The function is at `at`, and its arguments behind it. Negative counts: all. */
export function call(at: number, argumentCount: number, resultCount: number): Step {
  return (frame) => {
    const { registers } = frame;
    const end = argumentCount < 0 ? endOfOpen(frame, at) : at + 1 + argumentCount;
    return enter(frame, registers[at], registers.slice(at + 1, end), at, resultCount);
  };
}

/** Behind the values of a call or of `...`, of which there may be thousands. */
function endOfOpen({ machine, top }: Frame, from: number): number {
  machine.heap.spend((top - from) >> 2);
  return top;
}

function enter(
  frame: Frame,
  callee: Value,
  args: readonly Value[],
  resultsAt: number,
  resultCount: number,
): Frame | undefined {
  const { machine } = frame;
  if (callee instanceof Closure) {
    return new Frame(machine, callee, args, frame, frame, resultsAt, resultCount);
  }
  if (callee instanceof Native) {
    const result = machine.runNative(callee, args);
    if (result === yielded) return machine.suspend(frame, resultsAt, resultCount);
    deliver(frame, result, resultsAt, resultCount);
    return frame;
  }
  const handler = machine.callHandler(callee);
  return enter(frame, handler, [callee, ...args], resultsAt, resultCount);
}

/** `return f(…)`: the frame is replaced by that of the function. */
export function callLast(at: number, argumentCount: number): Step {
  const callFirst = call(at, argumentCount, -1);
  return (frame) => {
    const { machine, registers } = frame;
    const callee = registers[at];
    if (!(callee instanceof Closure)) return callFirst(frame);
    const end = argumentCount < 0 ? endOfOpen(frame, at) : at + 1 + argumentCount;
    const { caller, outer, resultsAt, resultCount } = frame;
    const args = registers.slice(at + 1, end);
    return new Frame(machine, callee, args, caller, outer, resultsAt, resultCount);
  };
}

/** A negative count: all up to the end of the last call. */
export function giveBack(from: number, count: number): Step {
  return (frame) => {
    const { caller, registers, resultsAt, resultCount } = frame;
    const given = count < 0 ? endOfOpen(frame, from) - from : count;
    if (caller === undefined) {
      frame.machine.results = registers.slice(from, from + given);
      return undefined;
    }
    const wanted = resultCount < 0 ? given : resultCount;
    for (let i = 0; i < wanted; i++) {
      caller.registers[resultsAt + i] = i < given ? registers[from + i] : undefined;
    }
    if (resultCount < 0) caller.top = resultsAt + given;
    return caller;
  };
}

/** The values of `...`. */
export function getVarargs(at: number, count: number): Step {
  return (frame) => {
    deliver(frame, frame.varargs, at, count);
    return frame;
  };
}
