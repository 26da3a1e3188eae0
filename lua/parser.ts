// Finds out what Lua source means: its statements, and to which variable each name belongs.
//
// The limits and the messages are those of Lua 5.1.

import type { LuaSyntaxError } from './errors.js';
import { endOfSource, Lexer, type Token, type TokenCount } from './lexer.js';
import {
  type BinaryOperator,
  type Block,
  type Branch,
  type CallSuffix,
  type Constant,
  type Expression,
  type FunctionBody,
  isCall,
  Local,
  type Operation,
  type Statement,
  type Suffix,
  type TableItem,
  type Upvalue,
} from './syntax.js';
import { hashedLengthMax } from './text.js';

const nestingMax = 195;
const localsMax = 200;
const upvaluesMax = 60;
/** Further constants are loaded when they are needed. In a `Set`, they could all collide. */
const constantRegistersMax = 64;

/** How strongly an operator binds what is on its left and on its right. */
const priorities: Readonly<Record<string, readonly [number, number]>> = {
  '+': [6, 6],
  '-': [6, 6],
  '*': [7, 7],
  '/': [7, 7],
  '%': [7, 7],
  '^': [10, 9],
  '..': [5, 4],
  '==': [3, 3],
  '~=': [3, 3],
  '<': [3, 3],
  '<=': [3, 3],
  '>': [3, 3],
  '>=': [3, 3],
  and: [2, 2],
  or: [1, 1],
};
const unaryPriority = 8;

const blockEnds: ReadonlySet<string> = new Set(['else', 'elseif', 'end', 'until', endOfSource]);

/** Throws a `LuaSyntaxError`. */
export function parse(source: string, chunkName: string, count?: TokenCount): FunctionBody {
  return new Parser(new Lexer(source, chunkName, count), count?.globals).parseChunk();
}

/** A function while the parser reads it. */
class Scope {
  readonly parent: Scope | undefined;
  /** The line on which it begins; 0 for the whole chunk. */
  readonly line: number;
  /** The variables that can be seen now, the innermost last. */
  readonly locals: Local[] = [];
  readonly upvalues: Upvalue[] = [];
  /** Where the variables of functions around are among these. */
  readonly captured = new Map<Local, number>();
  readonly constants = new Set<Constant>();
  isVariadic = false;
  usesVarargs = false;
  loopDepth = 0;

  constructor(parent: Scope | undefined, line: number) {
    this.parent = parent;
    this.line = line;
  }
}

/** A variable, and the function that it belongs to. */
interface Visible {
  readonly local: Local;
  readonly scope: Scope;
}

class Parser {
  readonly #globals: Set<string> | undefined;
  readonly #lexer: Lexer;
  #scope = new Scope(undefined, 0);
  /** All variables that can be seen now, by name, the innermost last. */
  readonly #visible = new Map<string, Visible[]>();
  readonly #namePieces = new Map<string, number>();
  #nesting = 0;

  constructor(lexer: Lexer, globals: Set<string> | undefined) {
    this.#globals = globals;
    this.#lexer = lexer;
  }

  parseChunk(): FunctionBody {
    const scope = this.#scope;
    scope.isVariadic = true;
    const block = this.#parseBlock();
    this.#check(endOfSource);
    return this.#bodyOf(scope, [], undefined, block);
  }

  // ---------------------------------------------------------------------------- tokens

