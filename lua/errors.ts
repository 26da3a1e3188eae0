// The errors that end the execution of Lua code.
//
// A LuaError has a value and can be caught by the script. The other errors that a script can catch
// are thrown before it is known where they happened, and machine.ts makes them LuaErrors: it knows
// the line, and the name of the variable that has the wrong value.
//
// A BudgetError cannot be caught by the script. Neither can any other exception: it is a mistake of
// ours, or this process lacks something.

import { type TypeName, typeNameOf, type Value } from './values.js';

export class LuaError {
  readonly value: Value;
  /** Where the innermost Lua function was; undefined when none was running. */
  readonly place: Place | undefined;

  constructor(value: Value, place?: Place) {
    this.value = value;
    this.place = place;
  }
}

export interface Place {
  /** The name of the chunk, as it was given to `compile`. */
  readonly chunkName: string;
  readonly line: number;
}

/** How a script calls a value: `global 'x'`. */
export interface Name {
  readonly kind: 'global' | 'local' | 'upvalue' | 'field' | 'method';
  readonly name: string;
}

/**
 * An operation was not possible. The line is added when Lua code did it, not a library function.
 */
export class OperationError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** An operation met a value of a type that it does not take. */
export class WrongTypeError extends OperationError {
  /** `index`, as in `attempt to index …`. */
  readonly action: string;
  readonly typeName: TypeName;
  /** Which operand it was: 0 is the first. */
  readonly operand: number;

  constructor(action: string, value: Value, operand = 0) {
    const typeName = typeNameOf(value);
    super(`attempt to ${action} a ${typeName} value`);
    this.action = action;
    this.typeName = typeName;
    this.operand = operand;
  }

  textWith({ kind, name }: Name): string {
    return `attempt to ${this.action} ${kind} '${name}' (a ${this.typeName} value)`;
  }
}

/** A library function refuses what it was called with. The line of the call is added. */
export class CallError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** An argument of the call is wrong. */
export class ArgumentError extends CallError {
  /** 1 is the first. */
  readonly position: number;

  constructor(position: number, text: string) {
    super(text);
    this.position = position;
  }
}

/** The source is no valid Lua. */
export class LuaSyntaxError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** The run has used up what it was given. */
export class BudgetError extends Error {
  override readonly name = 'BudgetError';
  readonly resource: 'steps' | 'memory';

  constructor(resource: 'steps' | 'memory') {
    super(`The Lua code needs more ${resource} than it may use`);
    this.resource = resource;
  }
}
