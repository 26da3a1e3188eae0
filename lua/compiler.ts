// Turns the parts of a program into steps (steps.ts).
//
// A function has its constants in the first registers, then its variables, and the values of
// unfinished expressions behind them. A variable that functions inside use is in a box that they
// share.

import type { Name } from './errors.js';
import type { TokenCount } from './lexer.js';
import type { Capture, Prototype, Step } from './machine.js';
import { parse } from './parser.js';
import * as steps from './steps.js';
import {
  type BinaryOperator,
  type Block,
  type CallSuffix,
  type Constant,
  type Expression,
  type FunctionBody,
  isCall,
  type Local,
  type Operations,
  type Statement,
  type Suffixed,
  type TableItem,
} from './syntax.js';
import type { Value } from './values.js';

/** Values of a constructor that are kept until they are set together. */
const listItemsMax = 50;

/** Throws a `LuaSyntaxError`. `chunkName`: see `shortName`. */
export function compile(source: string, chunkName: string, count?: TokenCount): Prototype {
  return new FunctionCompiler(parse(source, chunkName, count), chunkName).compile();
}

type ValueOperator = Exclude<BinaryOperator, 'and' | 'or'>;

class FunctionCompiler {
  readonly #body: FunctionBody;
  readonly #chunkName: string;
  readonly #steps: Step[] = [];
  readonly #lines: number[] = [];
  readonly #names: (readonly (Name | undefined)[] | undefined)[] = [];
  /** The steps of the functions inside this one. */
  #innerStepCount = 0;
  readonly #constants = new Map<Constant, number>();
  /** The first register that no variable has. */
  #localsEnd = 0;
  /** The first register that is free. */
  #free = 0;
  #registerCount = 0;
  #line = 0;
  /** The ends of the loops around. */
  readonly #loopEnds: steps.Label[] = [];

  constructor(body: FunctionBody, chunkName: string) {
    this.#body = body;
    this.#chunkName = chunkName;
  }

  compile(): Prototype {
    const { parameters, isVariadic, argTable, usesVarargs } = this.#body;
    const { upvalues, constants, block, endLine } = this.#body;
    for (const value of constants) this.#constants.set(value, this.#reserve());
    const firstParameter = this.#free;
    const given = argTable === undefined ? parameters : [...parameters, argTable];
    for (const _ of given) this.#reserve();
    this.#bind(given, firstParameter);
    this.#compileBlock(block);
    this.#line = endLine;
    this.#emit(steps.giveBack(0, 0));
    const registers: Value[] = new Array(this.#registerCount).fill(undefined);
    for (const [value, register] of this.#constants) registers[register] = value;
    return {
      chunkName: this.#chunkName,
      steps: this.#steps,
      stepCount: this.#steps.length + this.#innerStepCount,
      lines: this.#lines,
      names: this.#names,
      registers,
      firstParameter,
      parameterCount: parameters.length,
      isVariadic,
      hasArgTable: argTable !== undefined && !usesVarargs,
      captures: upvalues.map(
        (upvalue): Capture =>
          'local' in upvalue
            ? { isOfParent: false, at: upvalue.local.register }
            : { isOfParent: true, at: upvalue.ofParent },
      ),
    };
  }

  // --------------------------------------------------------------------------- steps and registers

  /** `names`: how the source calls the operands. */
  #emit(step: Step, ...names: (Name | undefined)[]): void {
    this.#steps.push(step);
    this.#lines.push(this.#line);
    this.#names.push(names.length === 0 ? undefined : names);
  }

  #place(label: steps.Label): void {
    label.at = this.#steps.length;
  }

