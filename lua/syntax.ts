// The parts of a program, as the parser finds them and the compiler uses them.
//
// Parts that the source may repeat without limit are in a list, not in a tree: `a + b + c …`,
// `a.b.c …`. So a tree is only as deep as the source is nested, and the parser limits that.

/** A local variable of a function. */
export class Local {
  readonly name: string;
  /** A function inside uses it: it has to outlive the call. */
  isCaptured = false;
  /** Chosen by the compiler. */
  register = -1;

  constructor(name: string) {
    this.name = name;
  }
}

/** A variable of a function around, which a function uses. */
export type Upvalue =
  | { readonly local: Local }
  /** The parent has captured the variable itself: this is its number there. */
  | { readonly ofParent: number };

export type Constant = undefined | boolean | number | string;

export interface FunctionBody {
  readonly parameters: readonly Local[];
  readonly isVariadic: boolean;
  /** A variadic function has a variable `arg`. It is a table if `...` is not used. */
  readonly argTable: Local | undefined;
  readonly usesVarargs: boolean;
  readonly upvalues: readonly Upvalue[];
  /** Those that get a register. */
  readonly constants: ReadonlySet<Constant>;
  readonly block: Block;
  readonly endLine: number;
}

export type Block = readonly Statement[];

export type BinaryOperator =
  '+' | '-' | '*' | '/' | '%' | '^' | '==' | '~=' | '<' | '<=' | '>' | '>=' | 'and' | 'or';

export type Expression =
  | { readonly kind: 'constant'; readonly value: Constant }
  | { readonly kind: 'varargs' }
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | { readonly kind: 'local'; readonly local: Local }
  | { readonly kind: 'upvalue'; readonly at: number; readonly name: string }
  | { readonly kind: 'global'; readonly name: string }
  /** In parentheses: a single value, whatever is inside. */
  | { readonly kind: 'group'; readonly inner: Expression }
  | { readonly kind: 'unary'; readonly operator: '-' | 'not' | '#'; readonly operand: Expression }
  | { readonly kind: 'concat'; readonly operands: readonly Expression[] }
  | Operations
  | Suffixed
  | { readonly kind: 'table'; readonly items: readonly TableItem[] };

/** `((first operator operand) operator operand) …` */
export interface Operations {
  readonly kind: 'operations';
  readonly first: Expression;
  readonly rest: readonly Operation[];
}

export interface Operation {
  readonly operator: BinaryOperator;
  readonly operand: Expression;
}

/** `first.name[key](args):name(args) …` */
export interface Suffixed {
  readonly kind: 'suffixed';
  readonly first: Expression;
  readonly suffixes: readonly Suffix[];
}

export type Suffix =
  | { readonly kind: 'field'; readonly name: string; readonly line: number }
  | { readonly kind: 'index'; readonly key: Expression; readonly line: number }
  | CallSuffix;

export interface CallSuffix {
  readonly kind: 'call';
  /** For the call of a method: the value in front is the first argument. */
  readonly method: string | undefined;
  readonly args: readonly Expression[];
  readonly line: number;
}

export type TableItem =
  | { readonly kind: 'positional'; readonly value: Expression }
  | { readonly kind: 'keyed'; readonly key: Expression; readonly value: Expression };

export type Statement = { readonly line: number } & (
  | {
      readonly kind: 'local';
      readonly locals: readonly Local[];
      readonly values: readonly Expression[];
    }
  | { readonly kind: 'localFunction'; readonly local: Local; readonly body: FunctionBody }
  | {
      readonly kind: 'assign';
      readonly targets: readonly Expression[];
      readonly values: readonly Expression[];
    }
  | { readonly kind: 'call'; readonly call: Suffixed }
  | { readonly kind: 'do'; readonly block: Block }
  | { readonly kind: 'while'; readonly condition: Expression; readonly block: Block }
  | { readonly kind: 'repeat'; readonly block: Block; readonly condition: Expression }
  | { readonly kind: 'if'; readonly branches: readonly Branch[]; readonly otherwise: Block }
  | {
      readonly kind: 'count';
      readonly local: Local;
      readonly from: Expression;
      readonly to: Expression;
      readonly by: Expression | undefined;
      readonly block: Block;
    }
  | {
      readonly kind: 'each';
      readonly locals: readonly Local[];
      readonly values: readonly Expression[];
      readonly block: Block;
    }
  | { readonly kind: 'return'; readonly values: readonly Expression[] }
  | { readonly kind: 'break' }
);

export interface Branch {
  readonly condition: Expression;
  readonly block: Block;
}

export function isCall(expression: Expression): expression is Suffixed {
  return expression.kind === 'suffixed' && expression.suffixes.at(-1)?.kind === 'call';
}