  get #token(): Token {
    return this.#lexer.token;
  }

  #is(type: string): boolean {
    return this.#token.type === type;
  }

  #take(type: string): boolean {
    if (!this.#is(type)) return false;
    this.#lexer.next();
    return true;
  }

  #check(type: string): void {
    if (!this.#is(type)) throw this.#expected(type);
  }

  #expect(type: string): void {
    this.#check(type);
    this.#lexer.next();
  }

  #expected(type: string): LuaSyntaxError {
    return this.#lexer.error(`'${type === 'name' ? '<name>' : type}' expected`);
  }

  /** The end of what began with `opening` on a line. */
  #expectEnd(type: string, opening: string, line: number): void {
    if (this.#take(type)) return;
    if (line === this.#lexer.line) throw this.#expected(type);
    throw this.#lexer.error(`'${type}' expected (to close '${opening}' at line ${line})`);
  }

  #takeName(): string {
    this.#check('name');
    const { text } = this.#token;
    this.#lexer.next();
    return text;
  }

  #nest<Result>(parsePart: () => Result): Result {
    this.#nesting++;
    if (this.#nesting > nestingMax) {
      throw this.#lexer.errorOfChunk('chunk has too many syntax levels');
    }
    const result = parsePart();
    this.#nesting--;
    return result;
  }

  #limit(count: number, most: number, what: string, { line } = this.#scope): void {
    if (count <= most) return;
    const where = line === 0 ? 'main function' : `function at line ${line}`;
    throw this.#lexer.errorOfChunk(`${where} has more than ${most} ${what}`);
  }

  // ---------------------------------------------------------------------------- variables

  /** V8 hashes a long name by its length alone, so the numbers of its pieces replace it. */
  #mapKeyOf(name: string): string {
    if (name.length <= hashedLengthMax) return name;
    const pieces = this.#namePieces;
    let key = '';
    for (let at = 0; at < name.length; at += hashedLengthMax) {
      const piece = name.slice(at, at + hashedLengthMax);
      if (!pieces.has(piece)) pieces.set(piece, pieces.size);
      key += `#${pieces.get(piece)}`;
    }
    return key;
  }

  #declare(local: Local): void {
    const scope = this.#scope;
    const { locals } = scope;
    const key = this.#mapKeyOf(local.name);
    locals.push(local);
    this.#limit(locals.length, localsMax, 'local variables');
    const alike = this.#visible.get(key);
    if (alike === undefined) this.#visible.set(key, [{ local, scope }]);
    else alike.push({ local, scope });
  }

  /** Only the first locals of the function can still be seen. */
  #keepLocals(count: number): void {
    const { locals } = this.#scope;
    while (locals.length > count) this.#visible.get(this.#mapKeyOf(locals.pop()!.name))!.pop();
  }

  #resolve(name: string): Expression {
    const key = this.#mapKeyOf(name);
    const found = this.#visible.get(key)?.at(-1);
    if (found === undefined) {
      this.#globals?.add(key);
      return { kind: 'global', name };
    }
    if (found.scope === this.#scope) return { kind: 'local', local: found.local };
    return { kind: 'upvalue', at: this.#capture(this.#scope, found), name };
  }

  /** The place among the upvalues of a function that is inside the variable's. */
  #capture(scope: Scope, found: Visible): number {
    const { local } = found;
    const { captured, upvalues } = scope;
    const known = captured.get(local);
    if (known !== undefined) return known;
    const parent = scope.parent!;
    if (parent === found.scope) {
      local.isCaptured = true;
      upvalues.push({ local });
    } else upvalues.push({ ofParent: this.#capture(parent, found) });
    this.#limit(upvalues.length, upvaluesMax, 'upvalues', scope);
    captured.set(local, upvalues.length - 1);
    return upvalues.length - 1;
  }

  #constant(value: Constant): Expression {
    const { constants } = this.#scope;
    if (constants.size < constantRegistersMax) constants.add(value);
    return { kind: 'constant', value };
  }

  // ---------------------------------------------------------------------------- statements

  /** Its variables end with it. */
  #parseBlock(): Block {
    const outerCount = this.#scope.locals.length;
    const block = this.#parseStatements();
    this.#keepLocals(outerCount);
    return block;
  }

  #parseStatements(): Block {
    return this.#nest(() => {
      const statements: Statement[] = [];
      while (!blockEnds.has(this.#token.type)) {
        const statement = this.#parseStatement();
        statements.push(statement);
        this.#take(';');
        if (statement.kind === 'return' || statement.kind === 'break') break;
      }
      return statements;
    });
  }

  #parseStatement(): Statement {
    const { line } = this.#lexer;
    switch (this.#token.type) {
      case 'if':
        return this.#parseIf(line);
      case 'while':
        return this.#parseWhile(line);
      case 'do': {
        this.#lexer.next();
        const block = this.#parseBlock();
        this.#expectEnd('end', 'do', line);
        return { kind: 'do', block, line };
      }
      case 'for':
        return this.#parseFor(line);
      case 'repeat':
        return this.#parseRepeat(line);
      case 'function':
        return this.#parseFunction(line);
      case 'local':
        this.#lexer.next();
        return this.#take('function') ? this.#parseLocalFunction(line) : this.#parseLocal(line);
      case 'return':
        return this.#parseReturn(line);
      case 'break':
        this.#lexer.next();
        if (this.#scope.loopDepth === 0) throw this.#lexer.error('no loop to break');
        return { kind: 'break', line };
      default:
        return this.#parseExpressionStatement(line);
    }
  }

  #parseIf(line: number): Statement {
    const branches: Branch[] = [];
    do {
      this.#lexer.next();
      const condition = this.#parseExpression();
      this.#expect('then');
      branches.push({ condition, block: this.#parseBlock() });
    } while (this.#is('elseif'));
    const otherwise = this.#take('else') ? this.#parseBlock() : [];
    this.#expectEnd('end', 'if', line);
    return { kind: 'if', branches, otherwise, line };
  }

  #parseLoopBlock(): Block {
    const scope = this.#scope;
    scope.loopDepth++;
    const block = this.#parseBlock();
    scope.loopDepth--;
    return block;
  }

  #parseWhile(line: number): Statement {
    this.#lexer.next();
    const condition = this.#parseExpression();
    this.#expect('do');
    const block = this.#parseLoopBlock();
    this.#expectEnd('end', 'while', line);
    return { kind: 'while', condition, block, line };
  }

  /** The condition may use the variables of the block. */
  #parseRepeat(line: number): Statement {
    const scope = this.#scope;
    const outerCount = scope.locals.length;
    this.#lexer.next();
    scope.loopDepth++;
    const block = this.#parseStatements();
    scope.loopDepth--;
    this.#expectEnd('until', 'repeat', line);
    const condition = this.#parseExpression();
    this.#keepLocals(outerCount);
    return { kind: 'repeat', block, condition, line };
  }

  #parseFor(line: number): Statement {
    this.#lexer.next();
    const name = this.#takeName();
    if (this.#is('=')) return this.#parseCount(line, name);
    if (this.#is(',') || this.#is('in')) return this.#parseEach(line, name);
    throw this.#lexer.error("'=' or 'in' expected");
  }

  #parseCount(line: number, name: string): Statement {
    this.#lexer.next();
    const from = this.#parseExpression();
    this.#expect(',');
    const to = this.#parseExpression();
    const by = this.#take(',') ? this.#parseExpression() : undefined;
    const local = new Local(name);
    const block = this.#parseForBlock([local], line);
    return { kind: 'count', local, from, to, by, block, line };
  }

  #parseEach(line: number, firstName: string): Statement {
    const locals = [new Local(firstName)];
    while (this.#take(',')) locals.push(new Local(this.#takeName()));
    this.#expect('in');
    const values = this.#parseExpressions();
    const block = this.#parseForBlock(locals, line);
    return { kind: 'each', locals, values, block, line };
  }

  #parseForBlock(locals: readonly Local[], line: number): Block {
    this.#expect('do');
    const outerCount = this.#scope.locals.length;
    for (const local of locals) this.#declare(local);
    const block = this.#parseLoopBlock();
    this.#keepLocals(outerCount);
    this.#expectEnd('end', 'for', line);
    return block;
  }

  #parseFunction(line: number): Statement {
    this.#lexer.next();
    const first = this.#resolve(this.#takeName());
    const suffixes: Suffix[] = [];
    const addField = (): void => {
      this.#lexer.next();
      suffixes.push({ kind: 'field', name: this.#takeName(), line });
    };
    while (this.#is('.')) addField();
    const isMethod = this.#is(':');
    if (isMethod) addField();
    const body = this.#parseBody(line, isMethod);
    const target: Expression =
      suffixes.length === 0 ? first : { kind: 'suffixed', first, suffixes };
    return { kind: 'assign', targets: [target], values: [{ kind: 'function', body }], line };
  }

  #parseLocalFunction(line: number): Statement {
    const local = new Local(this.#takeName());
    this.#declare(local);
    return { kind: 'localFunction', local, body: this.#parseBody(this.#lexer.line, false), line };
  }

  #parseLocal(line: number): Statement {
    const locals: Local[] = [];
    do locals.push(new Local(this.#takeName()));
    while (this.#take(','));
    const values = this.#take('=') ? this.#parseExpressions() : [];
    for (const local of locals) this.#declare(local);
    return { kind: 'local', locals, values, line };
  }

  #parseReturn(line: number): Statement {
    this.#lexer.next();
    const hasNone = blockEnds.has(this.#token.type) || this.#is(';');
    return { kind: 'return', values: hasNone ? [] : this.#parseExpressions(), line };
  }

  #parseExpressionStatement(line: number): Statement {
    const first = this.#parseSuffixed();
    if (isCall(first)) return { kind: 'call', call: first, line };
    const targets: Expression[] = [];
    for (let target: Expression = first; ; target = this.#parseSuffixed()) {
      if (target.kind === 'group' || isCall(target)) throw this.#lexer.error('syntax error');
      targets.push(target);
      this.#limit(targets.length, nestingMax, 'variables in assignment');
      if (!this.#take(',')) break;
    }
    this.#expect('=');
    return { kind: 'assign', targets, values: this.#parseExpressions(), line };
  }

  // ---------------------------------------------------------------------------- expressions

  #parseExpressions(): Expression[] {
    const expressions = [this.#parseExpression()];
    while (this.#take(',')) expressions.push(this.#parseExpression());
    return expressions;
  }

  /** With operators that bind more strongly than `limit`. */
  #parseExpression(limit = 0): Expression {
    return this.#nest(() => {
      let expression = this.#parseUnary();
      let rest: Operation[] | undefined;
      for (;;) {
        const operator = this.#token.type;
        const priority = Object.hasOwn(priorities, operator) ? priorities[operator] : undefined;
        if (priority === undefined || priority[0] <= limit) return expression;
        this.#lexer.next();
        const operand = this.#parseExpression(priority[1]);
        if (operator === '..') {
          const others = operand.kind === 'concat' ? operand.operands : [operand];
          expression = { kind: 'concat', operands: [expression, ...others] };
          rest = undefined;
          continue;
        }
        if (rest === undefined) {
          rest = [];
          expression = { kind: 'operations', first: expression, rest };
        }
        rest.push({ operator: operator as BinaryOperator, operand });
      }
    });
  }

  #parseUnary(): Expression {
    const { type } = this.#token;
    if (type !== '-' && type !== 'not' && type !== '#') return this.#parseSimple();
    this.#lexer.next();
    const operand = this.#parseExpression(unaryPriority);
    const isNumber = operand.kind === 'constant' && typeof operand.value === 'number';
    if (type === '-' && isNumber && operand.value !== 0) {
      return this.#constant(-(operand.value as number));
    }
    return { kind: 'unary', operator: type, operand };
  }

  #parseSimple(): Expression {
    const { type, text, number } = this.#token;
    switch (type) {
      case 'number':
        this.#lexer.next();
        return this.#constant(number);
      case 'string':
        this.#lexer.next();
        return this.#constant(text);
      case 'nil':
        this.#lexer.next();
        return this.#constant(undefined);
      case 'true':
      case 'false':
        this.#lexer.next();
        return this.#constant(type === 'true');
      case '...':
        if (!this.#scope.isVariadic) {
          throw this.#lexer.error("cannot use '...' outside a vararg function");
        }
        this.#scope.usesVarargs = true;
        this.#lexer.next();
        return { kind: 'varargs' };
      case '{':
        return this.#parseTable();
      case 'function':
        this.#lexer.next();
        return { kind: 'function', body: this.#parseBody(this.#lexer.line, false) };
      default:
        return this.#parseSuffixed();
    }
  }

  #parseSuffixed(): Expression {
    const first = this.#parsePrimary();
    const suffixes: Suffix[] = [];
    for (;;) {
      const { line } = this.#lexer;
      switch (this.#token.type) {
        case '.':
          this.#lexer.next();
          suffixes.push({ kind: 'field', name: this.#takeName(), line });
          break;
        case '[':
          this.#lexer.next();
          suffixes.push({ kind: 'index', key: this.#parseExpression(), line });
          this.#expect(']');
          break;
        case ':':
          this.#lexer.next();
          suffixes.push(this.#parseCall(this.#takeName()));
          break;
        case '(':
        case 'string':
        case '{':
          suffixes.push(this.#parseCall(undefined));
          break;
        default:
          return suffixes.length === 0 ? first : { kind: 'suffixed', first, suffixes };
      }
    }
  }

  #parsePrimary(): Expression {
    if (this.#is('name')) return this.#resolve(this.#takeName());
    if (!this.#is('(')) throw this.#lexer.error('unexpected symbol');
    const { line } = this.#lexer;
    this.#lexer.next();
    const inner = this.#parseExpression();
    this.#expectEnd(')', '(', line);
    return { kind: 'group', inner };
  }

  #parseCall(method: string | undefined): CallSuffix {
    const { line } = this.#lexer;
    const { type, text } = this.#token;
    const base = { kind: 'call', method, line } as const;
    if (type === 'string') {
      this.#lexer.next();
      return { ...base, args: [this.#constant(text)] };
    }
    if (type === '{') return { ...base, args: [this.#parseTable()] };
    if (type !== '(') throw this.#lexer.error('function arguments expected');
    if (line !== this.#lexer.lastLine) {
      throw this.#lexer.error('ambiguous syntax (function call x new statement)');
    }
    this.#lexer.next();
    const args = this.#is(')') ? [] : this.#parseExpressions();
    this.#expectEnd(')', '(', line);
    return { ...base, args };
  }

  #parseTable(): Expression {
    const { line } = this.#lexer;
    const items: TableItem[] = [];
    this.#expect('{');
    while (!this.#is('}')) {
      items.push(this.#parseItem());
      if (!this.#take(',') && !this.#take(';')) break;
    }
    this.#expectEnd('}', '{', line);
    return { kind: 'table', items };
  }

  #parseItem(): TableItem {
    if (this.#is('name') && this.#lexer.peek().type === '=') {
      const key = this.#constant(this.#takeName());
      this.#lexer.next();
      return { kind: 'keyed', key, value: this.#parseExpression() };
    }
    if (!this.#take('[')) return { kind: 'positional', value: this.#parseExpression() };
    const key = this.#parseExpression();
    this.#expect(']');
    this.#expect('=');
    return { kind: 'keyed', key, value: this.#parseExpression() };
  }

  // ---------------------------------------------------------------------------- functions

  /** From the parameters to `end`. */
  #parseBody(line: number, isMethod: boolean): FunctionBody {
    const scope = new Scope(this.#scope, line);
    this.#scope = scope;
    this.#expect('(');
    const parameters = isMethod ? [new Local('self')] : [];
    if (!this.#is(')')) {
      do {
        if (this.#take('...')) scope.isVariadic = true;
        else if (this.#is('name')) parameters.push(new Local(this.#takeName()));
        else throw this.#lexer.error("<name> or '...' expected");
      } while (!scope.isVariadic && this.#take(','));
    }
    this.#expect(')');
    for (const parameter of parameters) this.#declare(parameter);
    const argTable = scope.isVariadic ? new Local('arg') : undefined;
    if (argTable !== undefined) this.#declare(argTable);
    const block = this.#parseBlock();
    const body = this.#bodyOf(scope, parameters, argTable, block);
    this.#expectEnd('end', 'function', line);
    this.#keepLocals(0);
    this.#scope = scope.parent!;
    return body;
  }

  #bodyOf(
    { isVariadic, usesVarargs, upvalues, constants }: Scope,
    parameters: readonly Local[],
    argTable: Local | undefined,
    block: Block,
  ): FunctionBody {
    return {
      parameters,
      isVariadic,
      argTable,
      usesVarargs,
      upvalues,
      constants,
      block,
      endLine: this.#lexer.line,
    };
  }
}