  #reserve(): number {
    const register = this.#free;
    this.#free++;
    this.#registerCount = Math.max(this.#registerCount, this.#free);
    return register;
  }

  /** Makes registers the variables, which have their values. */
  #bind(locals: readonly Local[], first: number): void {
    for (const [at, local] of locals.entries()) {
      local.register = first + at;
      if (local.isCaptured) this.#emit(steps.share(local.register));
    }
    this.#localsEnd = first + locals.length;
    this.#free = this.#localsEnd;
  }

  /** Frees what `work` has reserved. */
  #within(work: () => void): void {
    const free = this.#free;
    const localsEnd = this.#localsEnd;
    work();
    this.#free = free;
    this.#localsEnd = localsEnd;
  }

  // ---------------------------------------------------------------------------- statements

  #compileBlock(block: Block): void {
    this.#within(() => {
      for (const statement of block) {
        this.#line = statement.line;
        this.#compileStatement(statement);
        this.#free = this.#localsEnd;
      }
    });
  }

  #compileStatement(statement: Statement): void {
    switch (statement.kind) {
      case 'local': {
        const first = this.#free;
        this.#evaluateList(statement.values, statement.locals.length);
        return this.#bind(statement.locals, first);
      }
      case 'localFunction': {
        const { local, body } = statement;
        const register = this.#reserve();
        // It may call itself, so the variable exists before the function.
        this.#bind([local], register);
        return this.#store({ kind: 'local', local }, this.#operand({ kind: 'function', body }));
      }
      case 'assign':
        return this.#assign(statement.targets, statement.values);
      case 'call':
        this.#evaluateSuffixed(statement.call, undefined, 0);
        return;
      case 'do':
        return this.#compileBlock(statement.block);
      case 'while':
        return this.#compileWhile(statement.condition, statement.block);
      case 'repeat':
        return this.#compileRepeat(statement.block, statement.condition);
      case 'if':
        return this.#compileIf(statement);
      case 'count':
        return this.#compileCount(statement);
      case 'each':
        return this.#compileEach(statement);
      case 'return':
        return this.#compileReturn(statement.values);
      case 'break':
        return this.#emit(steps.jump(this.#loopEnds.at(-1)!));
    }
  }

  #assign(targets: readonly Expression[], values: readonly Expression[]): void {
    const [target, value] = [targets[0]!, values[0]!];
    if (targets.length === 1 && values.length === 1) {
      if (target.kind === 'local' && !target.local.isCaptured) {
        return this.#evaluateInto(value, target.local.register);
      }
      if (target.kind !== 'suffixed') return this.#store(target, this.#operand(value));
      const place = this.#placeOf(target, false);
      return place.set(this.#operand(value));
    }
    // All expressions are evaluated before anything is assigned, from the last to the first.
    const setters = targets.map((each) => {
      if (each.kind !== 'suffixed') return (from: number) => this.#store(each, from);
      return this.#placeOf(each, true).set;
    });
    const first = this.#free;
    this.#evaluateList(values, targets.length);
    for (let at = targets.length - 1; at >= 0; at--) setters[at]!(first + at);
  }

  #store(variable: Expression, from: number): void {
    switch (variable.kind) {
      case 'local': {
        const { register, isCaptured } = variable.local;
        return this.#emit((isCaptured ? steps.setShared : steps.move)(register, from));
      }
      case 'upvalue':
        return this.#emit(steps.setCaptured(variable.at, from));
      case 'global':
        return this.#emit(steps.setGlobal(variable.name, from));
      default:
        throw new Error(`A ${variable.kind} is no variable`);
    }
  }

  /**
   * Evaluates the table and the key of `table[key]`. `isCopied`: variables among them may change
   * before the value is set.
   */
  #placeOf({ first, suffixes }: Suffixed, isCopied: boolean): { set: (from: number) => void } {
    const last = suffixes.at(-1)!;
    const before = suffixes.slice(0, -1);
    const holder: Expression =
      before.length === 0 ? first : { kind: 'suffixed', first, suffixes: before };
    const evaluate = (part: Expression): number =>
      isCopied ? this.#evaluateNext(part) : this.#operand(part);
    const object = evaluate(holder);
    const name = nameOf(holder);
    if (last.kind === 'field') {
      return { set: (from) => this.#emit(steps.setField(object, last.name, from), name) };
    }
    if (last.kind === 'call') throw new Error('The result of a call is no variable');
    const key = evaluate(last.key);
    return { set: (from) => this.#emit(steps.setItem(object, key, from), name) };
  }

  #compileWhile(condition: Expression, block: Block): void {
    const start = { at: this.#steps.length };
    this.#loop((end) => {
      this.#within(() => this.#jumpUnless(condition, end));
      this.#compileBlock(block);
      this.#emit(steps.jump(start));
    });
  }

  #loop(compile: (end: steps.Label) => void): void {
    const end = { at: 0 };
    this.#loopEnds.push(end);
    compile(end);
    this.#loopEnds.pop();
    this.#place(end);
  }

  #compileRepeat(block: Block, condition: Expression): void {
    const start = { at: this.#steps.length };
    this.#loop(() => {
      this.#within(() => {
        for (const statement of block) {
          this.#line = statement.line;
          this.#compileStatement(statement);
          this.#free = this.#localsEnd;
        }
        this.#jumpUnless(condition, start);
      });
    });
  }

  #compileIf({ branches, otherwise }: Statement & { readonly kind: 'if' }): void {
    const end = { at: 0 };
    for (const { condition, block } of branches) {
      const next = { at: 0 };
      this.#within(() => this.#jumpUnless(condition, next));
      this.#compileBlock(block);
      this.#emit(steps.jump(end));
      this.#place(next);
    }
    this.#compileBlock(otherwise);
    this.#place(end);
  }

  #compileCount(statement: Statement & { readonly kind: 'count' }): void {
    const { local, from, to, by, block, line } = statement;
    this.#loop(() => {
      const at = this.#free;
      for (const part of [from, to, by ?? one]) this.#evaluateNext(part);
      this.#reserve();
      const start = { at: 0 };
      const next = { at: 0 };
      this.#emit(steps.beginCount(at, next));
      this.#place(start);
      this.#bind([local], at + 3);
      this.#compileBlock(block);
      this.#line = line;
      this.#place(next);
      this.#emit(steps.countOn(at, start));
      this.#localsEnd = at;
    });
  }

  #compileEach(statement: Statement & { readonly kind: 'each' }): void {
    const { locals, values, block, line } = statement;
    this.#loop(() => {
      const at = this.#free;
      this.#evaluateList(values, 3);
      for (const _ of locals) this.#reserve();
      const start = { at: 0 };
      const next = { at: 0 };
      this.#emit(steps.jump(next));
      this.#place(start);
      this.#bind(locals, at + 3);
      this.#compileBlock(block);
      this.#line = line;
      this.#place(next);
      this.#emit(steps.callEach(at, locals.length, start));
      this.#localsEnd = at;
    });
  }

  #compileReturn(values: readonly Expression[]): void {
    const [value] = values;
    if (values.length === 1 && isCall(value!)) {
      const at = this.#evaluateSuffixed(value, undefined, 'last');
      // A library function does not replace the frame.
      return this.#emit(steps.giveBack(at, -1));
    }
    if (values.length === 1 && !isOpen(value!)) {
      return this.#emit(steps.giveBack(this.#operand(value!), 1));
    }
    const first = this.#free;
    const isAll = this.#evaluateAll(values);
    this.#emit(steps.giveBack(first, isAll ? -1 : values.length));
  }

  // ---------------------------------------------------------------------------- lists of values

  /** Exactly `count` values in the next registers. */
  #evaluateList(values: readonly Expression[], count: number): void {
    const first = this.#free;
    for (const [at, value] of values.entries()) {
      const isLast = at === values.length - 1;
      if (isLast && isOpen(value) && count > at) {
        this.#evaluateOpen(value, count - at);
        break;
      }
      if (at < count) this.#evaluateNext(value);
      else this.#within(() => this.#evaluateNext(value));
    }
    while (this.#free < first + count) this.#evaluateNext(nil);
  }

  /** All values in the next registers. Returns whether their number is open. */
  #evaluateAll(values: readonly Expression[]): boolean {
    for (const [at, value] of values.entries()) {
      if (at === values.length - 1 && isOpen(value)) {
        this.#evaluateOpen(value, -1);
        return true;
      }
      this.#evaluateNext(value);
    }
    return false;
  }

  /** A number of results in the next registers. */
  #evaluateOpen(value: Expression, count: number): void {
    const first = this.#free;
    if (value.kind === 'varargs') this.#emit(steps.getVarargs(first, count));
    else this.#evaluateSuffixed(value as Suffixed, undefined, count);
    this.#free = first;
    for (let i = 0; i < count; i++) this.#reserve();
  }

  // ---------------------------------------------------------------------------- expressions

  #evaluateNext(expression: Expression): number {
    const register = this.#reserve();
    this.#evaluateInto(expression, register);
    return register;
  }

  /** The register of the value: that of a variable or a constant, or a new one. */
  #operand(expression: Expression): number {
    if (expression.kind === 'local' && !expression.local.isCaptured) {
      return expression.local.register;
    }
    if (expression.kind === 'constant') {
      const register = this.#constants.get(expression.value);
      if (register !== undefined) return register;
    }
    return this.#evaluateNext(expression);
  }

  /** Registers that this needs besides `to` are free again afterwards. */
  #evaluateInto(expression: Expression, to: number): void {
    this.#within(() => {
      // The rest of the expression may still need the value of the variable.
      const isVariable = to < this.#localsEnd;
      if (!isVariable || !readsAfterWriting(expression)) return this.#evaluate(expression, to);
      this.#emit(steps.move(to, this.#evaluateNext(expression)));
    });
  }

  #evaluate(expression: Expression, to: number): void {
    switch (expression.kind) {
      case 'constant': {
        const register = this.#constants.get(expression.value);
        const { value } = expression;
        return this.#emit(
          register === undefined ? steps.load(to, value) : steps.move(to, register),
        );
      }
      case 'varargs':
        return this.#emit(steps.getVarargs(to, 1));
      case 'function': {
        const prototype = new FunctionCompiler(expression.body, this.#chunkName).compile();
        this.#innerStepCount += prototype.stepCount;
        return this.#emit(steps.makeClosure(to, prototype));
      }
      case 'local': {
        const { register, isCaptured } = expression.local;
        return this.#emit((isCaptured ? steps.getShared : steps.move)(to, register));
      }
      case 'upvalue':
        return this.#emit(steps.getCaptured(to, expression.at));
      case 'global':
        return this.#emit(steps.getGlobal(to, expression.name));
      case 'group':
        return this.#evaluate(expression.inner, to);
      case 'unary':
        return this.#evaluateUnary(expression, to);
      case 'concat': {
        const { operands } = expression;
        const first = this.#free;
        for (const operand of operands) this.#evaluateNext(operand);
        return this.#emit(steps.join(to, first, operands.length), ...operands.map(nameOf));
      }
      case 'operations':
        return this.#evaluateOperations(expression, to);
      case 'suffixed':
        this.#evaluateSuffixed(expression, to, 1);
        return;
      case 'table':
        return this.#evaluateTable(expression.items, to);
    }
  }

  #evaluateUnary({ operator, operand }: Expression & { readonly kind: 'unary' }, to: number): void {
    const at = this.#operand(operand);
    const name = nameOf(operand);
    if (operator === 'not') this.#emit(steps.not(to, at));
    else if (operator === '#') this.#emit(steps.length(to, at), name);
    else this.#emit(steps.arithmetic('__unm', to, at, at), name, name);
  }

  #evaluateOperations({ first, rest }: Operations, to: number): void {
    let left = first;
    /** Where the value of everything on the left is. */
    let at: number | undefined;
    const free = this.#free;
    for (const { operator, operand } of rest) {
      if (operator === 'and' || operator === 'or') {
        if (at === undefined) this.#evaluateInto(left, to);
        const end = { at: 0 };
        this.#emit(steps.jumpIf(to, operator === 'or', end));
        this.#evaluateInto(operand, to);
        this.#place(end);
      } else {
        const a = at ?? this.#operand(left);
        const b = this.#operand(operand);
        this.#emitOperator(operator, to, a, b, at === undefined ? left : undefined, operand);
      }
      at = to;
      left = nil;
      this.#free = free;
    }
  }

  #emitOperator(
    operator: ValueOperator,
    to: number,
    a: number,
    b: number,
    left: Expression | undefined,
    right: Expression,
  ): void {
    const comparison = steps.comparisons[operator];
    if (comparison !== undefined) return this.#emit(steps.compare(to, comparison, a, b));
    const leftName = left && nameOf(left);
    this.#emit(arithmeticSteps[operator]!(to, a, b), leftName, nameOf(right));
  }

  /** Jumps when the value is false or nil. */
  #jumpUnless(condition: Expression, label: steps.Label): void {
    if (condition.kind === 'unary' && condition.operator === 'not') {
      return this.#emit(steps.jumpIf(this.#operand(condition.operand), true, label));
    }
    if (condition.kind === 'operations' && condition.rest.every(isAnd)) {
      for (const part of [condition.first, ...condition.rest.map(({ operand }) => operand)]) {
        this.#within(() => this.#jumpUnless(part, label));
      }
      return;
    }
    if (condition.kind === 'operations' && condition.rest.length === 1) {
      const { operator, operand } = condition.rest[0]!;
      const comparison = steps.comparisons[operator];
      if (comparison !== undefined) {
        const a = this.#operand(condition.first);
        const b = this.#operand(operand);
        return this.#emit(steps.jumpUnless(comparison, a, b, label));
      }
    }
    this.#emit(steps.jumpIf(this.#operand(condition), false, label));
  }

  /**
   * `resultCount` is that of a call at the end: -1 is all, and `last` is all of a call whose
   * results the function returns. Returns where the value or the first result is: `to`, or the next
   * register.
   */
  #evaluateSuffixed(
    { first, suffixes }: Suffixed,
    to: number | undefined,
    resultCount: number | 'last',
  ): number {
    const start = this.#free;
    let at = this.#operand(first);
    let name = nameOf(first);
    for (const [position, suffix] of suffixes.entries()) {
      const isLast = position === suffixes.length - 1;
      this.#line = suffix.line;
      if (suffix.kind === 'call') {
        const count = isLast ? resultCount : 1;
        at = this.#call(suffix, start, at, name, count);
        name = undefined;
        if (!isLast || to === undefined) continue;
        this.#emit(steps.move(to, at));
        return to;
      }
      const target = isLast && to !== undefined ? to : start;
      // The value so far must survive the key.
      if (this.#free === start) this.#reserve();
      if (suffix.kind === 'field') {
        this.#emit(steps.getField(target, at, suffix.name), name);
      } else this.#emit(steps.getIndex(target, at, this.#operand(suffix.key)), name);
      name = fieldName(suffix);
      at = target;
      this.#free = start + 1;
    }
    return at;
  }

  /** Returns where its results are: at `start`, the next free register before the expression. */
  #call(
    { method, args, line }: CallSuffix,
    start: number,
    callee: number,
    name: Name | undefined,
    resultCount: number | 'last',
  ): number {
    this.#free = start;
    this.#reserve();
    let calleeName = name;
    if (method !== undefined) {
      this.#reserve();
      this.#emit(steps.getMethod(start, callee, method), name);
      calleeName = { kind: 'method', name: method };
    } else if (callee !== start) this.#emit(steps.move(start, callee));
    const isAll = this.#evaluateAll(args);
    const count = isAll ? -1 : args.length + (method === undefined ? 0 : 1);
    this.#line = line;
    if (resultCount === 'last') this.#emit(steps.callLast(start, count), calleeName);
    else this.#emit(steps.call(start, count, resultCount), calleeName);
    this.#free = start + 1;
    return start;
  }

  #evaluateTable(items: readonly TableItem[], to: number): void {
    const positional = items.filter(({ kind }) => kind === 'positional').length;
    const isLastOpen = items.at(-1)?.kind === 'positional' && isOpen(items.at(-1)!.value);
    const arraySize = roundedSize(positional - (isLastOpen ? 1 : 0));
    this.#emit(steps.makeTable(to, arraySize, roundedSize(items.length - positional)));
    const start = this.#free;
    let set = 0;
    for (const [at, item] of items.entries()) {
      if (item.kind === 'keyed') {
        this.#within(() => {
          const key = this.#operand(item.key);
          this.#emit(steps.setItem(to, key, this.#operand(item.value)));
        });
        continue;
      }
      if (this.#free - start === listItemsMax) {
        this.#emit(steps.setList(to, start, listItemsMax, set + 1));
        set += listItemsMax;
        this.#free = start;
      }
      if (at < items.length - 1 || !isLastOpen) this.#evaluateNext(item.value);
      else {
        this.#evaluateOpen(item.value, -1);
        return this.#emit(steps.setList(to, start, -1, set + 1));
      }
    }
    const left = this.#free - start;
    if (left > 0) this.#emit(steps.setList(to, start, left, set + 1));
  }
}

const nil: Expression = { kind: 'constant', value: undefined };
const one: Expression = { kind: 'constant', value: 1 };

const arithmeticSteps: Readonly<Record<string, (to: number, a: number, b: number) => Step>> = {
  '+': steps.add,
  '-': steps.subtract,
  '*': steps.multiply,
  '/': (to, a, b) => steps.arithmetic('__div', to, a, b),
  '%': steps.remainder,
  '^': (to, a, b) => steps.arithmetic('__pow', to, a, b),
};

/** It may have any number of values. */
function isOpen(expression: Expression): boolean {
  return expression.kind === 'varargs' || isCall(expression);
}

function isAnd({ operator }: { readonly operator: BinaryOperator }): boolean {
  return operator === 'and';
}

/** Whether its result is written before all of its parts are read. */
function readsAfterWriting(expression: Expression): boolean {
  switch (expression.kind) {
    case 'operations':
      return expression.rest.length > 1 || ['and', 'or'].includes(expression.rest[0]!.operator);
    case 'group':
      return readsAfterWriting(expression.inner);
    default:
      return expression.kind === 'table';
  }
}

function nameOf(expression: Expression): Name | undefined {
  switch (expression.kind) {
    case 'local':
      return { kind: 'local', name: expression.local.name };
    case 'upvalue':
    case 'global':
      return { kind: expression.kind, name: expression.name };
    case 'suffixed': {
      const last = expression.suffixes.at(-1)!;
      return last.kind === 'call' ? undefined : fieldName(last);
    }
    default:
      return undefined;
  }
}

function fieldName(suffix: Exclude<Suffixed['suffixes'][number], CallSuffix>): Name {
  if (suffix.kind === 'field') return { kind: 'field', name: suffix.name };
  const { key } = suffix;
  const isText = key.kind === 'constant' && typeof key.value === 'string';
  return { kind: 'field', name: isText ? String(key.value) : '?' };
}

/** Lua keeps the size of a constructor in eight bits, and rounds it up. */
function roundedSize(count: number): number {
  let mantissa = count;
  let exponent = 0;
  while (mantissa >= 16) {
    mantissa = (mantissa + 1) >> 1;
    exponent++;
  }
  return mantissa * 2 ** exponent;
}
